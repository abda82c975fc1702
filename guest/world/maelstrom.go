package world

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// withMaelstromNames returns the world with its nodes called n0, n1, …, as Maelstrom's --node-count calls them, if it has
// a Maelstrom workload and only counts its nodes. Names that the spec gives are kept.
func (w *World) withMaelstromNames() *World {
	if w.Maelstrom.Workload == "" {
		return w
	}
	renamed := *w
	renamed.Nodes = slices.Clone(w.Nodes)
	for i, n := range w.Nodes {
		if !n.counted || n.Name != sim.NodeID(i+1).String() {
			return w
		}
		renamed.Nodes[i].Name = fmt.Sprintf("n%d", i)
	}
	return &renamed
}

// maelstromNames returns the scenario's Names: in a Maelstrom world, output calls nodes by the ids in their messages.
func (w *World) maelstromNames() func(p nemesis.Plan) map[sim.NodeID]string {
	if w.Maelstrom.Workload == "" {
		return nil
	}
	nodes := names(w.Nodes, func(n Node) string { return n.Name })
	return func(p nemesis.Plan) map[sim.NodeID]string { return w.Maelstrom.Names(p, nodes) }
}
