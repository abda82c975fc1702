// Dragonboat is a key-value store on one shard of lni/dragonboat. The host nN runs replica N.
package main

import (
	"context"
	"flag"
	"log"
	"net/http"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
)

const shard = 1

func main() {
	replica := config.Config{ShardID: shard, ElectionRTT: 10, HeartbeatRTT: 1, CompactionOverhead: 4, OrderedConfigChange: true}
	name := flag.String("id", "", "host name of this server")
	members := flag.String("members", "", "host names of the initial members, separated by commas; empty to join")
	store := flag.String("log", "pebble", "the log store: pebble or tan")
	flag.BoolVar(&replica.PreVote, "pre-vote", false, "hold a pre-vote before each election")
	flag.BoolVar(&replica.CheckQuorum, "check-quorum", true, "step down without a quorum")
	flag.Uint64Var(&replica.SnapshotEntries, "snapshot-entries", 40, "entries between snapshots")
	flag.Parse()
	replica.ReplicaID = parseReplicaID(*name)

	host, err := dragonboat.NewNodeHost(newHostConfig(*name, *store))
	if err != nil {
		log.Fatal(err)
	}
	initial, join := map[uint64]string{}, false
	switch {
	case host.HasNodeInfo(shard, replica.ReplicaID): // a restart passes neither
	case *members == "":
		join = true
	default:
		for member := range strings.SplitSeq(*members, ",") {
			initial[parseReplicaID(member)] = addressOf(member)
		}
	}
	if err := host.StartReplica(initial, join, newMachine, replica); err != nil {
		log.Fatal(err)
	}
	terminated, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	server := &http.Server{Addr: ":8080", Handler: newAPI(host)}
	go func() { log.Print(server.ListenAndServe()) }()
	<-terminated.Done()
	_ = server.Shutdown(context.Background())
	host.Close()
}

// newHostConfig scales the worker pools and buffers down to one shard.
func newHostConfig(name, store string) config.NodeHostConfig {
	c := config.NodeHostConfig{NodeHostDir: "/data", RTTMillisecond: 100, RaftAddress: addressOf(name)}
	c.Expert.Engine = config.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 2, CloseShards: 1}
	c.Expert.LogDB = config.GetTinyMemLogDBConfig()
	c.Expert.LogDB.Shards, c.Expert.LogDB.KVWriteBufferSize = 1, 256<<10
	if store == "tan" {
		c.Expert.LogDBFactory = tan.Factory
	}
	return c
}

func addressOf(name string) string { return name + ":7000" }

// parseReplicaID returns 0, which Dragonboat rejects, for a malformed name.
func parseReplicaID(name string) uint64 {
	id, _ := strconv.ParseUint(strings.TrimPrefix(name, "n"), 10, 64)
	return id
}
