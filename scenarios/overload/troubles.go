package overload

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/models/service"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Surge has users ask for more than usual.
type Surge struct{ More sim.PPM }

// SlowMachine makes one machine of the service that the others need slower.
type SlowMachine struct{ Times int64 }

// LostMachines takes machines of that service, all at once.
type LostMachines struct{ Share sim.PPM }

// ColdCaches empties the caches, and is over.
type ColdCaches struct{}

func (f Surge) String() string        { return fmt.Sprintf("Surge{%s more}", f.More.Percent()) }
func (f SlowMachine) String() string  { return fmt.Sprintf("SlowMachine{%d times as slow}", f.Times) }
func (f LostMachines) String() string { return fmt.Sprintf("LostMachines{%s}", f.Share.Percent()) }
func (ColdCaches) String() string     { return "ColdCaches{}" }

func init() {
	window := nemesis.Range[time.Duration]{Min: time.Second, Max: 4 * time.Second}
	nemesis.Register(nemesis.Kind[Surge]{
		Name: "surge", ModelOnly: true, Usual: nemesis.FaultKind{Window: window, Rate: nemesis.Range[sim.PPM]{Min: sim.Million / 2, Max: sim.Million}}, Late: true,
		Fields: func(f *Surge, c *nemesis.Codec) { c.Share("more_ppm", &f.More) },
		Draw:   func(f *Surge, d *nemesis.Drawing, k nemesis.FaultKind) { f.More = d.Share(k.Rate) },
		Strike: func(f Surge, on *nemesis.Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
			more := int64(f.More * 100 / sim.Million)
			return injectTrouble(on, f, service.Surge{Percent: more}, service.Surge{Percent: -more})
		},
	})
	nemesis.Register(nemesis.Kind[SlowMachine]{
		Name: "slow_machine", ModelOnly: true, Usual: nemesis.FaultKind{Window: window}, Late: true,
		Fields: func(f *SlowMachine, c *nemesis.Codec) { c.Number("times", &f.Times, 2, 1000) },
		Draw:   func(f *SlowMachine, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Times = int64(10 + d.Below(41)) },
		Strike: func(f SlowMachine, on *nemesis.Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
			return injectTrouble(on, f, service.Slowdown{Times: f.Times - 1}, service.Slowdown{Times: 1 - f.Times})
		},
	})
	nemesis.Register(nemesis.Kind[LostMachines]{
		Name: "lost_machines", ModelOnly: true, Usual: nemesis.FaultKind{Window: window, Rate: nemesis.Range[sim.PPM]{Min: sim.Million / 2, Max: sim.Million / 2}}, Late: true,
		Fields: func(f *LostMachines, c *nemesis.Codec) { c.Share("share_ppm", &f.Share) },
		Draw:   func(f *LostMachines, d *nemesis.Drawing, k nemesis.FaultKind) { f.Share = d.Share(k.Rate) },
		Strike: func(f LostMachines, on *nemesis.Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
			share := int64(f.Share * 100 / sim.Million)
			return injectTrouble(on, f, service.Loss{Percent: share}, service.Loss{Percent: share, Over: true})
		},
	})
	nemesis.Register(nemesis.Kind[ColdCaches]{
		Name: "cold_caches", ModelOnly: true, Late: true,
		Fields: func(*ColdCaches, *nemesis.Codec) {},
		Draw:   func(*ColdCaches, *nemesis.Drawing, nemesis.FaultKind) {},
		Strike: func(f ColdCaches, on *nemesis.Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
			return injectTrouble(on, f, service.Cold{}, nil)
		},
	})
}

// injectTrouble has something happen to the system of a world. What it returns undoes that, unless the system has booted since.
func injectTrouble(on *nemesis.Scene, f nemesis.Fault, begin, end service.Trouble) (heal func()) {
	const id = sim.NodeID(1)
	system, ok := on.World.Node(id).(*service.System)
	if !ok || !on.World.Up(id) {
		on.Moot(f, id, "runs no services")
		return nil
	}
	on.Struck(f)
	tell := func(t service.Trouble) {
		on.World.Do(id, func(env sim.Env) { system.Receive(env, sim.Nobody, t) })
	}
	tell(begin)
	if end == nil {
		return nil
	}
	return on.Healing(f, func() {
		if on.World.Node(id) == sim.Node(system) {
			tell(end)
		}
	})
}
