package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
	"github.com/seedbed-sim/seedbed/internal/search/perturb"
	"github.com/seedbed-sim/seedbed/internal/search/searchfault"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// The failure of an exhaustive search names an exact crash point or choice point, and almost any edit renumbers those. So the search
// is repeated. A plan does not record the bounds of its search: they are the commands' defaults, adapted to what the failure needed.
const (
	searchParts    = 8
	searchRecovery = time.Second
	// searchLead is how long before its first operation a search of crash states starts.
	searchLead = 100 * time.Millisecond

	// A search may try so many states for each schedule in the options.
	statesPerSchedule           = 200
	regressionStatesPerSchedule = 20
)

// crashKinds are the faults whose effects on a disk a search of crash states covers.
var crashKinds = []string{"crash", "lose_unsynced", "torn_write", "kill"}

func isCrashState(e nemesis.Event) bool {
	_, ok := e.Fault.(searchfault.CrashState)
	return ok
}

// searchCrashStates searches for a finding of the command crashes. It also does for a single node whose one crash no longer meets its
// trigger, as when a fix has replaced the file operation that the crash waits for.
func (c *checker) searchCrashStates(ctx context.Context) error {
	p := c.plan
	switch {
	case slices.ContainsFunc(p.Faults, isCrashState):
		p.Faults = slices.DeleteFunc(slices.Clone(p.Faults), isCrashState)
	case p.Nodes == 1 && len(p.Faults) == 1 && slices.Contains(crashKinds, listFaultKinds(p)[0]) &&
		c.tally.Valid > 0 && len(c.faults.listIneffective()) > 0 && exhaust.ToleranceOf(&c.scenario.Space).Crashes:
		p.Faults = nil
	default:
		return nil
	}
	bounds := inferCrashBounds(c.plan, c.scenario.Space.Calm)
	run := func(o exhaust.Options) (*exhaust.Outcome, error) {
		r, err := exhaust.Crashes(ctx, c.scenario, p, bounds, o)
		if err != nil {
			return nil, err
		}
		return &r.Outcome, nil
	}
	search := Search{Method: CrashStates}
	err := c.runExhaustive(&search, run)
	// A server that starts slowly misses the operations after its boot and after each reboot.
	if search.Failed == 0 && c.startup > searchLead/2 {
		ops, end := p.Ops, p.Duration
		p = perturb.InsertPauses(p, func(at time.Duration) time.Duration {
			if at == end || slices.ContainsFunc(ops, func(op nemesis.Op) bool { return op.At == at }) {
				return c.startup
			}
			return 0
		})
		bounds.Recovery += c.startup
		err = c.runExhaustive(&search, run)
	}
	if err != nil {
		c.addGap("the crash states were not all searched again: %v; run crashes", err)
	}
	c.report.exhaustive = err == nil
	c.addSearch(search)
	return nil
}

func inferCrashBounds(p nemesis.Plan, calm time.Duration) exhaust.CrashBounds {
	b := exhaust.CrashBounds{Start: calm, Parts: searchParts, Recovery: searchRecovery}
	if len(p.Ops) > 0 {
		b.Start = max(calm, p.Ops[0].At-searchLead)
	}
	b.Start = min(b.Start, p.Faults[0].At)
	var rebooted time.Duration
	for _, e := range p.Faults {
		f, ok := e.Fault.(searchfault.CrashState)
		if !ok || e.Until == p.Duration { // the search adds that last power failure itself
			continue
		}
		if b.Crashes > 0 {
			b.Recovery = max(b.Recovery, 2*(e.At-rebooted))
			if f.Lose != searchhook.LoseAll().String() && f.Lose != searchhook.Loss(nil).String() {
				b.RecoveryParts = searchParts
			}
		}
		b.Crashes++
		rebooted = e.Until
	}
	b.Crashes = max(b.Crashes, 1)
	return b
}

// exploreSchedules searches for a finding of the command explore.
func (c *checker) exploreSchedules(ctx context.Context) error {
	for i, e := range c.plan.Faults {
		f, ok := e.Fault.(searchfault.Schedule)
		if !ok {
			continue
		}
		p := c.plan
		p.Faults = slices.Delete(slices.Clone(p.Faults), i, i+1)
		bounds := exhaust.ScheduleBounds{Budget: f.EstimateBudget(), Depth: int(f.Depth), Start: e.At, Window: e.Until - e.At}
		search := Search{Method: Explored}
		err := c.runExhaustive(&search, func(o exhaust.Options) (*exhaust.Outcome, error) {
			r, err := exhaust.Schedules(ctx, c.scenario, p, bounds, o)
			if err != nil {
				return nil, err
			}
			return &r.Outcome, nil
		})
		if err != nil {
			c.addGap("the schedules were not all explored again: %v; run explore", err)
		}
		c.addSearch(search)
	}
	return nil
}

// runExhaustive adds the outcome of a search to the counts. The error says why the search is incomplete.
func (c *checker) runExhaustive(search *Search, run func(exhaust.Options) (*exhaust.Outcome, error)) error {
	o := exhaust.Options{First: true, Workers: c.Workers, Watchdog: c.Watchdog}
	o.Limit = statesPerSchedule * max(c.Schedules, minSearchRuns)
	if c.Regression {
		o.Limit = regressionStatesPerSchedule * max(c.Schedules, minSearchRuns)
	}
	counted := 0
	o.Progress = func(tried, _ int) {
		c.countRuns(max(tried-counted, 0))
		counted = tried
	}
	outcome, err := run(o)
	matches := func(f *exhaust.Failure) bool { return Matches(c.report.Now, &f.Result) }
	if err == nil && outcome.Failed > 0 && !outcome.Complete && !slices.ContainsFunc(outcome.Failures, matches) {
		o.First = false // another failure has stopped the search
		outcome, err = run(o)
	}
	if err != nil {
		return err
	}
	for _, f := range outcome.Failures {
		c.classify(search, &f.Result, f.Count)
	}
	search.Runs += outcome.Tried - outcome.Failed
	search.Passed += outcome.Tried - outcome.Failed - outcome.Undecided
	c.tally.Merge(outcome.Tally)
	switch gaps := outcome.Tally.GapsFor(c.report.Now.Property); {
	case !outcome.Complete:
		return fmt.Errorf("the search stopped after %d", outcome.Tried)
	case outcome.Undecided > 0:
		return fmt.Errorf("%d were undecided", outcome.Undecided)
	case len(gaps) > 0:
		return errors.New(gaps[0].Summary)
	}
	return nil
}
