package durable

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/durable"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Service is a scenario of any handlers. Clients invoke them while workers and logs fail, and what partitions and workers state is
// checked: see models/durable/README.md.
type Service struct {
	// Handlers are those of a run. outside has the ids of the systems in Outside.
	Handlers func(outside []sim.NodeID) durable.Handlers
	// Outside are systems that side effects reach, such as durable.Service makes. No fault strikes them.
	Outside []func() sim.Node
	// Invoke is what a client asks for, for an operation of the plan. It may leave out the Key: then each operation has one of its own.
	Invoke func(op nemesis.Op) Invocation
	// Check begins to check a run. What it returns is told of each step that counts, once; of a Set, old is the value that it
	// replaces. Nil: there is nothing to check but what is checked of all handlers.
	Check func(r *harness.Run) func(f *durable.Journaled, handler, old string)
}

// Invocation is a client's operation: it has a handler of an object run. Key is the idempotency key.
type Invocation struct{ Object, Key, Handler, Input string }

func (i Invocation) String() string {
	return fmt.Sprintf("%s(%s) of %s with key %s", i.Handler, i.Input, i.Object, i.Key)
}

// Scenario is the scenario of a service.
func (s Service) Scenario(name, doc string, kinds ...nemesis.OpKind) *harness.Scenario {
	return newScenario(name, doc, s.Build, kinds...)
}

// Build adds the service and its clients to a run. It fits harness.Scenario.
func (s Service) Build(r *harness.Run) {
	y := newSystem(r)
	y.addServers(s.Handlers(y.externalIDs(len(s.Outside))))
	if s.Check != nil {
		y.journals.counted = s.Check(r)
	}
	y.addClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		c := durable.NewClient(p, y.cluster)
		ask := func(op nemesis.Op, key string) {
			i := s.Invoke(op)
			if i.Key == "" {
				i.Key = key
			}
			y.runInvocation(p, c, i)
		}
		for i, op := range r.Due(p, ops) {
			ask(op, fmt.Sprintf("c%d-%d", number, i))
		}
		for i := range r.TailSeconds(p) {
			if len(ops) > 0 {
				ask(ops[i%len(ops)], fmt.Sprintf("c%d-tail%d", number, i))
			}
		}
	}, s.Outside...)
}

func newScenario(name, doc string, build func(r *harness.Run), kinds ...nemesis.OpKind) *harness.Scenario {
	return &harness.Scenario{
		Name: name, Doc: doc, Words: words, Space: newSpace(name, kinds...), Tail: 8 * time.Second,
		Build: build,
		Facts: []string{"Invoked", "Outdated", "Replayed", "StepRefused"},
		Fits: func(p nemesis.Plan) error {
			if p.Nodes < 3 {
				return fmt.Errorf("nodes: a partition and two workers need 3 nodes, not %d", p.Nodes)
			}
			return nil
		},
		Floors: []harness.Floor{
			{Count: "operations", Least: 60}, {Count: "ok", Least: 40}, {Count: "clients", Least: 3}, {Count: "steps journaled", Least: 300},
			{Count: "crashes", Least: 3}, {Count: "planned pause", Least: 1}, {Count: "virtual ms", Least: 30_000},
		},
	}
}

// system is a run of partitions, workers, clients, and what is outside.
type system struct {
	layout
	run      *harness.Run
	journals *journals
	results  map[string]string // by invocation: what clients were told
	one      *checkers.Property
	definite *checkers.Property
}

func newSystem(r *harness.Run) *system {
	y := &system{
		layout: layoutOf(r.Plan), run: r, results: map[string]string{},
		one:      r.Checks.Always("a key has one result"),
		definite: r.Checks.Always("what cannot be done is refused for good"),
	}
	// Only clients that repeat a key, or make a mistake, produce cases, and those of a Service need not.
	y.one.Waive()
	y.definite.Waive()
	return y
}

// externalIDs are the ids of so many systems that no fault strikes. They come behind the clients.
func (y *system) externalIDs(systems int) (ids []sim.NodeID) { return externalIDs(y.run.Plan, systems) }

// addServers adds partitions and workers.
func (y *system) addServers(handlers durable.Handlers) {
	y.journals = watchJournals(y.run, len(y.cluster.Hosts), handlers)
	y.addNodes(y.run, handlers)
	monitor.WatchHalts(y.run, func(f sim.Fact) bool { return monitor.Is[replicated.Stopped](f) || monitor.Is[sharedlog.Stopped](f) })
}

// addClients adds the clients, and the systems outside, and demands that all comes to an end once faults are over.
func (y *system) addClients(client func(p *sim.Proc, number int, ops []nemesis.Op), outside ...func() sim.Node) {
	idle := y.run.SpawnClients(client)
	for _, node := range outside {
		y.run.World.Add(func(sim.NodeID) sim.Node { return node() })
	}
	y.watchSnapshots()
	tail := y.run.TailOps(idle)
	tail.Budget = y.budget
	y.run.Liveness("operations in the quiet tail succeed", tail)
	y.run.Liveness("all invocations end", harness.Progress{
		Budget: y.budget,
		Await: func() (progress uint64, done bool) {
			open := len(y.openInvocations(y.run))
			return 1<<32 - uint64(open), open == 0
		},
		Waiting: func() string { return "these have not finished: " + strings.Join(y.openInvocations(y.run), ", ") },
	}.After(tail))
}

// runInvocation carries out an invocation, and reports whether it has a result. All who ask with one key must be told the same.
func (y *system) runInvocation(p *sim.Proc, c *durable.Client, i Invocation) bool {
	operation := p.Op(i)
	result, err := c.Invoke(p, i.Object, i.Key, i.Handler, i.Input)
	var failure durable.Failure
	switch {
	case errors.As(err, &failure) && failure != durable.UnknownHandler: // that is a result, too
		result = "failed: " + failure.Error()
	case err != nil:
		operation.Info()
		if !errors.Is(err, durable.ErrUnsure) {
			y.definite.Violatef("%s: %v", i, err)
		}
		return false
	}
	operation.OK(result)
	y.journals.checkResult(i, result)
	id := durable.InvocationID(i.Object, i.Key)
	if before, known := y.results[id]; known {
		y.one.Check(before == result, func() string { return fmt.Sprintf("%s is %s, but was %s", id, result, before) })
	}
	y.results[id] = result
	return true
}
