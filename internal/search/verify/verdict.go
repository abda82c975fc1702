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
	case r.Confidence() >= Required, r.exhaustive && r.IsClean():
		return Fixed
	}
	return CannotTell
}

// IsClean reports whether the searches have found no sign of the failure, and have the evidence that they could have.
func (r *Report) IsClean() bool {
	return r.Example == nil && r.Now.Property != "" && len(r.Gaps) == 0 && !r.propertyFails()
}

// Confidence is that of the claim that such runs fail less often than they did. It is not the probability that the bug is gone, which
// no number of runs gives. It is 0 unless the report is clean and the two rates are comparable.
func (r *Report) Confidence() float64 {
	if !r.IsClean() || r.Now.Jitter != r.Before.Jitter {
		return 0
	}
	if !r.comparesSearches() {
		return confidence(r.Before, r.passed())
	}
	// The methods find the failure at different rates, so passing runs count only in the baseline's proportions.
	b := r.Before
	growth := min(float64(r.passed())/float64(b.Schedules),
		float64(2*min(r.countPassed(Variants), r.countPassed(FreshSeeds)))/float64(b.SearchRuns))
	return confidence(poolRuns(b), int(growth*float64(b.Schedules+b.SearchRuns)))
}

func (r *Report) comparesSearches() bool {
	return r.Before.Schedules > 0 && r.Before.SearchRuns > 0 && r.countPassed(FreshSeeds) > 0
}

func (r *Report) countPassed(m Method) int {
	if i := slices.IndexFunc(r.Searches, func(s Search) bool { return s.Method == m }); i >= 0 {
		return r.Searches[i].Passed
	}
	return 0
}

// poolRuns counts the runs of a baseline's searches as schedules.
func poolRuns(b nemesis.Baseline) nemesis.Baseline {
	return nemesis.Baseline{Failed: b.Failed + b.SearchFailed, Schedules: b.Schedules + b.SearchRuns}
}

// countNeededSchedules is Needed for a verification with searches, which grow with the schedules. The baseline must have a rate.
func countNeededSchedules(b nemesis.Baseline, want float64) int {
	pooled := poolRuns(b)
	return (Needed(pooled, want)*b.Schedules + pooled.Schedules - 1) / pooled.Schedules
}

// propertyFails reports whether another failure violates the same property. It may be the same bug, after an edit has reworded its
// message or renamed a function.
func (r *Report) propertyFails() bool {
	return slices.ContainsFunc(r.Others, func(o Other) bool { return o.First.Property == r.Now.Property })
}

func (r *Report) passed() int { return r.Now.Schedules - r.cutShort - r.idle }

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
	case verdict == StillFails && len(r.Searches) > 0:
		last := r.Searches[len(r.Searches)-1]
		return fmt.Sprintf("the plan no longer triggers the failure, but %d of %d %s do", last.Failed, last.Runs, last.Method)
	case verdict == StillFails && r.Now.Failed == 0:
		return "the plan's own schedule has the failure, though no other does"
	case verdict == StillFails:
		return fmt.Sprintf("%d of %d schedules have the failure", r.Now.Failed, r.Now.Schedules)
	case verdict == Fixed && r.exhaustive:
		return "no crash state of the plan's workload has the failure, nor does any other run"
	case verdict == Fixed:
		return fmt.Sprintf("no run has the failure, and its rate in such runs has dropped, with %g%% confidence", percent)
	case r.propertyFails():
		return "the property still fails with another symptom, which may be the same bug"
	case len(r.Gaps) > 0:
		return r.Gaps[0]
	case r.Before.Schedules == 0:
		return "the earlier rate is unknown; measure it on a build that has the bug, with verify --record"
	case poolRuns(r.Before).Failed == 0:
		return "even with the bug, only the plan's own schedule failed; record more schedules on that build, or sweep"
	case r.Now.Jitter != r.Before.Jitter:
		return fmt.Sprintf("the earlier rate was measured with a jitter of %v, not %v", r.Before.Jitter, r.Now.Jitter)
	case r.idle > r.cutShort && confidence(r.Before, r.Now.Schedules) >= Required:
		return fmt.Sprintf("the plan's faults took effect in only %d of %d schedules", r.passed(), r.Now.Schedules)
	case r.cutShort > 0 && confidence(r.Before, r.Now.Schedules) >= Required:
		return fmt.Sprintf("other failures ended %d of %d schedules, and may hide this one", r.cutShort, r.Now.Schedules)
	}
	return fmt.Sprintf("the earlier rate is too low: %d passing schedules give %g%% confidence, and %g%% takes %d",
		r.passed(), percent, 100*Required, countNeededSchedules(r.Before, Required))
}
