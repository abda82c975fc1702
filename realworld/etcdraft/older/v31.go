package main

import (
	"math/rand"
	_ "unsafe" // for go:linkname

	"github.com/coreos/etcd/raft"
)

// linked is github.com/coreos/etcd/raft, from v3.1 to v3.3.
var linked = generation{First: firstOld, New: newOld}

func newRawNode(o *options, storage *memoryStorage) (*rawNode, error) {
	return raft.NewRawNode(newConfig(o, storage), nil)
}

func votersOf(members *confState) []uint64 { return members.Nodes }

func snapshotOf(m *rawMessage) *rawSnapshot { return &m.Snapshot }

//go:linkname globalRand github.com/coreos/etcd/raft.globalRand
var globalRand *lockedRand

func init() { globalRand.rand = rand.New(source{}) }
