package controller

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Blind keeps all news from a node. It goes on with the state that it has, and all else reaches it. If it is an API server, those who follow it
// see that state too.
type Blind struct{ nemesis.Target }

func (f Blind) String() string { return fmt.Sprintf("Blind{%s}", f.Target) }

func init() {
	nemesis.Register(nemesis.Kind[Blind]{
		Name: "blind", ModelOnly: true,
		Usual:  nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 500 * time.Millisecond, Max: 10 * time.Second}},
		Fields: func(f *Blind, c *nemesis.Codec) { c.Target(&f.Target) },
		Draw:   func(f *Blind, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Target = d.Target() },
		Strike: func(f Blind, on *nemesis.Scene, node sim.NodeID, _ time.Duration) (heal func()) {
			on.Struck(f)
			return on.Healing(f, on.Net.Install(withoutNews{node, allNodes(on.World)}))
		},
		StrikesDown: true,
		Late:        true,
		Story:       nemesis.TellCut,
	})
}

func allNodes(w *sim.World) (ids []sim.NodeID) {
	for i := range w.Nodes() {
		ids = append(ids, sim.NodeID(i+1))
	}
	return ids
}

// withoutNews is the rule of a Blind.
type withoutNews struct {
	node sim.NodeID
	from []sim.NodeID
}

func (r withoutNews) Target() netsim.Target {
	return netsim.Target{Name: "blind", On: netsim.OneWay(r.from, []sim.NodeID{r.node}), Share: sim.Million}
}

func (r withoutNews) Rewrite(p *sim.Packet, _ netsim.Draws) {
	switch p.Msg.(type) {
	case *controller.News, *controller.Compacted:
		p.Fate.Lose()
	}
}

func (r withoutNews) String() string { return fmt.Sprintf("WithoutNews{%s}", r.node) }
