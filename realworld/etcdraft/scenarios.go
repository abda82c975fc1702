package main

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

var scenarios = []*harness.Scenario{keyValues, records, membership, abdication, server, alone}

var (
	keyValues = withRare(group.KV("etcdraft/kv",
		"A key-value store on etcd's Raft is linearizable.", protocol(replicated.NewKV, nil)))

	records = withRare(group.Records("etcdraft/log",
		"A log of records on etcd's Raft: an append returns the record's offset, and clients read ranges back.", protocol(replicated.NewRecords, nil)))

	membership = withChanges(withRare(group.KV("etcdraft/membership",
		"The store stays available while members join, leave, and are promoted or demoted.", protocol(replicated.NewKV, drawFounders))))

	// See docs/bugs/open/leader-abdicates.md for what is wrong with it. That is so rare that no sweep can be expected to show it.
	abdication = withChanges(withRare(group.KV("etcdraft/abdication",
		"Leaders may demote themselves. In about one seed in 20,000, no leader is ever elected again.",
		protocol(replicated.NewKV, func(o *options) {
			drawFounders(o)
			o.Abdicates = true
		}))))

	server = asServer(withRare(group.KV("etcdraft/server",
		"The store is linearizable where members use the library as etcd's server does, also in groups of one.",
		protocol(replicated.NewKV, func(o *options) { o.Async, o.Overlap, o.Repeat, o.Forward = false, true, true, true }))))

	// The library has a single voter answer reads at once. After a restart it may not know yet what is committed: the disk need not have
	// that. Larger groups wait for the first entry of their term. It takes a member that goes on while the disk works, in either way.
	alone = withAnomaly(group.KV("etcdraft/alone",
		"A demonstration: the only member of a group restarts, and serves a stale read.",
		protocol(replicated.NewKV, func(o *options) { o.Overlap, o.Hasty = !o.Async, true })))
)

// protocol has services of this machine, on members of the library. choose may change what was drawn for them.
func protocol(machine func() replicated.Machine, choose func(o *options)) group.Protocol {
	return group.Protocol{Node: func(common group.Options) sim.Node {
		o := draw(common)
		if choose != nil {
			choose(&o)
		}
		return replicated.NewServer(machine(), func(s *replicated.Server) replicated.Log {
			return &member{options: o, server: s}
		})
	}}
}

// withAnomaly has groups of one member, which show what is wrong with them.
func withAnomaly(s *harness.Scenario) *harness.Scenario {
	s.Anomaly = `always "a confirmed read covers what was committed before it"`
	s.Space.Nodes = nemesis.Range[int]{Min: 1, Max: 1}
	s.Floors = nil
	return s
}

// asServer has small groups, of one member as well, and many clients' reads. Leaders lose touch with the others in one more way: their
// packets are kept back, and arrive when there is another leader.
func asServer(s *harness.Scenario) *harness.Scenario {
	s.Space.Nodes, s.Space.Small = nemesis.Range[int]{Min: 1, Max: 3}, 0
	s.Space.Ops = nemesis.Range[int]{Min: 300, Max: 400}
	s.Space.OpKinds = slices.Clone(s.Space.OpKinds)
	for i := range s.Space.OpKinds {
		if k := &s.Space.OpKinds[i]; k.Kind == "read" {
			k.Weight *= 4
		}
	}
	s.Space.LinkRoles = true
	s.Space.Faults = append(s.Space.Faults, nemesis.FaultKind{
		Kind: "clog", Count: nemesis.Range[int]{Min: 4, Max: 16}, Window: nemesis.Range[time.Duration]{Min: 200 * time.Millisecond, Max: 2 * time.Second},
	})
	return s
}

// drawFounders draws how a group begins that is to change.
func drawFounders(o *options) {
	d := sim.NewStream(o.Seed, "founders")
	fewest := min(fewestVoters, len(o.Peers))
	o.Founders = fewest + int(d.Below(uint64(len(o.Peers)-fewest+1)))
	o.Explicit = d.Chance(sim.Million / 4)
	o.PreVote, o.CheckQuorum = true, true // else a member that was removed deposes one leader after the other
}

// withChanges lets an operator change who is a member.
func withChanges(s *harness.Scenario) *harness.Scenario {
	s.Space.Nodes = nemesis.Range[int]{Min: 4, Max: 6}
	s.Space.Budget = nemesis.Budget{} // whoever is out for ever may be needed in the next configuration
	s.Space.Faults = slices.DeleteFunc(s.Space.Faults, func(k nemesis.FaultKind) bool {
		return slices.Contains([]string{"sync_error", "journal_error", "disk_full"}, k.Kind) // they may stop a member until the end
	})
	s.Space.Faults = append(s.Space.Faults,
		nemesis.FaultKind{Kind: "reseat", Count: nemesis.Range[int]{Min: 5, Max: 20}, Share: 7 * sim.Million / 8},
		nemesis.FaultKind{Kind: "remove", Count: nemesis.Range[int]{Min: 1, Max: 2}},
	)
	s.Facts = slices.DeleteFunc(s.Facts, func(fact string) bool { return fact == "Stopped" })
	s.Facts = append(s.Facts, "Regrouped")
	build := s.Build
	s.Build = func(r *harness.Run) {
		group.WatchMembers(r)
		group.WatchJoint(r)
		build(r)
	}
	return s
}

// withRare has an operator hand leaderships over, and adds what must have come somewhere in a sweep.
func withRare(s *harness.Scenario) *harness.Scenario {
	s.Space.Faults = append(s.Space.Faults, nemesis.FaultKind{Kind: "hand_over", Count: nemesis.Range[int]{Min: 1, Max: 5}})
	s.Facts = append(s.Facts, "HandsOver")
	s.Words = words(s.Words)
	// Damage to the latest records looks like a crash in the middle of them: see package wal. The library panics where its disk has lost
	// what it has promised.
	s.Space.Budget.Outside = slices.DeleteFunc(slices.Clone(s.Space.Budget.Outside), func(kind string) bool {
		return kind == "bit_rot" || kind == "misdirected_write"
	})
	s.Floors = slices.Clone(s.Floors)
	for i, f := range s.Floors {
		if f.Count == "crashes with unsynced data" { // one record at a time is seldom caught between its write and its sync
			s.Floors[i].Least = min(f.Least, 2)
		}
	}
	build := s.Build
	s.Build = func(r *harness.Run) {
		group.WatchRare(r)
		sent := r.Checks.Sometimes("a follower took the leader's snapshot")
		follower := r.Checks.Sometimes("a follower confirmed a read")
		handed := r.Checks.Sometimes("a leadership was handed over")
		booting, heir := false, sim.Nobody
		r.World.Watch(func(s *sim.Step) {
			switch f := s.Payload.(type) {
			case HandsOver:
				heir = f.To
			case replicated.BecameLeader:
				handed.HoldIf(s.Node == heir)
				heir = sim.Nobody
			case replicated.InstalledSnapshot:
				sent.HoldIf(!booting)
			case replicated.ReadServed:
				follower.HoldIf(!memberAt(r, s.Node).Leads())
			}
			_, booting = s.Payload.(replicated.Recovered)
		})
		build(r)
	}
	return s
}

// memberAt is the library's member at a node.
func memberAt(r *harness.Run, id sim.NodeID) *member {
	return r.World.Node(id).(*replicated.Server).Member().(*member)
}
