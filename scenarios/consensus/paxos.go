package consensus

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/paxos"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// paxosMembers are a group whose quorums have many sizes, or one that changes.
func paxosMembers(changes bool) group.Protocol {
	return group.Protocol{Node: func(o group.Options) sim.Node {
		c := paxos.Config{
			Peers: o.Peers, ElectionTimeout: o.ElectionTimeout, MaxBatch: uint64(o.MaxBatch), Snapshot: snapshotEvery(o), Disk: o.Disk,
		}
		if changes {
			fewest, draws := min(3, len(o.Peers)), sim.NewStream(o.Seed, "paxos founders")
			c.Founders = fewest + int(draws.Below(uint64(len(o.Peers)-fewest+1)))
		} else {
			c.Phase1, c.Phase2 = drawQuorums(o)
		}
		return replicated.NewServer(replicated.NewKV(), func(s *replicated.Server) replicated.Log { return paxos.NewLog(c, s) })
	}}
}

// drawQuorums draws the sizes of quorums, as small as they can be: any two of different phases have one member in common. Neither is larger
// than what the plan leaves.
func drawQuorums(o group.Options) (phase1, phase2 int) {
	n, draws := len(o.Peers), sim.NewStream(o.Seed, "paxos quorums")
	most := max(o.Spared, n/2+1)
	phase1 = n + 1 - most + int(draws.Below(uint64(2*most-n)))
	return phase1, n + 1 - phase1
}

// watchPaxosTraffic returns the checks of messages and snapshots. A group that changes decides by majorities.
func watchPaxosTraffic(changes bool) func(r *harness.Run) {
	return func(r *harness.Run) {
		o, rules := memberOptions(r), quorumcheck.QuorumRules{Classify: classifyPaxos}
		if !changes {
			rules.Election, rules.Replication = drawQuorums(o)
		}
		quorumcheck.WatchQuorums(r, r.World.Node, rules)
		quorumcheck.WatchSnapshots[replicated.Committed](r, r.World.Node)
		quorumcheck.WatchBatches(r, o.MaxBatch, func(msg sim.Message) int {
			if m, ok := msg.(*paxos.Accept); ok {
				return len(m.Entries)
			}
			return 0
		})
	}
}

func classifyPaxos(msg sim.Message, _ sim.NodeID) quorumcheck.Reply {
	switch m := msg.(type) {
	case *paxos.Promise:
		return quorumcheck.Reply{Vote: true, Term: m.Ballot}
	case *paxos.Acceptance:
		return quorumcheck.Reply{Term: m.Ballot, Index: m.Has}
	}
	return quorumcheck.Reply{}
}

// strikeAtChanges has faults strike who has just got to know of a change.
func strikeAtChanges(s *harness.Scenario) {
	withoutFact("BecamePreCandidate")(s)
	withoutFact("Regrouped")(s)
	s.Space.Facts = append(slices.Clone(s.Space.Facts), "Regrouped", "Regrouped")
	s.Space.Faults = append(s.Space.Faults, kit.ManyDiskReplacements, kit.ManyReconfigurations, heavyLoss)
}

// heavyLoss leaves gaps in the acceptors' logs for the next leader to fill.
var heavyLoss = nemesis.FaultKind{
	Kind: "lossy", Count: nemesis.Range[int]{Min: 10, Max: 20}, Share: 3 * sim.Million / 4,
	Rate: nemesis.Range[sim.PPM]{Min: 300_000, Max: 600_000},
}

// What members say of proposals, in words, and what they say all the time.
var (
	paxosSays = []trace.Saying{
		{Match: `^Accepted\{(\d+)/(\d+) in ballot (\d+)`, Say: "accepts entry $1 (term $2) in ballot $3", About: []string{"entry $1/$2", "index $1"}, Leads: []string{"term $3"}},
		{Match: `^Prepare\{Ballot:(\d+) From:(\d+)`, Say: "sends Prepare for ballot $1, from slot $2", About: []string{"term $1"}},
		{Match: `^Promise\{Ballot:(\d+)`, Say: "sends its promise for ballot $1", About: []string{"term $1"}},
		{Match: `^Accept\{Ballot:(\d+) .*Entries:(\d+)-(\d+)`, Say: "proposes entries $2 to $3 in ballot $1", About: []string{"index $2", "index $3"}},
		{Match: `^Refusal\{Ballot:(\d+)`, Say: "rejects the request in favor of ballot $1", About: []string{"term $1"}},
	}
	paxosAlways = []string{`^Accept\{[^E]*\}$`, `^Acceptance\{`}
)
