package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
	bolt "go.etcd.io/bbolt"
)

var shard = flag.Int("shard", 1, "payments: the partition of the topic accounts to execute, counted from 1")

const openingBalance = 200

// event is a record in the log of an account.
type event struct {
	kind     string // request, outgoing or incoming
	id       string // of the payment
	from, to string
	amount   int64
}

func (e event) record(kind, account string) *kgo.Record {
	return kgo.KeyStringRecord(account, fmt.Sprintf("%s %s %s %s %d", kind, e.id, e.from, e.to, e.amount))
}

// runPayments is the payment executor of online event processing, without distributed transactions. A request in the payer's log is
// decided from that log alone, so an executor that crashes decides it the same way again. It then repeats its outgoing and incoming
// events, which their executors deduplicate.
func runPayments(ctx context.Context) error {
	db, err := openStore()
	if err != nil {
		return err
	}
	var next kgo.Offset
	err = db.View(func(tx *bolt.Tx) error {
		next = kgo.NewOffset().At(readNumber(tx, "offset"))
		return nil
	})
	if err != nil {
		return err
	}
	client, err := kgo.NewClient(clientOptions(kgo.DefaultProduceTopic("accounts"),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"accounts": {int32(*shard - 1): next}}))...)
	for err == nil {
		if records := takeRecords(client.PollFetches(ctx)); len(records) > 0 {
			err = db.Update(func(tx *bolt.Tx) error { return executeBatch(ctx, client, tx, records) })
		}
	}
	return err
}

// executeBatch publishes the resulting events before the store commits the offset behind their causes.
func executeBatch(ctx context.Context, client *kgo.Client, tx *bolt.Tx, records []*kgo.Record) error {
	var results []*kgo.Record
	for _, r := range records {
		err := applyOnce(tx, r.Value, func() error {
			more, err := executeEvent(tx, string(r.Value))
			results = append(results, more...)
			return err
		})
		if err != nil {
			return err
		}
	}
	return errors.Join(client.ProduceSync(ctx, results...).FirstErr(), writeNumber(tx, "offset", records[len(records)-1].Offset+1))
}

func executeEvent(tx *bolt.Tx, text string) ([]*kgo.Record, error) {
	var e event
	if _, err := fmt.Sscan(text, &e.kind, &e.id, &e.from, &e.to, &e.amount); err != nil {
		return nil, fmt.Errorf("event %q: %w", text, err)
	}
	switch {
	case e.kind == "outgoing":
		return nil, addToJournal(tx, "debited "+e.id)
	case e.kind == "incoming":
		return nil, errors.Join(writeNumber(tx, e.to, readNumber(tx, e.to)+e.amount), addToJournal(tx, "credited "+e.id))
	case openingBalance+readNumber(tx, e.from) < e.amount:
		return nil, addToJournal(tx, "declined "+e.id)
	}
	// The amount is reserved at once, so that the next request cannot spend it too.
	results := []*kgo.Record{e.record("outgoing", e.from), e.record("incoming", e.to)}
	return results, writeNumber(tx, e.from, readNumber(tx, e.from)-e.amount)
}

func readNumber(tx *bolt.Tx, key string) int64 {
	n, _ := strconv.ParseInt(string(tx.Bucket(state).Get([]byte(key))), 10, 64) // a missing number is 0
	return n
}

func writeNumber(tx *bolt.Tx, key string, n int64) error {
	return tx.Bucket(state).Put([]byte(key), strconv.AppendInt(nil, n, 10))
}
