package main

import (
	"context"
	"errors"
	"flag"
	"path"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/seedbed-sim/seedbed/sdk"
)

var deletes = flag.Bool("deletes", false, "announce half of the records by a delete event")

// useLog keeps each record under a key of its own. Its offset is its revision. The same transaction changes a second key, whose event
// watches deliver, so that a record can stand for a put or for a delete.
func useLog(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (sdk.Result, error) {
	switch op.Kind {
	case "append":
		return appendRecord(ctx, etcd, op)
	case "read":
		return readRecords(ctx, etcd, op)
	case "poll":
		return pollRecords(etcd, op), nil
	case "watch":
		ctx, cancel := context.WithTimeout(ctx, op.Duration)
		defer cancel()
		return watchRecords(ctx, etcd, eventPrefix(op), max(op.Offset, 1)), nil
	}
	return sdk.Result{}, errors.ErrUnsupported
}

func recordPrefix(op sdk.Op) string { return op.Key + "/records/" }
func eventPrefix(op sdk.Op) string  { return op.Key + "/events/" }

func appendRecord(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (sdk.Result, error) {
	key := eventPrefix(op) + op.Value
	change := clientv3.OpPut(key, op.Value)
	if *deletes && sdk.Intn(2) == 0 {
		if _, err := etcd.Put(ctx, key, ""); err != nil {
			return sdk.Result{}, errors.Join(sdk.ErrRefused, err) // an empty value is no record, even if it arrives later
		}
		change = clientv3.OpDelete(key)
	}
	done, err := etcd.Txn(ctx).Then(change, clientv3.OpPut(recordPrefix(op)+op.Value, op.Value)).Commit()
	if err != nil {
		return sdk.Result{}, err
	}
	return sdk.Result{Number: done.Header.Revision}, nil
}

func readRecords(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (result sdk.Result, err error) {
	got, err := etcd.Get(ctx, recordPrefix(op), clientv3.WithPrefix(), clientv3.WithMinModRev(op.Offset),
		clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortAscend))
	if err != nil {
		return result, err
	}
	for _, kv := range got.Kvs {
		result.Records = append(result.Records, sdk.Record{Offset: kv.ModRevision, Value: string(kv.Value)})
	}
	return result, nil
}

// addEvent adds the record that an event announces, if any.
func addEvent(result *sdk.Result, e *mvccpb.Event) {
	if e.Type == clientv3.EventTypeDelete || len(e.Kv.Value) > 0 {
		result.Records = append(result.Records, sdk.Record{Offset: e.Kv.ModRevision, Value: path.Base(string(e.Kv.Key))})
	}
}
