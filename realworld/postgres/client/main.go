// Command client performs the operations of the models keys and list-append on PostgreSQL.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/seedbed-sim/seedbed/sdk"
)

const (
	getKey     = `select coalesce((select value from keys where key = $1), '')`
	putKey     = `insert into keys values ($1, $2) on conflict (key) do update set value = $2`
	readList   = `select coalesce((select elements from lists where key = $1), '')`
	appendList = `insert into lists values ($1, $2) on conflict (key) do update set elements = lists.elements || ' ' || $2`
)

// The SQLSTATE codes with which the server rolls back a transaction that conflicts with another.
const (
	serializationFailure = "40001"
	deadlockDetected     = "40P01"
)

func main() {
	host := flag.String("host", "n1", "the server")
	isolation := flag.String("isolation", "serializable", "read-committed, repeatable-read or serializable")
	flag.Parse()
	level := pgx.TxIsoLevel(strings.ReplaceAll(*isolation, "-", " "))

	pool, err := pgxpool.New(context.Background(), "host="+*host+" user=postgres sslmode=disable connect_timeout=5 pool_max_conns=10")
	if err != nil {
		log.Fatal(err)
	}
	sdk.Serve(func(ctx context.Context, op sdk.Op) (sdk.Result, error) {
		conn, err := pool.Acquire(ctx)
		if err != nil {
			return sdk.Result{}, fmt.Errorf("%w: %w", sdk.ErrRefused, err)
		}
		defer conn.Release()
		var result sdk.Result
		switch op.Kind {
		case "get":
			err = conn.QueryRow(ctx, getKey, op.Key).Scan(&result.Value)
		case "put":
			_, err = conn.Exec(ctx, putKey, op.Key, op.Value)
		case "txn":
			result.Values, err = runTransaction(ctx, conn, level, op.Steps)
		default:
			err = errors.ErrUnsupported
		}
		return result, err
	})
}

// runTransaction returns the list that each of its reads found.
func runTransaction(ctx context.Context, conn *pgxpool.Conn, level pgx.TxIsoLevel, steps []sdk.Step) ([]string, error) {
	var lists []string
	err := pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: level}, func(tx pgx.Tx) error {
		for _, step := range steps {
			if step.Kind == "append" {
				if _, err := tx.Exec(ctx, appendList, step.Key, step.Value); err != nil {
					return err
				}
				continue
			}
			var list string
			if err := tx.QueryRow(ctx, readList, step.Key).Scan(&list); err != nil {
				return err
			}
			lists = append(lists, list)
		}
		return nil
	})
	failure, fromServer := errors.AsType[*pgconn.PgError](err)
	if fromServer && (failure.Code == serializationFailure || failure.Code == deadlockDetected) {
		return nil, fmt.Errorf("%w: %w", sdk.ErrAborted, err)
	}
	return lists, err
}
