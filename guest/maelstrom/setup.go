package maelstrom

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Maelstrom sets a cluster up in phases: it starts the services, sends init to every node, sends topology once all have
// answered, and only then starts clients and faults. Programs rely on that order, so it holds here in every plan, even in a
// shrunk one that has faults and operations at time zero.

// setupTimeout is how long a phase waits for the slowest node. It is Maelstrom's timeout for init.
const setupTimeout = 10 * time.Second

// coordinatorName is what output calls the machine that runs coordinate.
const coordinatorName = "maelstrom"

// Names returns the names that output should use for these nodes, the services and the coordinator in a run of the plan.
func (Test) Names(p nemesis.Plan, nodes []string) map[sim.NodeID]string {
	names := map[sim.NodeID]string{}
	for i, name := range nodes {
		names[sim.NodeID(i+1)] = name
	}
	first := sim.NodeID(len(nodes) + p.Clients + 1) // in the order in which Build adds them
	for i, s := range services {
		names[first+sim.NodeID(i)] = s.name
	}
	names[first+sim.NodeID(len(services))] = coordinatorName
	return names
}

// bootAll boots every machine before the first message can arrive. Left to the engine, boots and deliveries of the same instant
// interleave, and a message to a machine that boots later is dropped.
func (c *Cluster) bootAll() {
	for _, s := range services {
		c.run.World.Restart(c.ids[s.name])
	}
	for id := sim.NodeID(1); id <= c.coordinator; id++ {
		c.run.World.Restart(id) // no effect on a machine that is up
	}
}

// setupComplete tells a client to begin.
type setupComplete struct{}

// coordinateSetup runs on a machine that no fault strikes. It leads through the phases of the setup, and relays the messages that
// bypass faults.
func (c *Cluster) coordinateSetup(p *sim.Proc) {
	c.awaitGreetings(p, 1)
	c.initialised = true
	if c.profile.topology {
		for _, node := range c.nodes {
			p.Send(c.ids[node], c.greeting(node, 1))
		}
		c.awaitGreetings(p, 2)
	}
	c.started = true
	for _, one := range c.clients {
		p.Send(c.ids[one.name], setupComplete{})
	}
	for {
		c.relayMessage(p, sim.Forever)
	}
}

// awaitGreetings waits until every node has answered so many greetings, or the timeout has passed.
func (c *Cluster) awaitGreetings(p *sim.Proc, count int) {
	isBehind := func(one *console) bool { return one == nil || one.greeted < count }
	for end := p.Elapsed() + setupTimeout; p.Elapsed() < end && slices.ContainsFunc(c.consoles, isBehind); {
		c.relayMessage(p, end-p.Elapsed())
	}
}

// relayMessage waits for a message and passes it on. An answer to a greeting only ends the wait.
func (c *Cluster) relayMessage(p *sim.Proc, timeout time.Duration) {
	mail, _ := p.Recv(timeout)
	if m, ok := mail.Msg.(*Message); ok && m.To != greeter {
		p.Sleep(c.run.Plan.Link.Latency.Min) // or nodes that answer each other at once would stop the clock
		p.Send(c.ids[m.To], m)
	}
}

// awaitSetup has a client wait until the coordinator lets it begin.
func (c *client) awaitSetup() {
	for !c.cluster.started {
		c.Recv(sim.Forever)
	}
}

// routeMessage returns the machine that a node hands a message to: its destination, or the coordinator if the message must bypass
// faults. Maelstrom has no faults during setup, and applies partitions by src, so it never drops a message from a client.
func (c *Cluster) routeMessage(m *Message) sim.NodeID {
	plan := &c.run.Plan
	arrival := time.Duration(c.run.World.Now()) + plan.Link.Slowest() + 100*time.Millisecond // a busy node sends late
	exposed := c.isNode(m.To) && len(plan.Faults) > 0 && plan.Faults[0].At <= arrival
	if exposed && (!c.started || !c.isNode(m.From)) {
		return c.coordinator
	}
	return c.ids[m.To]
}
