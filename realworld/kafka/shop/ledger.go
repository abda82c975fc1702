package main

import (
	"context"
	"flag"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	bolt "go.etcd.io/bbolt"
)

var autoCommit = flag.Bool("auto-commit", false, "ledger, bug: commit what was polled, not what was stored")

// runLedger books each order in the store. One goroutine polls, and another writes in batches.
func runLedger(ctx context.Context) error {
	db, err := openStore()
	if err != nil {
		return err
	}
	options := clientOptions(kgo.ConsumerGroup("ledger"), kgo.ConsumeTopics("orders"), kgo.AutoCommitInterval(time.Second))
	if !*autoCommit {
		options = append(options, kgo.AutoCommitMarks())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	queue := make(chan *kgo.Record, 1000)
	go writeBatches(client, db, queue)
	for {
		for _, order := range takeRecords(client.PollFetches(ctx)) {
			queue <- order
		}
	}
}

func writeBatches(client *kgo.Client, db *bolt.DB, queue <-chan *kgo.Record) {
	for first := range queue {
		time.Sleep(300 * time.Millisecond) // one sync for many orders
		batch := []*kgo.Record{first}
		for len(queue) > 0 {
			batch = append(batch, <-queue)
		}
		if err := db.Update(func(tx *bolt.Tx) error { return bookOrders(tx, batch) }); err != nil {
			log.Fatal(err)
		}
		client.MarkCommitRecords(batch...) // does nothing without AutoCommitMarks
	}
}

func bookOrders(tx *bolt.Tx, orders []*kgo.Record) error {
	for _, order := range orders {
		if err := applyOnce(tx, order.Value, func() error { return addToJournal(tx, "booked "+string(order.Value)) }); err != nil {
			return err
		}
	}
	return nil
}
