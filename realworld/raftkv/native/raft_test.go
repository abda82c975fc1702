//go:build bugs

// Package native reproduces bugs of hashicorp/raft without seedbed. Each test fails with "BUG:" while its bug exists.
package native

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestLeaderDemotesItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t)
		c.isolate("b")
		await(t, c["a"].AddVoter("c", "c", 0, 0)) // a and c commit this
		time.Sleep(time.Second)
		c.isolate("a")
		_ = c["a"].DemoteVoter("a", 0, 0).Error() // fails when a's lease expires
		time.Sleep(time.Minute)                   // outlasts a's last attempts to replicate
		c.heal()
		time.Sleep(10 * time.Minute)
		if c.findLeader() == nil {
			t.Fatal("BUG: three connected servers have elected no leader in ten minutes")
		}
	})
}

func TestFollowerIgnoresItsSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t)
		await(t, c["a"].AddVoter("c", "c", 0, 0))
		await(t, c["a"].Apply(nil, 0))
		time.Sleep(time.Second)
		c.isolate("a")
		for range trailingLogs {
			c["a"].Apply(nil, 0) // never committed
		}
		time.Sleep(time.Minute)
		await(t, c["a"].Snapshot())
		c.heal()
		await(t, c.findLeader().Apply(nil, 0))
		time.Sleep(10 * time.Minute)
		if applied, want := c["a"].AppliedIndex(), c.findLeader().AppliedIndex(); applied < want {
			t.Fatalf("BUG: after ten minutes, a connected follower has applied %d of %d entries", applied, want)
		}
	})
}

const trailingLogs = 4

type server struct {
	*raft.Raft
	transport *raft.InmemTransport
}

type cluster map[raft.ServerAddress]*server

// startCluster starts a, b and c. The voters are a, which leads, and b.
func startCluster(t *testing.T) cluster {
	c := cluster{}
	t.Cleanup(func() { time.Sleep(time.Minute) }) // lets requests time out
	for _, name := range []raft.ServerAddress{"a", "b", "c"} {
		config, store := raft.DefaultConfig(), raft.NewInmemStore()
		config.LocalID, config.LogOutput, config.TrailingLogs = raft.ServerID(name), io.Discard, trailingLogs
		_, transport := raft.NewInmemTransport(name)
		node, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { await(t, node.Shutdown()) })
		c[name] = &server{node, transport}
	}
	c.heal()
	await(t, c["a"].BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}))
	<-c["a"].LeaderCh()
	await(t, c["a"].AddVoter("b", "b", 0, 0))
	time.Sleep(time.Second)
	return c
}

func (c cluster) isolate(name raft.ServerAddress) {
	c[name].transport.DisconnectAll()
	for _, s := range c {
		s.transport.Disconnect(name)
	}
}

func (c cluster) heal() {
	for _, from := range c {
		for name, to := range c {
			from.transport.Connect(name, to.transport)
		}
	}
}

func (c cluster) findLeader() *server {
	for _, s := range c {
		if s.State() == raft.Leader {
			return s
		}
	}
	return nil
}

func await(t *testing.T, f raft.Future) {
	t.Helper()
	if err := f.Error(); err != nil {
		t.Fatal(err)
	}
}
