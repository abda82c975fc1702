package world

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/guest/world/internal/placeholders"
	"github.com/seedbed-sim/seedbed/harness"
	_ "github.com/seedbed-sim/seedbed/internal/services/kafka" // registers its kind
	_ "github.com/seedbed-sim/seedbed/internal/services/s3"    // registers its kind
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Service is simulated infrastructure that the programs use; see package service.
type Service struct {
	Name   string         `yaml:"-"`
	Kind   string         `yaml:"kind"` // empty means Name
	Faults GroupFaults    `yaml:"faults"`
	Config service.Config `yaml:"-"` // nil means the kind's defaults
}

// Services are in the order in which their nodes are numbered.
type Services []Service

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *Services) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, servicesForm())
	if err != nil {
		return err
	}
	for pair := range slices.Chunk(n.Content, 2) { // a map would lose the order
		s := Service{Name: pair[0].Value}
		if err := pair[1].Decode(&s); err != nil {
			return err
		}
		if kind, ok := s.findKind(); ok {
			s.Config = kind.NewConfig()
			if err := pair[1].Decode(s.Config); err != nil {
				return err
			}
		}
		*l = append(*l, s)
	}
	return nil
}

func (s Service) findKind() (service.Kind, bool) {
	for _, k := range service.Kinds() {
		if k.Name == cmp.Or(s.Kind, s.Name) {
			return k, true
		}
	}
	return service.Kind{}, false
}

// openedService is a service of a resolved world. Its nodes follow World.Nodes, and are not among them.
type openedService struct {
	service.Service
	spec Service
	kind service.Kind
	ids  []sim.NodeID
	err  error // of opening it; reported by Check
}

func (s *openedService) path() string { return "services." + s.spec.Name }

func (w *World) openService(spec Service) {
	s, first := &openedService{spec: spec}, w.countNodes()+1
	w.services = append(w.services, s)
	var known bool
	if s.kind, known = spec.findKind(); !known {
		s.err = fmt.Errorf("no kind of service %q is registered", cmp.Or(spec.Kind, spec.Name))
		return
	}
	if spec.Config == nil {
		spec.Config = s.kind.NewConfig()
	}
	opened, err := spec.Config.Open(spec.Name)
	if s.err = err; err == nil {
		s.Service = *opened
	}
	w.Faults.Time, w.Recovery = cmp.Or(w.Faults.Time, s.FaultTime), cmp.Or(w.Recovery, s.Recovery)
	for i := range s.Nodes {
		s.ids = append(s.ids, sim.NodeID(first+i))
	}
}

// countNodes is the size of the plans' cluster.
func (w *World) countNodes() int {
	n := len(w.Nodes)
	for _, s := range w.services {
		n += len(s.ids)
	}
	return n
}

func (w *World) checkServices() error {
	taken := names(w.Nodes, func(n Node) string { return n.Name })
	taken = append(taken, names(w.groups, func(g *Group) string { return g.Name })...)
	taken = append(append(taken, builtinPlaceholders...), clientName, "workload", "localhost")
	for _, s := range w.services {
		if err := w.checkService(s); err != nil {
			return err
		}
		own := slices.Concat([]string{s.spec.Name}, s.Nodes)
		for _, name := range own {
			if slices.ContainsFunc(taken, func(other string) bool { return strings.EqualFold(name, other) }) {
				return w.errorAt(s.path(), "the host name %s is taken; rename the node or group, or the service: shared: {kind: %s}",
					name, s.kind.Name)
			}
		}
		taken = append(taken, own...)
	}
	return nil
}

func (w *World) checkService(s *openedService) error {
	switch field, inField := errors.AsType[*service.FieldError](s.err); {
	case inField:
		return w.errorAt(s.path()+"."+field.Path, "%s", field.Text)
	case s.err != nil:
		return w.errorAt(s.path(), "%v", s.err)
	case !hostName.MatchString(s.spec.Name):
		return w.errorAt(s.path(), "%q is not a host name, which has letters, digits and hyphens; for example: %s", s.spec.Name, s.kind.Name)
	case w.Maelstrom.Workload != "":
		return w.errorAt(s.path(), "a Maelstrom workload brings its own services; remove either services or maelstrom")
	case w.countNodes() > mostNodes:
		return w.errorAt(s.path(), "there are %d nodes in all, and may be %d at most", w.countNodes(), mostNodes)
	}
	if err := w.checkGroupFaults(&Group{Faults: s.spec.Faults, path: s.path() + "."}); err != nil {
		return err
	}
	for _, kind := range slices.Concat(s.spec.Faults.With, s.spec.Faults.Only) {
		if !s.canSuffer(kind) {
			return w.errorAt(s.path()+".faults", "%s never strikes a service of the kind %s; remove it", kind, s.kind.Name)
		}
	}
	return nil
}

