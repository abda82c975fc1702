package harness

import (
	"cmp"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/search/perturb"
	"github.com/seedbed-sim/seedbed/nemesis"
)

const (
	rateSchedules = 6 // on which a candidate that has failed is measured
	batchSize     = 4 // candidates that are run at once; fixed, so that the result does not depend on the workers

	// Clients, optional fields and numbers make a plan easier to read, but explain little. They get tidyRuns runs, or as many as
	// have tidySteps steps in all if the runs are short.
	tidyRuns, tidySteps = 80, 1_000_000

	// An item stays once it is this likely to be needed.
	needed = 0.9
	// leastRate bounds the estimated rate of failure, and so the runs that it takes to believe that an item is needed.
	leastRate = 0.08
)

// programShrinker shrinks the plan of a real program. Its runs are expensive, and any change to the plan changes its schedule, so a
// candidate that has all that the failure needs still passes in most runs.
//
// The search is probabilistic delta debugging (Wang et al., Probabilistic Delta Debugging, FSE 2021), extended to such an oracle. Each
// fault and operation has a probability of being needed. Each run omits the set with the largest expected gain, under a new schedule.
// A failure removes the set, and a pass raises its probabilities, the less the lower the plan's rate of failure is.
type programShrinker struct {
	*trials
	schedules int // used so far; each try takes a new one
	failed    int // of rateSchedules, for the smallest plan
	required  int // of rateSchedules, for a candidate: a plan that fails only by luck is useless after the next edit
}

func (t *trials) shrinkProgram() {
	s := &programShrinker{trials: t}
	s.noteRate(s.measureRate(t.smallest.Plan, rateSchedules))
	s.dropLateItems()
	s.dropItems(faultList)
	faults, ops := len(t.smallest.Plan.Faults), len(t.smallest.Plan.Ops)
	s.dropItems(opList)
	if faults > 1 && len(t.smallest.Plan.Ops) < ops { // fewer operations may need fewer faults
		s.dropItems(faultList)
	}
	budget := t.budget
	t.budget = min(budget, t.runs+max(tidyRuns, int(tidySteps/(t.smallest.Steps+1))))
	t.smallest.Plan.Shrink(failedAt(t.smallest), s.findTidier)
	t.smallest.Plan.Simplify(failedAt(t.smallest), s.findTidier)
	// Simpler numbers can leave an item without effect, such as a fault that has moved to before the boot.
	t.budget = min(budget, t.runs+tidyRuns)
	t.smallest.Plan.Polish(failedAt(t.smallest), s.findRobust)
}

// nextSchedule returns the plan under a schedule that no candidate has had.
func (s *programShrinker) nextSchedule(p nemesis.Plan) nemesis.Plan {
	s.schedules++
	return perturb.Family{Seed: p.Seed, Purpose: "shrink", Jitter: perturb.DefaultJitter}.Apply(&s.scenario.Space, p, s.schedules)
}

// measureRate counts the failures of a plan under rateSchedules other schedules, but no more than enough.
func (s *programShrinker) measureRate(p nemesis.Plan, enough int) (failed int) {
	plans := make([]nemesis.Plan, rateSchedules)
	for i := range plans {
		plans[i] = s.nextSchedule(p)
	}
	for ; failed < enough; failed++ {
		i, _ := s.firstFailure(plans)
		if i < 0 {
			break
		}
		plans = plans[i+1:]
	}
	return failed
}

func (s *programShrinker) noteRate(failed int) {
	s.failed, s.required = failed, max(s.required, min(failed/2, 2))
}

// adoptIfRobust makes a failed run the smallest, unless it fails under too few other schedules.
func (s *programShrinker) adoptIfRobust(r *Result) bool {
	failed := s.measureRate(r.Plan, rateSchedules)
	if failed < s.required && !s.exhausted() {
		return false
	}
	s.noteRate(failed)
	s.adopt(r)
	return true
}

func (s *programShrinker) exhausted() bool { return s.runs >= s.budget || s.ctx.Err() != nil }

// dropLateItems omits what begins after the failure, which cannot have caused it.
func (s *programShrinker) dropLateItems() {
	p, at := s.smallest.Plan, failedAt(s.smallest)
	if at == 0 {
		return
	}
	items := len(p.Faults) + len(p.Ops)
	p.Faults = slices.DeleteFunc(slices.Clone(p.Faults), func(e nemesis.Event) bool { return e.At > at })
	p.Ops = slices.DeleteFunc(slices.Clone(p.Ops), func(op nemesis.Op) bool { return op.At > at })
	if len(p.Faults)+len(p.Ops) < items && p.Check() == nil {
		if _, r := s.firstFailure([]nemesis.Plan{p}); r != nil {
			s.adoptIfRobust(r)
		}
	}
}

