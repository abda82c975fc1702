// Package monitor has observers that several scenarios share. They change no packet, draw nothing and add no step, so a run has
// the same hash with and without them.
package monitor

import (
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Sends calls observe for each packet between two different nodes at its departure, whether or not it will arrive. It covers
// the nodes that the world has at the time of the call. The packet is reused: observe must not keep or change it.
func Sends(r *harness.Run, observe func(p *sim.Packet)) {
	nodes := make([]sim.NodeID, r.World.Nodes())
	for i := range nodes {
		nodes[i] = sim.NodeID(i + 1)
	}
	r.Net.Install(tap{netsim.From(nodes...), observe}) // netsim.All leaves out the links of clients
}

type tap struct {
	links   netsim.Links
	observe func(p *sim.Packet)
}

func (t tap) Target() netsim.Target {
	return netsim.Target{Name: "monitor", On: t.links, Share: sim.Million}
}

func (t tap) Rewrite(p *sim.Packet, _ netsim.Draws) { t.observe(p) }

func (tap) String() string { return "monitor" }
