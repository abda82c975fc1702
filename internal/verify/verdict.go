package verify

import (
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/seedbed-sim/seedbed/nemesis"
)

// Verdict answers whether a failure is fixed.
type Verdict string

// The verdicts, as JSON output spells them.
const (
	StillFails Verdict = "still fails"
	Fixed      Verdict = "fixed"
	CannotTell Verdict = "cannot tell"
)

// Required is the confidence that the verdict Fixed takes.
const Required = 0.95

// Verdict is StillFails after a single run with the failure, however the rate has changed.
func (r *Report) Verdict() Verdict {
	switch {
	case r.Example != nil:
		return StillFails
	case r.Confidence() >= Required:
		return Fixed
	}
	return CannotTell
}

// Confidence is the probability that the failure would have occurred, had its rate not changed. It is 0 if it did occur, and if the
// two rates are not comparable.
func (r *Report) Confidence() float64 {
	if r.Example != nil || r.Now.Jitter != r.Before.Jitter || r.propertyFails() {
		return 0
	}
	return confidence(r.Before, r.passed())
}

// propertyFails reports whether another failure violates the same property. It may be the same bug, after an edit has reworded its
// message or renamed a function.
func (r *Report) propertyFails() bool {
	return slices.ContainsFunc(r.Others, func(o Other) bool { return o.First.Property == r.Now.Property })
}

func (r *Report) passed() int { return r.Now.Schedules - r.cutShort }

// confidence is 1-p of Fisher's exact test, for the baseline against so many schedules without a failure: p is the probability that
// all failures fall among the baseline's schedules by luck. The test allows for the baseline being an estimate itself.
func confidence(b nemesis.Baseline, passed int) float64 {
	p := 1.0
	for i := 0; i < b.Failed && p > 1e-12; i++ {
		p *= float64(b.Schedules-i) / float64(b.Schedules+passed-i)
	}
	return 1 - p
}

// Needed is the number of schedules that must pass for a given confidence, or 0 if the baseline has no failure to compare with.
func Needed(b nemesis.Baseline, want float64) int {
	if b.Failed == 0 {
		return 0
	}
	return sort.Search(math.MaxInt32/2, func(passed int) bool { return confidence(b, passed) >= want })
}

// Reason justifies the verdict in one clause.
func (r *Report) Reason() string {
	percent := math.Floor(min(r.Confidence(), 0.999)*1000+1e-9) / 10
	switch verdict := r.Verdict(); {
	case verdict == StillFails && r.Now.Failed == 0:
		return "the plan's own schedule has the failure, though no other does"
	case verdict == StillFails:
		return fmt.Sprintf("%d of %d schedules have the failure", r.Now.Failed, r.Now.Schedules)
	case verdict == Fixed:
		return fmt.Sprintf("at the earlier rate the failure would have occurred, with %g%% confidence", percent)
	case r.propertyFails():
		return "the property still fails with another symptom, which may be the same bug"
	case r.Before.Schedules == 0:
		return "the earlier rate is unknown; measure it on a build that has the bug, with verify --record"
	case r.Before.Failed == 0:
		return "even with the bug, only the plan's own schedule failed; record more schedules on that build, or sweep"
	case r.Now.Jitter != r.Before.Jitter:
		return fmt.Sprintf("the earlier rate was measured with a jitter of %v, not %v", r.Before.Jitter, r.Now.Jitter)
	case r.cutShort > 0 && confidence(r.Before, r.Now.Schedules) >= Required:
		return fmt.Sprintf("other failures ended %d of %d schedules, and may hide this one", r.cutShort, r.Now.Schedules)
	}
	return fmt.Sprintf("the earlier rate is too low: %d passing schedules give %g%% confidence, and %g%% takes %d",
		r.passed(), percent, 100*Required, Needed(r.Before, Required))
}
