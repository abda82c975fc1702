// Package verify decides whether a saved failure is fixed. It compares the rate at which the plan fails under other schedules with
// its baseline, searches for the failure beyond the plan, and demands evidence that these runs could have shown it. It also runs the
// branches that tell when a failure became likely. It prints nothing: the command line and simtest do.
package verify

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/host/parallel"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/search/perturb"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Options say which schedules are run, and how.
type Options struct {
	Schedules int           // besides the plan's own; also the number of variants and of fresh seeds
	Jitter    time.Duration // see perturb.Family
	// Match, if not nil, selects the failure in place of the plan's baseline: the first one whose text matches.
	Match    *regexp.Regexp
	Workers  int // 0 means one per core; the report does not depend on it
	Watchdog *harness.Watchdog
	Progress func(runs int) // may be nil
	// Regression is for a test that sweeps seeds itself: there are no fresh seeds, and exhaustive searches are shorter.
	Regression bool
	// Sweep adds a sweep of plain seeds, for an edit that has only made the failure rare.
	Sweep bool
}

// The number of schedules in a first measurement. A run of a real program costs about a hundred times that of a model.
const (
	ProgramSchedules = 50
	ModelSchedules   = 200
)

// maxGrowth is how many times as many schedules as its baseline a verification runs by default.
const maxGrowth = 4

// Defaults returns the options that suit a plan. With a recorded rate they repeat its measurement, and take up to four times as many
// schedules if a verdict with 99 % confidence needs them.
func Defaults(s *harness.Scenario, b nemesis.Baseline) Options {
	switch {
	case b.Schedules > 0:
		return Options{Schedules: min(max(countNeededSchedules(b, 0.99), b.Schedules), maxGrowth*b.Schedules), Jitter: b.Jitter}
	case s.Digest != "":
		return Options{Schedules: ProgramSchedules, Jitter: perturb.DefaultJitter}
	}
	return Options{Schedules: ModelSchedules, Jitter: perturb.DefaultJitter}
}

// Report is the outcome of a plan under many schedules.
type Report struct {
	Before nemesis.Baseline // the plan's, unless it is of another failure than Options.Match selects
	// Now is this build's baseline. Its property is empty if the plan records no failure and no run has failed.
	Now      nemesis.Baseline
	OwnFails bool            // the plan's own schedule has the failure
	Example  *harness.Result // a run with the failure: the plan's own, or else preferably one with unmoved faults; may be nil
	Others   []Other         // in order of first occurrence
	// Missed lists the named events that triggered no fault in any schedule. It is empty if a schedule failed.
	Missed []nemesis.MissedEvent
	// Searches followed the schedules, if none of those had the failure. Only the last one can have found it.
	Searches []Search
	// Gaps say why the runs might not have shown the failure even if the bug remains. Any gap rules out the verdict Fixed.
	Gaps []string

	cutShort   int  // schedules that ended in another failure, and so had no chance to show this one
	idle       int  // schedules that passed without a fault that the failure needs
	exhaustive bool // all crash states of the plan's workload were tried
}

// Other is a failure other than the one that is verified.
type Other struct {
	Method Method // that found it first
	Runs   int    // of that method, including the plan's own schedule
	First  *harness.Result
}

// runSchedules begins the report, with the plan's own schedule and the others. Baselines are measured with the same family of
// schedules, including those that earlier releases saved, so it must not change.
func (c *checker) runSchedules(ctx context.Context) error {
	s, p, o := c.scenario, c.plan, c.Options
	family := perturb.Family{Seed: p.Seed, Purpose: "verify", Jitter: o.Jitter}
	idle := 0
	results, err := c.runPlans(ctx, 0, 1+o.Schedules, func(i int) nemesis.Plan {
		if i == 0 {
			return p
		}
		return family.Apply(&s.Space, p, i-1)
	}, func(i int, t *trial) {
		if i == 0 || t.Verdict != checkers.Valid {
			return
		}
		c.tally.Add(&t.Result)
		if !c.faults.addRun(Schedules, t.injected) {
			idle++
		}
	})
	if len(results) == 0 {
		return cmp.Or(err, ctx.Err())
	}
	r := &Report{Before: p.Baseline, Now: selectFailure(p.Baseline, o.Match, results), Missed: findAlwaysMissed(results), idle: idle}
	if r.Now.Property != r.Before.Property || r.Before.Symptom != "" && !event.IsSameSymptom(r.Now.Symptom, r.Before.Symptom) {
		r.Before = nemesis.Baseline{}
	}
	r.Now.Digest, r.Now.Schedules, r.Now.Jitter = s.Digest, len(results)-1, o.Jitter
	exampleMoved := false
	for i, res := range results {
		switch moved := i > 0 && family.Jitters(i-1); {
		case Matches(r.Now, res):
			if r.Example == nil || exampleMoved && !moved {
				r.Example, exampleMoved = res, moved
			}
			r.OwnFails = r.OwnFails || i == 0
			r.Now.Failed += min(i, 1)
		case res.Verdict != checkers.Valid:
			r.addOther(Schedules, res, 1)
			r.cutShort += min(i, 1)
		}
	}
	if r.Example != nil && r.Now.Symptom != "" {
		r.Now.Symptom = r.Example.Symptom // with this build's line numbers
	}
	c.report = r
	return nil
}

