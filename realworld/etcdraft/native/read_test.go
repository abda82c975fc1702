//go:build bugs

// Package native reproduces a bug of etcd's Raft without seedbed. The test fails with "BUG:" while the bug exists.
package native

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// handleReady keeps only the writes that must be synced, as a power failure would.
func handleReady(t *testing.T, node *raft.RawNode, disk *raft.MemoryStorage) raft.Ready {
	ready := node.Ready()
	require.NoError(t, disk.Append(ready.Entries))
	if ready.MustSync && !raft.IsEmptyHardState(ready.HardState) {
		require.NoError(t, disk.SetHardState(ready.HardState))
	}
	node.Advance(ready)
	return ready
}

func startLeader(t *testing.T, disk *raft.MemoryStorage) *raft.RawNode {
	node, err := raft.NewRawNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: disk, MaxInflightMsgs: 1, MaxSizePerMsg: 4096,
	})
	require.NoError(t, err)
	require.NoError(t, node.Campaign())
	handleReady(t, node, disk)
	require.Equal(t, raft.StateLeader, node.Status().RaftState)
	return node
}

func TestSingleMemberRead(t *testing.T) {
	disk := raft.NewMemoryStorage()
	require.NoError(t, disk.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1}},
	}}))
	require.NoError(t, disk.SetHardState(&raftpb.HardState{Term: new(uint64(1)), Commit: new(uint64(1))}))
	node := startLeader(t, disk)
	require.NoError(t, node.Propose([]byte("write")))
	for node.HasReady() {
		handleReady(t, node, disk)
	}
	applied := node.Status().Applied

	node = startLeader(t, disk)
	node.ReadIndex([]byte("read"))
	var reads []raft.ReadState
	for node.HasReady() {
		reads = append(reads, handleReady(t, node, disk).ReadStates...)
	}
	require.Len(t, reads, 1)
	if reads[0].Index < applied {
		t.Fatalf("BUG: the read index is %d, but entry %d was applied before the restart", reads[0].Index, applied)
	}
}
