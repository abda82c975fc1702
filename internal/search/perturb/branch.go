package perturb

import (
	"cmp"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Branch returns the plan with branch number i after a step. The branch repeats each of the plan's faults with a probability of a
// third, at a random time. Keeping the remaining faults instead would doom a shrunk plan from its first step, and new kinds of faults
// would be unknown to the scenario's checks.
func Branch(space *nemesis.Space, p nemesis.Plan, step uint64, i int) nemesis.Plan {
	draws := sim.NewStream(p.Seed, "branch", uint64(i))
	b := &nemesis.Branch{Step: step, Seed: draws.Next()}
	p.Branch, p.Baseline = b, nemesis.Baseline{}
	bare := p
	bare.Ops = nil // they would be checked again for each fault
	for _, e := range p.Faults {
		if e.Until == nemesis.Forever || draws.Below(3) > 0 {
			continue
		}
		at := draws.Between(min(space.Calm, p.Faults[0].At), p.Duration-time.Nanosecond)
		if e.Until != 0 {
			e.Until = min(at+e.Until-e.At, p.Duration)
		}
		e.At = at
		before := b.Faults
		b.Faults = append(slices.Clone(before), e)
		slices.SortStableFunc(b.Faults, func(x, y nemesis.Event) int { return cmp.Compare(x.At, y.At) })
		if bare.Check() != nil { // it contradicts another
			b.Faults = before
		}
	}
	return p
}
