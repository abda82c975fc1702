package raft

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

var (
	leases = withLeases(withRare(group.KV("raft/lease",
		"Leaders serve reads locally under a lease from a quorum. Clock drift stays within the lease's margin.",
		watchedMembers(leaseConfig))))

	frozen = func() *harness.Scenario {
		s := withRare(group.KV("raft/lease-frozen",
			"A demonstration: a leader with a frozen clock never sees its lease expire, and serves stale reads.",
			watchedMembers(leaseConfig)))
		s.Anomaly = `always "a confirmed read covers what was committed before it"`
		seconds := nemesis.Range[time.Duration]{Min: time.Second, Max: 5 * time.Second}
		s.Space.Ops, s.Space.Clients = nemesis.Range[int]{Min: 500, Max: 600}, nemesis.Range[int]{Min: 8, Max: 8}
		s.Space.Swarm, s.Space.Storms, s.Space.Nodes = false, nemesis.Range[int]{}, nemesis.Range[int]{Min: 3, Max: 3}
		s.Space.Faults = []nemesis.FaultKind{
			{Kind: "clock_freeze", Count: nemesis.Range[int]{Min: 20, Max: 30}, Window: seconds},
			{Kind: "partition", Count: nemesis.Range[int]{Min: 10, Max: 20}, Window: seconds},
		}
		s.Facts = slices.DeleteFunc(slices.Clone(s.Facts), func(fact string) bool { return fact == "Stopped" }) // nothing happens to disks
		s.Floors = nil
		return s
	}()
)

// leaseConfig has leases that allow for clocks that drift by 14 %, to either side.
func leaseConfig(c raft.Config) sim.Node {
	c.PreVote, c.CheckQuorum = true, true
	c.Lease = c.ElectionTimeout * 3 / 4
	return raft.NewKV(c)
}

func withLeases(s *harness.Scenario) *harness.Scenario {
	s.Space = s.Space.Without("clock_drift", "clock_freeze")
	s.Space.Faults = append(s.Space.Faults,
		nemesis.FaultKind{Kind: "clock_drift", Count: nemesis.Range[int]{Min: 1, Max: 4}, Rate: nemesis.Range[sim.PPM]{Min: 1000, Max: 30_000}}, // they may add up
		// What can break a promise: a restart that is over before the lease is while others do not hear the leader, and an appointment.
		nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 10, Max: 40}, Window: nemesis.Range[time.Duration]{Min: time.Millisecond, Max: 40 * time.Millisecond}},
		nemesis.FaultKind{Kind: "bridge", Count: nemesis.Range[int]{Min: 4, Max: 12}, Window: nemesis.Range[time.Duration]{Min: time.Second, Max: 4 * time.Second}},
		nemesis.FaultKind{Kind: "hand_over", Count: nemesis.Range[int]{Min: 10, Max: 40}},
	)
	s.Floors = group.FewerUnsynced(s.Floors)
	build := s.Build
	s.Build = func(r *harness.Run) {
		alone := r.Checks.Sometimes("a leader read under a lease")
		promised := r.Checks.Always("nobody is elected while a leader has a lease")
		asked := r.Checks.Sometimes("a leader without a lease asked its quorum")
		leased := false
		r.World.Watch(func(s *sim.Step) {
			switch f := s.Payload.(type) {
			case replicated.BecameLeader:
				for _, id := range r.Servers() {
					other := r.World.Node(id).(*answering).raft
					now, _ := r.World.Idle(id)
					if end := other.LeaseEnd(); r.World.Up(id) && other.Term() < f.Term && now < end { // votes of an earlier term do no harm
						promised.Violatef("%v leads term %d while %v holds a lease for another %v", s.Node, f.Term, id, end-now)
						return
					}
				}
				promised.Hold()
			case raft.LeaseRead:
				alone.Hold()
				leased = true
			case replicated.ReadServed:
				asked.HoldIf(!leased)
				leased = false
			}
		})
		build(r)
	}
	return s
}
