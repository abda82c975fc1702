package simtest

import (
	"flag"
	"testing"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/verify"
	"github.com/seedbed-sim/seedbed/nemesis"
)

var schedulesSetting = setting{
	flag.String("seedbed.schedules", "", "run each saved plan under this `number` of other schedules (SEEDBED_SCHEDULES)"),
	"SEEDBED_SCHEDULES",
}

// The default number of other schedules for a saved plan of a real program: what 95 % confidence takes, within these bounds.
const leastSchedules, mostSchedules = 10, 30

// schedulesFor is the number of other schedules under which a saved plan is run. A model's plan has none by default, since its run
// changes only when the model's behaviour does.
func (c choice) schedulesFor(s *harness.Scenario, b nemesis.Baseline) int {
	switch {
	case c.schedules >= 0:
		return c.schedules
	case s.Digest == "":
		return 0
	}
	return min(max(verify.Needed(b, verify.Required), leastSchedules), mostSchedules)
}

// findFailingSchedule runs a saved plan, whose own schedule has passed, under others. It returns one that does not end as expected,
// preferably with the plan's recorded failure; nil if there is none.
func findFailingSchedule(t *testing.T, s *harness.Scenario, file string, plan nemesis.Plan, what choice) *nemesis.Plan {
	t.Helper()
	o := verify.Defaults(s, plan.Baseline)
	if o.Schedules, o.Watchdog = what.schedulesFor(s, plan.Baseline), watchdog; o.Schedules == 0 {
		return nil
	}
	r, err := verify.Run(t.Context(), s, plan, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s under %d other schedules: %s: %s", file, o.Schedules, r.Verdict(), r.Reason())
	if r.Example != nil && !r.Example.Expected {
		return &r.Example.Plan
	}
	for _, other := range r.Others {
		if !other.First.Expected {
			return &other.First.Plan
		}
	}
	return nil
}