// itemList is a plan's faults or its operations.
type itemList struct {
	count   func(p *nemesis.Plan) int
	without func(p nemesis.Plan, indices []int) nemesis.Plan
}

var (
	faultList = itemList{
		func(p *nemesis.Plan) int { return len(p.Faults) },
		func(p nemesis.Plan, indices []int) nemesis.Plan {
			p.Faults = withoutIndices(p.Faults, indices)
			return p
		},
	}
	opList = itemList{
		func(p *nemesis.Plan) int { return len(p.Ops) },
		func(p nemesis.Plan, indices []int) nemesis.Plan { p.Ops = withoutIndices(p.Ops, indices); return p },
	}
)

func withoutIndices[T any](items []T, indices []int) (rest []T) {
	for i, item := range items {
		if _, found := slices.BinarySearch(indices, i); !found {
			rest = append(rest, item)
		}
	}
	return rest
}

// dropItems removes items of a list until all that remain are probably needed.
func (s *programShrinker) dropItems(list itemList) {
	n := list.count(&s.smallest.Plan)
	need := beliefs(slices.Repeat([]float64{min(0.25, 2/float64(n+1))}, n)) // most failures need about two
	for !s.exhausted() {
		var plans []nemesis.Plan
		var sets [][]int
		var before []beliefs // of each candidate; the batch is planned as if all pass
		for len(plans) < batchSize {
			set := need.bestSet()
			if set == nil {
				break
			}
			if p, ok := s.scheduleCandidate(list.without(s.smallest.Plan, set)); ok {
				plans, sets, before = append(plans, p), append(sets, set), append(before, need)
			}
			need = need.afterPass(set, max(leastRate, (float64(s.failed)+0.5)/(rateSchedules+2)))
		}
		if len(plans) == 0 {
			return
		}
		switch i, r := s.firstFailure(plans); {
		case r == nil:
		case s.adoptIfRobust(r):
			need = withoutIndices(before[i], sets[i])
		default:
			need = before[i].afterPass(sets[i], 0.75) // several schedules have passed
		}
	}
}

// scheduleCandidate chooses a candidate's schedule; it is false if the candidate is not a valid plan. The plan's own seed repeats the
// run up to the first change, so it is the best guess where few other schedules fail. It can be tried only once.
func (s *programShrinker) scheduleCandidate(p nemesis.Plan) (nemesis.Plan, bool) {
	if p.Check() != nil {
		return p, false
	}
	if own := s.trialFor(p); own.offered {
		p = s.nextSchedule(p)
	} else {
		own.offered = true
	}
	return p, true
}

// beliefs are the probabilities that the items of a list are needed. Products are converted before they are added to, so that no
// processor fuses the two operations and shrinks differently.
type beliefs []float64

// bestSet returns, in order, the items whose removal has the largest expected gain; nil if all are probably needed.
func (b beliefs) bestSet() []int {
	var order []int
	for i, p := range b {
		if p < needed {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(b[i], b[j]) })
	size, best, noneNeeded := 0, 0.0, 1.0
	for n, i := range order {
		noneNeeded *= 1 - b[i]
		if gain := float64(n+1) * noneNeeded; gain > best {
			size, best = n+1, gain
		}
	}
	return slices.Sorted(slices.Values(order[:size]))
}

// afterPass applies Bayes' rule to a run that passed without a set, where a plan with all that is needed fails at the given rate.
func (b beliefs) afterPass(set []int, rate float64) beliefs {
	fails := rate
	for _, i := range set {
		fails *= 1 - b[i]
	}
	after := slices.Clone(b)
	for _, i := range set {
		after[i] /= 1 - float64(fails)
	}
	return after
}

// findTidier is the nemesis.Oracle for everything but the removal of faults and operations. Each candidate gets one run.
func (s *programShrinker) findTidier(plans []nemesis.Plan) (int, time.Duration) {
	now := s.smallest.Plan
	return s.findRobustAmong(plans, func(p *nemesis.Plan) bool {
		return p.Seed == now.Seed && len(p.Faults) == len(now.Faults) && len(p.Ops) == len(now.Ops)
	})
}

// findRobust is the nemesis.Oracle for candidates that fail under their own schedule, and under enough others.
func (s *programShrinker) findRobust(plans []nemesis.Plan) (int, time.Duration) {
	return s.findRobustAmong(plans, func(*nemesis.Plan) bool { return true })
}

func (s *programShrinker) findRobustAmong(plans []nemesis.Plan, worthRunning func(p *nemesis.Plan) bool) (int, time.Duration) {
	for i, p := range plans {
		if !worthRunning(&p) || s.exhausted() {
			continue
		}
		if _, r := s.firstFailure([]nemesis.Plan{p}); r != nil && s.measureRate(p, s.required) == s.required {
			s.adopt(r)
			return i, failedAt(r)
		}
	}
	return -1, 0
}
