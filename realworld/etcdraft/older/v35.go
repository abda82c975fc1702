package main

import (
	"math/rand"
	_ "unsafe" // for go:linkname

	"go.etcd.io/etcd/raft/v3"
)

// linked is go.etcd.io/etcd/raft/v3, of v3.5.
var linked = generation{Refuses: true, First: firstOld, New: newOld}

func newRawNode(o *options, storage *memoryStorage) (*rawNode, error) {
	c := newConfig(o, storage)
	c.DisableProposalForwarding, c.MaxCommittedSizePerReady = !o.Forward, 1<<20
	return raft.NewRawNode(c)
}

func votersOf(members *confState) []uint64 { return members.Voters }

func snapshotOf(m *rawMessage) *rawSnapshot { return &m.Snapshot }

//go:linkname globalRand go.etcd.io/etcd/raft/v3.globalRand
var globalRand *lockedRand

func init() { globalRand.rand = rand.New(source{}) }
