package harness_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// What can come is counted without a word of the scenario, but for its situations, and what never came has a zero.
func TestCoverage(t *testing.T) {
	s := toy("toy/covered", nil, nil)
	s.Facts, s.Space.Facts = []string{"lost"}, []string{"holds"}
	s.Space.OpKinds = []nemesis.OpKind{
		{Kind: "ask", Weight: 1}, {Kind: "beg", Weight: 1, Fails: true}, {Kind: "look", Weight: 1}, {Kind: "sing"},
	}
	s.Build = func(r *harness.Run) {
		r.AddServers(func(id sim.NodeID) sim.Node { return &ringNode{Next: id%3 + 1} })
		late := r.Situation("a client was late")
		r.Situation("a client was early")
		r.AddClients(func(_ int, ops []nemesis.Op) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				p.Emit(lost{}) // by a client
				for _, op := range ops {
					if p.Elapsed() > op.At {
						late()
					}
					p.Sleep(op.At - p.Elapsed())
					if op.Kind == "look" {
						continue // in no history
					}
					call := p.Op("please")
					p.Sleep(10 * ms)
					if op.Kind == "ask" {
						call.OK(nil)
					} else {
						call.Fail()
					}
				}
			})
		})
	}
	p := toyPlan(s, 2)
	for i, kind := range []string{"ask", "look", "beg", "ask", "beg"} { // each by both clients
		at := time.Duration(i+1) * 100 * ms
		p.Ops = append(p.Ops, nemesis.Op{At: at, Client: 1, Kind: kind}, nemesis.Op{At: at, Client: 2, Kind: kind})
	}
	p.Ops = append(p.Ops,
		nemesis.Op{At: 600 * ms, Client: 1, Kind: "ask"}, nemesis.Op{At: 605 * ms, Client: 1, Kind: "beg"}, // late
		nemesis.Op{At: time.Minute, Client: 1, Kind: "ask"}, // After the end
	)
	res := s.Run(p, harness.Options{})
	require.Equal(t, harness.Contents{
		{"a client was early", 0}, {"a client was late", 1},
		{"ask", 5}, {"ask: not ok", 0}, {"ask: ok", 5}, {"beg", 5}, {"beg: not ok", 4},
		{"holds", res.Coverage.Get("holds")}, {"look", 2}, {"lost", 0}, {"sing", 0},
	}, res.Coverage)
	require.Greater(t, res.Coverage.Get("holds"), int64(10))

	s.Space.Clients = nemesis.Range[int]{Min: 2, Max: 2}
	tally := sweep(s, 1, 6, 2)
	require.Equal(t, []string{"a client was early", "ask: not ok", "lost", "sing"}, tally.Uncovered())
	for _, c := range tally.Coverage() {
		switch c.Name {
		case "holds":
			require.Equal(t, int64(6), c.Runs)
			require.Greater(t, c.Times, int64(60))
		case "lost", "sing", "a client was early":
			require.Zero(t, c.Times)
			require.Zero(t, c.Runs)
		}
	}
}

type lost struct{}

// A fact or role that faults aim at and that never comes is as a property that never holds: its name may be misspelt.
func TestNamesThatNothingHas(t *testing.T) {
	s := ring()
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		r.World.Watch(func(s *sim.Step) { r.SetRole("holder", s.Node) })
	}
	s.Space.Facts, s.Space.Roles = []string{"holds", "hold"}, []string{"holder", "next holdr"}
	require.Empty(t, sweep(s, 1, harness.MinSeeds-1, 2).Missing())
	require.Equal(t, []string{
		`a fact "hold", which is declared in Space.Facts`, `a node with SetRole("holdr"), which is declared in Space.Roles`,
	}, sweep(s, 1, harness.MinSeeds, 2).Missing())
}
