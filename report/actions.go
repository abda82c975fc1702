package report

import (
	"slices"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// mostActions is how many upgrades and actions of operators a story tells, outcomes included.
const mostActions = 8

// tellActions chooses the latest upgrades and actions of operators. Their effects last, so that even early ones may matter.
func (s *story) tellActions() {
	told := 0
	for _, t := range slices.Backward(s.steps) {
		if t.Kind == sim.KindFault && t.N < s.end && told < mostActions && t.fault.Telling() == nemesis.TellAction && !t.fault.Moot {
			t.told = true
			told++
		}
	}
}
