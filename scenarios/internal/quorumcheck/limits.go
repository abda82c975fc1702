package quorumcheck

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// WatchBatches checks that no message has more entries than the configured limit. entries counts those of a message.
func WatchBatches(r *harness.Run, limit int, entries func(msg sim.Message) int) {
	bounded := r.Checks.Always("a message has at most MaxBatch entries")
	monitor.Sends(r, func(p *sim.Packet) {
		switch n := entries(sim.Unscoped(p.Msg)); {
		case n > limit:
			bounded.Violatef("%v sends %v %d entries at once, and MaxBatch is %d", p.From, p.To, n, limit)
		case n > 0:
			bounded.Hold()
		}
	})
}

// OddLimits gives a quarter of a space's plans the fault odd_limits: see group.Options.Limit.
var OddLimits = nemesis.FaultKind{Kind: "odd_limits", Count: nemesis.Range[int]{Min: 1, Max: 1}, Share: sim.Million / 4}

// WithOddLimits adds OddLimits to the space of a scenario.
func WithOddLimits(s *harness.Scenario) *harness.Scenario {
	s.Space.Faults = append(slices.Clone(s.Space.Faults), OddLimits)
	return s
}
