package harness

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// ShrinkOptions are how much is done to shrink a failure.
type ShrinkOptions struct {
	Runs     int // the budget; 0 means DefaultShrinkRuns
	Workers  int // runs at once; 0 means one per core. The result does not depend on it
	Watchdog *Watchdog
	// Progress, if not nil, is told now and then how many runs were taken and what the smallest plan is.
	Progress func(runs int, smallest *nemesis.Plan)
}

// DefaultShrinkRuns is a budget in which nearly all failures become as small as they get.
const DefaultShrinkRuns = 1000

// Shrunk is what came of shrinking a failure.
type Shrunk struct {
	First   *Result
	Failure *Failure // of the smallest plan
	// Runs is how much of the budget was used, and StructureRuns how much when the search for a smaller structure last had
	// fewer faults, operations, nodes or clients. All after that went into simpler numbers, what they made superfluous, or
	// nothing.
	Runs, StructureRuns int
	Early               *Result // of the plan that was the smallest after EarlyRuns
}

// EarlyRuns is when most structures are small. What comes later is for the last few faults and operations.
const EarlyRuns = 100

// Plan is the smallest plan that was found.
func (s *Shrunk) Plan() *nemesis.Plan { return &s.Failure.First.Plan }

// Shrink looks for a smaller plan that fails like the one of a failed run, with the same Signature: first its structure,
// by nemesis.Plan.Shrink, then its numbers, by Simplify, and what they make superfluous, by Polish. What it finds depends on
// the run and the budget only. When ctx ends it returns the best until then. The error is that of a run that did not violate
// anything.
//
// A scenario with a Digest, such as a real program, gets a search that takes fewer runs, tries candidates under several schedules, and
// rejects those that fail under few.
func (s *Scenario) Shrink(ctx context.Context, first *Result, o ShrinkOptions) (*Shrunk, error) {
	if first.Err != nil {
		return nil, first.Err
	}
	if first.Verdict != checkers.Invalid {
		return nil, fmt.Errorf("nothing to shrink: %s seed=%d is %s", s.Name, first.Plan.Seed, first.Verdict)
	}
	if first.Plan.Baseline != (nemesis.Baseline{}) { // it does not hold for a smaller plan
		bare := *first
		bare.Plan.Baseline = nemesis.Baseline{}
		first = &bare
	}
	t := &trials{
		ctx: ctx, scenario: s, signature: first.Signature(), budget: cmp.Or(o.Runs, DefaultShrinkRuns),
		workers: cmp.Or(o.Workers, runtime.GOMAXPROCS(0)), watchdog: o.Watchdog, progress: o.Progress,
		options: Options{MaxSteps: first.maxSteps}, known: make(map[string]*trial), smallest: first,
	}
	if first.Steps < shortRun { // what is not as short cannot be like it, and takes long
		t.options.MaxSteps = min(cmp.Or(first.maxSteps, s.maxSteps(first.Plan)), 10*shortRun)
	}
	one := t.trialFor(first.Plan)
	one.result, one.fails, one.counted = first, true, true
	t.bounded = s.Space.Beyond(first.Plan) == nil
	t.pinTriggers()
	var structure int
	if s.Digest != "" {
		t.shrinkPreempted()
		structure = t.structure
	} else {
		first.Plan.Shrink(failedAt(first), t.findFirstFailure)
		structure = t.structure
		t.smallest.Plan.Simplify(failedAt(t.smallest), t.findFirstFailure)
		t.smallest.Plan.Polish(failedAt(t.smallest), t.findFirstFailure)
	}
	failure, err := s.Confirm(t.smallest)
	if err != nil {
		return nil, err
	}
	return &Shrunk{First: first, Failure: failure, Runs: t.runs, StructureRuns: structure, Early: cmp.Or(t.early, t.smallest)}, nil
}

// shortRun is more steps than most runs have.
const shortRun = 100_000

// failedAt is when a run failed, or 0 if that was found when all was over.
func failedAt(r *Result) time.Duration {
	at := time.Duration(r.At) - r.setupTime
	if r.Step == 0 || at > r.Plan.Duration {
		return 0
	}
	return at
}

