// Package consensus has protocols that replicate a log, under one workload, one set of faults, and one judge: a key-value store
// stands on each.
//
// What a protocol needs here is its model, a file that makes members of it, and a line in protocols.
package consensus

import (
	"cmp"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/replica"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/trace"
)

// Protocol is one that replicates the log.
type Protocol struct {
	Name    string
	doc     string
	Members group.Protocol
	watch   func(r *harness.Run)      // adds checks that only this protocol has; nil: there are none
	traffic func(r *harness.Run)      // adds checks of its messages and snapshots, once the nodes are there; nil: there are none
	limited bool                      // it has limits that the fault odd_limits sets
	facts   []string                  // that only its members state
	says    []trace.Saying            // what these facts, and its messages, are in words
	always  []string                  // which messages and timers there are all the time, for readers to pass over
	bend    func(s *harness.Scenario) // has the scenario ask no more than the protocol promises; nil: it promises all
	apart   bool                      // its members take other faults than those of the rest
	changes bool                      // an operator changes who is a member

	// For a demonstration.
	anomaly string              // the property that fails
	faults  []nemesis.FaultKind // that it takes
}

var protocols = []Protocol{
	{Name: "raft", doc: "Raft, with snapshots.", Members: raftMembers, traffic: watchRaftTraffic, limited: true,
		facts: []string{"InstalledSnapshot", "SnapshotTaken"}},
	{Name: "vr", doc: "Viewstamped Replication.", Members: vrMembers(false), watch: watchViews, traffic: watchVRTraffic,
		facts: []string{"GotState", "Regrouped"}, says: vrSays,
		always: vrAlways, bend: whileViewsBegin},
	{Name: "vr-memory", doc: "Viewstamped Replication, with in-memory logs.", Members: vrMembers(true), watch: watchRecoveries,
		traffic: watchRecoveryTraffic,
		facts:   []string{"GotState", "BecamePreCandidate", "Regrouped"}, says: vrSays, always: vrAlways, bend: withMemoryLoss, apart: true},
	{Name: "vr-members", doc: "Viewstamped Replication, while members join, leave, and are promoted or demoted.", Members: vrChanging(false), changes: true,
		watch: watchDisks, traffic: watchVRTraffic, facts: []string{"GotState"}, says: vrSays, always: vrAlways, bend: replaceManyDisks},
	{Name: "vr-memory-members", doc: "Viewstamped Replication, with in-memory logs, while members join and leave.", Members: vrChanging(true), changes: true,
		watch: watchForgetfulEpochs, traffic: watchRecoveryTraffic,
		facts: []string{"GotState", "BecamePreCandidate"}, says: vrSays, always: vrAlways, bend: forgetfulChanges},
	{Name: "paxos", doc: "Multi-Paxos, with snapshots and flexible quorums.", Members: paxosMembers(false), watch: watchPaxos,
		traffic: watchPaxosTraffic(false), limited: true,
		facts: []string{"Accepted", "Committed", "InstalledSnapshot", "Recovered", "Regrouped"}, says: paxosSays, always: paxosAlways,
		bend: withoutFact("BecamePreCandidate")},
	{Name: "paxos-members", doc: "Multi-Paxos, while members join, leave, and are promoted or demoted.", Members: paxosMembers(true), changes: true,
		watch: watchPaxosChanges, traffic: watchPaxosTraffic(true), limited: true,
		facts: []string{"Accepted", "Committed", "InstalledSnapshot", "Recovered"}, says: paxosSays, always: paxosAlways,
		bend: strikeAtChanges},
	{Name: "zab", doc: "ZooKeeper's atomic broadcast.", Members: zabMembers, watch: watchPrimaries, traffic: watchZabTraffic,
		says: zabSays, always: zabAlways, bend: whileEpochsBegin},
	primaryBackup("backups", "a primary with synchronous replication to all backups.", replica.Config{}, watchCopies),
	primaryBackup("chain", "chain replication.", replica.Config{Chain: true}, watchCopies),
	primaryBackup("asynchronous", "an asynchronously replicated primary loses acknowledged writes on failover.",
		replica.Config{Shipping: replica.Asynchronous, Fenced: true}, watchWrites).violating(writesStay, cutAndCrash...),
	primaryBackup("semi-synchronous", "a semi-synchronous primary waits for one backup, but failover may promote another.",
		replica.Config{Shipping: replica.SemiSynchronous, Fenced: true}, watchWrites).violating(writesStay, cutAndCrash...),
	primaryBackup("unfenced", "an unfenced primary keeps serving after failover.",
		replica.Config{Shipping: replica.Asynchronous}, watchWrites).violating(oneWrites, onePause),
}

