package cluster

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster/netfault"
	"github.com/seedbed-sim/seedbed/guest/world/internal/placeholders"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Service is simulated infrastructure that the programs use. Its nodes follow Cluster.Nodes, and are not among them.
type Service struct {
	service.Service
	Name   string
	Kind   service.Kind
	Faults GroupFaults
	IDs    []sim.NodeID

	// A service with real servers has these too. The servers are among Cluster.Nodes.
	Deployment *realserver.Deployment
	Groups     []*Group
}

// Field is the service's path in the spec.
func (s *Service) Field() string { return "services." + s.Name }

// FindFaultOwner returns the kind of service that has a kind of faults as its own, or the empty string.
func FindFaultOwner(kind string) string {
	for _, k := range service.Kinds() {
		if slices.ContainsFunc(k.Faults, func(f nemesis.FaultKind) bool { return f.Kind == kind }) {
			return k.Name
		}
	}
	return ""
}

// CanSuffer reports whether a kind of fault has an effect on the service.
func (s *Service) CanSuffer(kind string) bool {
	if owner := FindFaultOwner(kind); owner != "" {
		return owner == s.Kind.Name && !s.LacksReplicasFor(kind)
	}
	if base := baseKinds[kind]; base != "" {
		return kind != netfault.DNSKind && s.CanSuffer(base) // a service looks up no names
	}
	return kind != "stop" && kind != "kill" && kind != killProcessKind && (s.Suffers == nil || s.Suffers(kind))
}

// addServiceFaults adds the services' default faults, with their facts and roles.
func (c *Cluster) addServiceFaults(space *nemesis.Space) {
	for _, s := range c.Services {
		for _, k := range s.Kind.Faults {
			if k.Count.Max > 0 && s.CanSuffer(k.Kind) && !slices.Contains(c.Faults.Without, k.Kind) {
				space.Faults = append(space.Faults, k)
			}
		}
		space.Facts, space.Roles = append(space.Facts, s.Facts...), append(space.Roles, s.Roles...)
	}
}

// faultGroup is the service in a space with all these kinds, of which common are the cluster's.
func (s *Service) faultGroup(all, common []string) nemesis.Group {
	strikes := func(kind string) bool { return s.CanSuffer(kind) && s.Faults.allows(kind, common) }
	return nemesis.Group{Name: s.Name, Nodes: s.IDs, Tolerates: s.Tolerates, Exempt: slices.DeleteFunc(slices.Clone(all), strikes)}
}

// listServiceNodes returns the items of the placeholder {name:template}, or nil if there is no such service.
func (c *Cluster) listServiceNodes(name string, addresses *inet.Addresses) (items []placeholders.Scope) {
	for _, s := range c.Services {
		for i := 0; s.Name == name && i < len(s.IDs); i++ {
			values := map[string]string{"name": s.Nodes[i], "address": addresses.Current(s.IDs[i], true).Format4(), "index": strconv.Itoa(i + 1)}
			items = append(items, placeholders.Scope{
				Value: func(name string) (string, bool) { return values[name], values[name] != "" },
				List:  func(string) ([]placeholders.Scope, bool) { return nil, false },
			})
		}
	}
	return items
}

const unsupportedRequest = "unsupported request: " // and the service and the request

func (s *Service) contactName() string { return "a program connects to " + s.Name }

// runningService is a service in one run.
type runningService struct {
	*Service
	*service.Instance
	countContact func()
}

// startServices adds the services' nodes. await registers a wait that follows all others.
func (r *Run) startServices(await func(name string, p harness.Progress)) {
	for _, s := range r.cluster.Services {
		stateOf(r.Run).ErrorAt = r.cluster.ErrorAt
		run := &service.Run{Run: r.Run, Nodes: s.IDs, Aliases: s.Aliases, StartTime: r.cluster.Machine.StartTime, Await: await}
		run.Unsupported = func(request string) {
			line := unsupportedRequest + s.Name + ": " + harness.Printable(symptom.Excerpt(request))
			r.Contents.Add(line, 1)
			r.AddHint(line)
		}
		instance := r.startService(s, run)
		for range s.IDs {
			r.World.Add(instance.Node)
		}
		stateOf(r.Run).services = append(stateOf(r.Run).services, runningService{s, instance, r.Situation(s.contactName())})
	}
}

// servicesOf leaves Run.State alone, since a cluster without services lets its user have that.
func servicesOf(r *harness.Run) []runningService {
	if state, ok := r.State.(*runState); ok {
		return state.services
	}
	return nil
}

// findService returns the service that has a node, or nil.
func findService(r *harness.Run, id sim.NodeID) *runningService {
	all := servicesOf(r)
	if i := slices.IndexFunc(all, func(s runningService) bool { return s.hasNode(id) }); i >= 0 {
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
		if s := findService(r, id); s != nil && FindFaultOwner(kind) == s.Kind.Name {
			return s.Instance
		}
		return nil
	})
}

// extendWithServices adds the services' words, views and final checks to a scenario.
func (c *Cluster) extendWithServices(scenario *harness.Scenario) {
	if len(c.Services) == 0 {
		return
	}
	for _, s := range c.Services {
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

func (c *Cluster) stateServiceEvidence() (list []harness.Evidence) {
	for _, s := range c.Services {
		list = append(list, harness.Evidence{
			Point: s.contactName(), Summary: s.Name + " was never used",
			Detail: c.DescribeField(s.Field()) + ": no program connected to the service; its host name is " + s.Name,
		})
		for _, e := range s.Evidence {
			e.Given = cmp.Or(e.Given, s.contactName())
			list = append(list, e)
		}
	}
	return list
}

func (c *Cluster) reviewServices(t *harness.Tally) []harness.Remark {
	remarks := remarkOnCounts(t, unsupportedRequest, "unsupported requests",
		"programs sent requests that a service does not implement, and got the protocol's error for that")
	for _, s := range c.Services {
		unused := t.Valid > 0 && slices.Contains(t.Uncovered(), s.contactName())
		if s.Review != nil && !unused {
			remarks = append(remarks, s.Review(t)...)
		}
	}
	return remarks
}
