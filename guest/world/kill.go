package world

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Kill sends SIGKILL to a node's program, as the out-of-memory killer does, and starts it again when the fault is healed. Unlike a crash
// it leaves the machine running: the page cache keeps unsynced data, and peers see their connections close.
type Kill struct {
	nemesis.Target
	// BeforeSync, unless 0, delays the signal until the program makes so many calls of fsync or the like, and sends it on entry to the
	// last, when there is unsynced data. If that does not happen in the first three quarters of the window, the program is killed then.
	BeforeSync int
}

func init() {
	// The kind does not set Crashes: the node stays up, so a plan may crash it while its program is dead.
	nemesis.Register(nemesis.Kind[Kill]{
		Name:  "kill",
		Usual: nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 100 * time.Millisecond, Max: 3 * time.Second}},
		Fields: func(f *Kill, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Ordinal("before_sync", &f.BeforeSync, 1_000_000)
		},
		Draw: func(f *Kill, d *nemesis.Drawing, _ nemesis.FaultKind) {
			f.Target, f.BeforeSync = d.Target(), d.Below(4)
		},
		Strike: Kill.inject,
		Aim:    func(t nemesis.Target, d *nemesis.Drawing) Kill { return Kill{Target: t, BeforeSync: d.Below(2)} },
		Late:   true,
	})
}

func (f Kill) String() string {
	if f.BeforeSync > 0 {
		return fmt.Sprintf("Kill{%s before sync %d}", f.Target, f.BeforeSync)
	}
	return fmt.Sprintf("Kill{%s}", f.Target)
}

func (f Kill) inject(on *nemesis.Scene, id sim.NodeID, until time.Duration) (heal func()) {
	const sigkill = 9
	s := beginSignalling(on, f, id)
	kill := func() { s.send(func(env sim.Env) { guest.Signal(env, sigkill) }) }
	if f.BeforeSync == 0 {
		kill()
		if n, ok := on.World.Node(id).(interface{ KillAtEvent() }); ok && s.sent {
			n.KillAtEvent()
		}
		return s.heal
	}
	s.send(func(env sim.Env) { guest.KillBeforeSync(env, f.BeforeSync) })
	now := on.World.Now()
	on.World.At(now.Add((until-time.Duration(now))/4*3), kill) // does nothing to a program that is dead
	return s.heal
}

// killsByDefault reports whether plans have kills that the spec does not ask for. A kill is as abrupt as a crash, and keeps the machine
// as a stop does, so a program that is not expected to survive either of them is spared.
func (f Faults) killsByDefault() bool {
	return !slices.ContainsFunc(f.Without, func(kind string) bool { return kind == "kill" || kind == "crash" || kind == "stop" })
}
