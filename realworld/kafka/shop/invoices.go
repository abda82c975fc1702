package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"math/rand/v2"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var trustRewind = flag.Bool("trust-rewind", false, "invoices: carry on after a commit that the session reports as aborted")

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
	complete := session.ProduceSync(ctx, invoices...).FirstErr() == nil && isTaxServiceUp()
	// After an abort, the session rewinds, and polls the same orders again.
	committed, err := session.End(ctx, kgo.TransactionEndTry(complete))
	log.Printf("transaction of %d invoices: committed=%t", len(invoices), committed)
	if err == nil && complete && !committed && !*trustRewind {
		// After UNKNOWN_SERVER_ERROR, franz-go v1.22.3 rewinds although an earlier attempt may have committed.
		return errors.New("the commit is in doubt: restarting from the group's offsets")
	}
	return err
}

// isTaxServiceUp stands for a dependency that sometimes fails in the middle of a transaction.
func isTaxServiceUp() bool { return rand.N(4) > 0 }
