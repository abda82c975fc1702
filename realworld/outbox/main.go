// Command outbox is a transactional outbox. "outbox shop" stores each order and its event in one PostgreSQL transaction, and
// "outbox relay" publishes the events to Kafka.
package main

import (
	"context"
	"log"
	"math/rand/v2"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

func main() {
	log.SetFlags(0)
	commands := map[string]func(*pgxpool.Pool){"shop": runShop, "relay": runRelay}
	if len(os.Args) != 2 || commands[os.Args[1]] == nil {
		log.Fatal("usage: outbox shop|relay")
	}
	db, err := pgxpool.New(context.Background(), os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	commands[os.Args[1]](db)
}

// repeatTask runs a task for ever, with jittered pauses.
func repeatTask(meanPause time.Duration, task func(context.Context) error) {
	const timeout = 10 * time.Second
	for {
		time.Sleep(meanPause/2 + rand.N(meanPause))
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		if err := task(ctx); err != nil {
			log.Print(err)
		}
		cancel()
	}
}
