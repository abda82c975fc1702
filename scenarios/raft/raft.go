// Package raft has the scenarios of models/raft: elections, a replicated log, and a key-value store.
package raft

import (
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of Raft.
func Scenarios() []*harness.Scenario {
	return []*harness.Scenario{keyValues, logService, elections, membership, snapshots, transfers, leases, pipelines, deposed, frozen}
}

var (
	keyValues = withRare(group.KV("raft/kv",
		"A key-value store on Raft, with client sessions and reads through the log or ReadIndex, is linearizable.",
		watchedMembers(func(c raft.Config) sim.Node { return raft.NewKV(c) })))

	logService = withRecordLimits(withRare(group.Records("raft/log",
		"A replicated log as a service: appends return the record's offset, and clients read ranges back.",
		watchedWith(func(o group.Options, c raft.Config) sim.Node {
			c.Snapshot = 8 * uint64(o.Limit)
			return raft.NewLogService(c)
		}))))

	elections = withRare(group.Election("raft/election",
		"Elections under faults, without clients: at most one leader per term, and eventually a leader.",
		watchedMembers(bareMember)))

	// One member in some plans hears nobody, but is heard: see group.Options.
	deposed = &harness.Scenario{
		Name:    "raft/deposed",
		Words:   elections.Words,
		Doc:     "A demonstration: without PreVote and CheckQuorum, a member that receives no messages deposes every leader.",
		Anomaly: `eventually "all follow one leader"`,
		Space: func() nemesis.Space {
			s := nemesis.DefaultSpace("raft/deposed")
			s.Faults, s.Ops = nil, nemesis.Range[int]{}
			s.Duration = nemesis.Range[time.Duration]{Min: 5 * time.Second, Max: 5 * time.Second}
			s.Budget = nemesis.Budget{Quorum: nemesis.Majority, Outside: []string{"partition"}}
			return s
		}(),
		Tail:  10 * time.Second,
		Fits:  elections.Fits,
		Facts: []string{"Voted", "Appended", "Committed", "Applied", "BecameLeader", "BecameCandidate", "BecameFollower", "SteppedDown", "Recovered"},
		Build: func(r *harness.Run) {
			group.New(r, newMembers(func(c raft.Config) sim.Node {
				return bareMember(raft.Config{Peers: c.Peers, ElectionTimeout: c.ElectionTimeout})
			})).FollowOne()
		},
	}
)

// newMembers are those of a Raft group; node makes one.
func newMembers(node func(c raft.Config) sim.Node) group.Protocol {
	return membersWith(func(_ group.Options, c raft.Config) sim.Node { return node(c) })
}

// membersWith are members whose deployment may choose more than others.
func membersWith(node func(o group.Options, c raft.Config) sim.Node) group.Protocol {
	return group.Protocol{Most: raft.MaxMembers, Node: func(o group.Options) sim.Node {
		return node(o, raft.Config{
			Peers: o.Peers, ElectionTimeout: o.ElectionTimeout, PreVote: o.PreVote, CheckQuorum: o.CheckQuorum, MaxBatch: o.MaxBatch,
		})
	}}
}

// watchedMembers are members that are watched for what other protocols than this Raft may do otherwise.
func watchedMembers(node func(c raft.Config) sim.Node) group.Protocol {
	return watchedWith(func(_ group.Options, c raft.Config) sim.Node { return node(c) })
}

func watchedWith(node func(o group.Options, c raft.Config) sim.Node) group.Protocol {
	p := membersWith(node)
	p.Wrap = watchAnswers
	return p
}

// bareMember is a member without a service.
func bareMember(c raft.Config) sim.Node { return raft.New(c, func(sim.Env, replicated.Entry) {}) }

// withRare adds a check of leaders, and what must have come somewhere in a sweep: without it, the checks of a scenario have shown little.
func withRare(s *harness.Scenario) *harness.Scenario {
	build := s.Build
	s.Build = func(r *harness.Run) {
		watchRare(r)
		build(r)
		quorumcheck.WatchQuorums(r, unwrapServers(r), quorumcheck.QuorumRules{Classify: quorumcheck.ClassifyRaft})
		quorumcheck.WatchBatches(r, memberOptions(r).MaxBatch, quorumcheck.RaftEntries)
	}
	return s
}

// memberOptions are those that the members of a run get.
func memberOptions(r *harness.Run) group.Options { return group.Draw(r, group.LimitsOf(r.Plan)) }

// unwrapServers returns the servers of a run without their watchers.
func unwrapServers(r *harness.Run) quorumcheck.Nodes {
	return func(id sim.NodeID) sim.Node { return r.World.Node(id).(*answering).server }
}

// memberAt is the latest incarnation of a member.
func memberAt(r *harness.Run, id sim.NodeID) *raft.Raft { return r.World.Node(id).(*answering).raft }

// withRecordLimits has half of the reads ask for few records or none, and members take snapshots under odd limits.
func withRecordLimits(s *harness.Scenario) *harness.Scenario {
	for i, kind := range s.Space.OpKinds {
		if kind.Arg == nil {
			continue
		}
		s.Space.OpKinds[i].Arg = func(op nemesis.Op, earlier []nemesis.Op, below func(int) int) string {
			return kind.Arg(op, earlier, below) + []string{"", "", "", "", "+0", "+1", "+2", "+5"}[below(8)]
		}
	}
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		if memberOptions(r).Limit > 0 {
			quorumcheck.WatchSnapshots[raft.SnapshotTaken](r, unwrapServers(r))
		}
	}
	return quorumcheck.WithOddLimits(s)
}

func watchRare(r *harness.Run) {
	group.WatchRare(r)
	anew := r.Checks.Always("a leader begins by asking what its followers have")
	if len(r.Scenario.Space.OpKinds)+len(r.Plan.Ops) > 0 {
		watchReads(r)
	}
	sim.On(r.World, func(s *sim.Step, f replicated.BecameLeader) { beginsAnew(r, s.Node, f.Term, anew) })
}

// beginsAnew checks that a leader counts on nothing that followers had in earlier terms, when it may have led as well (paper, Figure 2:
// matchIndex is "reinitialized after election"). They may have lost it since.
func beginsAnew(r *harness.Run, leader sim.NodeID, term uint64, anew *checkers.Property) {
	member := r.World.Node(leader).(*answering).raft
	for _, id := range r.Servers() {
		if match := member.Match(id); match > 0 && id != leader {
			anew.Violatef("%v becomes leader of term %d assuming that %v already has the entries through %d", leader, term, id, match)
			return
		}
	}
	anew.Hold()
}
