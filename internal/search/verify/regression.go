package verify

import (
	"cmp"
	"fmt"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// The bounds on the default number of other schedules in a regression test.
const (
	minRegressionSchedules = 10
	maxProgramSchedules    = 30
	maxModelSchedules      = ModelSchedules
)

// RegressionSchedules is the number of other schedules under which a test runs a saved plan: what its rate requires, within bounds.
func RegressionSchedules(s *harness.Scenario, b nemesis.Baseline) int {
	most := maxModelSchedules
	if s.Digest != "" {
		most = maxProgramSchedules
	}
	if b.Failed == 0 {
		return most
	}
	return min(max(Needed(b, 0.99), minRegressionSchedules), most)
}

// FindUnexpected returns a run that fails a regression test, preferably one with the plan's recorded failure, or nil.
func (r *Report) FindUnexpected() *harness.Result {
	if r.Example != nil && !r.Example.Expected {
		return r.Example
	}
	for _, other := range r.Others {
		if !other.First.Expected {
			return other.First
		}
	}
	return nil
}

// ListWeaknesses returns the reasons why a regression test that passed might also pass with its bug present.
func (r *Report) ListWeaknesses() []string {
	const prefix = "the plan may guard nothing: "
	switch {
	case r.Example != nil, r.Verdict() == Fixed: // in a passing test, the example is a demonstration's anomaly
		return nil
	case len(r.Gaps) > 0:
		return collect.Map(r.Gaps, func(gap string) string { return prefix + gap })
	}
	return []string{cmp.Or(DescribeFragility(r.Before, r.Now.Schedules), prefix+r.Reason())}
}

// DescribeFragility says why so many schedules of a plan may all pass, after an edit, although its bug is present. It is empty if they
// would show the bug with the required confidence.
func DescribeFragility(b nemesis.Baseline, schedules int) string {
	switch {
	case b.Schedules == 0:
		return "the plan records no failure rate, so it may depend on its schedule and guard nothing; " +
			"measure the rate on a build that has the bug, with verify --record"
	case confidence(b, schedules) >= Required:
		return ""
	}
	advice := "rely on a sweep"
	if b.Failed > 0 {
		advice = fmt.Sprintf("a test needs SEEDBED_SCHEDULES=%d, or a sweep", Needed(b, Required))
	}
	return fmt.Sprintf("the plan is too fragile to guard against its bug: it depends on its schedule, and failed under %d of %d others; %s",
		b.Failed, b.Schedules, advice)
}
