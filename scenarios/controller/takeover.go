package controller

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Takeover has a manager lead that knows nothing of the last seconds: it gets no news, and half way through its window all others crash. (Sieve
// calls that stale states.)
type Takeover struct{ nemesis.Target }

func (f Takeover) String() string { return fmt.Sprintf("Takeover{%s}", f.Target) }

func init() {
	nemesis.Register(nemesis.Kind[Takeover]{
		Name: "takeover", ModelOnly: true,
		Usual:  nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 5 * time.Second, Max: 12 * time.Second}},
		Fields: func(f *Takeover, c *nemesis.Codec) { c.Target(&f.Target) },
		Draw: func(f *Takeover, d *nemesis.Drawing, _ nemesis.FaultKind) {
			f.Role = [...]string{"next heir", "next heir", "next successor", "next deputy"}[d.Below(4)] // whose view is about to be old
		},
		Strike: Takeover.inject,
		Late:   true,
		Story:  nemesis.TellCut,
	})
}

func (f Takeover) inject(on *nemesis.Scene, heir sim.NodeID, until time.Duration) (heal func()) {
	if !isManager(on.World, heir) {
		on.Moot(f, heir, "is not a manager")
		return nil
	}
	on.Struck(f)
	news := on.Net.Install(withoutNews{heir, allNodes(on.World)})
	now := time.Duration(on.World.Now())
	var crashed []sim.NodeID
	on.World.At(clock.Time(now+(until-now)/2), func() {
		for _, id := range allNodes(on.World) {
			if id != heir && isManager(on.World, id) && on.World.Crash(id) {
				crashed = append(crashed, id)
			}
		}
	})
	return on.Healing(f, func() {
		news()
		for _, id := range crashed {
			on.World.Restart(id)
		}
	})
}

func isManager(w *sim.World, id sim.NodeID) bool {
	_, ok := w.Node(id).(*controller.Manager)
	return ok
}
