// Package exhaust runs bounded exhaustive searches: [Crashes] tries every crash state of one run, and [Schedules] every
// small schedule of a model. It has no engine of its own. Each candidate is an ordinary plan with faults of
// internal/search/searchfault, and is run from the start, so a failure replays like any other.
package exhaust

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/host/parallel"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Options limit the effort of a search. Unless its context ends, the result does not depend on the machine.
type Options struct {
	Limit    int  // of crash states or schedules to try; 0 means DefaultLimit
	First    bool // stop at the first failure
	Workers  int  // 0 means one per core
	Watchdog *harness.Watchdog
	Progress func(tried, pending int) // may be nil
}

// DefaultLimit keeps a search's memory at a few hundred megabytes.
const DefaultLimit = 1_000_000

// ErrDiverged ends a search whose replays cannot be trusted.
var ErrDiverged = errors.New("a replay diverged from the run that it was derived from: the scenario is not " +
	"deterministic, or it configures itself by the plan's faults")

// Outcome is the part of a report that both searches share.
type Outcome struct {
	Complete  bool       `json:"complete"` // everything within the bounds was tried
	Tried     int        `json:"tried"`
	Failed    int        `json:"failed"`
	Undecided int        `json:"undecided"`               // tried, but a checker reached no verdict
	Reason    string     `json:"undecided_why,omitempty"` // of the first of those
	Failures  []*Failure `json:"-"`
	// Tally sums the runs that were judged. A search without a failure is a pass only if it has no Gaps.
	Tally *harness.Tally `json:"-"`
}

func newOutcome(s *harness.Scenario) Outcome {
	tally := harness.NewTally(s)
	tally.OnePlan = true
	return Outcome{Tally: tally}
}

// Failure is the first of the runs that have one signature.
type Failure struct {
	Result harness.Result
	Count  int
}

func (o *Outcome) addResult(r *harness.Result) {
	o.Tried++
	o.Tally.Add(r)
	switch r.Verdict {
	case checkers.Valid:
	case checkers.Invalid:
		o.Failed++
		signature := r.Signature()
		i := slices.IndexFunc(o.Failures, func(f *Failure) bool { return f.Result.Signature() == signature })
		if i < 0 {
			i, o.Failures = len(o.Failures), append(o.Failures, &Failure{Result: *r})
		}
		o.Failures[i].Count++
	default:
		o.Undecided++
		o.Reason = cmp.Or(o.Reason, r.Line())
	}
}

// batchSize is fixed, so that results do not depend on the number of workers.
const batchSize = 64

// allowance returns how many more candidates the search may try.
func (o Options) allowance(so *Outcome) int {
	if o.First && so.Failed > 0 {
		return 0
	}
	return cmp.Or(o.Limit, DefaultLimit) - so.Tried
}

func (o Options) reportProgress(tried, pending int) {
	if o.Progress != nil {
		o.Progress(tried, pending)
	}
}

// mapInParallel returns the results for a prefix of items: all of them, unless ctx ends.
func mapInParallel[T, R any](ctx context.Context, workers int, items []T, f func(T) R) []R {
	return parallel.Map(ctx, workers, len(items), func(i int) R { return f(items[i]) })
}

// CalmPlan returns a plan's configuration and its first operations, without faults and with reliable links.
func CalmPlan(p nemesis.Plan, ops int) nemesis.Plan {
	calm := nemesis.Plan{
		Scenario: p.Scenario, Seed: p.Seed, Nodes: p.Nodes, Clients: p.Clients, Duration: p.Duration,
		Link: p.Link, ClientLink: p.ClientLink, Disk: p.Disk, Settings: p.Settings,
		Ops: slices.Clone(p.Ops[:min(ops, len(p.Ops))]),
	}
	calm.Link.Loss, calm.Link.Duplicate, calm.ClientLink.Loss, calm.ClientLink.Duplicate = 0, 0, 0, 0
	return calm
}

// maxRedraws bounds the search of withWrites: the kinds of writes may be too many or too rare for a short plan.
const maxRedraws = 200

// withWrites returns a plan whose first operations store data, and have each kind of write as far as half of them allow. A sweep
// makes up for the kinds that one seed leaves out, but a search has only one plan.
func withWrites(space nemesis.Space, p nemesis.Plan, ops int) nemesis.Plan {
	countKinds := func(all []nemesis.Op) (kinds int) {
		stores := false
		for _, kind := range space.Writes {
			if slices.ContainsFunc(all[:min(ops, len(all))], func(op nemesis.Op) bool { return op.Kind == kind }) {
				kinds++
				stores = stores || slices.Contains(space.Stores, kind)
			}
		}
		if !stores {
			return 0
		}
		return kinds
	}
	wanted := min(len(space.Writes), (ops+1)/2)
	space.Swarm = false
	for i := uint64(0); i < maxRedraws && countKinds(p.Ops) < wanted; i++ {
		if other := space.Draw(p.Seed*maxRedraws + i).Ops; countKinds(other) > countKinds(p.Ops) {
			p.Ops = other
		}
	}
	return p
}

// withFaults returns p with more faults.
func withFaults(p nemesis.Plan, faults ...nemesis.Event) nemesis.Plan {
	p.Faults, p.Baseline = slices.Concat(p.Faults, faults), nemesis.Baseline{}
	slices.SortStableFunc(p.Faults, func(a, b nemesis.Event) int { return cmp.Compare(a.At, b.At) })
	return p
}

// checkPlan rejects a plan that a search cannot start from.
func checkPlan(s *harness.Scenario, p nemesis.Plan) error {
	if p.Branch != nil {
		return errors.New("branch: a search cannot start from a plan with a branch; remove the field")
	}
	return cmp.Or(p.Check(), s.Check(p))
}
