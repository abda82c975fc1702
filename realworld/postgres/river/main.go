// Command river charges orders through the job queue River. As "shop" it inserts each order with its job, and as "worker" it runs the jobs.
package main

import (
	"context"
	"flag"
	"log"
	"math/rand/v2"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

const (
	orderInterval = 500 * time.Millisecond
	receiptTime   = time.Second // stands for the rest of a job, such as mailing a receipt
	timeout       = 5 * time.Second
)

func main() {
	idempotent := flag.Bool("idempotent", true, "whether payments have an idempotency key")
	flag.Parse()
	pool, err := pgxpool.New(context.Background(), os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	switch role := flag.Arg(0); role {
	case "shop":
		err = runShop(pool)
	case "worker":
		err = runWorker(pool, *idempotent)
	default:
		log.Fatalf("the role is %q; want shop or worker", role)
	}
	if err != nil {
		log.Fatal(err)
	}
}

type charge struct {
	Order int64 `json:"order"`
}

func (charge) Kind() string { return "charge" }

type chargeWorker struct {
	river.WorkerDefaults[charge]
	pool       *pgxpool.Pool
	idempotent bool
}

// Work can run again after it has taken effect: the answer to its commit may be lost, or the worker may die before River records the result.
func (w *chargeWorker) Work(ctx context.Context, job *river.Job[charge]) error {
	statement := `insert into payments (order_id) values ($1)`
	if w.idempotent {
		statement = `insert into payments (order_id, idempotency_key) values ($1, $1) on conflict do nothing`
	}
	if _, err := w.pool.Exec(ctx, statement, job.Args.Order); err != nil {
		return err
	}
	time.Sleep(receiptTime)
	return nil
}

// NextRetry replaces River's backoff, which exceeds the spec's recovery time after a few attempts.
func (*chargeWorker) NextRetry(*river.Job[charge]) time.Time { return time.Now().Add(timeout) }

func runWorker(pool *pgxpool.Pool, idempotent bool) error {
	workers := river.NewWorkers()
	river.AddWorker(workers, &chargeWorker{pool: pool, idempotent: idempotent})
	client, err := river.NewClient(riverpgxv5.New(pool), &river.Config{
		Workers:              workers,
		Queues:               map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 4}},
		JobTimeout:           timeout,
		RescueStuckJobsAfter: 2 * timeout, // the default is an hour
	})
	if err != nil {
		return err
	}
	if err := client.Start(context.Background()); err != nil {
		return err
	}
	<-client.Stopped()
	return nil
}

func runShop(pool *pgxpool.Pool) error {
	driver := riverpgxv5.New(pool)
	migrator, err := rivermigrate.New(driver, nil)
	if err != nil {
		return err
	}
	if _, err := migrator.Migrate(context.Background(), rivermigrate.DirectionUp, nil); err != nil {
		return err
	}
	log.Print("migrated")
	client, err := river.NewClient(driver, &river.Config{})
	if err != nil {
		return err
	}
	for {
		order := rand.Int64()
		if err := placeOrder(pool, client, order); err != nil {
			log.Print(err)
		} else {
			log.Printf("accepted %d", order)
		}
		time.Sleep(orderInterval)
	}
}

// placeOrder commits an order and its job together.
func placeOrder(pool *pgxpool.Pool, client *river.Client[pgx.Tx], order int64) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `insert into orders values ($1)`, order); err != nil {
			return err
		}
		_, err := client.InsertTx(ctx, tx, charge{Order: order}, nil)
		return err
	})
}
