// Full is a key-value store that uses most of hashicorp/raft's API, and prints the events on which ../full.yaml checks Raft's
// invariants. It uses only the API that old releases have too.
package main

import (
	"errors"
	"flag"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

const dataDir, timeout = "/data", 5 * time.Second

func main() {
	config := raft.DefaultConfig()
	flag.StringVar((*string)(&config.LocalID), "id", "", "host name of this server")
	flag.Uint64Var(&config.TrailingLogs, "trailing-logs", 1000, "entries to keep after a snapshot")
	flag.IntVar(&config.MaxAppendEntries, "batch", 64, "entries per AppendEntries request")
	servers := flag.String("servers", "", "host names of a new cluster, separated by commas")
	flag.Parse()
	config.SnapshotInterval, config.SnapshotThreshold = 3*time.Second, 24
	config.HeartbeatTimeout, config.ElectionTimeout = config.LeaderLeaseTimeout, config.LeaderLeaseTimeout // fail over in 500 ms
	config.ShutdownOnRemove = false                                                                        // or a demoted leader would shut down too

	node := startNode(config)
	if *servers != "" {
		var initial raft.Configuration
		for name := range strings.SplitSeq(*servers, ",") {
			id := raft.ServerID(name)
			initial.Servers = append(initial.Servers, raft.Server{ID: id, Address: addressOf(id)})
		}
		if err := node.BootstrapCluster(initial).Error(); !errors.Is(err, raft.ErrCantBootstrap) {
			check(err)
		}
	}
	check(http.ListenAndServe(":8080", newAPI(node)))
}

func addressOf(id raft.ServerID) raft.ServerAddress { return raft.ServerAddress(id + ":7000") }

func startNode(config *raft.Config) *raft.Raft {
	address := must(net.ResolveTCPAddr("tcp", string(addressOf(config.LocalID))))
	transport := must(raft.NewTCPTransport(address.String(), address, 3, timeout, os.Stderr))
	m := &monitor{NetworkTransport: transport, id: config.LocalID}
	config.LogOutput = m
	snapshots := must(raft.NewFileSnapshotStore(dataDir, 2, os.Stderr))
	logs := openLogs(dataDir + "/raft.db")
	state := &machine{Values: map[string]string{}}
	node := must(raft.NewRaft(config, state, must(raft.NewLogCache(16, logs)), logs, snapshots, m))
	m.node.Store(node)
	return node
}

// openLogs avoids two bugs of bbolt: it creates the file atomically, and syncs what a killed process has left in the page cache.
func openLogs(path string) *raftboltdb.BoltStore {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		check(os.RemoveAll(path + ".new"))
		check(must(raftboltdb.NewBoltStore(path + ".new")).Close())
		check(os.Rename(path+".new", path))
	}
	for _, name := range []string{path, dataDir} {
		f := must(os.Open(name))
		check(errors.Join(f.Sync(), f.Close()))
	}
	return must(raftboltdb.NewBoltStore(path))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
