package cluster

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/world/internal/yamlform"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestWhatBelongsToOneNode(t *testing.T) {
	match := regexp.MustCompile(`leads (term \d+)|stands for (term \d+)`)
	g := &Group{Founders: []sim.NodeID{1, 2}}
	c := &Cluster{
		Origin: yamlform.Origin{File: "x"}, Plain: true, Groups: []*Group{g}, Nodes: []*Node{{ID: 1, Group: g}, {ID: 2, Group: g}},
		Rules: []Rule{{Match: match, OneNode: "one leader a term"}},
	}
	for said, want := range map[[2]string]checkers.Verdict{
		{"n1 leads term 1", "n2 leads term 2"}:      checkers.Valid,
		{"n1 leads term 1", "n2 leads term 1"}:      checkers.Invalid,
		{"n1 leads term 1", "n2 stands for term 1"}: checkers.Invalid,
		{"n1 leads term 1", "n2 hears of term 1"}:   checkers.Valid,
	} {
		s := &harness.Scenario{Name: "x", Space: c.faultSpace(), Tail: tail, Build: func(r *harness.Run) {
			run := c.NewRun(r)
			r.AddServers(func(id sim.NodeID) sim.Node {
				return sim.Spawn(func(p *sim.Proc) {
					for range 2 { // a node may repeat itself
						run.HandleOutputLine(p, said[id-1])
					}
				})
			})
			c.watchOutput(run.roster)
		}}
		p := s.Plan(1)
		p.Faults, p.Ops, p.Clients = nil, nil, 0
		r := s.Run(p, harness.Options{})
		assert.Equal(t, want, r.Verdict, "%v: %s", said, r.Detail)
	}
}
