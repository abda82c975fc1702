// Package searchfault has the faults that replay what an exhaustive search chose: [CrashState] and [Schedule]. It does not
// search; internal/search/exhaust does, by running plans with these faults.
package searchfault

import (
	"fmt"
	"math"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// CrashState crashes a node at an exact point, and leaves an exact disk state. The node reboots when the window ends.
type CrashState struct {
	nemesis.Target
	// Point counts the node's crash points from the start of the window; 0 crashes it at once. In an edited plan the
	// point may not be reached in the first three quarters of the window. The node then crashes anyway.
	Point int
	Lose  string // a searchhook.Loss
}

// windowed marks a kind as having a window; scripted faults never draw from the range.
var windowed = nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: time.Millisecond, Max: time.Second}}

func init() {
	nemesis.Register(nemesis.Kind[CrashState]{
		Name: "crash_state", Usual: windowed, Scripted: true, Story: nemesis.TellDamage,
		Fields: (*CrashState).fields, Strike: CrashState.strike,
		StrikesDown: true, // to reach the first effect of a boot, it must be armed before the boot
		Harms:       func(CrashState, []sim.NodeID) string { return "its kind must have an end" },
	})
}

func (f CrashState) String() string {
	if f.Point == 0 {
		return fmt.Sprintf("CrashState{%s, unsynced parts lost: %s}", f.Target, f.Lose)
	}
	return fmt.Sprintf("CrashState{%s at point %d, unsynced parts lost: %s}", f.Target, f.Point, f.Lose)
}

func (f *CrashState) fields(c *nemesis.Codec) {
	c.Target(&f.Target)
	c.Ordinal("point", &f.Point, math.MaxInt32)
	c.Text("lose", &f.Lose)
	if _, err := searchhook.ParseLoss(f.Lose); err != nil {
		c.Refuse("lose", "%v", err)
	}
}

func (f CrashState) strike(on *nemesis.Scene, id sim.NodeID, until time.Duration) (heal func()) {
	loss, _ := searchhook.ParseLoss(f.Lose) // fields has checked it
	var reboot func()
	crash := func() {
		if reboot == nil {
			reboot = crashNode(on, id, loss, until)
		}
	}
	on.Struck(f)
	if left := f.Point; left == 0 {
		crash()
	} else {
		on.World.Control().OnPoint(func(node sim.NodeID, _ searchhook.Effect) {
			if node != id {
				return
			}
			if left--; left == 0 {
				crash()
			}
		})
		now := on.World.Now()
		on.World.At(now+(clock.Time(until)-now)/4*3, crash)
	}
	return on.Healing(f, func() { reboot() })
}

func crashNode(on *nemesis.Scene, id sim.NodeID, loss searchhook.Loss, until time.Duration) (reboot func()) {
	if on.Disk != nil && on.Disk(id) != nil && on.World.Up(id) {
		on.Disk(id).Control().SetLoss(loss)
	}
	return on.Part(nemesis.Crash{Target: nemesis.Target{Node: id}}, id, until)
}
