package cluster

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/dns"
	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster/netfault"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// baseKinds has the kind that each fault of package netfault is a variant of. A program or service that need not survive the base
// kind is spared the variant, unless the spec asks for it there.
var baseKinds = map[string]string{
	netfault.SegmentsKind: "slow",
	netfault.ResetKind:    "partition",
	netfault.DropKind:     "partition",
	netfault.DNSKind:      "partition",
	netfault.AddressKind:  "crash",
}

// addNetworkFaults adds the defaults among the faults of package netfault.
func (c *Cluster) addNetworkFaults(s *nemesis.Space) {
	add := func(kind string, most int, share sim.PPM) {
		if !c.SkipsTCP && !slices.Contains(c.Faults.Without, kind) && !slices.Contains(c.Faults.Without, baseKinds[kind]) {
			s.Faults = append(s.Faults, nemesis.FaultKind{Kind: kind, Count: nemesis.Range[int]{Min: 1, Max: most}, Share: share})
		}
	}
	add(netfault.SegmentsKind, 2, sim.Million/4)
	if c.CountNodes() == 1 {
		return
	}
	add(netfault.ResetKind, 4, sim.Million/3)
	if c.Machine.Again >= 0 { // without a supervisor, a program that rightly exits after a failed lookup would stay down
		add(netfault.DNSKind, 2, sim.Million/5)
	}
}

// prepareNetwork must precede the first boot.
func (r *Run) prepareNetwork() {
	netfault.Prepare(r.World, r.Plan, netfault.Hooks{
		MayBreak: r.mayBreakConnection, Broken: r.countBrokenConnection, Moved: r.refreshFiles, RunOnNode: runOnNode,
	})
	sim.Shared[dns.Zone](r.World).FindPort = r.findServicePort
	for i := range r.nodes {
		r.nodes[i].addresses = sim.Shared[inet.Addresses](r.World)
	}
}

// faultsOf returns the faults of a machine's group or service, if it has one.
func (c *Cluster) faultsOf(id sim.NodeID) GroupFaults {
	if g := c.groupOf(id); g != nil {
		return g.Faults
	}
	for _, s := range c.Services {
		if slices.Contains(s.IDs, id) {
			return s.Faults
		}
	}
	return GroupFaults{}
}

// requestsAt reports whether the spec names a kind for a node, as opposed to having it by default.
func (c *Cluster) requestsAt(kind string, id sim.NodeID) bool {
	return c.faultsOf(id).allows(kind, c.Faults.With)
}

func (c *Cluster) requests(kind string) bool {
	for id := sim.NodeID(1); int(id) <= c.CountNodes(); id++ {
		if c.requestsAt(kind, id) {
			return true
		}
	}
	return false
}

// MovesNodes reports whether plans give nodes new addresses.
func (c *Cluster) MovesNodes() bool { return c.requests(netfault.AddressKind) }

// mayMoveNodes also covers a plan that was edited by hand.
func (r *Run) mayMoveNodes() bool {
	return r.cluster.MovesNodes() || netfault.IsPlanned(r.Plan.Faults, netfault.AddressKind)
}

// mayBreakConnection keeps a default away from machines without network faults, such as a workload's. A requested kind spares only
// peers that exclude it by name.
func (r *Run) mayBreakConnection(kind string, target, peer sim.NodeID) bool {
	if r.cluster.requestsAt(kind, target) {
		return !slices.Contains(r.cluster.faultsOf(peer).Without, kind)
	}
	return int(peer) <= r.Plan.Nodes && !r.Scenario.Space.Exempts(kind, peer)
}

func nameBrokenConnection(kind string) string { return kind + " breaks a connection" }

func (r *Run) countBrokenConnection(kind string) {
	if r.cluster.requests(kind) {
		r.Situation(nameBrokenConnection(kind))()
	}
	r.Contents.Add("connections broken", 1)
}

// stateNetworkEvidence demands nothing of the default, since a cluster need not use TCP.
func (c *Cluster) stateNetworkEvidence() (list []harness.Evidence) {
	for _, kind := range []string{netfault.ResetKind, netfault.DropKind} {
		if c.requests(kind) {
			list = append(list, harness.Evidence{
				Point: nameBrokenConnection(kind), Expect: harness.Optionally, Summary: kind + " found no connection",
				Detail: kind + " never found a TCP connection between two machines, so it tested nothing",
			})
		}
	}
	return list
}

// refreshFiles puts the current addresses into the files with which supervised machines boot.
func (r *Run) refreshFiles() {
	for i := range r.nodes {
		if n := &r.nodes[i]; n.files != nil {
			maps.Copy(n.files, r.cluster.expandFiles(n.launch))
		}
	}
}

// findServicePort is dns.Zone.FindPort. Members have records even while they are down, so that a cluster can form from them.
func (r *Run) findServicePort(id sim.NodeID, service string) uint16 {
	listening := sim.Shared[tcp.ServerPorts](r.World)
	g := r.cluster.groupOf(id)
	switch {
	case g == nil:
		return listening.Lowest(id)
	case r.node(id).membership == spare || r.node(id).membership == removed:
		return 0
	case len(g.SRV) == 0:
		return cmp.Or(g.Ready.Port, listening.Lowest(id), listening.Lowest(g.IDs()...))
	case service == "":
		return slices.Min(slices.Collect(maps.Values(g.SRV)))
	}
	return g.SRV[service]
}

// keepAliveGrace covers the time in which Go's default keep-alive detects a dead connection: 15 or 30 s of silence, and 9 probes
// 15 s apart. It also covers a dial's 127 s. The 924 s for unacknowledged data are not covered: that is an outage.
const keepAliveGrace = 3 * time.Minute

// silencesConnections reports whether a plan can leave connections open whose packets are lost for good.
func silencesConnections(p nemesis.Plan) bool {
	faults := p.Faults
	if p.Branch != nil {
		faults = slices.Concat(faults, p.Branch.Faults)
	}
	return netfault.IsPlanned(faults, netfault.DropKind, netfault.AddressKind)
}
