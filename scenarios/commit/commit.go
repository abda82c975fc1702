// Package commit has the scenarios of models/commit: transfers between accounts on several parties, which all of them commit, or none.
package commit

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/commit"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of atomic commitment.
func Scenarios() []*harness.Scenario {
	return []*harness.Scenario{twoPhase, heuristic, threePhase, partitioned, onLogs}
}

var (
	twoPhase = newScenario("commit/two-phase",
		"Two-phase commit with presumed abort: participants agree, and block while the coordinator is down.",
		func(r *harness.Run) { buildTwoPhase(r, 0) })

	heuristic = disagreeing(newScenario("commit/heuristic",
		"A demonstration: in-doubt participants time out and abort heuristically, as in XA, after others have committed.",
		func(r *harness.Run) { buildTwoPhase(r, 3) }), "crash")

	threePhase = withoutCuts(newScenario("commit/three-phase",
		"Three-phase commit: participants finish without their coordinator, provided that crashes are the only faults.",
		buildThreePhase))

	partitioned = disagreeing(withoutCuts(newScenario("commit/three-phase-partitioned",
		"A demonstration: under a partition, each side of three-phase commit presumes the other crashed and decides alone.",
		buildThreePhase)), "isolate")

	onLogs = onGroups(newScenario("commit/replicated",
		"Two-phase commit across Raft groups: transactions make progress while a node is down.", buildReplicated))
)

func newScenario(name, doc string, build func(r *harness.Run)) *harness.Scenario {
	return &harness.Scenario{
		Name:  name,
		Words: words,
		Doc:   doc,
		Space: newSpace(name),
		Tail:  10 * time.Second,
		Facts: []string{"Aborted", "Doubts", "Recovered", "Presumed", "Forgotten", "Resumed"},
		Fits:  validatePlan,
		Build: build,
		Judge: func(r *harness.Run) { r.State.(*bank).checkAccounts() },
		Floors: []harness.Floor{{Count: "ok", Least: 60}, {Count: "clients", Least: 3}, {Count: "crashes", Least: 3},
			{Count: "virtual ms", Least: 30_000}},
	}
}

// newSpace has disks that keep what they have synced, and do not fail: of everything there is one copy.
func newSpace(name string) nemesis.Space {
	s := nemesis.DefaultSpace(name)
	s.Nodes = nemesis.Range[int]{Min: 3, Max: 6}
	s.OpKinds = kinds
	s.Keys = accounts
	s.Storms = nemesis.Range[int]{Max: 4}
	s.Roles = []string{"coordinator", "next coordinator", "next coordinator", "next party"}
	s.Facts = []string{"Promised", "Committed", "Decided"}
	short := nemesis.Range[time.Duration]{Min: time.Millisecond, Max: 300 * time.Millisecond}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 4, Max: 30}, Window: short, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 3, Max: 8}, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 2, Max: 6}},
		nemesis.Seldom("slow_disk", 2),
	)
	return s
}

// withoutCuts has a scenario in which nodes always answer in time, unless they have crashed.
func withoutCuts(s *harness.Scenario) *harness.Scenario {
	s.Space = s.Space.OverStreams()
	for i := range s.Space.Links {
		s.Space.Links[i].Max.Loss = 0
	}
	s.Space.Faults = slices.DeleteFunc(s.Space.Faults, func(k nemesis.FaultKind) bool {
		return !slices.Contains([]string{"crash", "restart", "rolling_restart", "lose_unsynced", "torn_write"}, k.Kind)
	})
	s.Space.Roles = []string{"coordinator", "next herald", "next herald", "next party", "next witness", "next successor"}
	s.Space.Focus = 3 * sim.Million / 4 // it takes several crashes at the right moments to be left with a decision that few know
	s.Space.Faults = append(s.Space.Faults, nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 10, Max: 40}})
	s.Facts = []string{"Aborted", "Doubts", "Recovered", "Resumed", "Agreed", "Prepared", "TookOver"}
	return s
}

// disagreeing makes s a demonstration in which these faults alone cause participants to disagree.
func disagreeing(s *harness.Scenario, causes ...string) *harness.Scenario {
	s.Judge, s.Space.Faults, s.Space.Swarm = nil, nil, false
	for _, kind := range causes {
		s.Space.Faults = append(s.Space.Faults, nemesis.FaultKind{Kind: kind, Count: nemesis.Range[int]{Min: 4, Max: 12}})
	}
	return kit.Demonstration(s, kit.Always(decideAlike))
}

// roundTrip is the longest time for a request and its response, when each client has a node sync three records first.
func roundTrip(p nemesis.Plan) time.Duration {
	return 10*time.Millisecond + 2*p.Link.Slowest() + time.Duration(5+3*p.Clients)*p.Disk.SyncMax
}

// countCoordinators are the first nodes, so many; all others are parties.
func countCoordinators(p nemesis.Plan) int { return max(1, p.Nodes/3-p.Nodes/6) }

// buildTwoPhase has parties abort by themselves after so many times the time for an answer; 0: they never do.
func buildTwoPhase(r *harness.Run, alone time.Duration) {
	b := newBank(r)
	presumed := r.Checks.Sometimes("an abort was presumed")
	sim.On(r.World, func(*sim.Step, commit.Presumed) { presumed.Hold() })
	c := commit.Config{Answer: b.limits.Retry, Alone: alone * b.limits.Retry}
	b.addNodes(func() sim.Node { return commit.NewCoordinator(c) }, func() sim.Node { return commit.NewParty(c) })
	if ballots := watchBallots(r); alone == 0 { // a party that decides by itself breaks its promise on purpose
		ballots.watchPresumedAbort()
	}
}

func buildThreePhase(r *harness.Run) {
	b := newBank(r)
	c := commit.Config{Answer: b.limits.Retry}
	b.watchSuccessors(time.Duration(r.Plan.Nodes+1) * 6 * b.limits.Retry) // each party may have its turn, and crash as well
	b.addNodes(func() sim.Node { return commit.NewThreePhaseCoordinator(c) }, func() sim.Node { return commit.NewThreePhaseParty(c) })
	if ballots := watchBallots(r); r.Scenario.Anomaly == "" { // a partition breaks this rule first, and then the decision
		ballots.watchPreCommits()
	}
}

// addNodes adds coordinators, parties and clients.
func (b *bank) addNodes(coordinator, party func() sim.Node) {
	r := b.run
	b.watchCrashes()
	first := countCoordinators(r.Plan)
	b.home = func(account string) sim.NodeID {
		return sim.NodeID(first + 1 + slices.Index(accounts, account)%(r.Plan.Nodes-first))
	}
	r.AddServers(func(id sim.NodeID) sim.Node {
		if int(id) <= first {
			return coordinator()
		}
		return party()
	})
	b.contents = func(account string) []commit.Entry {
		return r.World.Node(b.home(account)).(interface {
			Account(name string) []commit.Entry
		}).Account(account)
	}
	b.open = func() (transactions int) {
		for _, id := range r.Servers() {
			transactions += r.World.Node(id).(interface{ Open() int }).Open()
		}
		return transactions
	}
	b.addClients(func(p *sim.Proc, number int) teller {
		return commit.NewClient(p, commit.ClientConfig{Coordinator: sim.NodeID(1 + number%first), Home: b.home})
	})
}
