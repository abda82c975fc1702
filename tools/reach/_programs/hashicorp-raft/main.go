package main

import (
	"io"
	"os"
	"time"

	"github.com/hashicorp/raft"
)

// last keeps the newest command.
type last struct{ text string }

func (l *last) Apply(entry *raft.Log) any {
	l.text = string(entry.Data)
	return l.text
}

func (l *last) Snapshot() (raft.FSMSnapshot, error) { return l, nil }
func (l *last) Persist(sink raft.SnapshotSink) error {
	must(sink.Write([]byte(l.text)))
	return sink.Close()
}
func (l *last) Release() {}

func (l *last) Restore(snapshot io.ReadCloser) error {
	l.text = string(must(io.ReadAll(snapshot)))
	return snapshot.Close()
}

func main() {
	config := raft.DefaultConfig()
	config.LocalID = "n1"
	store := raft.NewInmemStore()
	snapshots := must(raft.NewFileSnapshotStore("data", 1, os.Stderr))
	transport := must(raft.NewTCPTransport("n1:7000", nil, 1, time.Second, os.Stderr))
	server := must(raft.NewRaft(config, new(last), store, store, snapshots, transport))
	check(server.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: transport.LocalAddr()}}}).Error())
	<-server.LeaderCh()
	command := server.Apply([]byte("command"), time.Second)
	check(command.Error())
	check(server.Snapshot().Error())
	if command.Response() == "command" {
		works("a server becomes leader, commits a command, and takes a snapshot")
	}
}
