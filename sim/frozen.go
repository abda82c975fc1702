package sim

import "github.com/seedbed-sim/seedbed/clock"

// ClockFrozen reports whether a fault has stopped the node's clocks. No real node can tell: it is for code that simulates a machine, and
// adds the time of computing to its readings.
func (p *Proc) ClockFrozen() bool {
	n, ok := p.Env.(*incarnation)
	return ok && n.lasting != nil && !n.skew.Perfect() && n.skew.Until(n.depart, 1) == clock.Never
}
