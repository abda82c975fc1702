package main

import (
	"context"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers := must(kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "events")))
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers.ListenAddrs()...), kgo.ConsumeTopics("events"), kgo.DefaultProduceTopic("events")))
	ctx := context.Background()
	check(client.ProduceSync(ctx, kgo.StringRecord("event")).FirstErr())
	for _, record := range client.PollFetches(ctx).Records() {
		if string(record.Value) == "event" {
			works("a client produces to a kfake broker and consumes from it")
		}
	}
}
