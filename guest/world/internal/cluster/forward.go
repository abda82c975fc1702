package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/sim"
)

// Forwards are the TCP ports of a machine's localhost that lead to other machines.
type Forwards map[uint16]Backends

// Backends are the destinations of a forwarded port.
type Backends struct {
	Nodes []sim.NodeID // at least one
	Port  uint16
}

// ResolveHost returns the nodes that a host name stands for.
func (c *Cluster) ResolveHost(name string) ([]sim.NodeID, error) {
	known := c.aliases()
	for host, id := range c.hosts() {
		known[host] = []sim.NodeID{id}
	}
	names := slices.Sorted(maps.Keys(known))
	names = slices.DeleteFunc(names, func(other string) bool { return strings.HasPrefix(other, "*") })
	i := slices.IndexFunc(names, func(other string) bool { return strings.EqualFold(name, other) })
	if i < 0 {
		return nil, fmt.Errorf("there is no service, group or node %q; the names are: %s", name, strings.Join(names, ", "))
	}
	return known[names[i]], nil
}

// newForwarder returns the guest.Options.Forward of a machine. Connections go to the available backends in turn, or to any if none is
// available, so that the program sees the timeout or refusal that a direct connection would.
func (ro *roster) newForwarder(id sim.NodeID, forwards Forwards) func(port uint16) (sim.NodeID, uint16, bool) {
	if len(forwards) == 0 {
		return nil
	}
	turns := map[uint16]int{}
	return func(port uint16) (sim.NodeID, uint16, bool) {
		to, ok := forwards[port]
		if !ok || to.Port == port && slices.Contains(to.Nodes, id) { // a backend keeps its own port, even while it does not listen
			return sim.Nobody, 0, false
		}
		nodes := slices.DeleteFunc(slices.Clone(to.Nodes), func(node sim.NodeID) bool { return !ro.isAvailable(node, to.Port) })
		if len(nodes) == 0 {
			nodes = to.Nodes
		}
		turns[port]++
		return nodes[(int(id)+turns[port])%len(nodes)], to.Port, true
	}
}

// isAvailable is a load balancer's health check. A program that knows only localhost cannot avoid a node that stays cut off for
// good, so such a node fails the check after the fault phase.
func (ro *roster) isAvailable(id sim.NodeID, port uint16) bool {
	world := ro.run.World
	if !world.Up(id) || world.Now() >= ro.run.QuietFrom() && !slices.Contains(ro.run.Core(), id) {
		return false
	}
	if ro.cluster.groupOf(id) == nil { // a service's
		return true
	}
	state, _ := world.Node(id).(sim.Inspector).Inspect().(guest.State)
	return ro.node(id).membership == member && slices.Contains(state.Listens, port)
}
