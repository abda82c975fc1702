// Command client reads and writes keys in MariaDB.
package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"

	_ "github.com/go-sql-driver/mysql"

	"github.com/seedbed-sim/seedbed/sdk"
)

const (
	// InnoDB makes a commit visible before its log is synced, so a plain select can return a value that a crash then undoes. A read
	// that also writes waits for the sync.
	getKey = `insert into entries values (?, '', 1) on duplicate key update read_count = read_count + 1 returning value`
	putKey = `insert into entries values (?, ?, 0) on duplicate key update value = values(value)`
)

func main() {
	pool, err := sql.Open("mysql", "root@tcp(n1)/store?interpolateParams=true")
	if err != nil {
		log.Fatal(err)
	}
	sdk.Serve(func(ctx context.Context, op sdk.Op) (sdk.Result, error) {
		conn, err := pool.Conn(ctx)
		if err != nil {
			return sdk.Result{}, fmt.Errorf("%w: %w", sdk.ErrRefused, err)
		}
		defer conn.Close()
		var result sdk.Result
		switch op.Kind {
		case "get":
			err = conn.QueryRowContext(ctx, getKey, op.Key).Scan(&result.Value)
		case "put":
			_, err = conn.ExecContext(ctx, putKey, op.Key, op.Value)
		default:
			err = errors.ErrUnsupported
		}
		return result, err
	})
}
