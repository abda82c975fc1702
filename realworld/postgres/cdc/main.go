// Command cdc keeps a view of a PostgreSQL table in Redis. As "shop" it inserts orders, and as "relay" it copies them by logical
// replication.
package main

import (
	"context"
	"flag"
	"log"
	"math/rand/v2"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

const (
	orderInterval = 250 * time.Millisecond
	retryInterval = time.Second
	timeout       = 10 * time.Second
)

func main() {
	acknowledge := flag.String("acknowledge", "after", "whether the relay acknowledges a transaction before or after it updates the view")
	flag.Parse()
	if *acknowledge != "before" && *acknowledge != "after" {
		log.Fatalf("-acknowledge is %q; want before or after", *acknowledge)
	}
	switch role := flag.Arg(0); role {
	case "shop":
		runShop()
	case "relay":
		runRelay(*acknowledge == "before")
	default:
		log.Fatalf("the role is %q; want shop or relay", role)
	}
}

func runShop() {
	pool, err := pgxpool.New(context.Background(), os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	for range time.Tick(orderInterval) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		order := rand.Int64()
		if _, err := pool.Exec(ctx, `insert into orders values ($1, $2)`, order, rand.IntN(100)); err != nil {
			log.Print(err)
		} else {
			log.Printf("accepted %d", order)
		}
		cancel()
	}
}
