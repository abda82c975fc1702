// Command relay copies the topic orders to the topic copies as a member of a consumer group, with sarama or kafka-go. It exits on an
// error that the client does not retry, and relies on its supervisor to restart it.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"strings"
	"time"
)

const (
	source, destination, group = "orders", "copies", "relay"

	// Short, so that a run of half a minute has several failovers.
	sessionTimeout = 6 * time.Second
	dialTimeout    = 2 * time.Second
)

var (
	client      = flag.String("client", "sarama", "sarama, sarama-transactions or kafka-go")
	compression = flag.String("compression", "none", "none, gzip, snappy, lz4 or zstd")
	verbose     = flag.Bool("v", false, "print the client's log")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	brokers := strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	switch *client {
	case "sarama", "sarama-transactions":
		log.Fatal(relayWithSarama(context.Background(), brokers, *client == "sarama-transactions"))
	case "kafka-go":
		log.Fatal(relayWithKafkaGo(context.Background(), brokers))
	}
	log.Fatalf("unknown client %q", *client)
}
