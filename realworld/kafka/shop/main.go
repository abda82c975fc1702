// Command shop holds four small services on franz-go, one per subcommand. Each exits on an error that it cannot retry, and relies on
// its supervisor to restart it.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var commands = map[string]func(context.Context) error{
	"ledger": runLedger, "outbox": runOutbox, "invoices": runInvoices, "payments": runPayments,
}

var verbose = flag.Bool("v", false, "print the client's log")

func main() {
	log.SetFlags(0)
	if len(os.Args) < 2 || commands[os.Args[1]] == nil {
		log.Fatal("usage: shop ledger|outbox|invoices|payments [flags]")
	}
	_ = flag.CommandLine.Parse(os.Args[2:]) // exits on an error
	log.Fatal(commands[os.Args[1]](context.Background()))
}

// clientOptions shortens the timeouts, so that a run of half a minute has several failovers.
func clientOptions(more ...kgo.Opt) []kgo.Opt {
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BROKERS"), ",")...),
		kgo.DialTimeout(2 * time.Second),
		kgo.RequestTimeoutOverhead(3 * time.Second),
		kgo.MetadataMinAge(500 * time.Millisecond),
		kgo.MetadataMaxAge(15 * time.Second),
		kgo.FetchMaxWait(time.Second),
		kgo.SessionTimeout(6 * time.Second),
		kgo.RebalanceTimeout(6 * time.Second),
		kgo.HeartbeatInterval(time.Second),
	}
	if *verbose {
		options = append(options, kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelDebug, nil)))
	}
	return append(options, more...)
}

// takeRecords logs the errors of a poll, from which the client recovers by itself.
func takeRecords(fetches kgo.Fetches) []*kgo.Record {
	fetches.EachError(func(topic string, partition int32, err error) { log.Printf("fetch %s/%d: %v", topic, partition, err) })
	return fetches.Records()
}
