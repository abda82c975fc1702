package main

import (
	"context"
	"errors"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/seedbed-sim/seedbed/sdk"
)

// useLog keeps each record under a key of its own. Its offset is its revision.
func useLog(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (result sdk.Result, err error) {
	prefix := op.Key + "/"
	switch op.Kind {
	case "append":
		put, err := etcd.Put(ctx, prefix+op.Value, op.Value)
		if err != nil {
			return result, err
		}
		return sdk.Result{Number: put.Header.Revision}, nil
	case "read":
		got, err := etcd.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithMinModRev(op.Offset),
			clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortAscend))
		if err != nil {
			return result, err
		}
		for _, kv := range got.Kvs {
			result.Records = append(result.Records, sdk.Record{Offset: kv.ModRevision, Value: string(kv.Value)})
		}
		return result, nil
	case "watch":
		ctx, cancel := context.WithTimeout(ctx, op.Duration)
		defer cancel()
		return watch(ctx, etcd, prefix, max(op.Offset, 1)), nil
	}
	return result, errors.ErrUnsupported
}

// watch collects events until the context ends. If its revision is compacted, it starts at the oldest one that is left.
func watch(ctx context.Context, etcd *clientv3.Client, prefix string, revision int64) (result sdk.Result) {
	for events := range etcd.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(revision)) {
		if events.CompactRevision > revision && result.Records == nil {
			result = watch(ctx, etcd, prefix, events.CompactRevision)
			result.Oldest = max(result.Oldest, events.CompactRevision)
			return result
		}
		for _, e := range events.Events {
			result.Records = append(result.Records, sdk.Record{Offset: e.Kv.ModRevision, Value: string(e.Kv.Value)})
		}
	}
	return result
}
