package world

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

var sessionScopes = []string{"node", "client"}

// UnmarshalYAML implements yaml.Unmarshaler. It accepts lists for the fields that are a string or a map in Go.
func (c *Clients) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, clientsForm())
	if err != nil {
		return err
	}
	plain, named := *n, []string(nil)
	plain.Content = nil
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0], pair[1]
		items := collect.Map(value.Content, func(item *yaml.Node) string { return item.Value })
		switch isList := value.Kind == yaml.SequenceNode; {
		case isList && key.Value == "operations":
			named = items
			continue
		case isList && (key.Value == "model" || key.Value == "consistency"):
			value = &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: strings.Join(items, ",")}
		}
		plain.Content = append(plain.Content, key, value)
	}
	type fields Clients // has no UnmarshalYAML
	if err := plain.Decode((*fields)(c)); err != nil {
		return err
	}
	if len(named) > 0 {
		c.Operations = map[string]Request{}
	}
	for _, name := range named {
		c.Operations[name] = Request{}
	}
	return nil
}

func (c Clients) runWorkload() bool { return c.Program != "" || len(c.Operations) > 0 }

func (c Clients) timeout() time.Duration { return cmp.Or(c.Timeout, 5*time.Second) }

func (c Clients) choices() workload.Choices {
	split := func(list string) []string {
		return strings.FieldsFunc(list, func(c rune) bool { return c == ',' || c == ' ' })
	}
	return workload.Choices{Models: split(c.Model), Operations: slices.Sorted(maps.Keys(c.Operations)), Levels: split(c.Consistency)}
}

// selection returns the workloads of clients that have passed World.Check.
func (c Clients) selection() workload.Selection {
	s, _ := workload.Select(c.choices())
	return s
}

func (w *World) checkClients() error {
	c := w.Clients
	selection, err := workload.Select(c.choices())
	if wrong, ok := errors.AsType[*workload.ChoiceError](err); ok {
		at := "clients." + wrong.Field
		return w.errorAt(at+w.fieldIfNamed(at, wrong), "%s", wrong.Text)
	}
	if c.Lease != 0 && !slices.ContainsFunc(selection, func(s *workload.Selected) bool { return s.Workload == workload.Lock }) {
		return w.errorAt("clients.lease", "only the model lock has leases; add model: lock, or remove this")
	}
	if err := cmp.Or(w.checkChoice("clients.sessions", c.Sessions, sessionScopes), w.checkServerGroup()); err != nil {
		return err
	}
	if c.Program != "" {
		return w.checkClientProgram()
	}
	return w.checkHTTPClients(selection)
}

func (w *World) checkServerGroup() error {
	name, known := w.Clients.Group, names(w.Groups, func(g Group) string { return g.Name })
	switch {
	case name == "" && (len(known) <= 1 || !w.Clients.runWorkload()), slices.Contains(known, name):
		return nil
	case len(known) == 0:
		return w.errorAt("clients.group", "the spec has no groups; remove this")
	case name == "":
		return w.errorAt("clients.group", "missing; name the group that clients ask, one of: %s", strings.Join(known, ", "))
	}
	return w.checkChoice("clients.group", name, known)
}

// fieldIfNamed returns the suffix of the path of a wrong operation, unless operations are a list.
func (w *World) fieldIfNamed(at string, wrong *workload.ChoiceError) string {
	if wrong.Field != "operations" || w.lines[at+"[0]"] != 0 {
		return ""
	}
	return "." + wrong.Name
}

// addOperations adds the clients' operations to a space.
func (c Clients) addOperations(s *nemesis.Space) {
	switch {
	case c.runWorkload():
		c.scaleLoad(s)
		s.Writes, s.Stores = c.selection().WriteKinds()
		if s.OpKinds = c.selection().OpKinds(); c.Program == "" && !c.hasKeys() {
			s.Keys = s.Keys[:1]
		}
		if !slices.ContainsFunc(s.OpKinds, func(k nemesis.OpKind) bool { return k.Key }) {
			s.Keys = nil
		}
	case c.Body == nil:
		s.Clients, s.Ops = nemesis.Range[int]{}, nemesis.Range[int]{}
	}
}

// mostKeys is the number of letters: keys are a, b, c and so on.
const mostKeys = 26

func (c Clients) scaleLoad(s *nemesis.Space) {
	if c.Count > 0 {
		s.Clients = nemesis.Range[int]{Min: c.Count, Max: c.Count}
	}
	if c.Rate > 0 {
		ops := max(1, int(time.Duration(c.Rate)*(s.Duration.Max-s.Calm)/time.Second))
		s.Ops = nemesis.Range[int]{Min: ops, Max: ops}
	}
	if c.Keys > 0 {
		s.Keys = strings.Split("abcdefghijklmnopqrstuvwxyz"[:min(c.Keys, mostKeys)], "")
	}
}

