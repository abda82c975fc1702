// Package stall registers the fault that suspends one goroutine of a real program, before a lock or an fsync, while all others run.
// It is a failpoint that needs no change to the source. Packages preemptexec and kernel do the suspending.
package stall

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Kind is the fault's name in plans and specs.
const Kind = "stall"

// Events are those at which a goroutine can be stalled.
var Events = []string{kernel.FsyncEvent, preemptexec.LockEvent, preemptexec.RelockEvent}

// Stall suspends the goroutine that causes an event until the fault is healed.
type Stall struct{ nemesis.Target }

func init() {
	nemesis.Register(nemesis.Kind[Stall]{
		Name:   Kind,
		Usual:  nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 50 * time.Millisecond, Max: 5 * time.Second}},
		Fields: func(f *Stall, c *nemesis.Codec) { c.Target(&f.Target) },
		Strike: Stall.inject,
		Aim:    func(t nemesis.Target, _ *nemesis.Drawing) Stall { return Stall{t} },
		During: Events,
	})
}

func (f Stall) String() string { return fmt.Sprintf("Stall{%s}", f.Target) }

func (f Stall) inject(on *nemesis.Scene, id sim.NodeID, until time.Duration) (heal func()) {
	n, ok := on.World.Node(id).(interface{ StallAtEvent(d time.Duration) })
	if !ok {
		on.Moot(f, id, "runs no real program")
		return nil
	}
	on.Struck(f)
	n.StallAtEvent(until - time.Duration(on.World.Now()))
	return on.Healing(f, func() {}) // the goroutine resumes by a timer of its machine
}

// IsAwaited reports whether a fault of the plan names one of these events. Other runs do not report them: lock events are
// expensive, and so frequent that they would take most faults that wait for any event.
// A branch does not count, since it must not change the steps before it.
func IsAwaited(p nemesis.Plan, events ...string) bool {
	return slices.ContainsFunc(p.Faults, func(e nemesis.Event) bool {
		word, _, _ := strings.Cut(e.On.Event, " ")
		return slices.Contains(events, word)
	})
}
