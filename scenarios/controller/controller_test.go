package controller

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/simtest"
)

func TestMessages(t *testing.T) {
	t.Setenv("SEEDBED_SEEDS", "1-5")
	simtest.Messages(t, services)
}

// What demonstrations are about is what faults bring about: without them, nothing goes wrong.
func TestDemonstrationsHaveTheirCause(t *testing.T) {
	testtier.Long(t)
	for _, s := range []*harness.Scenario{byName, byForce, onEvents} {
		for seed := uint64(1); seed <= 25; seed++ {
			p := s.Plan(seed)
			p.Faults = nil
			r := s.Run(p, harness.Options{})
			require.Equal(t, checkers.Valid, r.Verdict, "%s seed %d: %s", s.Name, seed, r.Line())
		}
	}
}

func TestPlansByHand(t *testing.T) {
	for _, c := range []struct {
		edit func(p *nemesis.Plan)
		want string
	}{
		{func(p *nemesis.Plan) { p.Nodes = 2 }, "nodes: an API server, 2 managers and a machine need 4 nodes, not 2"},
		{func(p *nemesis.Plan) { p.Ops = []nemesis.Op{{Kind: "scale", Key: "db", Arg: "many"}} },
			`ops[0].arg: "many" of scale is not a number from 0 to 100`},
		{func(p *nemesis.Plan) { p.Ops = []nemesis.Op{{Kind: "scale", Key: "db", Arg: "101"}} },
			`ops[0].arg: "101" of scale is not a number from 0 to 100`},
		{func(p *nemesis.Plan) { p.Ops = []nemesis.Op{{Kind: "deploy", Key: "db"}} },
			`ops[0].value: "" is empty or already used; name a unique program such as v17`},
		{func(p *nemesis.Plan) {
			p.Ops = []nemesis.Op{{Kind: "deploy", Key: "db", Value: "v1"}, {Kind: "break", Key: "web", Value: "v1"}}
		}, `ops[1].value: "v1" is empty or already used; name a unique program such as v17`},
	} {
		p := services.Plan(1)
		require.NoError(t, services.Check(p))
		c.edit(&p)
		require.EqualError(t, services.Check(p), c.want)
	}
}
