package main

import (
	"context"
	"errors"
	"flag"
	"sync"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/seedbed-sim/seedbed/sdk"
)

var leaseSeconds = flag.Int64("lease-seconds", 5, "the time to live: well above the spec's lease, since clocks may run fast")

var (
	granting sync.Mutex
	leases   = map[string]clientv3.LeaseID{} // by owner
)

// useLock keeps a lock as a key with a lease. The revision that created it is the fencing token.
func useLock(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (sdk.Result, error) {
	switch op.Kind {
	case "acquire":
		return acquireLock(ctx, etcd, op)
	case "renew":
		return renewLock(ctx, etcd, op)
	}
	return commitIf(ctx, etcd, clientv3.Compare(clientv3.Value(op.Key), "=", op.Value), clientv3.OpDelete(op.Key))
}

func acquireLock(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (sdk.Result, error) {
	lease, err := etcd.Grant(ctx, *leaseSeconds)
	if err != nil {
		return sdk.Result{}, errors.Join(sdk.ErrRefused, err)
	}
	granting.Lock()
	leases[op.Value] = lease.ID
	granting.Unlock()
	isFree := clientv3.Compare(clientv3.CreateRevision(op.Key), "=", 0)
	return commitIf(ctx, etcd, isFree, clientv3.OpPut(op.Key, op.Value, clientv3.WithLease(lease.ID)))
}

func renewLock(ctx context.Context, etcd *clientv3.Client, op sdk.Op) (sdk.Result, error) {
	granting.Lock()
	lease := leases[op.Value]
	granting.Unlock()
	_, err := etcd.KeepAliveOnce(ctx, lease)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return sdk.Result{}, nil
	}
	return sdk.Result{OK: err == nil}, err
}
