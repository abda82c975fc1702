// Command asynq charges orders through the task queue Asynq. As "shop" it enqueues a task for each order, and as "worker" it runs them.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"time"

	"github.com/hibiken/asynq"
	"github.com/redis/go-redis/v9"
)

const (
	orderInterval = 500 * time.Millisecond
	receiptTime   = time.Second // stands for the rest of a task, such as mailing a receipt
	retryInterval = 2 * time.Second
)

// chargeOnce records the order and its payment atomically.
const chargeOnce = `return redis.call('SADD', KEYS[1], ARGV[1]) == 1 and redis.call('RPUSH', KEYS[2], ARGV[1]) or 0`

func main() {
	idempotent := flag.Bool("idempotent", true, "whether the worker remembers the orders that it has charged")
	flag.Parse()
	broker := asynq.RedisClientOpt{Addr: os.Getenv("REDIS_ADDR")}
	switch role := flag.Arg(0); role {
	case "shop":
		runShop(broker)
	case "worker":
		runWorker(broker, *idempotent)
	default:
		log.Fatalf("the role is %q; want shop or worker", role)
	}
}

func runShop(broker asynq.RedisClientOpt) {
	client := asynq.NewClient(broker)
	for range time.Tick(orderInterval) {
		order := fmt.Sprintf("order-%x", rand.Uint64())
		task := asynq.NewTask("charge", []byte(order))
		for {
			_, err := client.Enqueue(task)
			if err == nil {
				break
			}
			log.Print(err)
			time.Sleep(retryInterval)
		}
		log.Printf("enqueued %s", order)
	}
}

func runWorker(broker asynq.RedisClientOpt, idempotent bool) {
	ledger := redis.NewClient(&redis.Options{Addr: broker.Addr, MaxRetries: -1}) // retries are left to Asynq

	charge := func(ctx context.Context, order string) error {
		if idempotent {
			return ledger.Eval(ctx, chargeOnce, []string{"charged", "payments"}, order).Err()
		}
		return ledger.RPush(ctx, "payments", order).Err()
	}
	// The handler can run again after it has taken effect: a reply may be lost, or the worker may die before Asynq records the result.
	handleTask := func(ctx context.Context, task *asynq.Task) error {
		if err := charge(ctx, string(task.Payload())); err != nil {
			return err
		}
		time.Sleep(receiptTime)
		return nil
	}
	server := asynq.NewServer(broker, asynq.Config{
		Concurrency: 4,
		// The default backoff exceeds the spec's recovery time after a few attempts.
		RetryDelayFunc: func(int, error, *asynq.Task) time.Duration { return retryInterval },
	})
	if err := server.Run(asynq.HandlerFunc(handleTask)); err != nil {
		log.Fatal(err)
	}
}
