package main

// The program found replaces these imports by those of the version that it builds.
import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

type (
	rawNode       = raft.RawNode
	memoryStorage = raft.MemoryStorage
	rawReady      = raft.Ready
	rawMessage    = pb.Message
	messageType   = pb.MessageType
	rawEntry      = pb.Entry
	entryType     = pb.EntryType
	rawSnapshot   = pb.Snapshot
	hardState     = pb.HardState
	confState     = pb.ConfState
	confChange    = pb.ConfChange
)

var newStorage = raft.NewMemoryStorage

// newConfig sets the fields that all versions have.
func newConfig(o *options, storage *memoryStorage) *raft.Config {
	c := &raft.Config{
		ID: uint64(o.Self), ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks, Storage: storage, Logger: logger(o.Log),
		PreVote: o.PreVote, CheckQuorum: o.CheckQuorum, MaxInflightMsgs: o.Inflight,
	}
	if o.MaxBatch > 1 {
		c.MaxSizePerMsg = 1 << 20 // else an entry
	}
	return c
}
