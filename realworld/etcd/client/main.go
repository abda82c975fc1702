// Client performs each operation with etcd's own gRPC client.
package main

import (
	"context"
	"errors"
	"flag"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"github.com/seedbed-sim/seedbed/sdk"
)

type performer func(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (sdk.Result, error)

var performers = map[string]performer{"keys": useKeys, "list-append": transact, "log": useLog, "lock": useLock, "operator": operate}

func main() {
	flag.Parse()
	sdk.Serve(func(ctx context.Context, op sdk.Op) (sdk.Result, error) {
		etcd, err := connect(op.Node)
		if err != nil {
			return sdk.Result{}, err
		}
		if op.Model != "operator" {
			op.Key = op.Model + "/" + op.Key
		}
		return performers[op.Model](ctx, etcd, op)
	})
}

var (
	connecting sync.Mutex
	clients    = map[string]*clientv3.Client{}
)

// connect returns the client of one member. The library retries a write only if it was never sent.
func connect(node string) (etcd *clientv3.Client, err error) {
	connecting.Lock()
	defer connecting.Unlock()
	if clients[node] == nil {
		// By default gRPC waits up to two minutes before it reconnects.
		reconnect := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: time.Second, Multiplier: 1, MaxDelay: time.Second}, MinConnectTimeout: 5 * time.Second}
		clients[node], err = clientv3.New(clientv3.Config{
			Endpoints: []string{node + ":2379"}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithConnectParams(reconnect)},
		})
	}
	return clients[node], err
}

func useKeys(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (result sdk.Result, err error) {
	switch op.Kind {
	case "get":
		got, err := etcd.Get(ctx, op.Key)
		if err == nil && len(got.Kvs) > 0 {
			result.Value = string(got.Kvs[0].Value)
		}
		return result, err
	case "put":
		_, err = etcd.Put(ctx, op.Key, op.Value)
	case "delete":
		_, err = etcd.Delete(ctx, op.Key)
	case "cas":
		return commitIf(ctx, etcd, clientv3.Compare(clientv3.Value(op.Key), "=", op.Old), clientv3.OpPut(op.Key, op.Value))
	default:
		err = errors.ErrUnsupported
	}
	return result, err
}

// commitIf returns whether the condition held, and the revision.
func commitIf(ctx context.Context, etcd *clientv3.Client, condition clientv3.Cmp, then clientv3.Op) (sdk.Result, error) {
	done, err := etcd.Txn(ctx).If(condition).Then(then).Commit()
	if err != nil {
		return sdk.Result{}, err
	}
	return sdk.Result{OK: done.Succeeded, Number: done.Header.Revision}, nil
}

// transact uses the library's optimistic transactions, which run again after a conflict.
func transact(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (result sdk.Result, err error) {
	_, err = concurrency.NewSTM(etcd, func(txn concurrency.STM) error {
		result.Values = nil
		for _, step := range op.Steps {
			if list := txn.Get(op.Key + step.Key); step.Kind == "read" {
				result.Values = append(result.Values, list)
			} else {
				txn.Put(op.Key+step.Key, list+" "+step.Value)
			}
		}
		return nil
	}, concurrency.WithAbortContext(ctx))
	return result, err
}
