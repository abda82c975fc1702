package main

import (
	"context"
	"log"
	"math/rand/v2"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// runInvoices writes exactly one invoice for each order: a transaction holds both the invoices and the consumed offsets.
func runInvoices(ctx context.Context) error {
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	session, err := kgo.NewGroupTransactSession(clientOptions(
		kgo.TransactionalID("invoices-"+host), kgo.TransactionTimeout(5*time.Second), kgo.DefaultProduceTopic("invoices"),
		kgo.ConsumerGroup("invoices"), kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	for err == nil {
		if orders := takeRecords(session.PollFetches(ctx)); len(orders) > 0 {
			err = writeInvoices(ctx, session, orders)
		}
	}
	return err
}

func writeInvoices(ctx context.Context, session *kgo.GroupTransactSession, orders []*kgo.Record) error {
	if err := session.Begin(); err != nil {
		return err
	}
	var invoices []*kgo.Record
	for _, order := range orders {
		invoices = append(invoices, kgo.KeyStringRecord(string(order.Key), "invoice for "+string(order.Value)))
	}
	produced := session.ProduceSync(ctx, invoices...).FirstErr() == nil
	// After an abort, the session rewinds, and polls the same orders again.
	committed, err := session.End(ctx, kgo.TransactionEndTry(produced && isTaxServiceUp()))
	log.Printf("transaction of %d invoices: committed=%t", len(invoices), committed)
	return err
}

// isTaxServiceUp stands for a dependency that sometimes fails in the middle of a transaction.
func isTaxServiceUp() bool { return rand.N(4) > 0 }
