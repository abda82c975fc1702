package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	bolt "go.etcd.io/bbolt"
)

var dualWrite = flag.Bool("dual-write", false, "outbox, bug: publish after the store's transaction, without an outbox")

// runOutbox accepts an order four times a second. The order and its event are stored in one transaction, and a relay publishes the
// events: at least once, since it may crash between publishing and deleting one.
func runOutbox(ctx context.Context) error {
	db, err := openStore()
	if err != nil {
		return err
	}
	client, err := kgo.NewClient(clientOptions(kgo.DefaultProduceTopic("orders"))...)
	if err != nil {
		return err
	}
	go func() {
		for range time.Tick(500 * time.Millisecond) {
			if err := publishOutbox(ctx, client, db); err != nil {
				log.Fatal(err)
			}
		}
	}()
	for ; err == nil; time.Sleep(250 * time.Millisecond) {
		err = db.Update(func(tx *bolt.Tx) error { return acceptOrder(ctx, client, tx) })
	}
	return err
}

func acceptOrder(ctx context.Context, client *kgo.Client, tx *bolt.Tx) error {
	// A store that loses orders reuses their numbers. The suffix keeps a new order from standing in for a lost one.
	order := fmt.Sprintf("order-%d-%08x", tx.Bucket(journal).Sequence()+1, rand.Uint32())
	if *dualWrite {
		tx.OnCommit(func() { client.Produce(ctx, kgo.KeyStringRecord(order, order), nil) })
	} else if err := appendValue(tx.Bucket(outbox), order); err != nil {
		return err
	}
	return addToJournal(tx, "accepted "+order)
}

func publishOutbox(ctx context.Context, client *kgo.Client, db *bolt.DB) error {
	var keys [][]byte
	var events []*kgo.Record
	// A write transaction, because a reader can see a commit whose sync is still in progress.
	err := db.Update(func(tx *bolt.Tx) error {
		return tx.Bucket(outbox).ForEach(func(key, order []byte) error {
			keys, events = append(keys, bytes.Clone(key)), append(events, kgo.KeyStringRecord(string(order), string(order)))
			return nil
		})
	})
	if err != nil || len(events) == 0 {
		return err
	}
	if err := client.ProduceSync(ctx, events...).FirstErr(); err != nil {
		return err
	}
	return db.Update(func(tx *bolt.Tx) (err error) {
		for _, key := range keys {
			err = errors.Join(err, tx.Bucket(outbox).Delete(key))
		}
		return err
	})
}
