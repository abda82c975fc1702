package group

import (
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Space has crashes and partitions of two sorts: those that outlast an election, and those that end within one.
// Many fall into storms, where one election meets several.
func Space(name string, ops ...nemesis.OpKind) nemesis.Space {
	s := nemesis.DefaultSpace(name)
	s.OpKinds = ops
	if len(ops) == 0 {
		s.Ops = nemesis.Range[int]{}
	}
	short := nemesis.Range[time.Duration]{Min: time.Millisecond, Max: 150 * time.Millisecond}
	s.Roles = []string{
		"leader", "next leader", "next leader", "next leader", "next voter", "next committer", "next committer", "next committer",
	}
	s.Facts = []string{"Voted", "Appended", "Committed", "BecameLeader", "BecameCandidate", "Truncated", "Recovered"}
	s.Storms = nemesis.Range[int]{Max: 6}
	s.Buggify = true
	// A member stops when its disk errs or shows damage, and counts as failed from then on: so damage, which no reboot
	// mends, strikes outside the core only. A wiped disk has forgotten votes and entries that were promised; without
	// changes of membership nothing survives that. Nor does a clock stand still for ever: a leader that is deaf as well
	// would never find out that it lacks a quorum, and its followers would go on as long as clients ask it.
	s.Budget = nemesis.Budget{
		Quorum: nemesis.Majority,
		Outside: []string{"crash", "crash", "pause", "isolate", "partition", "clog", "duplicating",
			"clock_drift", "clock_jump", "bit_rot", "misdirected_write", "read_error"},
	}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 4, Max: 40}, Window: short, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "isolate", Count: nemesis.Range[int]{Min: 1, Max: 16}, Window: nemesis.Range[time.Duration]{Min: 50 * time.Millisecond, Max: 2 * time.Second}},
		nemesis.FaultKind{Kind: "partition", Count: nemesis.Range[int]{Min: 1, Max: 8}, Window: nemesis.Range[time.Duration]{Min: 50 * time.Millisecond, Max: time.Second}},
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 3, Max: 8}, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 2, Max: 6}, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "sync_error", Count: nemesis.Range[int]{Min: 1, Max: 2}, Share: sim.Million / 4},
		nemesis.FaultKind{Kind: "disk_full", Count: nemesis.Range[int]{Min: 1, Max: 2}, Share: sim.Million / 8},
		nemesis.FaultKind{Kind: "slow_disk", Count: nemesis.Range[int]{Min: 1, Max: 2}, Share: sim.Million / 4},
		nemesis.FaultKind{Kind: "clock_drift", Count: nemesis.Range[int]{Min: 1, Max: 2}, Rate: nemesis.Range[sim.PPM]{Min: 100_000, Max: 700_000}},
		nemesis.FaultKind{Kind: "backlog", Count: nemesis.Range[int]{Min: 2, Max: 4}, Window: nemesis.Range[time.Duration]{Min: time.Second, Max: 8 * time.Second}, Rate: nemesis.Range[sim.PPM]{Min: 50_000, Max: 400_000}},
	)
	s.Links = append(s.Links, nemesis.Range[netsim.Link]{
		Min: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: time.Millisecond, Max: 20 * time.Millisecond}},
		Max: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: 10 * time.Millisecond, Max: 60 * time.Millisecond}, Loss: 20_000},
	})
	return s
}

// electionSpace has more elections, and more that go wrong: leaders are cut off and voters crash within round trips, and
// links are slow, so that votes and requests of one election are under way for long.
func electionSpace(name string) nemesis.Space {
	s := Space(name)
	s.Roles = []string{"leader", "leader", "leader", "next voter", "next voter", "next leader"}
	s.Links = s.Links[1:]
	s.Storms = nemesis.Range[int]{Max: 3}
	blink := nemesis.Range[time.Duration]{Min: time.Millisecond, Max: 60 * time.Millisecond}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 20, Max: 60}, Window: blink, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "isolate", Count: nemesis.Range[int]{Min: 10, Max: 50}, Share: 3 * sim.Million / 4, Window: nemesis.Range[time.Duration]{Min: 300 * time.Millisecond, Max: time.Second}},
	)
	return s
}

// pruneTriggers leaves out the facts and roles that come only of protocols whose logs have no gaps, or whose members vote.
func (p Protocol) pruneTriggers(s nemesis.Space) nemesis.Space {
	s.Facts = p.filterFacts(s.Facts)
	s.Roles = slices.DeleteFunc(slices.Clone(s.Roles), func(role string) bool {
		sample := p.sampleMember()
		_, gapless := sample.(replicated.Entries)
		_, votes := sample.(replicated.Voting)
		role = strings.TrimPrefix(role, "next ")
		return role == "committer" && !gapless || role == "voter" && !votes
	})
	return s
}

// filterFacts are those of some lists that members of this kind state.
func (p Protocol) filterFacts(lists ...[]string) []string {
	sample := p.sampleMember()
	var others []string
	if _, gapless := sample.(replicated.Entries); !gapless {
		others = append(others, "Appended", "Committed", "Truncated", "Recovered")
	}
	if _, votes := sample.(replicated.Voting); !votes {
		others = append(others, "Voted", "BecameCandidate", "BecamePreCandidate")
	}
	if _, asks := sample.(replicated.ReadIndexer); !asks {
		others = append(others, "ReadServed", "ReadRefused")
	}
	return slices.DeleteFunc(slices.Concat(lists...), func(fact string) bool { return slices.Contains(others, fact) })
}

// What members state, and their services, besides the Facts of Space.
var (
	memberFacts  = []string{"Applied", "BecameFollower", "BecamePreCandidate", "SteppedDown", "Stopped"}
	serviceFacts = []string{"DuplicateSuppressed", "ReadRefused", "ReadServed"}
)

// defaultFloors are what half of the seeds reach, clients or not.
func defaultFloors(more ...harness.Floor) []harness.Floor {
	return append(more, harness.Floor{Count: "crashes", Least: 3}, harness.Floor{Count: "planned partition", Least: 2}, harness.Floor{Count: "long pauses", Least: 1},
		harness.Floor{Count: "leader changes", Least: 2}, harness.Floor{Count: "virtual ms", Least: 30_000})
}
