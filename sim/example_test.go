package sim_test

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

// Beacon tells its monitor every 100 ms that it is alive.
type Beacon struct{ Monitor sim.NodeID }

func (b *Beacon) Start(env sim.Env) { b.Timeout(env, sim.Timer{}) }

func (b *Beacon) Receive(sim.Env, sim.NodeID, sim.Message) {}

func (b *Beacon) Timeout(env sim.Env, _ sim.Timer) {
	env.Send(b.Monitor, "alive")
	env.SetTimer(sim.Timer{Name: "beat"}, 100*time.Millisecond)
}

// Monitor takes a node for dead that it has not heard for 300 ms.
type Monitor struct{ Silent bool }

// Heard and Missed are the facts that a monitor claims, for checkers and readers.
type (
	Heard  struct{ Node sim.NodeID }
	Missed struct{}
)

var silence = sim.Timer{Name: "silence"}

func (m *Monitor) Start(sim.Env) { m.Silent = true }

func (m *Monitor) Receive(env sim.Env, from sim.NodeID, _ sim.Message) {
	if m.Silent {
		env.Emit(Heard{from})
	}
	m.Silent = false
	env.SetTimer(silence, 300*time.Millisecond) // it replaces the one before
}

func (m *Monitor) Timeout(env sim.Env, _ sim.Timer) {
	m.Silent = true
	env.Emit(Missed{})
}

// A beacon crashes and comes back. Its monitor notices both.
func Example() {
	world := sim.New(sim.Config{Seed: 1})
	monitor := world.Add(func(sim.NodeID) sim.Node { return &Monitor{} })
	beacon := world.Add(func(sim.NodeID) sim.Node { return &Beacon{monitor} })
	world.Watch(func(s *sim.Step) {
		switch fact := s.Payload.(type) {
		case Heard:
			fmt.Println(s.At, s.Node, "hears", fact.Node)
		case Missed:
			fmt.Println(s.At, s.Node, "hears nothing")
		}
	})

	world.At(clock.Time(2050*time.Millisecond), func() { world.Crash(beacon) })
	world.At(clock.Time(5*time.Second), func() { world.Restart(beacon) })
	world.RunUntil(clock.Time(10 * time.Second))
	// Output:
	// 0.001s n1 hears n2
	// 2.301s n1 hears nothing
	// 5.001s n1 hears n2
}

// A watcher of one type of facts gets them with that type.
func ExampleOn() {
	world := sim.New(sim.Config{Seed: 1})
	monitor := world.Add(func(sim.NodeID) sim.Node { return &Monitor{} })
	world.Add(func(sim.NodeID) sim.Node { return &Beacon{Monitor: monitor} })
	sim.On(world, func(s *sim.Step, f Heard) { fmt.Println(s.Node, "hears", f.Node) })
	world.RunUntil(clock.Time(time.Second))
	// Output: n1 hears n2
}

// A client in blocking style asks an echo, which is one as well.
func ExampleSpawn() {
	world := sim.New(sim.Config{Seed: 1})
	echo := world.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			for {
				mail, _ := p.Recv(sim.Forever)
				p.Send(mail.From, mail.Msg)
			}
		})
	})
	world.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			p.Sleep(time.Second)
			answer, ok := p.Call(echo, "hello", time.Second, nil)
			fmt.Println(p.Elapsed(), answer, ok)
		})
	})
	world.RunUntil(clock.Time(time.Minute))
	// Output: 1.002s hello true
}

// Node n1 has a lease until 2 s, by its wall clock. That clock is set back, so n1 believes in its lease for too long.
func ExampleWorld_Skew() {
	world := sim.New(sim.Config{})
	holder := world.Add(func(sim.NodeID) sim.Node { return sim.Spawn(func(*sim.Proc) {}) })
	until := clock.Time(2 * time.Second)
	world.At(clock.Time(time.Second), func() {
		world.Clock(holder, func(s *clock.Skew, _ clock.Time) { s.Jump(-500 * time.Millisecond) })
	})
	for range 3 {
		world.RunUntil(world.Now().Add(1200 * time.Millisecond))
		over := world.Now() >= until
		believed := world.Now().Add(world.Skew(holder)) < until
		fmt.Printf("%s  skew %v, over %t, believed %t\n", world.Now(), world.Skew(holder), over, believed)
	}
	// Output:
	// 1.200s  skew -500ms, over false, believed true
	// 2.400s  skew -500ms, over true, believed true
	// 3.600s  skew -500ms, over true, believed false
}
