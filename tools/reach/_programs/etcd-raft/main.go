package main

import (
	"context"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

func main() {
	storage := raft.NewMemoryStorage()
	node := raft.StartNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: storage, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256,
	}, []raft.Peer{{ID: 1}})
	go func() { check(node.Propose(context.Background(), []byte("command"))) }()
	for tick := time.Tick(10 * time.Millisecond); ; {
		select {
		case <-tick:
			node.Tick()
		case ready := <-node.Ready():
			check(storage.Append(ready.Entries))
			for _, entry := range ready.CommittedEntries {
				if entry.GetType() == raftpb.EntryConfChange {
					change := new(raftpb.ConfChange)
					check(proto.Unmarshal(entry.GetData(), change))
					node.ApplyConfChange(change)
				} else if string(entry.GetData()) == "command" {
					works("a node becomes leader and commits a command")
				}
			}
			node.Advance()
		}
	}
}
