package nemesis

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

// Crash ends a node's life; it reboots at the end of the window.
type Crash struct {
	Target
	// Sync makes the node crash around its next blocking sync, when it has most to lose, and Effect between two effects
	// of a handler: before the Effect-th from now on. If none comes in the first three quarters of the window, it crashes
	// then all the same.
	Sync   sim.SyncPoint // 0: at once
	Effect int           // 0: at once
	// AnySync extends Sync to background syncs, which all syncs of real programs are.
	AnySync bool
}

func init() {
	Register(Kind[Crash]{
		Name:    "crash",
		Usual:   FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 4 * time.Second}},
		Brief:   FaultKind{Window: Range[time.Duration]{20 * time.Millisecond, 800 * time.Millisecond}},
		Fields:  (*Crash).fields,
		Draw:    (*Crash).draw,
		Strike:  Crash.strike,
		Aim:     aimCrash,
		Crashes: Crash.atOnce,
		Story:   TellSteps,
	})
}

func (f Crash) atOnce() bool { return f.Sync == 0 && f.Effect == 0 }

func (f Crash) waitsForSync() bool { return f.Sync != 0 }

func (f Crash) String() string { return fmt.Sprintf("Crash{%s%s}", f.Target, f.point()) }

func (f Crash) point() string {
	switch {
	case f.Sync != 0:
		return fmt.Sprintf(" %s sync", nameOf(syncPoints, f.Sync))
	case f.Effect != 0:
		return fmt.Sprintf(" before effect %d", f.Effect)
	}
	return ""
}

func (f *Crash) fields(c *Codec) {
	c.Target(&f.Target)
	c.Flag("any_sync", &f.AnySync) // first, so that shrinking drops it before sync
	c.maybe("sync", f.Sync != 0 || f.AnySync, func() { choice(c, &f.Sync, syncPoints) })
	c.maybe("effect", f.Effect != 0, func() {
		if integer(c, &f.Effect, 1, maxEffect); f.Sync != 0 {
			c.fail("cannot be combined with sync")
		}
	})
}

// maxEffect bounds the effects that a trap counts: a handler has a few.
const maxEffect = 1_000_000

func (f *Crash) draw(d *Drawing, _ FaultKind) {
	f.Target = d.Target()
	if f.Target.waits() && d.Below(2) == 0 { // the moment is a good one: after what is said next, or before
		f.Effect = d.Below(5)
		return
	}
	switch d.Below(8) { // most strike where unsynced data is at stake
	case 0:
		if d.Below(2) == 0 {
			f.Effect = 1 + d.Below(12)
		}
	case 1, 2:
		f.Sync = sim.BeforeSync
	case 3, 4, 5:
		f.Sync = sim.InsideSync
	case 6, 7:
		f.Sync = sim.AfterSync
	}
}

// aimCrash sometimes waits for the next sync, which is likely to be the one that makes the event durable.
func aimCrash(t Target, d *Drawing) Crash {
	if d.Below(4) == 0 {
		return Crash{Target: t, Sync: between(d, Range[sim.SyncPoint]{sim.InsideSync, sim.AfterSync}), AnySync: true}
	}
	return Crash{Target: t}
}

func (f Crash) strike(on *Scene, id sim.NodeID, until time.Duration) (heal func()) {
	return on.crash(f, f, id, until)
}

// crash crashes a node as told, a fault that may do more than that.
func (on *Scene) crash(told Fault, f Crash, id sim.NodeID, until time.Duration) (heal func()) {
	on.Struck(told)
	n := &on.nodes[id]
	n.crashes++
	own, life := n.crashes, n.lives
	switch {
	case f.AnySync:
		on.World.CrashAtAnySync(id, f.Sync)
	case f.Sync != 0:
		on.World.CrashAtSync(id, f.Sync)
	case f.Effect != 0:
		on.World.CrashAtEffect(id, f.Effect)
	default:
		on.World.Crash(id)
	}
	if !f.atOnce() {
		now := on.World.Now()
		on.World.At(now+(clock.Time(until)-now)/4*3, func() {
			if n.lives == life {
				on.World.Crash(id) // nothing, if it has happened
			}
		})
	}
	return func() {
		switch {
		case on.World.Up(id):
			on.Moot(Healed{told}, id, "is up")
		case n.crashes != own:
			on.Moot(Healed{told}, id, "is down by a later crash")
		default:
			on.boot(Healed{told}, id)
		}
	}
}

var syncPoints = []string{"", sim.BeforeSync: "before", sim.InsideSync: "inside", sim.AfterSync: "after"}

// Restart boots a node that is down before its time. It has no window.
type Restart struct {
	Node sim.NodeID
}

func init() {
	Register(Kind[Restart]{
		Name:   "restart",
		Fields: (*Restart).fields,
		Draw:   (*Restart).draw,
		Strike: Restart.strike,
		Boots:  func(f Restart) []sim.NodeID { return []sim.NodeID{f.Node} },
		Story:  TellSteps,
	})
}

func (f Restart) String() string { return fmt.Sprintf("Restart{%s}", f.Node) }

func (f *Restart) fields(c *Codec) { c.Node(&f.Node) }

