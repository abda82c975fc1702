package postgres

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	lostCommitKind = "postgres_lost_commit"
	slowCommitKind = "postgres_slow_commit"
	terminateKind  = "postgres_terminate"
	replicaLagKind = "postgres_replica_lag"
	failoverKind   = "postgres_failover"
)

var ownFaults = []nemesis.FaultKind{
	nemesis.Often(lostCommitKind, 4), nemesis.Often(slowCommitKind, 6), nemesis.Often(terminateKind, 3),
	nemesis.Often(replicaLagKind, 2), nemesis.Often(failoverKind, 4),
}

// LostCommit closes the connections of the next commits, before the client has an answer.
type LostCommit struct {
	nemesis.Target
	Count    int  // 0 means all
	Rollback bool // the commit does not reach the server
}

// SlowCommit holds back the next commits after their statements have run, so that later transactions overtake them.
type SlowCommit struct {
	nemesis.Target
	Count int // 0 means all
	By    time.Duration
}

// TerminateBackend calls pg_terminate_backend on connections of an endpoint.
type TerminateBackend struct {
	nemesis.Target
	Pick int // selects one connection, preferably in a transaction; 0 means all
}

// ReplicaLag pauses the replay of WAL on all standbys. They still receive it, so synchronous commits go on.
type ReplicaLag struct{ nemesis.Target }

// Failover replaces the primary with a standby.
type Failover struct {
	nemesis.Target
	Lag time.Duration // for which the primary runs on while no WAL leaves it
}

func (f LostCommit) String() string {
	if f.Rollback {
		return fmt.Sprintf("LostCommit{%s: disconnect before %s}", f.Target, realserver.DescribeCount(f.Count, "commit"))
	}
	return fmt.Sprintf("LostCommit{%s: apply %s, and disconnect}", f.Target, realserver.DescribeCount(f.Count, "commit"))
}

func (f SlowCommit) String() string {
	return fmt.Sprintf("SlowCommit{%s: delay %s by %v}", f.Target, realserver.DescribeCount(f.Count, "commit"), f.By)
}

func (f TerminateBackend) String() string {
	if f.Pick == 0 {
		return fmt.Sprintf("TerminateBackend{%s: each}", f.Target)
	}
	return fmt.Sprintf("TerminateBackend{%s: pick %d}", f.Target, f.Pick)
}

func (f ReplicaLag) String() string { return fmt.Sprintf("ReplicaLag{%s}", f.Target) }

func (f Failover) String() string {
	return fmt.Sprintf("Failover{%s after %v without replication}", f.Target, f.Lag)
}

func init() {
	const maxCount = 1000
	type span = nemesis.Range[time.Duration]
	var (
		all          = nemesis.Target{All: true} // a drawing cannot tell the primary's endpoint from the read endpoint
		commitWindow = span{Min: 2 * time.Second, Max: 15 * time.Second}
		drawDelay    = func(d *nemesis.Drawing) time.Duration { return time.Duration(1+d.Below(30)) * 100 * time.Millisecond }
	)
	realserver.RegisterFault(lostCommitKind, commitWindow, func(f *LostCommit, c *nemesis.Codec) {
		c.Target(&f.Target)
		c.Ordinal("count", &f.Count, maxCount)
		c.Flag("rollback", &f.Rollback)
	}, func(d *nemesis.Drawing) LostCommit { return LostCommit{all, 1 + d.Below(3), d.Below(3) == 0} })
	realserver.RegisterFault(slowCommitKind, commitWindow, func(f *SlowCommit, c *nemesis.Codec) {
		c.Target(&f.Target)
		c.Ordinal("count", &f.Count, maxCount)
		c.Duration("by", &f.By)
	}, func(d *nemesis.Drawing) SlowCommit { return SlowCommit{all, 1 + d.Below(3), drawDelay(d)} })
	realserver.RegisterFault(terminateKind, span{}, func(f *TerminateBackend, c *nemesis.Codec) {
		c.Target(&f.Target)
		c.Ordinal("pick", &f.Pick, maxCount)
	}, func(d *nemesis.Drawing) TerminateBackend {
		return TerminateBackend{nemesis.Target{Node: d.Node()}, d.Below(6)}
	})
	realserver.RegisterFault(replicaLagKind, span{Min: time.Second, Max: 8 * time.Second}, func(f *ReplicaLag, c *nemesis.Codec) {
		c.Target(&f.Target)
	}, func(*nemesis.Drawing) ReplicaLag { return ReplicaLag{all} })
	realserver.RegisterFault(failoverKind, span{}, func(f *Failover, c *nemesis.Codec) {
		c.Target(&f.Target)
		c.Duration("lag", &f.Lag)
	}, func(d *nemesis.Drawing) Failover { return Failover{all, drawDelay(d)} })
}

// injectFault is the instance's Inject. Only TerminateBackend applies to the read endpoint.
func (c *cluster) injectFault(f nemesis.Fault, endpoint sim.NodeID) (undo func()) {
	if f, terminates := f.(TerminateBackend); terminates {
		c.run.RunOn(c.run.Nodes[0], func() { c.terminateBackends(endpoint, f.Pick) })
	}
	if endpoint != c.run.Nodes[0] {
		return nil
	}
	switch f := f.(type) {
	case LostCommit:
		return c.addCommitFault(&commitFault{Fault: f, limit: f.Count})
	case SlowCommit:
		return c.addCommitFault(&commitFault{Fault: f, limit: f.Count})
	case ReplicaLag:
		return c.pauseReplay()
	case Failover:
		c.run.RunOn(endpoint, func() { c.beginFailover(f.Lag) })
	}
	return nil
}

func (c *cluster) terminateBackends(endpoint sim.NodeID, pick int) {
	victims := slices.DeleteFunc(slices.Clone(c.sessions), func(s *session) bool { return s.backend == 0 || s.proxy.Env.ID() != endpoint })
	if len(victims) == 0 || c.isDraining() {
		return
	}
	if pick > 0 {
		isIdle := func(s *session) bool { return !s.tracker.inBlock && len(s.tracker.pending) == 0 }
		if collect.Count(victims, isIdle) < len(victims) {
			victims = slices.DeleteFunc(victims, isIdle)
		}
		victims = []*session{victims[(pick-1)%len(victims)]}
	}
	for _, server := range c.servers {
		var sql []byte
		for _, s := range victims {
			if s.server.Peer() == server {
				sql = fmt.Appendf(sql, "select pg_terminate_backend(%d);", s.backend)
			}
		}
		if sql != nil {
			c.queryServer(server, c.config.mainDatabase(), string(sql), func(queryResult) {}) // the client's error shows the effect
		}
	}
}