// trials are the runs of one call of Shrink.
type trials struct {
	ctx       context.Context
	scenario  *Scenario
	signature string // of the failure
	budget    int
	workers   int
	watchdog  *Watchdog
	progress  func(runs int, smallest *nemesis.Plan)
	options   Options

	known     map[string]*trial // by the plan's JSON form
	smallest  *Result
	bounded   bool // the failure's plan is within the model's budget, so all must be
	asked     int  // how often first was
	runs      int
	structure int     // runs when the structure last became smaller
	early     *Result // the smallest after EarlyRuns; nil before
}

// trial is a plan, and what came of it. Workers run ahead of the search: a trial counts once the search has come to it.
type trial struct {
	plan    nemesis.Plan
	result  *Result // nil: not run yet
	fails   bool    // like the failure
	counted bool
	offered bool // to firstFailure, by a programShrinker
	asked   int  // the question that it was in, the last time
}

// trialFor is the one of a plan.
func (t *trials) trialFor(p nemesis.Plan) *trial {
	key, err := p.JSON()
	if err != nil {
		panic("harness: " + err.Error()) // candidates are valid
	}
	one := t.known[string(key)]
	if one == nil {
		one = &trial{plan: p}
		if t.bounded && t.scenario.Space.Beyond(p) != nil { // it might fail, but not by a bug
			one.result, one.counted = &Result{}, true
		} else if fits := t.scenario.Fits; fits != nil && fits(p) != nil { // "run --plan" would refuse it
			one.result = &Result{}
		}
		t.known[string(key)] = one
	}
	return one
}

// findFirstFailure is the nemesis.Oracle.
func (t *trials) findFirstFailure(plans []nemesis.Plan) (int, time.Duration) {
	i, r := t.firstFailure(plans)
	if r == nil {
		return -1, 0
	}
	t.adopt(r)
	return i, failedAt(r)
}

// adopt makes a failed run the smallest.
func (t *trials) adopt(r *Result) {
	if now, was := r.Plan, t.smallest.Plan; len(now.Faults) < len(was.Faults) || len(now.Ops) < len(was.Ops) ||
		now.Nodes < was.Nodes || now.Clients < was.Clients {
		t.structure = t.runs
	}
	t.smallest = r
	t.reportProgress()
}

// firstFailure says what running the plans one after the other, up to the first that fails or the end of the budget, would say:
// its index and result, or -1 and nil.
func (t *trials) firstFailure(plans []nemesis.Plan) (int, *Result) {
	t.asked++
	left := t.budget - t.runs
	var list []*trial // nil for a plan that has come before
	for _, p := range plans {
		one := t.trialFor(p)
		if one.asked == t.asked {
			list = append(list, nil)
			continue
		}
		one.asked = t.asked
		if !one.counted {
			if left == 0 {
				break
			}
			left--
		}
		list = append(list, one)
	}
	t.runAll(list)
	for i, one := range list {
		if one == nil {
			continue
		}
		if one.result == nil {
			break // interrupted
		}
		if !one.counted {
			one.counted = true
			if t.runs++; t.runs == EarlyRuns+1 {
				t.early = t.smallest
			}
		}
		if one.fails {
			return i, one.result
		}
	}
	t.reportProgress()
	return -1, nil
}

func (t *trials) reportProgress() {
	if t.progress != nil {
		t.progress(t.runs, &t.smallest.Plan)
	}
}

// runAll runs those that have not been run, in order, but none behind the first that fails.
func (t *trials) runAll(list []*trial) {
	var next, end atomic.Int64
	end.Store(int64(len(list)))
	var group sync.WaitGroup
	for range min(t.workers, len(list)) {
		group.Go(func() {
			for i := next.Add(1) - 1; i < end.Load() && t.ctx.Err() == nil; i = next.Add(1) - 1 {
				one := list[i]
				if one == nil {
					continue
				}
				if one.result == nil {
					t.runTrial(one)
				}
				for last := end.Load(); one.fails && i < last && !end.CompareAndSwap(last, i); last = end.Load() {
				}
			}
		})
	}
	group.Wait()
}

func (t *trials) runTrial(one *trial) {
	r := t.scenario.Watched(one.plan, t.options, t.watchdog)
	one.result, one.fails = &r, r.Verdict == checkers.Invalid && r.Signature() == t.signature
}