// clientState is the Run.State of a world with services, a client program, or a workload that prints its history.
type clientState struct {
	machine  *clientMachine // nil without a client program
	printed  printedHistory
	services []runningService
}

func stateOf(r *harness.Run) *clientState {
	state, ok := r.State.(*clientState)
	if !ok {
		state = &clientState{}
		r.State = state
	}
	return state
}

// addClients adds the plan's clients, and returns the wait until all are served. program is nil for HTTP.
func (w *World) addClients(ro *roster, program *openedProgram, contact func(a, b sim.NodeID)) harness.Progress {
	r, servers := ro.run, w.findGroup(w.Clients.Group)
	limits := w.withDeadline(r.Plan, harness.Progress{})
	healthy := func() []sim.NodeID { return ro.core(servers) }
	config := workload.Config{
		Workloads: w.Clients.selection(),
		Servers:   func() []sim.NodeID { return ro.members(servers) }, Healthy: healthy,
		Grace: limits.Grace, Recovery: limits.Budget, Lease: w.Clients.Lease, Roaming: w.Clients.Sessions == "client",
		Rewrite: true, Restarts: ro.listRestarts, SingleServer: len(w.servers()) == 1,
		Connect: func(p *sim.Proc, _ int) workload.Transport {
			return &httpTransport{Client: tcp.NewClient(p), world: w, run: r, contact: contact, healthy: healthy}
		},
		Malformed: func(request *workload.Request, err error) {
			r.Abort(w.errorAt("clients", "the result of %v %v", request, err))
		},
	}
	if program != nil {
		config.Connect = func(p *sim.Proc, _ int) workload.Transport { return &programTransport{p, stateOf(r).machine} }
	}
	clients := workload.Start(r, config)
	if program != nil && len(w.Clients.Faults) == 0 {
		w.addClientMachine(r, program)
	}
	return harness.Progress{Await: clients.Await, Waiting: func() string { return w.describeUnserved(r, clients) }}
}

// describeUnserved lists the latest response of each node to a client that is not served.
func (w *World) describeUnserved(r *harness.Run, clients *workload.Clients) string {
	number, request, responses := clients.Unserved()
	var list, symptoms []string
	for _, response := range responses {
		list = append(list, fmt.Sprintf("%s: %s%s", r.Name(response.Node), excerpt(response.Text), w.describeOtherPorts(r, response.Node)))
		if slices.Contains(clients.Healthy(), response.Node) {
			symptoms = append(symptoms, symptomOf(response.Text))
		}
	}
	slices.Sort(symptoms) // which node the client tried last is chance
	r.Diagnose(harness.Diagnosis{Symptom: strings.Join(slices.Compact(symptoms), " | ")})
	return fmt.Sprintf("c%d is not served: %s; its %s does not succeed", number, cmp.Or(strings.Join(list, "; "), "it has no response yet"), request)
}

// describeOtherPorts points to a wrong port in the spec: the program listens, but elsewhere.
func (w *World) describeOtherPorts(r *harness.Run, id sim.NodeID) string {
	node, ok := r.World.Node(id).(sim.Inspector)
	if !ok || w.Clients.Program != "" {
		return ""
	}
	state, _ := node.Inspect().(guest.State)
	if len(state.Listens) == 0 || slices.Contains(state.Listens, w.Clients.Port) {
		return ""
	}
	return fmt.Sprintf(" (clients.port is %d, and it listens on %s)", w.Clients.Port, strings.Trim(fmt.Sprint(state.Listens), "[]"))
}

// excerpt is the beginning of a body, on one line.
func excerpt(body string) string {
	const most = 200
	if body = strings.Join(strings.Fields(body), " "); len(body) > most {
		body = strings.ToValidUTF8(body[:most], "") + "…"
	}
	return harness.Printable(body)
}

// Client is one that is written in Go, for tests: see Clients.Body. It speaks TCP, and HTTP by Do, and waits by the methods of its
// tcp.Client.
type Client struct {
	*tcp.Client
	Proc   *sim.Proc    // whose Op makes an operation of the history
	Run    *harness.Run // whose Servers are the world's nodes, and whose QuietFrom is when all faults are over
	Number int
	Ops    []nemesis.Op // that the plan has for it, in order of time
}

// addClientBodies adds clients that run Clients.Body, and returns the wait until all have returned.
func (w *World) addClientBodies(r *harness.Run) harness.Progress {
	served := 0
	r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		c := &Client{Client: tcp.NewClient(p), Proc: p, Run: r, Number: number, Ops: ops}
		start, complete := r.SetupTime()
		for ; !complete; start, complete = r.SetupTime() {
			c.Sleep(harness.LookEvery)
		}
		for i := range ops {
			ops[i].At += start
		}
		w.Clients.Body(c)
		served++
	})
	return harness.Progress{
		Await:   func() (uint64, bool) { return uint64(served), served == r.Plan.Clients },
		Waiting: func() string { return fmt.Sprintf("%d of %d clients are served", served, r.Plan.Clients) },
	}
}
