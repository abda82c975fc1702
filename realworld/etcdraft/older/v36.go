package main

import "go.etcd.io/raft/v3"

// linked is go.etcd.io/raft/v3, of v3.6.
var linked = generation{Refuses: true, First: firstOld, New: newOld}

func newRawNode(o *options, storage *memoryStorage) (*rawNode, error) {
	c := newConfig(o, storage)
	c.DisableProposalForwarding, c.MaxCommittedSizePerReady = !o.Forward, 1<<20
	return raft.NewRawNode(c)
}

func votersOf(members *confState) []uint64 { return members.Voters }

// snapshotOf is the snapshot of a message. A message that had none has an empty one then.
func snapshotOf(m *rawMessage) *rawSnapshot {
	if m.Snapshot == nil {
		m.Snapshot = new(rawSnapshot)
	}
	return m.Snapshot
}
