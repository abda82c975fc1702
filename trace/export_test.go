package trace

import "github.com/seedbed-sim/seedbed/sim"

// ReturnText is the text that a Recorder writes for the return of an operation.
func ReturnText(op *sim.Op) string {
	p := newPrinter(sim.NodeID.String)
	return p.op(sim.KindReturn, op).text
}
