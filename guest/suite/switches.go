package suite

import (
	"regexp"
	"slices"
	"strings"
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

// A test gets so many schedules to fail alone, within the CPU time of so many runs of all tests.
const maxSalts, saltingRuns = 100, 12

func (s *Suite) drawSchedule(seed uint64) *preemptplan.Schedule {
	if s.NoPreemption {
		return nil
	}
	schedule := preemptplan.Space{Share: preemptedShare, ExactTimers: s.ExactTimers}.Draw(seed)
	if s.detectsRaces {
		return favourOverlap(schedule, seed)
	}
	return schedule
}

// isolateTests returns the function that gives the next test fresh random draws and budgets. Otherwise a failure would
// seem to need switches in earlier tests, which only shift its draws.
func isolateTests(w *sim.World, seed uint64, skipped int, preemption *preemptexec.Node) func() {
	seeds := sim.NewStream(seed, "tests")
	for range skipped {
		seeds.Next()
	}
	return func() {
		// The only node stands still in a system call, so no generator is in use, as between handlers.
		if w.Reseed(seeds.Next()); preemption != nil {
			preemption.RenewBudgets()
		}
	}
}

// ShrinkSchedule reruns the tests to find the goroutine switches that one of a run's failures needs. It returns nil if
// the failure needs none, and the seed's strategy if it finds no short list. f may be one of Run.Leaks.
//
// Deprecated: For seedbed's own use. The test command shrinks the schedule of a failure.
func (s *Suite) ShrinkSchedule(r *Run, f Failure) *preemptplan.Schedule {
	schedule := s.drawSchedule(r.Seed)
	if schedule == nil {
		return nil
	}
	rerun, schedule, cpu := s.narrowTests(r, f, schedule)
	runs := min(max(int(shrinkCPU/(cpu+1)), minShrinkRuns), maxShrinkRuns)
	return preemptplan.Shrink(schedule, runs, func(candidate *preemptplan.Schedule, log *preemptplan.Log) bool {
		return !s.isInterrupted() && rerun.runSchedule(r.Seed, candidate, log, nil).shows(f)
	})
}

// narrowTests returns a suite with as few tests as a failure needs, a schedule with which it fails, and the CPU time of that run.
// A test alone gets the same draws but not the same timing, so its schedule may need another salt. A failure that depends on
// other tests keeps those before it.
func (s *Suite) narrowTests(r *Run, f Failure, schedule *preemptplan.Schedule) (*Suite, *preemptplan.Schedule, time.Duration) {
	whole := s.prepareRerun(r)
	if slices.ContainsFunc(r.early, f.isPartOf) {
		whole.lastTest = f.Name
	}
	tests := slices.DeleteFunc(slices.Clone(r.Tests), func(t *Test) bool { return t.parent != nil })
	index := slices.IndexFunc(tests, func(t *Test) bool { return t.Name == f.Name })
	if index < 0 || len(tests) == 1 {
		return whole, schedule, r.cpu
	}
	alone, salted := *whole, *schedule
	alone.Args = selectTest(s.Args, f.Name)
	alone.skippedTests = index
	for spent := time.Duration(0); salted.Salt < maxSalts && spent <= saltingRuns*r.cpu && !s.isInterrupted(); salted.Salt++ {
		again := alone.runSchedule(r.Seed, &salted, nil, nil)
		if again.shows(f) {
			return &alone, &salted, again.cpu
		}
		spent += again.cpu
	}
	return whole, schedule, r.cpu
}

// selectTest narrows the arguments to one top-level test. It keeps a filter of subtests.
func selectTest(args []string, name string) []string {
	const flag = "-test.run="
	selection := flag + "^" + regexp.QuoteMeta(name) + "$"
	narrowed := append([]string{selection}, args...)
	for i, arg := range narrowed {
		if strings.HasPrefix(arg, flag) {
			narrowed[i] = selection
			if _, subtests, ok := strings.Cut(arg, "/"); ok {
				narrowed[i] += "/" + subtests
			}
		}
	}
	return narrowed
}

func (r *Run) shows(f Failure) bool {
	return slices.ContainsFunc(r.Failures(), f.isPartOf) || slices.ContainsFunc(r.leaks, f.isPartOf)
}

func (f Failure) isPartOf(other Failure) bool {
	isMissing := func(cause string) bool { return !slices.Contains(other.Causes, cause) }
	return f.Name == other.Name && !slices.ContainsFunc(f.Causes, isMissing)
}
