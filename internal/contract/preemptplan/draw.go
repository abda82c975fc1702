package preemptplan

import (
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Space says which schedules seeds draw. The zero value draws none.
type Space struct {
	Share       sim.PPM // of the seeds that preempt
	ExactTimers bool    // no holds, and no late timers
}

// Draw returns the schedule of a seed, or nil. It has its own stream, so the rest of a plan does not depend on it.
func (space Space) Draw(seed uint64) *Schedule {
	draws := sim.NewStream(seed, "preemption")
	if !draws.Chance(space.Share) {
		return nil
	}
	s := &Schedule{Strategy: pick(&draws, Random, PCT, POS), Calls: draws.Below(4) == 0}
	switch s.Strategy {
	case Random:
		s.Period = pick(&draws, 2, 4, 16, 128)
	case PCT:
		s.Period, s.Depth = pick(&draws, 16, 32, 128, 1024), pick(&draws, 2, 3, 4)
	case POS:
		s.Period = pick(&draws, 1, 1, 4, 16)
	}
	if !space.ExactTimers && draws.Below(2) == 0 {
		s.LongestHold = pick[time.Duration](&draws, 4, 25, 100) * time.Millisecond
		s.HoldSites = pick(&draws, 0, sim.Million/20, sim.Million/5, sim.Million/2)
		s.LateSites = pick(&draws, sim.Million/10, sim.Million/2)
	}
	s.Releases = draws.Below(3) == 0
	return s
}

func pick[T any](draws *sim.Stream, choices ...T) T {
	return choices[draws.Below(uint64(len(choices)))]
}
