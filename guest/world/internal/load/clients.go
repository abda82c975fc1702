package load

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Clients run the workloads of a data model. HTTP and Program each add a transport.
type Clients struct {
	Cluster   *cluster.Cluster
	Servers   *cluster.Group
	Workloads workload.Selection

	Count, Rate, Keys int // 0 leaves the default of the space
	Timeout, Lease    time.Duration
	Roaming           bool // session guarantees last when a client moves to another node
}

// MostKeys is the number of letters: keys are a, b, c and so on.
const MostKeys = 26

// ShapeSpace implements cluster.Load.
func (c Clients) ShapeSpace(s *nemesis.Space) {
	if c.Count > 0 {
		s.Clients = nemesis.Range[int]{Min: c.Count, Max: c.Count}
	}
	if c.Rate > 0 {
		ops := max(1, int(time.Duration(c.Rate)*(s.Duration.Max-s.Calm)/time.Second))
		s.Ops = nemesis.Range[int]{Min: ops, Max: ops}
	}
	if c.Keys > 0 {
		s.Keys = strings.Split("abcdefghijklmnopqrstuvwxyz"[:min(c.Keys, MostKeys)], "")
	}
	s.Writes, s.Stores = c.Workloads.WriteKinds()
	s.OpKinds = c.Workloads.OpKinds()
	if !slices.ContainsFunc(s.OpKinds, func(k nemesis.OpKind) bool { return k.Key }) {
		s.Keys = nil
	}
}

// Describe implements cluster.Load.
func (c Clients) Describe(s *harness.Scenario) {
	s.Linear, s.Judge = c.Workloads.Linear(), workload.Judge
	s.Evidence = append(s.Evidence, c.Workloads.Evidence(c.Cluster.DescribeField("clients.operations"))...)
}

// start adds the plan's clients, and returns the wait until all are served. advise comments on a node that serves none.
func (c Clients) start(r *cluster.Run, connect func(*sim.Proc, int) workload.Transport, advise func(sim.NodeID) string) harness.Progress {
	limits := r.WithDeadline(harness.Progress{})
	clients := workload.Start(r.Run, workload.Config{
		Workloads: c.Workloads, Connect: connect,
		Servers: func() []sim.NodeID { return r.Members(c.Servers) },
		Healthy: func() []sim.NodeID { return r.Healthy(c.Servers) },
		Grace:   limits.Grace, Recovery: limits.Budget, Lease: c.Lease, Roaming: c.Roaming,
		Rewrite: true, Restarts: r.ListRestarts, SingleServer: len(c.Cluster.Servers()) == 1,
		Malformed: func(request *workload.Request, err error) {
			r.Abort(c.Cluster.ErrorAt("clients", "the result of %v %v", request, err))
		},
	})
	return harness.Progress{Await: clients.Await, Waiting: func() string { return describeUnserved(r.Run, clients, advise) }}
}

// describeUnserved lists the latest response of each node to a client that is not served.
func describeUnserved(r *harness.Run, clients *workload.Clients, advise func(sim.NodeID) string) string {
	number, request, responses := clients.Unserved()
	var list, symptoms []string
	for _, response := range responses {
		list = append(list, fmt.Sprintf("%s: %s%s", r.Name(response.Node), symptom.Excerpt(response.Text), advise(response.Node)))
		if slices.Contains(clients.Healthy(), response.Node) {
			symptoms = append(symptoms, symptom.Of(response.Text))
		}
	}
	slices.Sort(symptoms) // which node the client tried last is chance
	r.Diagnose(harness.Diagnosis{Symptom: strings.Join(slices.Compact(symptoms), " | ")})
	return fmt.Sprintf("c%d is not served: %s; its %s does not succeed", number, cmp.Or(strings.Join(list, "; "), "it has no response yet"), request)
}
