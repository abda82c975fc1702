// Embedded runs an etcd server of any release from v3.5.0 on. It uses package embed, since etcd's own flags differ between releases.
package main

import (
	"flag"
	"log"
	"os"
	"os/signal"
	"syscall"

	"go.etcd.io/etcd/server/v3/embed"
)

func main() {
	config, err := embed.ConfigFromFile("/etc/etcd.conf")
	if err != nil {
		log.Fatal(err)
	}
	flag.StringVar(&config.ClusterState, "cluster-state", config.ClusterState, "new or existing")
	flag.Uint64Var(&config.SnapshotCatchUpEntries, "catch-up", config.SnapshotCatchUpEntries, "entries to keep after a snapshot")
	flag.DurationVar(&config.BackendBatchInterval, "batch-interval", 0, "the time between commits of the database")
	flag.Parse()

	etcd, err := embed.StartEtcd(config)
	if err != nil {
		log.Fatal(err)
	}
	terminated := make(chan os.Signal, 1)
	select {
	case <-etcd.Server.ReadyNotify(): // as in etcd's own main, SIGTERM is graceful only from here on
		signal.Notify(terminated, syscall.SIGTERM)
	case <-etcd.Server.StopNotify():
	}
	select {
	case <-terminated:
		etcd.Close()
	case <-etcd.Server.StopNotify():
	case err := <-etcd.Err():
		log.Fatal(err)
	}
}
