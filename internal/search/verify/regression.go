package verify

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/harness"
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
