package report

import (
	"slices"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// mostActions is how many upgrades and actions of operators a story tells, outcomes included.
const mostActions = 8

// tellActions chooses the latest upgrades and actions of operators. Their effects last, so that even early ones may matter.
func (s *story) tellActions() {
	told := 0
	for _, t := range slices.Backward(s.steps) {
		if t.Kind == sim.KindFault && t.N < s.end && told < mostActions &&
			nemesis.TellingOf(t.Text) == nemesis.TellAction && !trace.ParseFault(t.Text).Moot {
			t.told = true
			told++
		}
	}
}
