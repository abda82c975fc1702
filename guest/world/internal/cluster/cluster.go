// Package cluster builds the runs of a resolved cluster spec. It knows nothing of the spec's YAML form: package world has applied
// inheritance and shorthands, numbered the nodes, checked the result and chosen each [Load].
//
// [Cluster.Scenario] compiles the programs. Each [Run] then has a roster of its nodes, which upgrades and operators change.
package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world/internal/yamlform"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Cluster is a resolved spec. It is immutable once Scenario has returned, since concurrent runs share it.
//
// A run numbers its machines in this order: Nodes, the nodes of Services, the plan's clients, Bystanders, and operators.
type Cluster struct {
	yamlform.Origin
	Dir string // of the spec
	Doc string // of the scenario

	Groups     []*Group // at least one
	Nodes      []*Node  // of all groups, spares included; Nodes[i].ID is i+1
	Services   []*Service
	Bystanders []*Bystander
	Loads      []Load // in the order in which they start
	Operators  map[string]Action
	Settings   map[string]Setting

	Machine     guest.Options // common to all nodes; bystanders get only its Memory, Limits and StartTime
	Forwards    Forwards      // of bystanders
	Rules       []Rule
	AllowPanics []PanicRule
	Faults      Faults
	Recovery    time.Duration // the budget of each liveness check

	// Plain marks one program in one version on a fixed set of nodes. Output then numbers its nodes, and there are fewer placeholders,
	// as in the releases that knew no other clusters.
	Plain bool
	// SkipsTCP says that messages do not travel over TCP, so that recovery need not wait for retransmissions.
	SkipsTCP bool
	// Kills says that plans have kills without the spec asking for them.
	Kills bool

	UsedSettings    []string // those whose placeholder occurs somewhere
	IgnoredUpgrades []string // the spec's fields upgrade and versions that apply to no node
}

// Group is a set of nodes with a common membership and fault budget.
type Group struct {
	Name      string       // empty if the spec has no groups
	Founders  []sim.NodeID // the members at the start
	Spares    []sim.NodeID
	Tolerates int // how many nodes may stay broken
	Faults    GroupFaults
	Actions   []Action // of Cluster.Operators, in order of their names

	Memory    int64
	Files     map[string]string // contents with placeholders, by path on the node
	Mounts    map[string]string // files and directories of the host that appear unchanged, likewise
	SpareArgs []string          // follow the arguments of a node that has joined
	After     []*Group          // must be ready before this one starts
	Ready     Readiness
	Aliases   []string
	SRV       map[string]uint16 // ports by the name of their service

	Forwards    Forwards
	GracePeriod *time.Duration // nil unless the spec sets it

	MayRollBack bool
	Independent bool // its nodes need not communicate
	// MayMigrate marks the target of clients in a spec with a database. Its migrations could outlast the fault phase, and the run
	// would pass without one request under faults.
	MayMigrate bool
	// RunsLoad marks the machine of a load, which is a node only so that faults can target it. Its Driver configures it. Such a
	// group is the last, and has one node.
	RunsLoad bool
	// Service, unless nil, has these nodes as its real servers. Such groups follow those of the spec, and their Files are literal.
	Service *Service
}

// IDs lists the group's nodes, spares included.
func (g *Group) IDs() []sim.NodeID { return slices.Concat(g.Founders, g.Spares) }

// Title is how messages refer to the group.
func (g *Group) Title() string {
	if g.Name == "" {
		return "the cluster"
	}
	return "the group " + g.Name
}

// Node is a machine that runs a program and that faults can target.
type Node struct {
	ID       sim.NodeID
	Name     string
	Group    *Group
	Delay    time.Duration // until the first start
	Versions []*Command    // oldest first; at least one
}

// Bystander is a machine that runs the program of a load, and that no fault targets.
type Bystander struct {
	*Command
	Name string
	// Autonomous says that the program issues requests of its own, where others execute those of the plan's clients. It therefore
	// runs in every plan, has its goroutines preempted, and may complete the setup.
	Autonomous bool
}

// groupOf returns nil for a machine that is no node, such as a client's.
func (c *Cluster) groupOf(id sim.NodeID) *Group {
	if id < 1 || int(id) > len(c.Nodes) {
		return nil
	}
	return c.Nodes[id-1].Group
}

// Servers returns the nodes without the real servers of services and the machine of a load.
func (c *Cluster) Servers() []*Node {
	if end := slices.IndexFunc(c.Nodes, func(n *Node) bool { return n.Group.RunsLoad || n.Group.Service != nil }); end >= 0 {
		return c.Nodes[:end]
	}
	return c.Nodes
}

// CountNodes is the size of the plans' cluster.
func (c *Cluster) CountNodes() int {
	n := len(c.Nodes)
	for _, s := range c.Services {
		n += len(s.IDs)
	}
	return n
}

// hosts are the nodes by name.
func (c *Cluster) hosts() map[string]sim.NodeID {
	hosts := make(map[string]sim.NodeID, len(c.Nodes))
	for _, n := range c.Nodes {
		hosts[n.Name] = n.ID
	}
	for _, s := range c.Services {
		for i, name := range s.Nodes {
			hosts[name] = s.IDs[i]
		}
	}
	return hosts
}

// aliases has the name of each group resolve to all its nodes.
func (c *Cluster) aliases() map[string][]sim.NodeID {
	aliases, hosts := map[string][]sim.NodeID{}, c.hosts()
	for _, g := range c.Groups {
		if g.Name != "" && hosts[g.Name] == sim.Nobody {
			aliases[g.Name] = g.IDs()
		}
		for _, name := range g.Aliases {
			if hosts[name] == sim.Nobody {
				aliases[strings.ToLower(name)] = g.IDs()
			}
		}
	}
	for _, s := range c.Services {
		for _, name := range append([]string{s.Name}, s.Aliases...) {
			if lower := strings.ToLower(name); hosts[name] == sim.Nobody && aliases[lower] == nil {
				aliases[lower] = s.IDs
				if id := hosts[s.Name]; id != sim.Nobody && s.Deployment != nil { // its other proxies are other endpoints
					aliases[lower] = []sim.NodeID{id}
				}
			}
		}
	}
	return aliases
}

// ChangesPerRun reports whether the plan decides what nodes run, or when.
func (c *Cluster) ChangesPerRun() bool {
	return len(c.Settings)+len(c.Operators) > 0 || slices.ContainsFunc(c.Groups, func(g *Group) bool {
		return len(g.After)+len(g.Spares) > 0 || len(c.upgradable(g)) > 0 || g.Ready.Exit
	})
}

// nameMachines is the scenario's Names.
func (c *Cluster) nameMachines(p nemesis.Plan) map[sim.NodeID]string {
	names := map[sim.NodeID]string{}
	for name, id := range c.hosts() {
		names[id] = name
	}
	next := sim.NodeID(p.Nodes + p.Clients + 1)
	for _, b := range c.Bystanders {
		if !b.Autonomous { // saved traces know the others by number
			names[next] = b.Name
		}
		next++
	}
	if len(c.Operators) > 0 {
		for i, name := range operatorNames {
			names[next+sim.NodeID(i)] = name
		}
	}
	return names
}
