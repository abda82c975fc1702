package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// runShop places the orders of concurrent customers, as the handlers of an API would.
func runShop(db *pgxpool.Pool) {
	const customers = 2
	var wg sync.WaitGroup
	for range customers {
		wg.Go(func() {
			repeatTask(time.Second, func(ctx context.Context) error { return placeOrder(ctx, db) })
		})
	}
	wg.Wait()
}

func placeOrder(ctx context.Context, db *pgxpool.Pool) error {
	order := fmt.Sprintf("order-%08x", rand.Uint32())
	amount := 1 + rand.N(100)
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "insert into orders values ($1, $2)", order, amount); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "insert into outbox (event) values ($1) returning id", order)
		return err
	})
}
