package verify

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/search/perturb"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Method is a way to look for a failure. Its text is the plural of what it runs.
type Method string

// The methods, in the order in which they are tried.
const (
	Schedules   Method = "schedules"
	CrashStates Method = "crash states"
	Explored    Method = "explored schedules"
	Variants    Method = "variants"
	FreshSeeds  Method = "fresh seeds"
	SweptSeeds  Method = "swept seeds"
)

// Search counts the runs of one method.
type Search struct {
	Method Method `json:"method"`
	Runs   int    `json:"runs"`
	Failed int    `json:"failed"` // with the failure that is verified
	Passed int    `json:"passed"`
}

const (
	// minSearchRuns keeps a small number of schedules, which may suffice for the rate, from weakening the searches.
	minSearchRuns = 20
	// batchSize is the number of runs after which a search may stop. It is fixed, so that reports do not depend on the workers.
	batchSize = 10

	// The closing sweep misses a failure of one seed in 100 with a probability of 5 %. Steps bound its cost, and unlike time they
	// are the same on every machine.
	maxSweptSeeds = 300
	maxSweptSteps = 4_000_000
)

// Check decides whether a plan's failure is fixed. It runs the plan's schedules. If they pass, an edit may only have moved the bug
// away from the plan's faults, so Check searches for it nearby and with fresh seeds, and then examines the evidence of all these runs.
// If ctx ends first, the report covers the runs until then. The error is that of a misconfigured scenario, or that of ctx if nothing
// was run.
func Check(ctx context.Context, s *harness.Scenario, p nemesis.Plan, o Options) (*Report, error) {
	c := newChecker(s, p, o)
	if err := c.runSchedules(ctx); err != nil {
		return nil, err
	}
	r := c.report
	if r.Example != nil || r.Now.Property == "" && o.Match == nil {
		return r, nil
	}
	c.startup = c.measureStartup(ctx)
	searches := []func(context.Context) error{c.searchCrashStates, c.exploreSchedules, c.runVariants, c.runFreshSeeds, c.sweepSeeds}
	for _, search := range searches {
		if err := search(ctx); err != nil {
			return nil, err
		}
		if r.Example != nil {
			r.Gaps = nil
			return r, nil
		}
	}
	if ctx.Err() != nil {
		r.Gaps = []string{"the search was interrupted"}
		return r, nil
	}
	c.reviewEvidence()
	return r, nil
}

// measureSearches adds to the baseline of a plan how often variants and fresh seeds have its failure, if its schedules have it too rarely
// to ever show a fix.
func measureSearches(ctx context.Context, s *harness.Scenario, p nemesis.Plan, o Options) (nemesis.Plan, error) {
	b := &p.Baseline
	if confidence(*b, maxGrowth*b.Schedules) >= Required {
		return p, nil
	}
	o.Schedules, o.Jitter = b.Schedules, b.Jitter
	c := newChecker(s, p, o)
	c.report = &Report{Now: *b}
	c.measuring = true
	c.startup = c.measureStartup(ctx)
	if err := cmp.Or(c.runVariants(ctx), c.runFreshSeeds(ctx)); err != nil || ctx.Err() != nil || c.report.Example == nil {
		return p, err
	}
	for _, search := range c.report.Searches {
		b.SearchFailed += search.Failed
		b.SearchRuns += search.Runs
	}
	return p, nil
}

// checker is the state of one verification.
type checker struct {
	Options
	scenario  *harness.Scenario
	plan      nemesis.Plan
	report    *Report
	startup   time.Duration  // see measureStartup
	tally     *harness.Tally // of the runs derived from the plan, without fresh seeds
	faults    *faultEvidence
	runs      int  // so far, for Progress
	waived    bool // a run had the failure, but the scenario overlooked it
	measuring bool // searches go on after a failure
}

func newChecker(s *harness.Scenario, p nemesis.Plan, o Options) *checker {
	tally := harness.NewTally(s)
	tally.OnePlan = true
	return &checker{Options: o, scenario: s, plan: p, tally: tally, faults: newFaultEvidence(p)}
}

// trial is a run and the faults of its plan that took effect.
type trial struct {
	harness.Result
	injected []nemesis.Event
}

func (c *checker) runPlan(p nemesis.Plan) *trial {
	t := &trial{}
	t.Result = c.scenario.Watched(p, harness.Options{Injected: func(e nemesis.Event) { t.injected = append(t.injected, e) }}, c.Watchdog)
	return t
}

