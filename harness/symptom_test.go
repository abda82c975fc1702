package harness_test

import (
	"errors"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// judgedBy is a scenario that does nothing, and is checked by judge.
func judgedBy(judge func(r *harness.Run)) *harness.Scenario {
	s := calls("toy/judged", func(sim.Env) {})
	s.Judge = judge
	return s
}

func signaturesOf(t *harness.Tally) (signatures []string) {
	for _, f := range t.Findings {
		signatures = append(signatures, f.Signature)
	}
	return signatures
}

func TestOneAnomalyDoesNotHideAnother(t *testing.T) {
	s := judgedBy(func(r *harness.Run) {
		anomaly := []string{"lost element", "stale read"}[r.Plan.Seed%2]
		r.Checks.Add("sets keep elements", checkers.Result{Verdict: checkers.Invalid, Anomaly: anomaly})
	})
	assert.Equal(t, []string{`always "sets keep elements": lost element`, `always "sets keep elements": stale read`},
		signaturesOf(sweep(s, 1, 10, 0)))
}

func TestHintsEndTheDetailOfAViolationOnly(t *testing.T) {
	s := judgedBy(func(r *harness.Run) {
		r.AddHint("a hint")
		r.AddHint("a hint")
		r.Checks.Always("seeds are even").Check(r.Plan.Seed%2 == 0, func() string { return "odd" })
	})
	assert.Empty(t, s.RunSeed(2, harness.Options{}).Detail)
	failed := s.RunSeed(1, harness.Options{})
	assert.Equal(t, "odd\na hint", failed.Detail)
	assert.Equal(t, `always "seeds are even"`, failed.Signature())
}

func readFirst(list []int) int { return list[0] }
func readHead(list []int) int  { return list[0] }

func TestOnePanicSiteDoesNotHideAnother(t *testing.T) {
	s := judgedBy(func(r *harness.Run) { []func([]int) int{readFirst, readHead}[r.Plan.Seed%2](nil) })
	const prefix = `always "no panic": runtime error: index out of range [#] with length # in harness_test.`
	assert.Equal(t, []string{prefix + "readFirst", prefix + "readHead"}, signaturesOf(sweep(s, 1, 10, 0)))
}

func TestTheFirstViolationKeepsItsDiagnosis(t *testing.T) {
	s := judgedBy(func(r *harness.Run) {
		for _, name := range []string{"first", "second"} {
			r.Diagnose(harness.Diagnosis{Symptom: name + " symptom", Stack: name + " stack"})
			r.Checks.Always(name).Violatef("broken")
		}
	})
	r := s.RunSeed(1, harness.Options{})
	assert.Equal(t, `always "first": first symptom`, r.Signature())
	assert.Equal(t, "first stack", r.Stack)
}

func TestAnAbortedRunIsAnErrorAndNoFinding(t *testing.T) {
	misconfigured := errors.New("misconfigured")
	s := judgedBy(func(r *harness.Run) {
		r.Checks.Always("fine").Hold()
		if r.Plan.Seed >= 3 {
			r.Abort(misconfigured)
		}
	})
	tally := sweep(s, 1, 1000, 2)
	require.ErrorIs(t, tally.Err, misconfigured)
	assert.EqualError(t, tally.Err, "misconfigured (seed 3)")
	assert.Empty(t, tally.Findings)
	assert.False(t, tally.AsExpected())
	assert.Less(t, tally.Seeds, int64(1000))

	r := s.RunSeed(3, harness.Options{})
	assert.Equal(t, checkers.Unknown, r.Verdict)
	_, err := s.Record(r.Plan, harness.Options{}, io.Discard)
	assert.ErrorIs(t, err, misconfigured)
	_, err = s.Shrink(t.Context(), &r, harness.ShrinkOptions{})
	assert.ErrorIs(t, err, misconfigured)
}

func TestRemarksAndTripwiresDecideASweep(t *testing.T) {
	s := judgedBy(func(r *harness.Run) {
		r.Checks.Always("fine").Hold()
		r.Checks.Always("no data is lost")
	})
	tally := sweep(s, 1, harness.MinSeeds, 0)
	require.Contains(t, tally.Missing(), `always "no data is lost"`)
	s.Tripwires = tally.Missing()
	require.True(t, tally.AsExpected())
	for _, fails := range []bool{false, true} {
		s.Review = func(*harness.Tally) []harness.Remark { return []harness.Remark{{Summary: "empty", Fails: fails}} }
		assert.Equal(t, !fails, tally.AsExpected())
	}
}
