package kafka

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/simtest"
)

func TestScenarios(t *testing.T) {
	for _, d := range designs {
		t.Run(d.name, func(t *testing.T) { simtest.Run(t, d.newScenario()) })
	}
}

// Each demonstration fails within 50 seeds, and because of its setting: the same plan passes with the safe ones.
func TestDemonstrationsNeedTheirSettings(t *testing.T) {
	for _, d := range designs {
		if d.anomaly == "" {
			continue
		}
		t.Run(d.name, func(t *testing.T) {
			unsafe, seed := d.newScenario(), uint64(1)
			for ; unsafe.RunSeed(seed, harness.Options{}).Property != unsafe.Anomaly; seed++ {
				require.Less(t, seed, uint64(50))
			}
			d.settings = settings{powerLoss: d.powerLoss}
			d.cluster.Flush = d.powerLoss
			r := d.newScenario().Run(unsafe.Plan(seed), harness.Options{})
			require.Equal(t, checkers.Valid, r.Verdict, r.Line())
		})
	}
}

func TestInvalidPlans(t *testing.T) {
	for want, p := range map[string]nemesis.Plan{
		"nodes: the cluster has 3 to 9 brokers, not 2": {Nodes: 2},
		`ops[0].arg: "x" of stall is not a number`:     {Nodes: 3, Ops: []nemesis.Op{{Kind: "stall", Arg: "x"}}},
		`ops[1].value: "v1" is empty or already used`: {
			Nodes: 3, Ops: []nemesis.Op{{Kind: "transact", Value: "v1"}, {Kind: "abort", Value: "v1"}},
		},
	} {
		require.ErrorContains(t, checkPlan(p), want)
	}
}
