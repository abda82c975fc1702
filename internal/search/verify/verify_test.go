package verify_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/perturb"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestVerdicts(t *testing.T) {
	const audit = `always "the audit passes"`
	fixed := planted(func(*sim.Proc, *harness.Run, int) bool { return false })
	rate := func(failed int) nemesis.Baseline {
		return nemesis.Baseline{Property: audit, Failed: failed, Schedules: 20}
	}
	for name, c := range map[string]struct {
		scenario *harness.Scenario
		baseline nemesis.Baseline
		verdict  verify.Verdict
		reason   string
	}{
		"unchanged":         {failsAfterRestart(2), rate(10), verify.StillFails, "of 20 schedules have the failure"},
		"nothing recorded":  {failsAfterRestart(2), nemesis.Baseline{}, verify.StillFails, "of 20 schedules have the failure"},
		"fixed":             {fixed, rate(10), verify.Fixed, "99.9% confidence"},
		"rare":              {fixed, rate(1), verify.CannotTell, "50% confidence, and 95% takes 38"},
		"own schedule only": {fixed, rate(0), verify.CannotTell, "only the plan's own schedule"},
		"unknown rate":      {fixed, nemesis.Baseline{Property: audit}, verify.CannotTell, "unknown"},
		"other jitter":      {fixed, nemesis.Baseline{Property: audit, Failed: 9, Schedules: 9, Jitter: 1}, verify.CannotTell, "jitter"},
		"hidden":            {failsAfterRestart(1), nemesis.Baseline{Property: "other", Failed: 9, Schedules: 9}, verify.CannotTell, "may hide"},
		"reworded": {
			failsAfterRestart(4), nemesis.Baseline{Property: audit, Symptom: "old", Failed: 9, Schedules: 9}, verify.CannotTell, "another symptom",
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := c.scenario.Calm(1, crashAt(1500*time.Millisecond))
			p.Baseline = c.baseline
			r, err := verify.Check(t.Context(), c.scenario, p, verify.Options{Schedules: 20})
			require.NoError(t, err)
			assert.Equal(t, c.verdict, r.Verdict())
			assert.Contains(t, r.Reason(), c.reason)
		})
	}
}

func TestAPanicMatchesAfterItsLinesHaveMoved(t *testing.T) {
	b := nemesis.Baseline{Property: "no panic", Symptom: "panic in raft.NewRaft (api.go:545), stack 8ed39077"}
	r := harness.Result{Verdict: checkers.Invalid, Property: "no panic", Symptom: "panic in raft.NewRaft (api.go:546), stack 0badcafe"}
	assert.True(t, verify.Matches(b, &r))
	r.Symptom = "panic in raft.Apply (api.go:545), stack 8ed39077"
	assert.False(t, verify.Matches(b, &r))
}

// An edit has moved a window of 20 ms away from the plan's crash. No root seed moves the crash back into it.
func TestJitterFindsAWindowThatHasMoved(t *testing.T) {
	s := planted(func(_ *sim.Proc, r *harness.Run, boots int) bool {
		return boots > 1 && (r.Plan.Faults[0].At-1520*time.Millisecond).Abs() < 10*time.Millisecond
	})
	for jitter, verdict := range map[time.Duration]verify.Verdict{0: verify.CannotTell, perturb.DefaultJitter: verify.StillFails} {
		r, err := verify.Check(t.Context(), s, s.Calm(1, crashAt(1500*time.Millisecond)), verify.Options{Schedules: 100, Jitter: jitter})
		require.NoError(t, err)
		assert.Equal(t, verdict, r.Verdict())
	}
}

func TestOtherSchedulesOfACorrectModelPass(t *testing.T) {
	testtier.Long(t)
	s, err := scenarios.Catalogue().Find("raft/kv")
	require.NoError(t, err)
	for seed := uint64(1); seed <= 5; seed++ {
		r, err := verify.Check(t.Context(), s, s.Plan(seed), verify.Options{Schedules: 8, Jitter: perturb.DefaultJitter})
		require.NoError(t, err)
		assert.Nil(t, r.Example)
		assert.Empty(t, r.Others)
	}
}
