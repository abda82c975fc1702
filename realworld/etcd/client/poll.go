package main

import (
	"context"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/seedbed-sim/seedbed/sdk"
)

// consumer is a watch that stays open between polls, through partitions and restarts of its member.
type consumer struct {
	responses clientv3.WatchChan
	cancel    context.CancelFunc
	node      string
	next      int64 // the offset of its next poll; negative once the watch has ended
	delivered bool
}

type consumerID struct {
	client int
	log    string
}

var (
	opening   sync.Mutex
	consumers = map[consumerID]*consumer{}
)

const pollWait = 20 * time.Millisecond

func pollRecords(etcd *clientv3.Client, op sdk.Op) (result sdk.Result) {
	c, wait := openConsumer(etcd, op)
	for timeout := time.After(wait); ; {
		select {
		case response, open := <-c.responses:
			if !open || response.Err() != nil {
				if c.next = -1; result.Records == nil {
					result.Oldest = response.CompactRevision
				}
				return result
			}
			for _, e := range response.Events {
				addEvent(&result, e)
			}
		case <-timeout:
			for _, r := range result.Records {
				c.next, c.delivered = max(c.next, r.Offset+1), true
			}
			return result
		}
	}
}

// openConsumer returns the client's consumer, and how long to wait for its events. Until it has delivered a record, it follows the
// client from member to member.
func openConsumer(etcd *clientv3.Client, op sdk.Op) (*consumer, time.Duration) {
	opening.Lock()
	defer opening.Unlock()
	id := consumerID{op.Client, op.Key}
	if c := consumers[id]; c != nil {
		if c.next == op.Offset && (c.delivered || c.node == op.Node) {
			return c, pollWait
		}
		c.cancel()
	}
	ctx, cancel := context.WithCancel(context.Background())
	responses := make(chan clientv3.WatchResponse)
	go func() { // Watch blocks until the member answers
		defer close(responses)
		for response := range etcd.Watch(ctx, eventPrefix(op), clientv3.WithPrefix(), clientv3.WithRev(max(op.Offset, 1))) {
			select {
			case responses <- response:
			case <-ctx.Done():
			}
		}
	}()
	consumers[id] = &consumer{responses: responses, cancel: cancel, node: op.Node, next: op.Offset}
	return consumers[id], 15 * pollWait // a member sends past events every 100 ms
}
