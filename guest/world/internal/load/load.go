// Package load has the forms of load that a spec can put on a cluster: [HTTP] clients, a client [Program], a [Body] in Go, a [Workload],
// one that prints its [History], [Maelstrom], and [Idle] for no clients. Each implements cluster.Load, and package world chooses
// among them.
package load

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/maelstrom"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// clientsAreServed is the liveness property of all loads that use the plan's clients.
const clientsAreServed = "clients are served"

// Idle is the load of a spec without clients.
type Idle struct {
	// Evidence is never met. It is for a spec that declares clients and gives them nothing to do.
	Evidence []harness.Evidence
}

// ShapeSpace implements cluster.Load.
func (Idle) ShapeSpace(s *nemesis.Space) {
	s.Clients, s.Ops = nemesis.Range[int]{}, nemesis.Range[int]{}
}

// Describe implements cluster.Load.
func (l Idle) Describe(s *harness.Scenario) { s.Evidence = append(s.Evidence, l.Evidence...) }

// NewDriver implements cluster.Load.
func (Idle) NewDriver(*cluster.Run) cluster.Driver { return cluster.Driver{} }

// Body has each of the plan's clients run a Go function.
type Body struct {
	Run func(r *harness.Run, p *sim.Proc, client *tcp.Client, number int, ops []nemesis.Op)
	// Declared are the clients that the function replaces, or nil. Plans still have their operations and their machine.
	Declared cluster.Load
}

// ShapeSpace implements cluster.Load.
func (l Body) ShapeSpace(s *nemesis.Space) {
	if l.Declared != nil {
		l.Declared.ShapeSpace(s)
	}
}

// Describe implements cluster.Load. A body registers its own properties, which Tally.Missing demands.
func (Body) Describe(*harness.Scenario) {}

// NewDriver implements cluster.Load.
func (l Body) NewDriver(r *cluster.Run) cluster.Driver {
	d := cluster.Driver{Goal: clientsAreServed, Start: func() harness.Progress { return l.start(r.Run) }}
	if l.Declared != nil {
		d.ConfigureNode = l.Declared.NewDriver(r).ConfigureNode
	}
	return d
}

// start adds the clients, and returns the wait until all have returned.
func (l Body) start(r *harness.Run) harness.Progress {
	served := 0
	r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		c := tcp.NewClient(p)
		start, complete := r.SetupTime()
		for ; !complete; start, complete = r.SetupTime() {
			c.Sleep(harness.LookEvery)
		}
		for i := range ops {
			ops[i].At += start
		}
		l.Run(r, p, c, number, ops)
		served++
	})
	return harness.Progress{
		Await:   func() (uint64, bool) { return uint64(served), served == r.Plan.Clients },
		Waiting: func() string { return fmt.Sprintf("%d of %d clients are served", served, r.Plan.Clients) },
	}
}

// Maelstrom has the nodes speak Maelstrom's protocol on standard input and output, with the clients and services of a workload.
type Maelstrom struct {
	Test  maelstrom.Test
	Nodes []string // their names, which are the ids in messages
}

// ShapeSpace implements cluster.Load.
func (l Maelstrom) ShapeSpace(s *nemesis.Space) { *s = l.Test.Space(*s) }

// Describe implements cluster.Load.
func (l Maelstrom) Describe(s *harness.Scenario) {
	s.Names = func(p nemesis.Plan) map[sim.NodeID]string { return l.Test.Names(p, l.Nodes) }
	s.Evidence = append(s.Evidence, l.Test.Evidence()...)
	s.Judge = l.Test.Judge
}

// NewDriver implements cluster.Load.
func (l Maelstrom) NewDriver(r *cluster.Run) cluster.Driver {
	bench := l.Test.Cluster(r.Run, l.Nodes)
	return cluster.Driver{Goal: clientsAreServed, Start: bench.Build, ConfigureNode: func(n *cluster.Node, o *guest.Options) {
		index := int(n.ID) - 1
		o.Console = bench.Console(index)
		tapOutput(o, func(_ sim.Env, line string) { bench.Hear(index, line) })
	}}
}
