package group

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// WatchRare demands what must have come somewhere in a sweep of a Raft: without it, the checks of a scenario have shown little.
func WatchRare(r *harness.Run) {
	cutOff := r.Checks.Sometimes("a leader was cut off")
	torn := r.Checks.Sometimes("a torn tail was recovered")
	truncated := r.Checks.Sometimes("a log lost entries to another leader's")
	var duplicate, refused, served *checkers.Property
	if len(r.Scenario.Space.OpKinds)+len(r.Plan.Ops) > 0 { // plans without operations still have those of the tail
		duplicate = r.Checks.Sometimes("a duplicate request was suppressed")
		refused = r.Checks.Sometimes("a ReadIndex was refused")
		served = r.Checks.Sometimes("a ReadIndex was served")
	}
	sim.On(r.World, func(_ *sim.Step, f replicated.SteppedDown) {
		cutOff.HoldIf(f.Why == replicated.WhyQuorum)
	})
	sim.On(r.World, func(_ *sim.Step, f replicated.Recovered) {
		torn.HoldIf(f.TornBytes > 0)
	})
	sim.On(r.World, func(*sim.Step, replicated.Truncated) { truncated.Hold() })
	sim.On(r.World, func(*sim.Step, replicated.DuplicateSuppressed) { duplicate.Hold() })
	sim.On(r.World, func(*sim.Step, replicated.ReadRefused) { refused.Hold() })
	sim.On(r.World, func(*sim.Step, replicated.ReadServed) { served.Hold() })
}
