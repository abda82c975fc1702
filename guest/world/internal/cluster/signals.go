package cluster

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Stop sends SIGTERM to a node's program, as an upgrade does, and starts it again when the fault is healed. Unlike a crash it lets the
// program say goodbye.
type Stop struct{ nemesis.Target }

func init() {
	nemesis.Register(nemesis.Kind[Stop]{
		Name:   "stop",
		Usual:  nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 500 * time.Millisecond, Max: 5 * time.Second}},
		Fields: func(f *Stop, c *nemesis.Codec) { c.Target(&f.Target) },
		Draw:   func(f *Stop, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Target = d.Target() },
		Strike: Stop.inject,
		Aim:    func(t nemesis.Target, _ *nemesis.Drawing) Stop { return Stop{t} },
		Late:   true,
	})
}

func (f Stop) String() string { return fmt.Sprintf("Stop{%s}", f.Target) }

func (f Stop) inject(on *nemesis.Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	s := beginSignalling(on, f, id)
	s.send(func(env sim.Env) {
		guest.Signal(env, f.findSignal(on, id))
		if on.Operator != nil {
			on.Operator(stopSent{f}, on, id)
		}
	})
	return s.heal
}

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
	s := beginSignalling(on, f, id)
	if f.BeforeSync == 0 {
		s.killAtOnce()
		return s.heal
	}
	s.send(func(env sim.Env) { guest.KillBeforeSync(env, f.BeforeSync) })
	now := on.World.Now()
	on.World.At(now.Add((until-time.Duration(now))/4*3), s.kill) // does nothing to a program that is dead
	return s.heal
}

// signalling is a fault that ends a node's program by a signal, and whose healing starts the program again.
type signalling struct {
	world        *sim.World
	node         sim.NodeID
	sent, healed bool
	heal         func()
}

func beginSignalling(on *nemesis.Scene, f nemesis.Fault, id sim.NodeID) *signalling {
	on.Struck(f)
	s := &signalling{world: on.World, node: id}
	s.heal = on.Healing(f, func() {
		s.healed = true // a node that was paused all the while does not stop: it would, after its start, and for good
		if s.sent {
			runOnNode(s.world, id, guest.Start)
		}
	})
	return s
}

func (s *signalling) send(signal func(env sim.Env)) {
	runOnNode(s.world, s.node, func(env sim.Env) {
		if !s.healed {
			s.sent = true
			signal(env)
		}
	})
}

func (s *signalling) kill() { s.send(func(env sim.Env) { guest.Signal(env, sigkill) }) }

// killAtOnce also keeps a program that is causing an event from running until it blocks.
func (s *signalling) killAtOnce() {
	s.kill()
	if n, ok := s.world.Node(s.node).(interface{ KillAtEvent() }); ok && s.sent {
		n.KillAtEvent()
	}
}

// runOnNode has a node do something, as soon as it is not busy or paused. A crash makes it pointless.
func runOnNode(w *sim.World, id sim.NodeID, what func(env sim.Env)) {
	if w.Up(id) && !w.Do(id, what) {
		w.At(w.Now().Add(time.Millisecond), func() { runOnNode(w, id, what) })
	}
}
