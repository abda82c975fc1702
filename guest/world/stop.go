package world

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
	const sigterm = 15
	s := beginSignalling(on, f, id)
	s.send(func(env sim.Env) { guest.Signal(env, sigterm) })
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

// runOnNode has a node do something, as soon as it is not busy or paused. A crash makes it pointless.
func runOnNode(w *sim.World, id sim.NodeID, what func(env sim.Env)) {
	if w.Up(id) && !w.Do(id, what) {
		w.At(w.Now().Add(time.Millisecond), func() { runOnNode(w, id, what) })
	}
}
