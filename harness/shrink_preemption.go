package harness

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// switchRuns is the budget of one search for the switches that a failure needs.
const switchRuns = 120

// shrinkPreempted is shrinkProgram for a plan that may preempt goroutines. A list of switches fits only one exact run,
// so it is found last.
func (t *trials) shrinkPreempted() {
	s := &programShrinker{trials: t}
	if s.dropPreemption() {
		t.shrinkProgram()
		return
	}
	budget := t.budget
	reserve := min(switchRuns, budget/4)
	// Other schedules of a plan with switches preempt in the same functions, so they fail far more often than those
	// of the strategy. That makes it cheap to tell which faults and operations are needed.
	t.shrinkSwitches(reserve)
	t.budget = max(budget-reserve, t.runs)
	t.shrinkProgram()
	if t.budget = budget; !s.dropPreemption() {
		t.shrinkSwitches(switchRuns)
	}
}

// dropPreemption reports whether the smallest plan does without preemption. Most failures that occur with it do.
func (s *programShrinker) dropPreemption() bool {
	p := s.smallest.Plan
	if p.Preemption == nil {
		return true
	}
	p.Preemption = nil
	plans := []nemesis.Plan{p}
	for range min(2*rateSchedules, s.budget/20) {
		plans = append(plans, s.nextSchedule(p))
	}
	i, _ := s.findFirstFailure(plans)
	return i >= 0
}

// shrinkSwitches replaces the smallest plan's strategy by the switches that its failure needs, if there are few.
func (t *trials) shrinkSwitches(runs int) {
	p := t.smallest.Plan
	fails := func(candidate *preemptplan.Schedule, log *preemptplan.Log) bool {
		if t.ctx.Err() != nil {
			return false
		}
		plan, o := p, t.options
		plan.Preemption, o.switchLog = candidate, log
		r := t.scenario.Watched(plan, o, t.watchdog)
		t.runs++
		t.reportProgress()
		return r.Verdict == checkers.Invalid && r.Signature() == t.signature
	}
	p.Preemption = preemptplan.Shrink(p.Preemption, min(runs, t.budget-t.runs)-1, fails)
	t.findFirstFailure([]nemesis.Plan{p})
}