// findFaultOwner returns the kind of service that has a kind of faults as its own, or the empty string.
func findFaultOwner(kind string) string {
	for _, k := range service.Kinds() {
		if slices.ContainsFunc(k.Faults, func(f nemesis.FaultKind) bool { return f.Kind == kind }) {
			return k.Name
		}
	}
	return ""
}

// checkFaultOwner refuses a service's own fault where it would strike nothing.
func (w *World) checkFaultOwner(path, kind string) error {
	switch owner := findFaultOwner(kind); {
	case owner == "":
	case !slices.ContainsFunc(w.services, func(s *openedService) bool { return s.kind.Name == owner }):
		return w.errorAt(path, "%s needs a service of the kind %s; for example: services: {%[2]s: {}}", kind, owner)
	case !strings.HasPrefix(path, "faults.") && !strings.HasPrefix(path, "services."):
		return w.errorAt(path, "%s strikes a service, not a program; list it in the top-level faults, or in those of the service", kind)
	}
	return nil
}

func (s *openedService) canSuffer(kind string) bool {
	if owner := findFaultOwner(kind); owner != "" {
		return owner == s.kind.Name
	}
	return kind != "stop" && kind != "kill" && (s.Suffers == nil || s.Suffers(kind))
}

// addServiceFaults adds the services' default faults, with their facts and roles.
func (w *World) addServiceFaults(space *nemesis.Space) {
	for _, s := range w.services {
		for _, k := range s.kind.Faults {
			if k.Count.Max > 0 && !slices.Contains(w.Faults.Without, k.Kind) {
				space.Faults = append(space.Faults, k)
			}
		}
		space.Facts, space.Roles = append(space.Facts, s.Facts...), append(space.Roles, s.Roles...)
	}
}

// faultGroup is the service in a space with all these kinds, of which common are the world's.
func (s *openedService) faultGroup(all, common []string) nemesis.Group {
	strikes := func(kind string) bool { return s.canSuffer(kind) && s.spec.Faults.allows(kind, common) }
	return nemesis.Group{Name: s.spec.Name, Nodes: s.ids, Tolerates: s.Tolerates, Exempt: slices.DeleteFunc(slices.Clone(all), strikes)}
}

// withServiceEnv returns a program's variables, with those of the services as defaults.
func (w *World) withServiceEnv(env map[string]string) map[string]string {
	for _, s := range w.services {
		env = merged(s.Env, env)
	}
	return env
}

// listServiceNodes returns the items of the placeholder {name:template}, or nil if there is no such service.
func (w *World) listServiceNodes(name string) (items []placeholders.Scope) {
	for _, s := range w.services {
		for i := 0; s.spec.Name == name && i < len(s.ids); i++ {
			values := map[string]string{"name": s.Nodes[i], "address": guest.Address(s.ids[i]), "index": strconv.Itoa(i + 1)}
			items = append(items, placeholders.Scope{
				Value: func(name string) (string, bool) { return values[name], values[name] != "" },
				List:  func(string) ([]placeholders.Scope, bool) { return nil, false },
			})
		}
	}
	return items
}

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

func (w *World) stateServiceEvidence() (list []harness.Evidence) {
	for _, s := range w.services {
		list = append(list, harness.Evidence{
			Point: s.contactName(), Summary: s.spec.Name + " was never used",
			Detail: w.describeField(s.path()) + ": no program connected to the service; its host name is " + s.spec.Name,
		})
		for _, e := range s.Evidence {
			e.Given = cmp.Or(e.Given, s.contactName())
			list = append(list, e)
		}
	}
	return list
}

func (w *World) reviewServices(t *harness.Tally) []harness.Remark {
	remarks := remarkOnCounts(t, unsupportedRequest, "unsupported requests",
		"programs sent requests that a service does not implement, and got the protocol's error for that")
	for _, s := range w.services {
		unused := t.Valid > 0 && slices.Contains(t.Uncovered(), s.contactName())
		if s.Review != nil && !unused {
			remarks = append(remarks, s.Review(t)...)
		}
	}
	return remarks
}
