package durable

import (
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/durable"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// layout is what the nodes of a plan are: those that keep a shared log, if there is one, then copies of partitions, then workers. What
// is outside comes behind the clients, and no fault strikes it.
type layout struct {
	cluster  durable.Cluster
	keepers  int // nodes of a shared log
	shared   sharedlog.ClientConfig
	workers  []sim.NodeID
	election time.Duration // of Raft
	patience time.Duration // with workers, and with who leads on a shared log
	budget   time.Duration // once everything is healed, things may stand still so long before they go on
	snapshot uint64        // commands between two, or entries of a shared log
}

// layoutOf draws what logs are: one copy each, or three on Raft, or none, where two nodes read a log that others keep.
func layoutOf(p nemesis.Plan) layout {
	d := sim.NewStream(p.Seed, "durable config")
	of := group.LimitsOf(p)
	l := layout{election: of.Election, snapshot: []uint64{0, 20, 200}[d.Below(3)]}
	l.cluster.Retry, l.cluster.Backoff, l.cluster.Deadline, l.cluster.Patient = of.Retry, of.Backoff, of.Patience, p.Duration
	hosts := p.Nodes - 2 // two workers at least
	copies, partitions := 1, 2
	switch form := d.Below(3); {
	case form == 2 && hosts >= 5:
		copies, partitions, l.keepers = 2, 1, 3
		l.shared = sharedlog.Layout(nodeIDs(1, l.keepers), 2)
		l.shared.Retry = 50*time.Millisecond + 2*p.Link.Slowest() + 2*p.Disk.SyncMax
		l.cluster.Retry *= 2             // a command takes more round trips
		l.snapshot = max(l.snapshot, 20) // else a node that starts reads for too long
	case form == 1 && hosts >= 3:
		copies = 3
	}
	for id := l.keepers + 1; id+copies-1 <= hosts && len(l.cluster.Hosts) < partitions; id += copies {
		l.cluster.Hosts = append(l.cluster.Hosts, nodeIDs(id, copies))
	}
	first := l.keepers + copies*len(l.cluster.Hosts) + 1
	l.workers = nodeIDs(first, p.Nodes+1-first)
	l.patience = 2 * l.cluster.Retry
	// A clock may have stood still as long as there were faults, and who waits by it is late by that.
	l.budget = of.Budget + 20*l.patience + p.Duration
	return l
}

// nodeIDs are the ids of so many nodes.
func nodeIDs(first, count int) []sim.NodeID {
	ids := make([]sim.NodeID, count)
	for i := range ids {
		ids[i] = sim.NodeID(first + i)
	}
	return ids
}

// externalIDs are the ids of systems that no fault strikes: they come behind the clients.
func externalIDs(p nemesis.Plan, systems int) []sim.NodeID {
	return nodeIDs(p.Nodes+p.Clients+1, systems)
}

// addNodes adds all nodes to a run.
func (l *layout) addNodes(r *harness.Run, handlers durable.Handlers) {
	for range l.keepers {
		r.World.Add(l.shared.NewKeeper)
	}
	for part, hosts := range l.cluster.Hosts {
		c := durable.ProcessorConfig{
			Partition: part, Handlers: handlers, Workers: l.workers, Patience: l.patience, Log: l.logOf(hosts),
		}
		for range hosts {
			r.World.Add(func(sim.NodeID) sim.Node { return durable.NewProcessor(c) })
		}
	}
	for range l.workers {
		r.World.Add(func(sim.NodeID) sim.Node { return durable.NewWorker(l.cluster, handlers) })
	}
}

// logOf is what the copies of a partition have their log from.
func (l *layout) logOf(hosts []sim.NodeID) func(s *replicated.Server) replicated.Log {
	switch {
	case l.keepers > 0:
		return func(s *replicated.Server) replicated.Log {
			return sharedlog.NewReplica(sharedlog.ReplicaConfig{
				Open:     func(p *sim.Proc) sharedlog.Log { return sharedlog.NewClient(p, l.shared) },
				Patience: l.patience, Snapshot: l.snapshot,
			}, s)
		}
	case len(hosts) > 1:
		return func(s *replicated.Server) replicated.Log {
			return raft.NewLog(raft.Config{
				Peers: hosts, ElectionTimeout: l.election, PreVote: true, CheckQuorum: true, Snapshot: l.snapshot,
			}, s)
		}
	default:
		return durable.NewOneCopy(l.snapshot)
	}
}

// furthestReplica is the copy of a partition that has come furthest.
func (l *layout) furthestReplica(r *harness.Run, partition int) *durable.Partition {
	var best *durable.Processor
	for _, id := range l.cluster.Hosts[partition] {
		n := r.World.Node(id).(*durable.Processor)
		if best == nil || n.Member().Committed() > best.Member().Committed() {
			best = n
		}
	}
	return best.Partition()
}

// openInvocations are the invocations that have not ended.
func (l *layout) openInvocations(r *harness.Run) (ids []string) {
	for part := range l.cluster.Hosts {
		ids = append(ids, l.furthestReplica(r, part).Open()...)
	}
	return ids
}

// newSpace has what handlers on one log survive: all of it.
func newSpace(name string, kinds ...nemesis.OpKind) nemesis.Space {
	s := nemesis.DefaultSpace(name)
	s.Nodes = nemesis.Range[int]{Min: 5, Max: 10}
	s.OpKinds = kinds
	// Systems outside are some way off: so there is time for a crash between two of them.
	s.ClientLinks = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: time.Millisecond, Max: 10 * time.Millisecond}},
		Max: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: 10 * time.Millisecond, Max: 50 * time.Millisecond}, Loss: 10_000},
	}}
	s.Ops = nemesis.Range[int]{Min: 120, Max: 180}
	// Disks keep what they have synced, and do not fail: there may be one copy of everything.
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 3, Max: 8}},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 2, Max: 6}},
		nemesis.Seldom("slow_disk", 2),
		nemesis.Often("clock_jump", 4),
		// Who stands still for longer than others have patience comes back as a zombie.
		nemesis.FaultKind{Kind: "pause", Count: nemesis.Range[int]{Min: 6, Max: 16}, Share: 3 * sim.Million / 4},
	)
	s.Facts = []string{"Began", "Journaled", "Suspends", "Completed", "Took"}
	return s
}
