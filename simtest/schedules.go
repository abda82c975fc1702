package simtest

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/nemesis"
)

var schedulesSetting = setting{
	flag.String("seedbed.schedules", "", "run each saved plan under this `number` of other schedules (SEEDBED_SCHEDULES)"),
	"SEEDBED_SCHEDULES",
}

// schedulesFor is the number of other schedules under which a saved plan is run.
func (c choice) schedulesFor(s *harness.Scenario, b nemesis.Baseline) int {
	if c.schedules >= 0 {
		return c.schedules
	}
	return verify.RegressionSchedules(s, b)
}

// findFailingSchedule runs a saved plan, whose own schedule has passed, under others and as variants. It returns one that does
// not end as expected, preferably with the plan's recorded failure; nil if there is none.
func findFailingSchedule(t *testing.T, s *harness.Scenario, file string, plan nemesis.Plan, what choice) *nemesis.Plan {
	t.Helper()
	o := verify.Defaults(s, plan.Baseline)
	if o.Schedules, o.Watchdog = what.schedulesFor(s, plan.Baseline), watchdog; o.Schedules == 0 {
		return nil
	}
	o.Regression = true
	r, err := verify.Check(t.Context(), s, plan, o)
	if err != nil {
		t.Fatal(err)
	}
	if failed := r.FindUnexpected(); failed != nil {
		if failed == r.Example {
			t.Logf("%s: %s: %s", file, r.Verdict(), r.Reason())
		}
		return &failed.Plan
	}
	t.Logf("%s: as expected under %d other schedules", file, o.Schedules)
	for _, weakness := range r.ListWeaknesses() {
		warn(t, file, weakness)
	}
	return nil
}

// warn does not rely on the log of a passing test, which is shown only with -v.
func warn(t *testing.T, file, text string) {
	t.Helper()
	line := harness.Printable(fmt.Sprintf("warning: %s: %s", file, text))
	if testing.Verbose() {
		t.Log(line)
		return
	}
	fmt.Fprintf(os.Stderr, "%s: %s\n", t.Name(), line)
}
