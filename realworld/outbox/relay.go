package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/twmb/franz-go/pkg/kgo"
)

type relay struct {
	db    *pgxpool.Pool
	kafka *kgo.Client
}

func runRelay(db *pgxpool.Pool) {
	brokers := strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	kafka, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic("orders"), kgo.AllowAutoTopicCreation())
	if err != nil {
		log.Fatal(err)
	}
	r := &relay{db: db, kafka: kafka}
	const interval = 500 * time.Millisecond
	switch poll := os.Getenv("POLL"); poll {
	case "", "all":
		repeatTask(interval, r.pollAll)
	case "newer":
		repeatTask(interval, r.pollNewer)
	default:
		log.Fatalf("POLL is %q; use all or newer", poll)
	}
}

// pollAll publishes each event at least once: a row stays until Kafka has acknowledged it.
func (r *relay) pollAll(ctx context.Context) error {
	ids, err := r.publishEvents(ctx, "select * from outbox order by id")
	if len(ids) > 0 {
		_, err = r.db.Exec(ctx, "delete from outbox where id = any($1)", ids)
	}
	return err
}

// pollNewer has the bug: a row gets its ID at the insert but appears at the commit, which may follow that of a higher ID.
func (r *relay) pollNewer(ctx context.Context) error {
	var last int64
	if err := r.db.QueryRow(ctx, "select last from checkpoint").Scan(&last); err != nil {
		return err
	}
	ids, err := r.publishEvents(ctx, "select * from outbox where id > $1 order by id", last)
	if len(ids) > 0 {
		_, err = r.db.Exec(ctx, "update checkpoint set last = $1", ids[len(ids)-1])
	}
	return err
}

// publishEvents publishes the rows of a query. It returns their IDs only if Kafka has acknowledged all of them.
func (r *relay) publishEvents(ctx context.Context, query string, args ...any) (ids []int64, err error) {
	var (
		id      int64
		event   string
		records []*kgo.Record
	)
	rows, _ := r.db.Query(ctx, query, args...) // ForEachRow reports the error
	_, err = pgx.ForEachRow(rows, []any{&id, &event}, func() error {
		ids = append(ids, id)
		records = append(records, kgo.KeyStringRecord(event, event))
		return nil
	})
	if err != nil {
		return nil, err
	}
	if err := r.kafka.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return nil, err
	}
	return ids, nil
}