var (
	cutAndCrash = []nemesis.FaultKind{
		{Kind: "partition", Count: nemesis.Range[int]{Min: 2, Max: 6}},
		{Kind: "crash", Count: nemesis.Range[int]{Min: 6, Max: 18}},
	}
	onePause = nemesis.FaultKind{Kind: "pause", Count: nemesis.Range[int]{Min: 1, Max: 1}} // a second one might strike who is next
)

// Protocols are the family, for who measures it. Groups that change cost what the others do.
func Protocols() []Protocol {
	return slices.DeleteFunc(slices.Clone(protocols), func(p Protocol) bool { return p.changes })
}

// Scenarios are a key-value store on each protocol, the duel that Paxos alone does not end, and nodes that all take writes.
func Scenarios() []*harness.Scenario {
	var list []*harness.Scenario
	for _, p := range protocols {
		list = append(list, p.newScenario())
	}
	return append(append(list, duel, together), ofMasters...)
}

func (p *Protocol) newScenario() *harness.Scenario {
	p.Members.Limits = withLongerBackoff
	s := group.KV("consensus/"+p.Name, "A key-value store on "+p.doc, p.Members)
	s.Facts = slices.Concat(s.Facts, p.facts)
	words := *s.Words
	words.Says, words.Background = slices.Concat(p.says, words.Says), slices.Concat(p.always, words.Background)
	s.Words = &words
	build := s.Build
	s.Build = func(r *harness.Run) {
		if p.watch != nil {
			p.watch(r)
		}
		build(r)
		if p.traffic != nil {
			p.traffic(r)
		}
	}
	if p.changes {
		group.Changeable(s, p.Members)
	}
	if p.bend != nil {
		p.bend(s)
	}
	if p.limited {
		quorumcheck.WithOddLimits(s)
	}
	if p.anomaly != "" {
		p.demonstrate(s)
	}
	return s
}

// memberOptions are those that the members of a run get.
func memberOptions(r *harness.Run) group.Options { return group.Draw(r, withLongerBackoff(r.Plan)) }

// snapshotEvery draws after how many entries a member takes a snapshot; 0: never.
func snapshotEvery(o group.Options) uint64 {
	return cmp.Or(uint64(o.Limit), []uint64{0, 10, 100}[o.Seed%3])
}

// withLongerBackoff has clients pause longer after a refusal. While a group has no leader, a third of all that happens would be clients who ask.
func withLongerBackoff(p nemesis.Plan) group.Limits {
	l := group.LimitsOf(p)
	more := 50*time.Millisecond - l.Backoff
	l.Backoff += more
	l.Budget += time.Duration(p.Nodes*p.Nodes) * more
	return l
}

// withoutFact has a scenario whose members never state a fact that others do.
func withoutFact(fact string) func(s *harness.Scenario) {
	return func(s *harness.Scenario) {
		s.Facts = slices.DeleteFunc(slices.Clone(s.Facts), func(name string) bool { return name == fact })
	}
}

// violating is the protocol as a demonstration of what is always so, but for these faults.
func (p Protocol) violating(always string, faults ...nemesis.FaultKind) Protocol {
	p.anomaly, p.faults = kit.Always(always), faults
	return p
}

// demonstrate leaves a scenario only the faults that its anomaly takes, so that nothing else goes wrong.
func (p *Protocol) demonstrate(s *harness.Scenario) {
	s.Doc = "A demonstration: " + p.doc
	kit.Minimal(s, p.anomaly, p.faults...)
	s.Linear, s.Space.Budget, s.Space.Links = nil, nemesis.Budget{}, kit.SteadyLinks()
	s.Space.Facts, s.Facts = []string{"Appended", "Committed", "BecameLeader"}, []string{"Applied", "BecameFollower", "DuplicateSuppressed", "Recovered"}
}
