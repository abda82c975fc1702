package main

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// transfers checks that a leader refuses writes only while a leadership transfer is in progress.
type transfers struct {
	node         *raft.Raft
	begun, ended atomic.Int64
}

// transferTo lets Raft choose the successor unless id is a voter.
func (t *transfers) transferTo(id raft.ServerID) (f raft.Future) {
	t.begun.Add(1)
	if isVoter(t.node, id) {
		f = t.node.LeadershipTransferToServer(id, addressOf(id))
	} else {
		f = t.node.LeadershipTransfer()
	}
	_ = f.Error() // waits; the caller reports the error
	go t.checkResumed(t.ended.Add(1))
	return f
}

// checkResumed allows 11 s: after a transfer times out, Raft still awaits its TimeoutNow request, which has one timeout to connect and
// another to complete. It counts attempts, since a pause would exceed any deadline.
func (t *transfers) checkResumed(ended int64) {
	for range 110 {
		time.Sleep(100 * time.Millisecond)
		if !errors.Is(t.node.Barrier(timeout).Error(), raft.ErrLeadershipTransferInProgress) || t.begun.Load() != ended {
			return
		}
	}
	fmt.Println("refuses writes after all transfers have ended")
}
