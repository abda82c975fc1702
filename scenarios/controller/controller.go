// Package controller has the scenarios of models/controller: users change what is desired, while servers, controllers and machines fail, and
// act on old views.
package controller

import (
	"fmt"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of the controllers.
func Scenarios() []*harness.Scenario { return []*harness.Scenario{services, byName, byForce, onEvents} }

var services = newScenario("controller/services",
	"Controllers with stale caches deploy, scale, update, roll back and delete stateful and stateless services.",
	controller.Standard, true)

// The cluster is a third of API servers, two managers, and machines.
const (
	managers = 2
	fewest   = 4
)

// lease is short, so that managers often take over from each other.
const lease = 1500 * time.Millisecond

// cluster says what the nodes of a plan are.
type cluster struct {
	servers, managers, machines []sim.NodeID
	store                       sim.NodeID
}

func clusterOf(r *harness.Run) cluster {
	ids := r.Servers()
	servers := max(1, len(ids)/3)
	return cluster{ids[:servers], ids[servers : servers+managers], ids[servers+managers:], r.Plan.ClientNode(r.Plan.Clients + 1)}
}

// pets are the services whose instances have names and data. All others are cattle.
var pets = map[string]bool{"db": true, "mail": true}

// Scenario judges controllers, which may be anybody's, under all faults. Each life of a manager gets new ones.
func Scenario(name, doc string, controllers func() []controller.Controller) *harness.Scenario {
	return newScenario(name, doc, controllers, false)
}

// newScenario also checks the rules of the standard controllers if standard is set. Other controllers may have other rules.
func newScenario(name, doc string, controllers func() []controller.Controller, standard bool) *harness.Scenario {
	return &harness.Scenario{
		Name: name, Doc: doc, Space: newSpace(name), Tail: 12 * time.Second, Words: words,
		Facts:  []string{"Started", "Ended", "Refused", "Listed"},
		Fits:   validatePlan,
		Build:  func(r *harness.Run) { buildCluster(r, controllers, standard) },
		Floors: []harness.Floor{{Count: "ok", Least: 20}, {Count: "virtual ms", Least: 30_000}},
	}
}

func validatePlan(p nemesis.Plan) error {
	if p.Nodes < fewest {
		return fmt.Errorf("nodes: an API server, %d managers and a machine need %d nodes, not %d", managers, fewest, p.Nodes)
	}
	programs := make(map[string]bool)
	for i, op := range p.Ops {
		if op.Kind != "deploy" && op.Kind != "break" {
			continue
		}
		if programs[op.Value] || op.Value == "" {
			return fmt.Errorf("ops[%d].value: %q is empty or already used; name a unique program such as v17", i, op.Value)
		}
		programs[op.Value] = true
	}
	return kit.CheckArgs(p, "scale", 0, 100)
}

func newSpace(name string) nemesis.Space {
	s := nemesis.DefaultSpace(name)
	s.Nodes = nemesis.Range[int]{Min: 7, Max: 9}
	s.Clients = nemesis.Range[int]{Min: 2, Max: 3}
	s.Ops = nemesis.Range[int]{Min: 30, Max: 60}
	s.Keys = []string{"api", "db", "mail", "web"}
	s.OpKinds = []nemesis.OpKind{
		{Kind: "deploy", Weight: 6, Key: true, Value: true},
		{Kind: "break", Weight: 2, Key: true, Value: true}, // deploys a program that never gets ready
		{Kind: "scale", Weight: 6, Key: true, Arg: func(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string { return strconv.Itoa(below(4)) }},
		{Kind: "destroy", Weight: 2, Key: true},
	}
	s.Roles = []string{"controller", "next controller", "next heir", "next successor", "next deputy", "home", "next quitter"}
	s.Facts = []string{"Guarding", "Storing", "Creating", "Fitting", "Placing", "Stopping", "Discarding", "Reporting", "Letting"}
	s.Storms = nemesis.Range[int]{Max: 4}
	s.ClientLinks = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Max: time.Millisecond}},
		Max: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Max: 10 * time.Millisecond}},
	}}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "blind", Count: nemesis.Range[int]{Min: 4, Max: 12}, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "takeover", Count: nemesis.Range[int]{Min: 3, Max: 8}, Share: 3 * sim.Million / 4},
		nemesis.FaultKind{Kind: "comeback", Count: nemesis.Range[int]{Min: 1, Max: 4}, Share: 3 * sim.Million / 4})
	return s
}

// buildCluster adds the cluster, its users, and the store, which does not fail.
func buildCluster(r *harness.Run, controllers func() []controller.Controller, standard bool) {
	if err := validatePlan(r.Plan); err != nil {
		panic(err.Error()) // so that no plan shrinks to one that could not be run by hand
	}
	c := clusterOf(r)
	w := watchServices(r, c, standard)
	d := sim.NewStream(r.Plan.Seed, "controller config")
	keep := 10 << d.Below(5)
	r.AddServers(func(id sim.NodeID) sim.Node {
		switch place := int(id) - 1 - len(c.servers); {
		case place < 0:
			return controller.NewServer(c.store, keep)
		case place < managers:
			return controller.NewManager(controller.Config{Servers: c.servers, Controllers: w.wrapControllers(id, controllers()), Lease: lease})
		}
		return controller.NewAgent(c.servers)
	})
	idle := r.SpawnClients(func(p *sim.Proc, _ int, ops []nemesis.Op) { w.runUser(p, ops) })
	r.AddBystander(func(sim.NodeID) sim.Node { return controller.NewStore(keep) })
	monitor.Sends(r, w.ledger.onSend)
	w.requireConvergence(idle)
}

// patience is how long a user tries to make a change.
const patience = 5 * time.Second

// runUser is a user at work.
func (w *watch) runUser(p *sim.Proc, ops []nemesis.Op) {
	client := controller.NewClient(p, w.cluster.servers)
	for _, op := range w.run.Due(p, ops) {
		operation := p.Op(change{op})
		request := w.users.beginRequest(p.ID(), change{op})
		err := client.Change(op.Key, p.Elapsed()+patience, change{op}.apply)
		w.users.checkResponse(request, err)
		if err != nil {
			operation.Info()
		} else {
			operation.OK(nil)
		}
	}
}

// change is an operation of the history.
type change struct{ nemesis.Op }

func (c change) String() string {
	text := c.Kind + " " + c.Key
	if c.Arg != "" {
		text += " to " + c.Arg
	}
	return text
}

// apply makes the change of what is desired; nil: the service is not.
func (c change) apply(now *controller.Service) *controller.Service {
	if c.Kind == "destroy" {
		return nil
	}
	next := controller.Service{Pets: pets[c.Key], Replicas: 1, Program: controller.Program{Name: "first"}}
	if now != nil {
		next = *now
	}
	if c.Kind == "scale" {
		next.Replicas, _ = strconv.Atoi(c.Arg) // fits has looked at it
	} else {
		next.Program = controller.Program{Name: c.Value, Broken: c.Kind == "break"}
	}
	return &next
}
