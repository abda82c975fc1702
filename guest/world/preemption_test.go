package world

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// openCounter returns the scenario of testdata/counter.
func openCounter(t *testing.T, increment string) *harness.Scenario {
	t.Helper()
	w := mustReadText(t, "program: .\nnodes: 1\nargs: "+increment+`
clients: {port: 80, model: counter, rate: 50, operations: {add: 'POST /', read: 'GET /'}}
faults: {time: 2s, without: [crash, restart, rolling_restart, lose_unsynced, torn_write, stop]}`)
	w.Folder = "testdata/counter"
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return s
}

func TestALostUpdateShrinksToItsSwitch(t *testing.T) {
	testtier.Long(t)
	for _, increment := range []string{"mutex", "atomic"} {
		s := openCounter(t, increment)
		failed := findViolation(s, 100)
		require.NotNil(t, failed, increment)
		shrunk, err := s.Shrink(t.Context(), failed, harness.ShrinkOptions{Runs: 300})
		require.NoError(t, err)
		assert.Regexp(t, `preemption: [123] switch(es)?\n(.*\n)*    n1: goroutine \d+ is .*, at main.go:2[459] in main.add`,
			reportOf(t, s, &shrunk.Failure.First))

		file, err := shrunk.Plan().JSON()
		require.NoError(t, err)
		plan, err := nemesis.ReadPlan("plan", file)
		require.NoError(t, err)
		assert.Equal(t, shrunk.Failure.First.Hash, s.Run(plan, harness.Options{}).Hash)
		plan.Preemption.Switches[0].Node = "n7"
		assert.EqualError(t, s.Fits(plan), `preemption.switches[0].node: "n7" is not one of n1`)
		plan.Preemption = nil
		assert.Equal(t, checkers.Valid, s.Run(plan, harness.Options{}).Verdict)
	}
}

func TestACorrectCounterSurvivesPreemption(t *testing.T) {
	testtier.Long(t)
	s := openCounter(t, "correct")
	assert.Nil(t, findViolation(s, 30))

	t.Run("hooks alone change nothing", func(t *testing.T) {
		plain, hooked, o := s.Plan(1), s.Plan(1), harness.Options{Deep: true}
		plain.Preemption, hooked.Preemption = nil, &preemptplan.Schedule{Period: 1, Calls: true, Within: []string{"none"}}
		assert.Equal(t, s.Run(plain, o).DeepHash, s.Run(hooked, o).DeepHash)
	})
	t.Run("no hold outlasts the faults", func(t *testing.T) {
		p := s.Plan(1)
		p.Preemption = &preemptplan.Schedule{Period: 1, LongestHold: time.Hour, HoldSites: sim.Million}
		r := s.Run(p, harness.Options{})
		assert.Equal(t, checkers.Valid, r.Verdict, r.Line())
	})
}

func TestPreemptionLeavesTheRestOfAPlan(t *testing.T) {
	drawPlan := func(f Faults, seed uint64) nemesis.Plan {
		w := &World{Name: "x", Program: "-", Nodes: Count(3), Faults: f}
		return describeScenario(w).Plan(seed)
	}
	for seed := range uint64(30) {
		p := drawPlan(Faults{}, seed)
		if p.Preemption != nil {
			assert.Zero(t, drawPlan(Faults{ExactTimers: true}, seed).Preemption.LongestHold)
			assert.Zero(t, drawPlan(Faults{Without: []string{"pause"}}, seed).Preemption.LongestHold)
		}
		p.Preemption = nil
		assert.Equal(t, drawPlan(Faults{NoPreemption: true}, seed), p)
	}
}
