package verify_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// program opens a spec of testdata/journal. All specs share one compiled program.
func program(t *testing.T, name string) *harness.Scenario {
	w, err := world.Read("testdata/" + name + ".yaml")
	require.NoError(t, err)
	s, err := w.Scenario(t.Context(), nil)
	require.NoError(t, err)
	return s
}

// firstFailure returns the first seed's run that fails with at least so many faults.
func firstFailure(t *testing.T, s *harness.Scenario, faults int) *harness.Result {
	for seed := uint64(1); seed <= 200; seed++ {
		if p := s.Plan(seed); len(p.Faults) >= faults {
			if r := s.Run(p, harness.Options{}); r.Verdict == checkers.Invalid {
				return &r
			}
		}
	}
	require.FailNow(t, "no seed fails")
	return nil
}

func TestABugOfAProgramSurvivesALogLineButNotItsFix(t *testing.T) {
	testtier.Long(t)
	buggy := program(t, "buggy")
	first := firstFailure(t, buggy, 12)
	small, err := buggy.Shrink(t.Context(), first, harness.ShrinkOptions{Workers: 1})
	require.NoError(t, err)
	assert.LessOrEqual(t, len(small.Plan().Faults), 2)
	assert.Less(t, small.StructureRuns, 100)
	parallel, err := buggy.Shrink(t.Context(), first, harness.ShrinkOptions{Workers: 3})
	require.NoError(t, err)
	assert.Equal(t, small.Plan(), parallel.Plan())

	plan, err := verify.Measure(t.Context(), buggy, &small.Failure.First, verify.Options{})
	require.NoError(t, err)
	assert.Equal(t, buggy.Digest, plan.Baseline.Digest)
	assert.Greater(t, plan.Baseline.Failed, plan.Baseline.Schedules/4, "shrinking keeps a plan that fails under many schedules")
	assert.Empty(t, buggy.Warnings(plan))

	verbose := program(t, "verbose")
	assert.NotEqual(t, small.Failure.First.Hash, verbose.Run(plan, harness.Options{}).Hash)
	require.Len(t, verbose.Warnings(plan), 1)
	assert.Contains(t, verbose.Warnings(plan)[0], "another build")
	r, err := verify.Check(t.Context(), verbose, plan, verify.Defaults(verbose, plan.Baseline))
	require.NoError(t, err)
	require.Equal(t, verify.StillFails, r.Verdict())
	renewed, err := r.Plan(t.Context(), verbose, verify.Options{})
	require.NoError(t, err)
	again := verbose.Run(renewed, harness.Options{})
	assert.True(t, verify.Matches(plan.Baseline, &again), "the saved schedule fails on the new build")

	fixed := program(t, "fixed")
	r, err = verify.Check(t.Context(), fixed, plan, verify.Defaults(fixed, plan.Baseline))
	require.NoError(t, err)
	assert.Equal(t, verify.Fixed, r.Verdict(), r.Reason())
	assert.Empty(t, r.Others)
}

func TestABranchOfAProgramKeepsItsPrefix(t *testing.T) {
	testtier.Long(t)
	s := program(t, "fixed")
	for seed := uint64(1); seed <= 3; seed++ {
		assert.Positive(t, checkPrefixes(t, s, s.Plan(seed)))
	}
}

// The program draws from math/rand, which its runtime seeded at the start. So the chance is low before the draw only if a branch
// reseeds the runtime.
func TestAProgramIsDoomedByItsOwnDraw(t *testing.T) {
	testtier.Long(t)
	s := program(t, "gamble")
	for seed := uint64(1); seed <= 200; seed++ {
		p := s.Plan(seed)
		p.Faults = nil
		if s.Run(p, harness.Options{}).Verdict == checkers.Invalid {
			checkJump(t, s, p, 1530*time.Millisecond)
			return
		}
	}
	t.Fatal("no seed fails")
}

func TestAProgramIsDoomedByACrash(t *testing.T) {
	testtier.Long(t)
	s := program(t, "buggy")
	for seed := uint64(1); seed <= 50; seed++ {
		p := s.Calm(1, crashAt(2*time.Second))
		p.Seed = seed
		if s.Run(p, harness.Options{}).Verdict == checkers.Invalid {
			checkJump(t, s, p, 2*time.Second)
			return
		}
	}
	t.Fatal("no seed fails")
}
