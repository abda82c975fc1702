package harness

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/nemesis"
)

// tallyRuns runs a scenario without nodes, whose runs hold one property and then call exercise.
func tallyRuns(e Evidence, seeds uint64, exercise func(r *Run)) *Tally {
	s := &Scenario{Name: "empty", Evidence: []Evidence{e}, Tripwires: []string{`always "quiet"`}, Build: func(r *Run) {
		r.Checks.Always("safe").Hold()
		exercise(r)
	}}
	tally := NewTally(s)
	for seed := range seeds {
		result := s.Run(nemesis.Plan{Seed: seed + 1, Duration: 1}, Options{})
		tally.Add(&result)
	}
	return tally
}

func exerciseNothing(*Run) {}

func TestMissingEvidenceFailsOnceEnoughRunsMissIt(t *testing.T) {
	for expect, enough := range map[Frequency]uint64{InEveryRun: 1, InMostRuns: fewRuns, InSomeRuns: MinSeeds} {
		e := Evidence{Point: "used", Expect: expect, Summary: "unused"}
		assert.True(t, tallyRuns(e, enough-1, exerciseNothing).AsExpected(), expect)
		assert.True(t, tallyRuns(e, enough, func(r *Run) { r.Situation("used")() }).AsExpected(), expect)

		empty := tallyRuns(e, enough, exerciseNothing)
		assert.False(t, empty.AsExpected(), expect)
		assert.Equal(t, []Remark{{Summary: "unused", Fails: true}}, empty.Gaps())

		empty.OnePlan = true
		assert.Equal(t, expect == InSomeRuns, empty.AsExpected(), "one plan need not show rare evidence")
	}
	optional := tallyRuns(Evidence{Point: "used", Expect: Optionally}, MinSeeds, exerciseNothing)
	assert.True(t, optional.AsExpected())
	assert.Len(t, optional.Remarks(), 1)
}

func TestEvidenceIsExpectedOnlyOfRunsThatReachItsCondition(t *testing.T) {
	e := Evidence{Point: "succeeds", Given: "attempted", Expect: InMostRuns, Detail: "all failed", Causes: "error "}
	attemptInEvenSeeds := func(r *Run) {
		if r.Plan.Seed%2 == 0 {
			r.Situation("attempted")()
			r.Contents.Add("error 404", 1)
		}
	}
	assert.Empty(t, tallyRuns(e, MinSeeds, exerciseNothing).Remarks())
	assert.Empty(t, tallyRuns(e, 2*fewRuns-1, attemptInEvenSeeds).Gaps())
	gaps := tallyRuns(e, 2*fewRuns, attemptInEvenSeeds).Gaps()
	require.Len(t, gaps, 1)
	assert.Equal(t, "all failed:\n404 (10×, first in seed 2)", gaps[0].Detail)
}

func TestThinEvidenceGetsANote(t *testing.T) {
	tally := tallyRuns(Evidence{Point: "it is used", Expect: InMostRuns}, 50, func(r *Run) {
		if r.Plan.Seed == 7 {
			r.Situation("it is used")()
		}
	})
	assert.True(t, tally.AsExpected())
	require.Len(t, tally.Remarks(), 1)
	assert.Contains(t, tally.Remarks()[0].Detail, "it is used in only 1 of 50 seeds")
}

func TestGapsForOneProperty(t *testing.T) {
	e := Evidence{Point: "read", Expect: Optionally, Summary: "nothing was read", Properties: []string{`always "linearizable"`}}
	tally := tallyRuns(e, 1, func(r *Run) {
		r.Checks.Always("linearizable").Hold()
		r.Checks.Always("idle")
	})
	for property, want := range map[string]string{
		`always "safe"`:         "",
		`always "quiet"`:        "",
		`always "linearizable"`: "nothing was read",
		`always "idle"`:         "the property had no case",
		`always "removed"`:      "the property is not checked",
	} {
		got := ""
		for _, gap := range tally.GapsFor(property) {
			got += gap.Summary
		}
		assert.Equal(t, want, got, property)
	}
}

func TestATallyFromBeforeThePointExistedMissesNothing(t *testing.T) {
	tally := tallyRuns(Evidence{Point: "used"}, 1, func(r *Run) { r.Situation("used")() })
	tally.Scenario.Evidence = append(tally.Scenario.Evidence, Evidence{Point: "added later"})
	assert.Empty(t, tally.Remarks())
}
