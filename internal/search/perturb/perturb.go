// Package perturb derives other schedules from a plan: the same faults and operations, with other random draws and slightly
// different fault times; and variants, in which the anchors of the faults move too. It runs nothing.
package perturb

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// DefaultJitter is about a heartbeat interval, and more than most edits shift a program's timing.
const DefaultJitter = 100 * time.Millisecond

// Family is an endless list of schedules for any plan.
type Family struct {
	Seed    uint64
	Purpose string // families for different purposes are independent, so that selecting by one does not bias another
	Jitter  time.Duration
}

// Apply returns the plan under schedule i, counted from 0. Each schedule has its own root seed. Every second one also moves the
// faults, by up to Jitter or a smaller fraction of it: a fault that is timed to a narrow window of one build misses the window in
// the next build, whatever the seed. A move that the space does not tolerate is left out.
func (f Family) Apply(space *nemesis.Space, p nemesis.Plan, i int) nemesis.Plan {
	draws := sim.NewStream(f.Seed, f.Purpose, uint64(i))
	p.Seed, p.Baseline = 1+sim.Scale(draws.Next(), 1e9), nemesis.Baseline{}
	p.Preemption = p.Preemption.Vary(i)
	if !f.Jitters(i) {
		return p
	}
	moved := moveFaults(p, f.Jitter>>(2*(i/2%4)), &draws)
	if moved.Check() != nil || space.Beyond(moved) != nil && space.Beyond(p) == nil {
		return p
	}
	return moved
}

// Jitters reports whether schedule i moves faults.
func (f Family) Jitters(i int) bool { return f.Jitter > 0 && i%2 == 1 }

// listFaultInstants returns, in order, the start and the end of the fault phase and the instants at which faults begin or end.
func listFaultInstants(p nemesis.Plan) []time.Duration {
	instants := []time.Duration{0, p.Duration}
	for _, e := range p.Faults {
		instants = append(instants, e.At)
		if hasEnd(e) {
			instants = append(instants, e.Until)
		}
	}
	slices.Sort(instants)
	return slices.Compact(instants)
}

// moveFaults changes each gap between the instants at which faults begin or end, by at most jitter and at most half. Their order
// therefore stays, and so does their coincidence.
func moveFaults(p nemesis.Plan, jitter time.Duration, draws *sim.Stream) nemesis.Plan {
	instants := listFaultInstants(p)
	moved := map[time.Duration]time.Duration{0: 0, nemesis.Forever: nemesis.Forever}
	for i, t := range instants[1:] {
		gap := t - instants[i]
		most := min(jitter, gap/2)
		moved[t] = moved[instants[i]] + gap - most + time.Duration(sim.Scale(draws.Next(), uint64(2*most+1)))
	}
	moved[p.Duration] = max(moved[p.Duration], p.Duration) // operations stay within the fault phase
	p.Duration, p.Faults = moved[p.Duration], slices.Clone(p.Faults)
	for i := range p.Faults {
		e := &p.Faults[i]
		e.At, e.Until = moved[e.At], moved[e.Until]
	}
	return p
}
