package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Comeback has a machine restart into the past: an API server gets no news, and after a third of the window the machine restarts and reaches no
// other one. What ran there before may run elsewhere by then.
type Comeback struct{ nemesis.Target }

func (f Comeback) String() string { return fmt.Sprintf("Comeback{%s}", f.Target) }

func init() {
	nemesis.Register(nemesis.Kind[Comeback]{
		Name: "comeback", ModelOnly: true,
		Usual:  nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 4 * time.Second, Max: 10 * time.Second}},
		Fields: func(f *Comeback, c *nemesis.Codec) { c.Target(&f.Target) },
		Draw: func(f *Comeback, _ *nemesis.Drawing, _ nemesis.FaultKind) {
			f.Role = "next quitter" // what it runs is about to go
		},
		Strike: Comeback.inject,
		Late:   true,
		Story:  nemesis.TellCut,
	})
}

func (f Comeback) inject(on *nemesis.Scene, machine sim.NodeID, until time.Duration) (heal func()) {
	var servers []sim.NodeID
	for _, id := range allNodes(on.World) {
		if _, ok := on.World.Node(id).(*controller.Server); ok {
			servers = append(servers, id)
		}
	}
	if slices.Contains(servers, machine) {
		on.Moot(f, machine, "is not a machine")
		return nil
	}
	on.Struck(f)
	last := len(servers) - 1
	news := on.Net.Install(withoutNews{servers[last], allNodes(on.World)})
	reached := func() {}
	now := time.Duration(on.World.Now())
	on.World.At(clock.Time(now+(until-now)/3), func() {
		if on.World.Crash(machine) {
			reached = on.Net.Cut(netsim.Between([]sim.NodeID{machine}, servers[:last]))
			on.World.Restart(machine)
		}
	})
	return on.Healing(f, func() {
		news()
		reached()
	})
}
