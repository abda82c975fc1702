package main

import (
	"context"
	"io"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/statemachine"
)

// last keeps the newest command.
type last struct{ text string }

func (l *last) Update(entry statemachine.Entry) (statemachine.Result, error) {
	l.text = string(entry.Cmd)
	return statemachine.Result{}, nil
}

func (l *last) Lookup(any) (any, error) { return l.text, nil }

func (l *last) SaveSnapshot(w io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	_, err := io.WriteString(w, l.text)
	return err
}

func (l *last) RecoverFromSnapshot(r io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	text, err := io.ReadAll(r)
	l.text = string(text)
	return err
}

func (l *last) Close() error { return nil }

func main() {
	const shard, replica = 1, 1
	host := must(dragonboat.NewNodeHost(config.NodeHostConfig{NodeHostDir: "data", RTTMillisecond: 10, RaftAddress: "n1:7000"}))
	check(host.StartReplica(map[uint64]string{replica: "n1:7000"}, false, func(uint64, uint64) statemachine.IStateMachine {
		return new(last)
	}, config.Config{ReplicaID: replica, ShardID: shard, ElectionRTT: 10, HeartbeatRTT: 1}))
	for {
		if _, _, ready, err := host.GetLeaderID(shard); err == nil && ready {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	must(host.SyncPropose(ctx, host.GetNoOPSession(shard), []byte("command")))
	if must(host.SyncRead(ctx, shard, nil)) == "command" {
		works("a replica leads a shard, commits a command, and reads it")
	}
}
