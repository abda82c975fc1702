package world

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

const unsupportedRequest = "unsupported request: " // and the service and the request

func (s *openedService) contactName() string { return "a program connects to " + s.spec.Name }

// runningService is a service in one run.
type runningService struct {
	*openedService
	*service.Instance
	countContact func()
}

// startServices adds the services' nodes. await registers a wait that follows all others.
func (w *World) startServices(r *harness.Run, await func(name string, p harness.Progress)) {
	for _, s := range w.services {
		instance := s.Start(&service.Run{Run: r, Nodes: s.ids, Await: await, Unsupported: func(request string) {
			r.Contents.Add(unsupportedRequest+s.spec.Name+": "+harness.Printable(excerpt(request)), 1)
		}})
		for range s.ids {
			r.World.Add(instance.Node)
		}
		stateOf(r).services = append(stateOf(r).services, runningService{s, instance, r.Situation(s.contactName())})
	}
}

// servicesOf leaves Run.State alone, since a world without services lets its user have that.
func servicesOf(r *harness.Run) []runningService {
	if state, ok := r.State.(*clientState); ok {
		return state.services
	}
	return nil
}

// findService returns the service that has a node, or nil.
func findService(r *harness.Run, id sim.NodeID) *runningService {
	all := servicesOf(r)
	if i := slices.IndexFunc(all, func(s runningService) bool { return slices.Contains(s.ids, id) }); i >= 0 {
		return &all[i]
	}
	return nil
}

// countServiceContact reports whether the peer to which a program has connected is a service's.
func countServiceContact(r *harness.Run, peer sim.NodeID) bool {
	s := findService(r, peer)
	if s != nil {
		s.countContact()
	}
	return s != nil
}

// instanceQuery is what service.Strike hands to the run's operator.
type instanceQuery interface {
	nemesis.Fault
	Resolve(find func(kind string) *service.Instance)
}

func resolveInstance(r *harness.Run, q instanceQuery, id sim.NodeID) {
	q.Resolve(func(kind string) *service.Instance {
		if s := findService(r, id); s != nil && findFaultOwner(kind) == s.kind.Name {
			return s.Instance
		}
		return nil
	})
}

// openWaits counts the waits of a run that are not done.
type openWaits int

func (n *openWaits) track(p harness.Progress) harness.Progress {
	*n++
	await := p.Await
	p.Await = func() (progress uint64, done bool) {
		if progress, done = await(); done {
			*n--
		}
		return progress, done
	}
	return p
}

// postpone keeps a wait's budget from running until the tracked waits, which have their own, are done.
func (n *openWaits) postpone(p harness.Progress) harness.Progress {
	await, looks := p.Await, uint64(0)
	p.Await = func() (progress uint64, done bool) {
		if *n > 0 {
			looks++
		} else {
			progress, done = await()
		}
		return looks + progress, done
	}
	return p
}

// extendWithServices adds the services' words, views and final checks to a scenario.
func (w *World) extendWithServices(scenario *harness.Scenario) {
	if len(w.services) == 0 {
		return
	}
	for _, s := range w.services {
		if s.Words != nil {
			all := cmp.Or(scenario.Words, &trace.Words{})
			scenario.Words = &trace.Words{
				Says: slices.Concat(all.Says, s.Words.Says), Roles: slices.Concat(all.Roles, s.Words.Roles),
				Logs: slices.Concat(all.Logs, s.Words.Logs), Background: slices.Concat(all.Background, s.Words.Background),
			}
		}
	}
	judge := scenario.Judge
	scenario.Judge = func(r *harness.Run) {
		if judge != nil {
			judge(r)
		}
		for _, s := range servicesOf(r) {
			if s.Judge != nil {
				s.Judge()
			}
		}
	}
	scenario.Views = func(r *harness.Run) (views []harness.View) {
		for _, s := range servicesOf(r) {
			if s.Views != nil {
				views = append(views, s.Views()...)
			}
		}
		return views
	}
}

func (w *World) reviewServices(t *harness.Tally, never []string) []harness.Remark {
	remarks := remarkOnCounts(t, unsupportedRequest, "unsupported requests",
		"programs sent requests that a service does not implement, and got the protocol's error for that")
	for _, s := range w.services {
		if slices.Contains(never, s.contactName()) {
			remarks = append(remarks, harness.Remark{Fails: true, Summary: s.spec.Name + " was never used",
				Detail: w.describeField(s.path()) + ": no program connected to the service; its host name is " + s.spec.Name})
		} else if s.Review != nil {
			remarks = append(remarks, s.Review(t)...)
		}
	}
	return remarks
}
