// Package chance finds the point at which a failing run became doomed: it estimates how likely the failure is in branches of the run,
// and searches for the step at which that chance jumps. It runs nothing itself: package verify runs the branches.
package chance

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/seedbed-sim/seedbed/clock"
)

// Curve is the chance of a failure over the steps of its run.
type Curve struct {
	Runs   int        `json:"runs"`
	End    clock.Time `json:"end_ns"` // of the violation, or of the run if no step shows it
	Points []Point    `json:"points"` // by step
	Jump   *Jump      `json:"jump"`   // nil if the chance does not rise clearly
}

// Point counts the branches after one step.
type Point struct {
	Step uint64     `json:"step"`
	At   clock.Time `json:"at_ns"`
	Count
}

// Count is how many of some branches had the failure.
type Count struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
}

// Rate is the share of branches that failed. Without any it is 1: a branch at the violation itself has failed already.
func (c Count) Rate() float64 {
	if c.Runs == 0 {
		return 1
	}
	return float64(c.Failed) / float64(c.Runs)
}

func (c Count) plus(d Count) Count { return Count{c.Failed + d.Failed, c.Runs + d.Runs} }

// Jump is where the chance rises: after FromStep, and at Step at the latest.
type Jump struct {
	FromStep uint64     `json:"from_step"`
	FromAt   clock.Time `json:"from_ns"`
	Step     uint64     `json:"step"`
	At       clock.Time `json:"at_ns"`
	Before   Count      `json:"before"` // all branches up to FromStep
	After    Count      `json:"after"`  // all from Step on
	Event    string     `json:"event"`  // the step, if the search has isolated one; set by the caller
	Text     string     `json:"text"`   // all of this in a sentence
}

// Timeline is a failing run up to its violation.
type Timeline struct {
	Times  []clock.Time // by step, from step 0
	Faults []uint64     // the steps that are faults or crashes, in order
}

// Search spends a budget of runs on branches. branch runs n new ones after a step; it returns fewer if the search is to stop.
//
// The search is a probabilistic bisection, so that one unlucky sample does not mislead it for good: it supposes one rate before the
// jump and a higher one after it, and samples at the median of the jump's posterior distribution.
func Search(t Timeline, budget int, branch func(step uint64, n int) Count) Curve {
	last := uint64(len(t.Times) - 1)
	s := search{Timeline: t, batch: min(max(budget/25, 3), 200)}
	s.points = []Point{{Step: last, At: t.Times[last]}}
	c := Curve{End: t.Times[last]}
	for step := uint64(0); c.Runs < budget && last > 0; step = s.nextStep() {
		n := min(s.batch, budget-c.Runs)
		got := branch(step, n)
		c.Runs += got.Runs
		if s.add(step, got); got.Runs < n {
			break
		}
	}
	c.Points, c.Jump = s.points[:len(s.points)-1], s.jump()
	return c
}

type search struct {
	Timeline
	batch  int
	points []Point // by step; the last is the violation, which is never sampled
}

func (s *search) add(step uint64, c Count) {
	i, found := slices.BinarySearchFunc(s.points, step, func(p Point, step uint64) int { return cmp.Compare(p.Step, step) })
	switch {
	case c.Runs == 0:
	case found:
		s.points[i].Count = s.points[i].plus(c)
	default:
		s.points = slices.Insert(s.points, i, Point{step, s.Times[step], c})
	}
}

// prior is proportional to the probability that the jump is at or before a step. Time, steps and faults have equal parts in it.
func (s *search) prior(step uint64) float64 {
	last := len(s.Times) - 1
	faults, _ := slices.BinarySearch(s.Faults, step+1)
	return float64(s.Times[step])/float64(max(s.Times[last], 1)) + float64(step)/float64(last) + float64(faults)/float64(max(len(s.Faults), 1))
}

// split pools the branches up to point i, and those after it.
func (s *search) split(i int) (before, after Count) {
	for j, p := range s.points {
		if j <= i {
			before = before.plus(p.Count)
		} else {
			after = after.plus(p.Count)
		}
	}
	return before, after
}

// posterior is, for each point but the last, the probability that the jump lies between it and the next. It is nil if the chance
// rises nowhere.
func (s *search) posterior() []float64 {
	mass := make([]float64, len(s.points)-1)
	most := math.Inf(-1)
	for i := range mass {
		before, after := s.split(i)
		mass[i] = math.Inf(-1)
		if after = after.plus(Count{s.batch, s.batch}); before.Rate() < after.Rate() { // the violation counts as a batch
			mass[i] = logEvidence(before) + logEvidence(after) + math.Log(s.prior(s.points[i+1].Step)-s.prior(s.points[i].Step))
		}
		most = max(most, mass[i])
	}
	if math.IsInf(most, -1) {
		return nil
	}
	sum := 0.0
	for i := range mass {
		mass[i] = math.Exp(mass[i] - most)
		sum += mass[i]
	}
	for i := range mass {
		mass[i] /= sum
	}
	return mass
}

// logEvidence is the log probability of some outcomes at one rate, with a uniform prior on that rate.
func logEvidence(c Count) float64 {
	logFactorial := func(n int) float64 { v, _ := math.Lgamma(float64(n + 1)); return v }
	return logFactorial(c.Failed) + logFactorial(c.Runs-c.Failed) - logFactorial(c.Runs+1)
}

// nextStep chooses the step to sample: the posterior's median, or once the jump is known, a step that fills in the plot.
func (s *search) nextStep() uint64 {
	rest := 0.5
	for i, mass := range s.posterior() {
		if mass < rest {
			rest -= mass
			continue
		}
		from, to := s.points[i], s.points[i+1]
		switch {
		case to.Step-from.Step > 1:
			median := s.prior(from.Step) + rest/mass*(s.prior(to.Step)-s.prior(from.Step))
			return firstBetween(from.Step, to.Step, func(step uint64) bool { return s.prior(step) >= median })
		case mass > 0.95:
			return s.widestGap()
		case to.Runs > 0 && to.Runs < from.Runs:
			return to.Step
		}
		return from.Step
	}
	return s.widestGap()
}

// widestGap returns a step in the middle of the longest time without a point; if all steps have one, the step with the fewest runs.
func (s *search) widestGap() uint64 {
	step := slices.MinFunc(s.points[:len(s.points)-1], func(a, b Point) int { return cmp.Compare(a.Runs, b.Runs) }).Step
	widest := clock.Time(-1)
	for i, to := range s.points[1:] {
		if from := s.points[i]; to.Step-from.Step > 1 && to.At-from.At > widest {
			widest = to.At - from.At
			step = firstBetween(from.Step, to.Step, func(step uint64) bool { return s.Times[step] >= from.At+widest/2 })
		}
	}
	return step
}

// firstBetween returns the first step strictly between two that is late enough, or else the last.
func firstBetween(from, to uint64, late func(step uint64) bool) uint64 {
	return from + 1 + uint64(sort.Search(int(to-from-2), func(i int) bool { return late(from + 1 + uint64(i)) }))
}

// leastRise is the rise in the chance that counts as a jump.
const leastRise = 0.25

func (s *search) jump() *Jump {
	mass := s.posterior()
	if mass == nil {
		return nil
	}
	i := slices.Index(mass, slices.Max(mass))
	before, after := s.split(i)
	if after.Rate()-before.Rate() < leastRise {
		return nil
	}
	from, to := s.points[i], s.points[i+1]
	return &Jump{FromStep: from.Step, FromAt: from.At, Step: to.Step, At: to.At, Before: before, After: after}
}
