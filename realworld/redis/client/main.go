// Command client performs the operations of the model keys on Redis.
package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/gomodule/redigo/redis"

	"github.com/seedbed-sim/seedbed/sdk"
)

func main() {
	sdk.Serve(func(ctx context.Context, op sdk.Op) (sdk.Result, error) {
		conn, err := redis.DialContext(ctx, "tcp", op.Node+":6379")
		if err != nil {
			return sdk.Result{}, fmt.Errorf("%w: %w", sdk.ErrRefused, err)
		}
		defer conn.Close()
		var result sdk.Result
		switch op.Kind {
		case "get":
			result.Value, err = redis.String(redis.DoContext(conn, ctx, "GET", op.Key))
		case "put":
			_, err = redis.DoContext(conn, ctx, "SET", op.Key, op.Value)
		case "append":
			_, err = redis.DoContext(conn, ctx, "APPEND", op.Key, op.Value)
		default:
			err = errors.ErrUnsupported
		}
		if errors.Is(err, redis.ErrNil) { // the key is absent
			err = nil
		}
		return result, err
	})
}
