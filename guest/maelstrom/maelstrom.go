// Package maelstrom runs programs that speak the protocol of Maelstrom (github.com/jepsen-io/maelstrom, doc/protocol.md): a line of
// JSON on standard output is a message to another node, and messages come as lines on standard input. It has Maelstrom's
// services, and is a transport for the workloads of internal/check/workload.
// Package guest/world uses it for worlds with the field maelstrom.
//
// Begin with [Test], whose Space is what may happen, whose Cluster adds what a run needs, and whose Judge says what came of it.
package maelstrom

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Test is what a cluster is tested for.
type Test struct {
	Workload string `yaml:"workload"`
	// Consistency is what transactions are promised, such as read-committed; empty means strict-serializable.
	Consistency string `yaml:"consistency"`
	// Availability is the share of operations that must succeed, as a number from 0 to 1, or total. Empty asks for none.
	Availability string `yaml:"availability"`
}

// Check says what is wrong with a test.
func (t Test) Check() error {
	p := t.profile()
	if p == nil {
		return fmt.Errorf("unknown workload %q; the choices are: %s", t.Workload, collect.Join(profiles, ", ", func(p *profile) string { return p.name }))
	}
	levels := collect.Map(workload.ListAppend.Levels, func(l workload.Level) string { return l.Name })
	if slices.Reverse(levels); t.Consistency != "" && !slices.Contains(levels, t.Consistency) {
		return fmt.Errorf("unknown consistency %q; the choices are: %s", t.Consistency, strings.Join(levels, ", "))
	}
	if _, err := t.requiredAvailability(); err != nil {
		return err
	}
	if t.Consistency != "" && !p.hasTransactions() {
		return fmt.Errorf("consistency applies only to transactions, and %s has none", p.name)
	}
	return nil
}

func (t Test) profile() *profile {
	return collect.Find(profiles, func(p *profile) bool { return p.name == t.Workload })
}

// Space bends a space to what Maelstrom does: its only faults are partitions, and its network loses and repeats no message.
func (t Test) Space(s nemesis.Space) nemesis.Space {
	p := t.profile()
	s.Links = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: 100 * time.Microsecond, Max: 2 * time.Millisecond}},
		Max: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: time.Millisecond, Max: 20 * time.Millisecond}},
	}}
	s.ClientLinks = nil // no latency, as in Maelstrom: it would make operations overlap more, which hides anomalies
	s.Faults = slices.DeleteFunc(slices.Clone(s.Faults), func(k nemesis.FaultKind) bool { return !slices.Contains(partitions, k.Kind) })
	s.Storms = nemesis.Range[int]{Max: 4} // operations that meet show more than those that do not
	s.Budget = nemesis.Budget{}
	clients := s.Nodes.Min * p.clients
	s.Clients = nemesis.Range[int]{Min: clients, Max: clients}
	s.Calm = max(s.Calm, time.Second) // nodes are initialised
	s.OpKinds, s.Keys = nil, nil
	s.Writes, s.Stores = workload.Selection{p.selectWorkload("")}.WriteKinds()
	for _, k := range p.selectWorkload("").Offered {
		s.OpKinds = append(s.OpKinds, k.OpKind)
		if k.Key {
			s.Keys = keys
		}
	}
	return s
}

// partitions are the kinds of faults that Maelstrom has.
var partitions = []string{"partition", "isolate", "bridge", "ring"}

// onlyPartitions tells whether a plan has no other faults. Then each client reaches its node, and no node has a reason to end.
func onlyPartitions(p nemesis.Plan) bool {
	return !slices.ContainsFunc(p.Faults, func(f nemesis.Event) bool { return !slices.Contains(partitions, nemesis.KindName(f.Fault)) })
}

// Cluster is that of a run.
type Cluster struct {
	run      *harness.Run
	test     Test
	profile  *profile
	workload *workload.Clients
	nodes    []string
	ids      map[string]sim.NodeID // of nodes, clients and services
	consoles []*console            // the latest of each node
	clients  []*client
	said     []string // by each node on standard error, at last

	spoken      *checkers.Property // "nodes speak Maelstrom's protocol"
	coordinator sim.NodeID         // the last machine that Build adds
	initialised bool               // every node has answered init, or has had the time to
	started     bool               // the setup is complete
}

func (c *Cluster) isNode(name string) bool {
	id, known := c.ids[name]
	return known && int(id) <= len(c.nodes)
}

func (c *Cluster) isClient(name string) bool {
	i := int(c.ids[name]) - len(c.nodes)
	return i > 0 && i <= len(c.clients)
}

func (c *Cluster) exists(name string) bool {
	_, known := c.ids[name]
	return known || name == greeter
}

// Mistake is the fact that a node has broken the protocol.
type Mistake struct{ What string }

func (m Mistake) String() string { return m.What }

// Cluster is that of a run whose nodes have these names. Their programs need its consoles.
func (t Test) Cluster(r *harness.Run, nodes []string) *Cluster {
	c := &Cluster{
		run: r, test: t, profile: t.profile(), nodes: nodes, consoles: make([]*console, len(nodes)), said: make([]string, len(nodes)),
		ids: map[string]sim.NodeID{},
	}
	for i, name := range nodes {
		c.ids[name] = sim.NodeID(i + 1)
	}
	return c
}

// Build adds clients and services to the run, which has its nodes, and returns the wait until clients are served.
func (c *Cluster) Build() harness.Progress {
	r := c.run
	c.spoken = r.Checks.Always("nodes speak Maelstrom's protocol")
	r.World.Watch(func(s *sim.Step) {
		if m, ok := s.Payload.(Mistake); ok {
			c.spoken.Check(false, m.String)
		}
	})
	c.watchEnds()
	c.addClients()
	for _, s := range services {
		c.ids[s.name] = r.AddBystander(func(sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) { c.runService(p, s.name, s.start(p.Rand())) })
		})
	}
	c.coordinator = r.AddBystander(func(sim.NodeID) sim.Node { return sim.Spawn(c.coordinateSetup) })
	r.World.At(0, c.bootAll)
	return harness.Progress{Await: c.workload.Await, Waiting: c.describeWait}
}

// Evidence states how runs show that the workload was exercised.
func (t Test) Evidence() []harness.Evidence {
	return workload.Selection{t.profile().selectWorkload(t.Consistency)}.Evidence("maelstrom")
}

// Judge checks the history of a run.
func (t Test) Judge(r *harness.Run) {
	if t.Availability == "" && t.Workload == "echo" && onlyPartitions(r.Plan) {
		t.Availability = "total" // an echo needs no other node, so each request must be answered
	}
	if t.Availability != "" {
		r.Checks.Add("nodes are available", t.judgeAvailability(r.World.History()))
	}
	workload.Judge(r)
}

// Hear takes what a node has printed on standard error.
func (c *Cluster) Hear(node int, line string) { c.said[node] = line }

// watchEnds checks that no program ends by itself, as long as there are no faults for which it may have to.
func (c *Cluster) watchEnds() {
	if !onlyPartitions(c.run.Plan) {
		return
	}
	running := c.run.Checks.Always("no node ends")
	running.Hold()
	c.run.World.Watch(func(s *sim.Step) {
		if end, ok := s.Payload.(guest.Ended); ok && int(s.Node) <= len(c.nodes) {
			c.run.Diagnose(harness.Diagnosis{Endless: end.IsEndless()})
			running.Check(false, func() string {
				return fmt.Sprintf("%s exited with code %d; its last output: %s", c.nodes[s.Node-1], end.Code, cmp.Or(end.Why, c.said[s.Node-1], "nothing"))
			})
		}
	})
}
