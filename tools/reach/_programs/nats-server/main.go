package main

import (
	"context"
	"log"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

func main() {
	s := must(server.NewServer(&server.Options{Port: 4222, JetStream: true, StoreDir: "data"}))
	go s.Start()
	if !s.ReadyForConnections(10 * time.Second) {
		log.Fatal("the server is not ready")
	}
	client := must(jetstream.New(must(nats.Connect("nats://n1:4222"))))
	ctx := context.Background()
	stream := must(client.CreateStream(ctx, jetstream.StreamConfig{Name: "EVENTS", Subjects: []string{"events"}}))
	must(client.Publish(ctx, "events", []byte("event")))
	if string(must(stream.GetMsg(ctx, 1)).Data) == "event" {
		works("a client publishes to a JetStream stream and reads from it")
	}
}