// runPlans runs the plans from number first to end, and returns their results in order. It shows each trial to count, one at a time
// but in any order.
func (c *checker) runPlans(ctx context.Context, first, end int, plan func(int) nemesis.Plan, count func(int, *trial)) ([]*harness.Result, error) {
	var mu sync.Mutex
	results := runAll(ctx, end-first, c.Workers, func(i int) harness.Result {
		t := c.runPlan(plan(first + i))
		mu.Lock()
		defer mu.Unlock()
		count(first+i, t)
		c.waived = c.waived || slices.ContainsFunc(t.Waived, c.waivesFailure)
		c.countRuns(1)
		return t.Result
	})
	for _, res := range results {
		if res.Err != nil {
			return nil, res.Err
		}
	}
	return results, nil
}

func (c *checker) waivesFailure(w harness.Waiver) bool {
	return Matches(c.plan.Baseline, &harness.Result{Verdict: checkers.Invalid, Property: w.Property, Symptom: w.Symptom})
}

func (c *checker) countRuns(n int) {
	c.runs += n
	if c.Progress != nil {
		c.Progress(c.runs)
	}
}

// runSearch runs plans until one has the failure. It adds those that pass to the tally that tallyOf returns, unless that is nil.
func (c *checker) runSearch(ctx context.Context, m Method, plan func(int) nemesis.Plan, tallyOf func(int) *harness.Tally) error {
	search := Search{Method: m}
	budget := max(c.Schedules, minSearchRuns)
	for search.Runs < budget && (search.Failed == 0 || c.measuring) && ctx.Err() == nil {
		results, err := c.runPlans(ctx, search.Runs, min(search.Runs+batchSize, budget), plan, func(i int, t *trial) {
			if tally := tallyOf(i); tally != nil && t.Verdict == checkers.Valid {
				tally.Add(&t.Result)
				c.faults.addRun(m, t.injected)
			}
		})
		if err != nil {
			return err
		}
		for _, res := range results {
			c.classify(&search, res, 1)
		}
	}
	c.addSearch(search)
	return nil
}

// classify counts so many runs that ended as res did.
func (c *checker) classify(search *Search, res *harness.Result, runs int) {
	r := c.report
	if r.Now.Property == "" {
		selected := selectFailure(nemesis.Baseline{}, c.Match, []*harness.Result{res})
		r.Now.Property, r.Now.Symptom = selected.Property, selected.Symptom
	}
	search.Runs += runs
	switch {
	case Matches(r.Now, res):
		search.Failed += runs
		r.Example = cmp.Or(r.Example, res)
	case res.Verdict == checkers.Valid:
		search.Passed += runs
	default:
		r.addOther(search.Method, res, runs)
	}
}

func (c *checker) addSearch(s Search) {
	if s.Runs == 0 {
		return
	}
	c.report.Searches = append(c.report.Searches, s)
	if s.Passed*4 < s.Runs {
		c.addGap("other failures ended %d of %d %s, and may hide this one", s.Runs-s.Passed, s.Runs, s.Method)
	}
}

func (c *checker) addGap(format string, args ...any) {
	if gap := fmt.Sprintf(format, args...); !slices.Contains(c.report.Gaps, gap) {
		c.report.Gaps = append(c.report.Gaps, gap)
	}
}

func (c *checker) addMissingEvidence(remarks []harness.Remark) {
	for _, remark := range remarks {
		c.addGap("%s: %s", remark.Summary, strings.Join(strings.Fields(remark.Detail), " "))
	}
}

// measureStartup returns a time by which the system has served an operation when there are no faults, or 0 if it serves none. An
// early operation may simply be refused, so it tries ever later ones.
func (c *checker) measureStartup(ctx context.Context) time.Duration {
	const earliest, latest, probeOps = 10 * time.Millisecond, time.Minute, 3
	p := c.plan
	p.Faults, p.Branch = nil, nil
	p.Ops = slices.Clone(p.Ops[:min(len(p.Ops), probeOps)])
	for at := earliest; at < latest && len(p.Ops) > 0 && ctx.Err() == nil; at *= 4 {
		p.Duration = at + time.Second
		for i := range p.Ops {
			p.Ops[i].At = at
		}
		if c.scenario.Check(p) != nil {
			break
		}
		history := c.runPlan(p).History
		for _, op := range history[:min(len(history), len(p.Ops))] {
			if op.Outcome == sim.OK {
				return time.Duration(op.Ended)
			}
		}
	}
	return 0
}

func (c *checker) runVariants(ctx context.Context) error {
	family := perturb.Family{Seed: c.plan.Seed, Purpose: "variants", Jitter: c.Jitter}
	space := &c.scenario.Space
	return c.runSearch(ctx, Variants, func(i int) nemesis.Plan {
		if p := family.Variant(space, c.plan, i, c.startup); c.scenario.Check(p) == nil {
			return p
		}
		return family.Apply(space, c.plan, i)
	}, func(int) *harness.Tally { return c.tally })
}

