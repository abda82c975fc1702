package harness

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// maybeBranch runs to the plan's branch and takes it, unless the time end or the step until comes first.
func (r *Run) maybeBranch(until uint64, end clock.Time) {
	b := r.Plan.Branch
	if b == nil || r.branched || until > 0 && until <= b.Step {
		return
	}
	if !r.World.RunToStep(b.Step, end) || r.World.Steps() < b.Step {
		return
	}
	r.branched = true
	r.World.Reseed(b.Seed)
	// Checks that excuse something by the plan's faults must know the branch's. Before now that could have changed the prefix.
	r.Plan.Faults = slices.Concat(r.Plan.Faults, b.Faults)
	slices.SortStableFunc(r.Plan.Faults, func(a, b nemesis.Event) int { return cmp.Compare(a.At, b.At) })
}
