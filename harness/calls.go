package harness

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/internal/contract/nativehook"
	"github.com/seedbed-sim/seedbed/sim"
)

// callLog records the system calls of a run's native programs, or compares them with those of an earlier run.
type callLog struct {
	recorded   []nativehook.Call
	compares   bool
	matched    int             // calls of this run that equal the recorded ones
	difference *callDifference // the first; nil if there is none
}

type callDifference struct {
	call   nativehook.Call
	step   uint64 // the latest before it
	caller string
}

func (l *callLog) newComparison() callLog { return callLog{recorded: l.recorded, compares: true} }

// ObserveCall implements nativehook.CallObserver.
func (h *hashing) ObserveCall(c nativehook.Call, describeCaller func() string) {
	switch l := &h.calls; {
	case !l.compares:
		l.recorded = append(l.recorded, c)
	case l.difference != nil:
	case l.matched < len(l.recorded) && l.recorded[l.matched] == c:
		l.matched++
	default:
		l.difference = &callDifference{call: c, step: h.world.Steps(), caller: describeCaller()}
	}
}

// explainDivergence names the first call that differs, unless a step differs before it and so may be its cause.
func (l *callLog) explainDivergence(d *Divergence, nodeName func(sim.NodeID) string) {
	found := l.difference
	if found == nil || d.Step != 0 && d.Step <= found.step {
		return
	}
	format := func(c nativehook.Call) string {
		return fmt.Sprintf("%s = %d by thread %d of %s at uptime %v", c.Name, c.Result, c.Thread, nodeName(c.Node), c.At)
	}
	other := "no further call"
	if l.matched < len(l.recorded) {
		other = format(l.recorded[l.matched])
	}
	if other == format(found.call) {
		other = "the same call, with other data or from another address"
	}
	d.Why = Printable(fmt.Sprintf("system call %d differs, in step %d: %s, %s; in the other run: %s",
		l.matched+1, found.step, format(found.call), found.caller, other))
}
