package group

import (
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Service is a service on a replicated log, with any operations. Its members get each as a *replicated.Request, and answer with a
// *replicated.Response: see replicated.NewServer.
type Service struct {
	Protocol
	// Op is what a client asks for, for an operation of the plan.
	Op func(op nemesis.Op) replicated.Op
	// Tail is the operation of a client in this second of the quiet tail, from 0 on; ops are those that it had in the plan. It may be
	// nil: then a client does these again, one each second.
	Tail func(client, second int, ops []nemesis.Op) nemesis.Op
}

// Scenario is the scenario of a service. What its clients see is not judged yet: that takes a Linear and a Form.
func (s Service) Scenario(name, doc string, kinds ...nemesis.OpKind) *harness.Scenario {
	return &harness.Scenario{
		Name:  name,
		Words: serviceWords,
		Doc:   doc,
		Space: s.pruneTriggers(Space(name, kinds...)).OnAnyDisk(),
		Tail:  10 * time.Second,
		Build: s.Build,
		Judge: sawInfo,
		Fits:  s.validatePlan,
		Facts: s.filterFacts(memberFacts, serviceFacts),
		Floors: defaultFloors(harness.Floor{Count: "operations", Least: 100}, harness.Floor{Count: "ok", Least: 60},
			harness.Floor{Count: "clients", Least: 3}, harness.Floor{Count: "crashes with unsynced data", Least: 3}),
	}
}

// Build adds the service and its clients to a run, and demands what each service owes once faults are over. It fits
// harness.Scenario.
func (s Service) Build(r *harness.Run) {
	WatchElections(r)
	g, idle := s.Add(r)
	g.FollowOne()
	g.Answer(idle)
	g.ShareLog()
}

// Add adds the service and its clients. idle reports that no client has an operation left.
func (s Service) Add(r *harness.Run) (g *Group, idle func() bool) {
	if s.Op == nil {
		panic("group: a Service needs an Op")
	}
	g = New(r, s.Protocol)
	r.AddClients(func(client int, ops []nemesis.Op) sim.Node {
		calls := collect.Map(ops, func(o nemesis.Op) replicated.Call { return replicated.Call{At: o.At, Op: s.Op(o)} })
		for i, o := range s.tailOps(r.Scenario.Tail, client, ops) {
			calls = append(calls, replicated.Call{At: r.Plan.Duration + time.Duration(i)*time.Second, Op: s.Op(o)})
		}
		return replicated.NewClient(replicated.ClientConfig{
			Servers: r.Servers(), Calls: calls,
			Retry: g.limits.Retry, Backoff: g.limits.Backoff, Deadline: g.limits.Patience,
			Patient: r.Plan.Duration, // then it is for Liveness to say what takes too long
		})
	})
	s.addBeside(r, g.limits)
	return g, func() bool {
		for i := range r.Plan.Clients {
			if !r.World.Node(r.Plan.ClientNode(i + 1)).(*replicated.Client).Done() {
				return false
			}
		}
		return true
	}
}

func (p Protocol) addBeside(r *harness.Run, l Limits) {
	if p.Beside != nil {
		r.AddBystander(func(sim.NodeID) sim.Node { return p.Beside(Draw(r, l)) })
	}
}

// tailOps are the operations of a client once everything is healed, one each second but for the last three: most runs can end with
// their tail then.
func (s Service) tailOps(lasts time.Duration, client int, ops []nemesis.Op) (list []nemesis.Op) {
	for i := range int(lasts/time.Second) - 3 {
		if s.Tail != nil {
			list = append(list, s.Tail(client, i, ops))
		} else if len(ops) > 0 {
			list = append(list, ops[i%len(ops)])
		}
	}
	return list
}

// Election is a scenario of members without clients: there is at most one leader per term, and one at last.
func Election(name, doc string, p Protocol) *harness.Scenario {
	return &harness.Scenario{
		Name:  name,
		Words: serviceWords,
		Doc:   doc,
		Space: p.pruneTriggers(electionSpace(name)),
		Tail:  10 * time.Second,
		Build: func(r *harness.Run) {
			WatchElections(r)
			g := New(r, p)
			p.addBeside(r, g.limits)
			g.FollowOne()
			g.ShareLog()
		},
		Fits:   p.validatePlan,
		Facts:  p.filterFacts(memberFacts),
		Floors: defaultFloors(),
	}
}

// sawInfo tells whether a client was left without an answer.
func sawInfo(r *harness.Run) {
	info := r.Checks.Sometimes("a client saw info")
	for _, op := range r.World.History() {
		info.HoldIf(op.Outcome == sim.Info)
	}
}
