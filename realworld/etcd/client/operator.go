package main

import (
	"context"
	"errors"
	"flag"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/seedbed-sim/seedbed/sdk"
)

var retained = flag.Int64("retained", 0, "the number of past revisions that a compaction keeps")

// operate does what etcdctl does for the spec's operators. op.Key is the subject. Joins and removals may be repeated.
func operate(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (_ sdk.Result, err error) {
	switch op.Kind {
	case "compact":
		return sdk.Result{}, compact(ctx, etcd)
	case "defragment":
		_, err = etcd.Defragment(ctx, op.Key+":2379")
		return sdk.Result{}, err
	}
	peerURL := "http://" + op.Key + ":2380"
	members, err := etcd.MemberList(ctx)
	if err != nil {
		return sdk.Result{}, errors.Join(sdk.ErrRefused, err)
	}
	var id uint64 // 0 if the subject is no member
	for _, m := range members.Members {
		if slices.Contains(m.PeerURLs, peerURL) {
			id = m.ID
		}
	}
	switch {
	case op.Kind == "transfer":
		_, err = etcd.MoveLeader(ctx, id)
	case op.Kind == "join" && id == 0:
		_, err = etcd.MemberAdd(ctx, []string{peerURL})
	case op.Kind == "remove" && id != 0:
		_, err = etcd.MemberRemove(ctx, id)
	}
	if slices.Contains([]error{rpctypes.ErrUnhealthy, rpctypes.ErrMemberNotEnoughStarted, rpctypes.ErrNotLeader}, err) {
		err = errors.Join(sdk.ErrRefused, err)
	}
	return sdk.Result{}, err
}

func compact(ctx context.Context, etcd *clientv3.Client) error {
	got, err := etcd.Get(ctx, "any")
	if err != nil {
		return err
	}
	if _, err = etcd.Compact(ctx, max(got.Header.Revision-*retained, 1)); errors.Is(err, rpctypes.ErrCompacted) {
		return nil // too little was written since the last time
	}
	return err
}
