package suite

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/sim"
)

// preemptedShare of the seeds preempt goroutines. Tests have no faults, so schedules are most of what seeds vary.
const preemptedShare = sim.Million * 7 / 8

// A failure is shrunk in as many runs as take shrinkCPU of virtual CPU time, within these bounds.
const (
	minShrinkRuns, maxShrinkRuns = 24, 400
	shrinkCPU                    = 2 * time.Second
)

func (s *Suite) drawSchedule(seed uint64) *preemptplan.Schedule {
	if s.NoPreemption {
		return nil
	}
	return preemptplan.Space{Share: preemptedShare, ExactTimers: s.ExactTimers}.Draw(seed)
}

// isolateTests returns the function that gives the next test fresh random draws and budgets. Otherwise a failure would
// seem to need switches in earlier tests, which only shift its draws.
func isolateTests(w *sim.World, seed uint64, preemption *preemptexec.Node) func() {
	seeds := sim.NewStream(seed, "tests")
	return func() {
		// The only node stands still in a system call, so no generator is in use, as between handlers.
		if w.Reseed(seeds.Next()); preemption != nil {
			preemption.RenewBudgets()
		}
	}
}

// ShrinkSchedule reruns the tests to find the goroutine switches that one of a run's failures needs. It returns nil if
// the failure needs none, and the seed's strategy if it finds no short list.
//
// Deprecated: For seedbed's own use. The test command shrinks the schedule of a failure.
func (s *Suite) ShrinkSchedule(r *Run, f Failure) *preemptplan.Schedule {
	schedule := s.drawSchedule(r.Seed)
	if schedule == nil {
		return nil
	}
	quiet := *s
	quiet.Begins = nil
	runs := min(max(int(shrinkCPU/(r.cpu+1)), minShrinkRuns), maxShrinkRuns)
	return preemptplan.Shrink(schedule, runs, func(candidate *preemptplan.Schedule, log *preemptplan.Log) bool {
		return slices.ContainsFunc(quiet.runSchedule(r.Seed, candidate, log, nil).Failures(), f.isPartOf)
	})
}

func (f Failure) isPartOf(other Failure) bool {
	isMissing := func(cause string) bool { return !slices.Contains(other.Causes, cause) }
	return f.Name == other.Name && !slices.ContainsFunc(f.Causes, isMissing)
}