// runAll calls run for 0 to n-1 in parallel, and returns the results in order. If ctx ends, it returns a prefix.
func runAll(ctx context.Context, n, workers int, run func(i int) harness.Result) []*harness.Result {
	return parallel.Map(ctx, workers, n, func(i int) *harness.Result {
		res := run(i)
		res.History, res.Checks = nil, nil // they would keep each run's whole state alive
		return &res
	})
}

func findAlwaysMissed(results []*harness.Result) []nemesis.MissedEvent {
	missed := slices.Clone(results[0].Missed)
	for _, r := range results[1:] {
		missed = slices.DeleteFunc(missed, func(m nemesis.MissedEvent) bool {
			return !slices.ContainsFunc(r.Missed, func(o nemesis.MissedEvent) bool { return o.Event == m.Event })
		})
	}
	return missed
}

// selectFailure returns the property and symptom to verify. Without a recorded failure, it is the first that occurs.
func selectFailure(recorded nemesis.Baseline, match *regexp.Regexp, results []*harness.Result) nemesis.Baseline {
	if match == nil && recorded.Property != "" {
		return nemesis.Baseline{Property: recorded.Property, Symptom: recorded.Symptom}
	}
	for _, r := range results {
		if r.Verdict == checkers.Invalid && (match == nil || match.MatchString(r.Property+": "+r.Detail+"\n"+r.Stack)) {
			return nemesis.Baseline{Property: r.Property, Symptom: r.Symptom}
		}
	}
	return nemesis.Baseline{}
}

// Matches reports whether a run has a baseline's failure. Earlier releases recorded no symptom, so an empty one matches any.
func Matches(b nemesis.Baseline, r *harness.Result) bool {
	return r.Verdict == checkers.Invalid && b.Property != "" && r.Property == b.Property && (b.Symptom == "" || event.IsSameSymptom(r.Symptom, b.Symptom))
}

func (r *Report) addOther(m Method, res *harness.Result, runs int) {
	i := slices.IndexFunc(r.Others, func(o Other) bool { return o.First.Signature() == res.Signature() })
	if i < 0 {
		i, r.Others = len(r.Others), append(r.Others, Other{Method: m, First: res})
	}
	if r.Others[i].Method == m {
		r.Others[i].Runs += runs
	}
}

// Plan returns a plan that fails on this build, with this build's baseline. Example must not be nil.
func (r *Report) Plan(ctx context.Context, s *harness.Scenario, o Options) (nemesis.Plan, error) {
	if len(r.Searches) > 0 { // the rate in Now is that of another plan
		return Measure(ctx, s, r.Example, o)
	}
	p := r.Example.Plan
	p.Build, p.Baseline = harness.ThisBuild(), r.Now
	return measureSearches(ctx, s, p, o)
}

// Measure returns the plan of a failed run with its baseline, measured with the default schedules. Of the options it uses only
// those that do not affect the result.
func Measure(ctx context.Context, s *harness.Scenario, failed *harness.Result, o Options) (nemesis.Plan, error) {
	p := failed.Plan
	p.Build, p.Baseline = harness.ThisBuild(), nemesis.Baseline{Digest: s.Digest, Property: failed.Property, Symptom: failed.Symptom}
	defaults := Defaults(s, p.Baseline)
	o.Schedules, o.Jitter, o.Match = defaults.Schedules, defaults.Jitter, nil
	c := newChecker(s, p, o)
	err := c.runSchedules(ctx)
	switch {
	case ctx.Err() != nil: // the failure is worth keeping without its rate
	case err != nil:
		return p, fmt.Errorf("measuring the rate of failure: %w", err)
	default:
		p.Baseline = c.report.Now
		return measureSearches(ctx, s, p, o)
	}
	return p, nil
}
