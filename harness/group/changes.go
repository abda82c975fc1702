package group

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Changeable lets an operator change who is a member, in a scenario of this protocol. Its members are replicated.Reseating, and the
// operator asks for no more than they can do: see replicated.Replacing and replicated.HandingOver.
func Changeable(s *harness.Scenario, p Protocol) *harness.Scenario {
	s.Space.Nodes = nemesis.Range[int]{Min: 4, Max: 6}
	s.Space.Budget = nemesis.Budget{}                                     // whoever is out for ever may be needed in the next configuration
	s.Space = s.Space.Without("sync_error", "journal_error", "disk_full") // they may stop a member until the end
	s.Space.Faults = append(s.Space.Faults,
		nemesis.FaultKind{Kind: "reseat", Count: nemesis.Range[int]{Min: 5, Max: 20}, Share: 7 * sim.Million / 8},
		nemesis.FaultKind{Kind: "remove", Count: nemesis.Range[int]{Min: 1, Max: 4}},
	)
	sample := p.sampleMember()
	if _, ok := sample.(replicated.Replacing); ok {
		s.Space.Faults = append(s.Space.Faults, nemesis.FaultKind{Kind: "replace_disk", Count: nemesis.Range[int]{Min: 1, Max: 4}})
	}
	if _, ok := sample.(replicated.HandingOver); ok {
		s.Space.Faults = append(s.Space.Faults, nemesis.FaultKind{Kind: "hand_over", Count: nemesis.Range[int]{Min: 1, Max: 5}})
	}
	s.Floors = FewerUnsynced(s.Floors)
	s.Facts = slices.DeleteFunc(slices.Clone(s.Facts), func(fact string) bool { return fact == "Stopped" })
	s.Facts = append(s.Facts, "Regrouped")
	build := s.Build
	s.Build = func(r *harness.Run) {
		WatchMembers(r)
		build(r)
	}
	return s
}

// FewerUnsynced are floors for plans whose many other faults leave less room for crashes with unsynced data.
func FewerUnsynced(floors []harness.Floor) []harness.Floor {
	floors = slices.Clone(floors)
	for i := range floors {
		if floors[i].Count == "crashes with unsynced data" {
			floors[i].Least = 2
		}
	}
	return floors
}

// WatchMembers demands what must have come somewhere in a sweep of a group that changes.
func WatchMembers(r *harness.Run) {
	promoted := r.Checks.Sometimes("a learner got a vote")
	removed := r.Checks.Sometimes("a member was removed")
	before := make([]replicated.Members, r.Plan.Nodes+1)
	sim.On(r.World, func(s *sim.Step, now replicated.Regrouped) {
		was := &before[s.Node]
		for _, id := range was.Learners {
			promoted.HoldIf(slices.Contains(now.Voters, id))
		}
		removed.HoldIf(was.Include(s.Node) && !now.Include(s.Node))
		*was = now.Members
	})
}

// WatchJoint demands that a change has had two majorities decide, in a sweep of a protocol that changes several voters at once so.
func WatchJoint(r *harness.Run) {
	joint := r.Checks.Sometimes("a joint configuration was entered")
	sim.On(r.World, func(_ *sim.Step, now replicated.Regrouped) { joint.HoldIf(len(now.Outgoing) > 0) })
}