func (f *Restart) draw(d *Drawing, _ FaultKind) { f.Node = d.Node() }

func (f Restart) strike(on *Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
	if on.World.Up(f.Node) {
		on.Moot(f, f.Node, "is up")
		return nil
	}
	on.boot(f, f.Node)
	return nil
}

// RollingRestart takes nodes down one after the other, evenly over its window, as an upgrade does. Each is back before
// the next one's turn.
type RollingRestart struct {
	Nodes []sim.NodeID  // in their order; none twice
	Down  time.Duration // how long each is down; less where its turn is shorter
}

func init() {
	Register(Kind[RollingRestart]{
		Name: "rolling_restart",
		Usual: FaultKind{
			Window: Range[time.Duration]{2 * time.Second, 12 * time.Second},
			By:     Range[time.Duration]{50 * time.Millisecond, 2 * time.Second},
		},
		Fields: (*RollingRestart).fields,
		Draw:   (*RollingRestart).draw,
		Strike: RollingRestart.strike,
		Boots:  func(f RollingRestart) []sim.NodeID { return f.Nodes },
		Story:  TellSteps,
	})
}

func (f RollingRestart) String() string {
	return fmt.Sprintf("RollingRestart{%s, %v each}", names(f.Nodes), f.Down)
}

func (f *RollingRestart) fields(c *Codec) {
	c.field("nodes", func() {
		if c.nodes(&f.Nodes, map[sim.NodeID]bool{}); len(f.Nodes) == 0 {
			c.fail("nobody restarts")
		}
	})
	c.field("down", func() {
		if c.duration(&f.Down); f.Down == 0 {
			c.fail("the downtime must be greater than 0s")
		}
	})
}

func (f *RollingRestart) draw(d *Drawing, k FaultKind) { f.Nodes, f.Down = d.order(), d.Span(k.By) }

func (f RollingRestart) strike(on *Scene, _ sim.NodeID, until time.Duration) (heal func()) {
	on.Struck(f)
	now := time.Duration(on.World.Now())
	turn := (until - now) / time.Duration(len(f.Nodes))
	for i, id := range f.Nodes {
		one := Crash{Target: Target{Node: id}}
		at := now + time.Duration(i)*turn
		back := at + max(min(f.Down, turn-1), 1)
		on.World.At(clock.Time(at), func() {
			if heal := on.try(one, id, back); heal != nil {
				on.World.At(clock.Time(back), heal)
			}
		})
	}
	return on.Healing(f, func() {})
}

// Pause stops a node, not the world and not its clocks. Overlapping pauses of one node last until the last one ends.
type Pause struct {
	Target
	// Effect makes the node stop between two effects of a handler: before the Effect-th from now on, if that comes before
	// the window is over. What the handler has decided leaves when it may have ceased to be true.
	Effect int // 0: at once
}

func init() {
	Register(Kind[Pause]{
		Name: "pause",
		Usual: FaultKind{
			Window:  Range[time.Duration]{10 * time.Millisecond, 5 * time.Second},
			Stretch: 12, // garbage collection has stopped some for a minute
		},
		Brief:  FaultKind{Window: Range[time.Duration]{5 * time.Millisecond, 300 * time.Millisecond}},
		Fields: (*Pause).fields,
		Draw:   (*Pause).draw,
		Strike: Pause.strike,
		Aim:    func(t Target, _ *Drawing) Pause { return Pause{Target: t} },
		Pauses: true,
		Harms:  Pause.harms,
		Story:  TellSteps,
	})
}

func (f Pause) String() string {
	if f.Effect != 0 {
		return fmt.Sprintf("Pause{%s before effect %d}", f.Target, f.Effect)
	}
	return fmt.Sprintf("Pause{%s}", f.Target)
}

func (f *Pause) fields(c *Codec) {
	c.Target(&f.Target)
	c.maybe("effect", f.Effect != 0, func() { integer(c, &f.Effect, 1, maxEffect) })
}

func (f *Pause) draw(d *Drawing, _ FaultKind) {
	if d.only == sim.Nobody && d.Below(16) == 0 {
		f.Target = Target{All: true}
		return
	}
	switch f.Target = d.Target(); {
	case d.only != sim.Nobody:
	case f.Target.waits():
		f.Effect = d.Below(5)
	case d.Below(4) == 0:
		f.Effect = 1 + d.Below(12)
	}
}

func (f Pause) harms(core []sim.NodeID) string {
	if f.Effect != 0 {
		return "a pause at an effect must have an end"
	}
	return f.Target.harms(core)
}

func (f Pause) strike(on *Scene, id sim.NodeID, until time.Duration) (heal func()) {
	on.Struck(f)
	if f.Effect != 0 {
		on.World.PauseUntil(id, f.Effect, clock.Time(until))
		return on.Healing(f, func() {})
	}
	on.World.Pause(id)
	n := &on.nodes[id]
	life := n.lives
	return func() {
		if n.lives != life || !on.World.Paused(id) {
			on.Moot(Healed{f}, id, "has crashed")
			return
		}
		on.healed(f)
		on.World.Resume(id)
	}
}