// runFreshSeeds alternates between whole plans of seeds, and plans narrowed to the kinds of faults that caused the failure.
func (c *checker) runFreshSeeds(ctx context.Context) error {
	if c.Regression {
		return nil
	}
	tally := harness.NewTally(c.scenario)
	err := c.runSearch(ctx, FreshSeeds, func(i int) nemesis.Plan {
		if i%2 == 0 {
			return c.drawSimilarPlan(i)
		}
		return c.narrowPlan(c.drawSimilarPlan(i))
	}, func(i int) *harness.Tally {
		// Narrowed plans may lack what a sweep must exercise, and no biased sample need reach the rare points of a long sweep.
		if i%2 == 1 || i >= harness.MinSeeds {
			return nil
		}
		return tally
	})
	c.addMissingEvidence(tally.Gaps())
	return err
}

// sweepSeeds runs the first seeds as a sweep does: a bug that an edit has narrowed may now need other faults than the plan's.
func (c *checker) sweepSeeds(ctx context.Context) error {
	if !c.Sweep || !c.report.IsClean() {
		return nil
	}
	search := Search{Method: SweptSeeds}
	var steps uint64
	for search.Runs < maxSweptSeeds && steps < maxSweptSteps && search.Failed == 0 && ctx.Err() == nil {
		results, err := c.runPlans(ctx, search.Runs, search.Runs+batchSize,
			func(i int) nemesis.Plan { return c.scenario.Plan(uint64(i + 1)) },
			func(_ int, t *trial) { steps += t.Steps })
		if err != nil {
			return err
		}
		for _, res := range results {
			c.classify(&search, res, 1)
		}
	}
	c.addSearch(search)
	return nil
}

func listFaultKinds(p nemesis.Plan) []string {
	kinds := collect.Map(p.Faults, func(e nemesis.Event) string { return nemesis.KindName(e.Fault) })
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// drawSimilarPlan returns, of the plans of a few fresh seeds, the first that has the most of the plan's kinds of faults and operations.
func (c *checker) drawSimilarPlan(i int) (best nemesis.Plan) {
	const candidates, maxSeed = 8, 1e9
	listKinds := func(p nemesis.Plan) []string {
		ops := collect.Map(p.Ops, func(op nemesis.Op) string { return op.Kind })
		slices.Sort(ops)
		return append(listFaultKinds(p), slices.Compact(ops)...)
	}
	draws := sim.NewStream(c.plan.Seed, "fresh seeds", uint64(i))
	wanted := listKinds(c.plan)
	mostShared := -1
	for n := 0; n < candidates && mostShared < len(wanted); n++ {
		p := c.scenario.Plan(1 + sim.Scale(draws.Next(), maxSeed))
		if shared := collect.Count(listKinds(p), func(kind string) bool { return slices.Contains(wanted, kind) }); shared > mostShared {
			best, mostShared = p, shared
		}
	}
	return best
}

// narrowPlan drops the faults of other kinds from a drawn plan, since they can mask a bug, and gives a real program the failure's
// settings. Lasting faults stay, as do those that the scenario plans itself: the rest of the plan may depend on them.
func (c *checker) narrowPlan(drawn nemesis.Plan) nemesis.Plan {
	space := &c.scenario.Space
	wanted := listFaultKinds(c.plan)
	if slices.ContainsFunc(c.plan.Faults, isCrashState) {
		wanted = append(wanted, crashKinds...)
	}
	p := drawn
	p.Faults = slices.DeleteFunc(slices.Clone(p.Faults), func(e nemesis.Event) bool {
		kind := nemesis.KindName(e.Fault)
		independent := slices.ContainsFunc(space.Faults, func(k nemesis.FaultKind) bool { return k.Kind == kind && k.Count.Max > 0 })
		return independent && e.Until != nemesis.Forever && !slices.Contains(wanted, kind)
	})
	if c.scenario.Digest != "" {
		p.Settings = c.plan.Settings
	}
	if p.Check() != nil || c.scenario.Check(p) != nil || space.Beyond(p) != nil {
		return drawn
	}
	return p
}

// reviewEvidence adds the reasons why the plan's runs, though none had the failure, could not have shown it.
func (c *checker) reviewEvidence() {
	r := c.report
	if r.Now.Property == "" || c.tally.Valid == 0 {
		return
	}
	if c.waived {
		c.addGap("the failure still occurs, but the spec now allows it")
	}
	c.addMissingEvidence(c.tally.GapsFor(r.Now.Property))
	if r.exhaustive { // the search has injected the crashes wherever they can occur
		return
	}
	for _, e := range c.faults.listIneffective() {
		c.addGap("the fault %s never took effect", e)
	}
}
