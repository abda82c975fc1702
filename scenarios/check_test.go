package scenarios_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/sim"
)

// What a plan written by hand asks for must mean something to its scenario; what is drawn does.
func TestCheck(t *testing.T) {
	testtier.Long(t)
	r := scenarios.Catalogue()
	for _, s := range r.All() {
		for seed := range uint64(20) {
			p := s.Plan(seed)
			require.NoError(t, p.Check(), s.Name)
			require.NoError(t, s.Check(p), s.Name)
		}
	}
	leader := func(role string) nemesis.Event {
		return nemesis.Event{Fault: nemesis.Crash{Target: nemesis.Target{Role: role}}}
	}
	waits := func(fact string) nemesis.Event {
		return nemesis.Event{On: nemesis.Trigger{Fact: fact}, Fault: nemesis.Crash{Target: nemesis.Target{Role: nemesis.Emitter}}}
	}
	for _, c := range []struct {
		name string
		edit func(p *nemesis.Plan)
		want string
	}{
		{"raft/kv", func(p *nemesis.Plan) { p.Ops[3].Kind = "push" }, `ops[3].kind: raft/kv has no operation "push"; choose from read, get, put, append, cas, delete`},
		{"raft/kv", func(p *nemesis.Plan) { p.Nodes = 65 }, "nodes: a group has at most 64 members, not 65"},
		{"raft/election", func(p *nemesis.Plan) { p.Nodes = 900_000 }, "nodes: a group has at most 64 members, not 900000"},
		{"raft/kv", func(p *nemesis.Plan) { p.Faults = append(p.Faults[:1], leader("leeder")) },
			`faults[1].fault.role: no node ever has the role "leeder" in raft/kv; choose from "leader", "voter", "committer"`},
		{"raft/kv", func(p *nemesis.Plan) { p.Faults = append(p.Faults[:0], leader("next leader"), leader("voter")) }, ""},
		{"disk/wal", func(p *nemesis.Plan) { p.Faults = append(p.Faults[:0], leader("leader")) },
			`faults[0].fault.role: no node ever has the role "leader" in disk/wal; the scenario declares none`},
		{"disk/wal", func(p *nemesis.Plan) { p.Nodes = 2 }, "nodes: a journal runs on one node, not 2"},
		{"raft/log", func(p *nemesis.Plan) { p.Ops = []nemesis.Op{{Kind: "read", Arg: "abc"}} }, `ops[0].arg: "abc" of read is not an offset of 0 or more`},
		{"raft/log", func(p *nemesis.Plan) { p.Ops = []nemesis.Op{{Kind: "append", Value: ""}} }, `ops[0].value: "" is not a valid record; use a unique value such as v17`},
		{"disk/wal", func(p *nemesis.Plan) { p.Ops = []nemesis.Op{{Kind: "append", Value: "v1", Arg: "-5"}} }, `ops[0].arg: "-5" of append is not a number from 0 to 65536`},
		{"disk/wal", func(p *nemesis.Plan) { p.Ops = []nemesis.Op{{Kind: "append", Value: "v1", Arg: "99999999999"}} },
			`ops[0].arg: "99999999999" of append is not a number from 0 to 65536`},
		{"raft/log", func(p *nemesis.Plan) {
			p.Ops = []nemesis.Op{{Kind: "append", Value: "v1"}, {Kind: "read", Arg: "0"}, {Kind: "append", Value: "v2"}, {Kind: "append", Value: "v1"}}
		}, `ops[3].value: record v1 is already used by ops[0]`},
		{"arithmetic/active", func(p *nemesis.Plan) { p.Nodes = 65 }, "nodes: a group has at most 64 members, not 65"},
		{"arithmetic/backup", func(p *nemesis.Plan) { p.Nodes = 65 }, "nodes: a group has at most 64 members, not 65"},
		{"arithmetic/active", func(p *nemesis.Plan) { p.Nodes = 64 }, ""},
		{"arithmetic/arrival", func(p *nemesis.Plan) { p.Nodes = 65 }, ""},
		{"raft/kv", func(p *nemesis.Plan) { p.Faults = append(p.Faults[:0], waits("Voted"), waits("Applied")) }, ""},
		{"raft/election", func(p *nemesis.Plan) { p.Faults = append(p.Faults[:1], waits("Vooted")) },
			`faults[1].on.fact: no server of raft/election emits "Vooted"; choose from "Appended", "Applied", "BecameCandidate", ` +
				`"BecameFollower", "BecameLeader", "BecamePreCandidate", "Committed", "Recovered", "SteppedDown", "Stopped", "Truncated", "Voted"`},
		{"disk/naive-wipe", func(p *nemesis.Plan) { p.Faults = append(p.Faults[:0], waits("JournalSaw")) }, // by clients
			`faults[0].on.fact: no server of disk/naive-wipe emits "JournalSaw"; choose from "JournalOpened"`},
		{"disk/wal", func(p *nemesis.Plan) { p.Ops = []nemesis.Op{{Kind: "post"}} }, `ops[0].value: missing; it is the content of the record`},
	} {
		s, err := r.Find(c.name)
		require.NoError(t, err)
		p := s.Plan(1)
		c.edit(&p)
		if c.want == "" {
			require.NoError(t, s.Check(p))
		} else {
			require.EqualError(t, s.Check(p), c.want)
		}
	}
}

// Servers state each fact that a plan may wait for, in some runs; and drawn plans wait for no other.
func TestFactsAreStated(t *testing.T) {
	testtier.Long(t)
	for _, s := range scenarios.Catalogue().All() {
		unseen := map[string]bool{}
		waits := slices.Compact(slices.Sorted(slices.Values(s.Space.Facts))) // some have more than their share of the plans
		for _, fact := range slices.Concat(waits, s.Facts) {
			require.False(t, unseen[fact], "%s has %s twice", s.Name, fact)
			unseen[fact] = true
		}
		facts := maps.Clone(unseen)
		for seed := uint64(1); seed <= 300 && len(unseen) > 0; seed++ {
			p := s.Plan(seed)
			for _, e := range p.Faults {
				require.True(t, e.On.Fact == "" || facts[e.On.Fact], "%s waits for %s", s.Name, e.On.Fact)
			}
			s.Run(p, harness.Options{Started: func(w *sim.World) {
				w.Watch(func(step *sim.Step) {
					if int(step.Node) <= p.Nodes {
						delete(unseen, sim.FactName(step.Payload))
					}
				})
			}})
		}
		require.Empty(t, unseen, s.Name)
	}
}

// statements sees all facts.
type statements func(s *sim.Step)

func (o statements) Step(s *sim.Step) {
	if s.Kind == sim.KindFact {
		o(s)
	}
}
func (statements) Log(sim.NodeID, string)          {}
func (statements) Settled(uint64, sim.NodeID, any) {}
