package world

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/sim"
)

// The clients of a plan are nodes of their own, whatever the transport. With a client program, they send each attempt to one more
// machine over a link without delay or loss. There it reaches sdk.Serve on standard input, and the response returns by guest.AssertFile.

// responseKey names the record that sdk.Serve writes.
const responseKey = "seedbed_response"

// clientName is the host name of the client program's machine.
const clientName = "client"

func (w *World) checkClientProgram() error {
	c := w.Clients
	for _, unused := range []struct {
		field string
		set   bool
	}{{"port", c.Port != 0}, {"refused", c.Refused != nil}, {"absent", c.Absent != nil}} {
		if unused.set {
			return w.errorAt("clients."+unused.field, "this is for HTTP clients, and a client program makes its own requests; remove one of them")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Operations)) {
		if c.Operations[name].Method != "" {
			return w.errorAt("clients.operations."+name, "a client program makes its own requests; list only names, for example: operations: [get, put]")
		}
	}
	for i, kind := range c.Faults {
		if err := w.checkAddedFaultKind(fmt.Sprintf("clients.faults[%d]", i), kind); err != nil && !c.hasAllFaults() {
			return err
		}
	}
	isTaken := func(n Node) bool {
		return n.group.configure == nil && (n.Name == clientName || n.group.Name == clientName)
	}
	if slices.ContainsFunc(w.Nodes, isTaken) {
		return w.errorAt("clients.program", "it runs on a machine named %s, and a node or group has that name; rename that", clientName)
	}
	return nil
}

func (c Clients) hasAllFaults() bool { return slices.Equal(c.Faults, Words{"all"}) }

// clientGroup makes the program's machine a node of the plan, so that faults can strike it.
func (w *World) clientGroup() Group {
	g := Group{
		Name: clientName, Program: w.Clients.Program, Nodes: Nodes{{Name: clientName}}, IndependentNodes: true, Tolerates: "0", path: "clients.",
		configure: func(r *harness.Run, o *guest.Options) {
			resolved := w.resolve()
			resolved.connectClientProgram(r, sim.NodeID(len(resolved.Nodes)), o)
		},
	}
	if w.Module != "" {
		g.Module = "." // the client is relative to the spec, with or without faults
	}
	g.runsClient = true
	if !w.Clients.hasAllFaults() {
		g.Faults.Only = w.Clients.Faults
	}
	return g
}

// openClient returns nil if the clients have no program. versions are those of all nodes.
func (w *World) openClient(ctx context.Context, versions [][]*executable, inputs digest, progress io.Writer) (opened *openedProgram, err error) {
	switch c := w.Clients; {
	case c.Program == "":
		return nil, nil
	case len(c.Faults) > 0:
		opened = versions[len(versions)-1][0].openedProgram
	default:
		g, v := &Group{Tags: w.Tags, Ldflags: w.Ldflags, runsClient: true}, Version{Program: c.Program, path: "clients.program"}
		if opened, err = w.openVersion(ctx, g, v, inputs, progress); err != nil {
			return nil, err
		}
	}
	if !opened.Mentions(responseKey) {
		return nil, w.errorAt("clients.program", "%s does not call Serve of github.com/seedbed-sim/seedbed/sdk; "+
			"a program that checks its own results belongs under workload", w.Clients.Program)
	}
	return opened, nil
}

// Messages between a client and the client program. Their JSON is the protocol of sdk.Serve.
type (
	attemptRequest struct {
		workload.Request
		ID      int           `json:"id"`
		Node    string        `json:"node"`
		Timeout time.Duration `json:"timeout"`
	}
	attemptResponse struct {
		workload.Result
		ID      int    `json:"id"`
		Outcome string `json:"outcome"`
		Error   string `json:"error"`
	}
)

func (r *attemptRequest) String() string { return r.Request.String() + " at " + r.Node }

func (r *attemptResponse) String() string {
	if r.Error != "" {
		return r.Outcome + ": " + excerpt(r.Error)
	}
	return r.Outcome
}

// clientMachine runs the client program in one run.
type clientMachine struct {
	world   *World
	run     *harness.Run
	id      sim.NodeID
	senders []sim.NodeID // of each attempt, by its ID
}

// connectClientProgram sets the options of the machine that runs the program. They have Assert already.
func (w *World) connectClientProgram(r *harness.Run, id sim.NodeID, o *guest.Options) {
	m := &clientMachine{world: w, run: r, id: id}
	stateOf(r).machine = m
	// The placeholders are those of a server, such as {members:…} and the settings.
	scope := w.scopeOf(launch{id: w.findGroup(w.Clients.Group).founders[0], settings: r.Plan.Settings})
	o.Args = append([]string{programName(w.Clients.Program)}, names(w.Clients.Args, scope.Expand)...)
	o.Env = slices.DeleteFunc(slices.Clone(o.Env), func(v string) bool { return !strings.HasSuffix(v, "="+guest.AssertFile) })
	env := w.withServiceEnv(w.Clients.Env)
	for _, name := range slices.Sorted(maps.Keys(env)) {
		o.Env = append(o.Env, name+"="+scope.Expand(env[name]))
	}
	countContact := r.Situation(clientConnects)
	o.Contact = func(peer sim.NodeID) {
		countContact()
		countServiceContact(r, peer)
	}
	o.Console, o.PrintStdout, o.Again = func() guest.Console { return &requestInput{} }, true, 0
	handleAssertion := o.Assert
	o.Assert = func(env sim.Env, line string) {
		if !m.forwardResponse(env, line) {
			handleAssertion(env, line)
		}
	}
}

// addClientMachine runs the program on a machine that no fault strikes, where it has no reason to exit.
func (w *World) addClientMachine(r *harness.Run, program *openedProgram) {
	id := sim.NodeID(r.World.Nodes() + 1)
	o := guest.Options{Name: clientName, Hosts: w.hosts(), Aliases: w.aliases(), Memory: int64(w.Memory), Limits: w.Limits.inBytes()}
	expectAssertions(r, program.assertions)
	emitAssertions(program.Program, &o)
	o.AssertOpened = countHeardSDKs(r, program)
	w.connectClientProgram(r, id, &o)
	lastLine, panics := "nothing", panicLog{}
	o.Line = func(env sim.Env, line string) {
		lastLine = line
		panics.add(line)
		w.handleOutputLine(r, env, line)
	}
	r.AddBystander(program.Nodes(o))
	running := r.Checks.Always("the client program keeps running")
	running.Hold()
	r.World.Watch(func(s *sim.Step) {
		if end, ok := s.Payload.(guest.Ended); ok && s.Node == id {
			running.Violatef("it exited with code %d after printing: %s", end.Code, diagnoseExit(r, end, &panics, lastLine))
		}
	})
}

// forwardResponse reports whether a record is a response.
func (m *clientMachine) forwardResponse(env sim.Env, line string) bool {
	var record map[string]*attemptResponse
	if !strings.HasPrefix(line, `{"`+responseKey) || json.Unmarshal([]byte(line), &record) != nil {
		return false
	}
	if response := record[responseKey]; response != nil && response.ID >= 0 && response.ID < len(m.senders) {
		env.Send(m.senders[response.ID], response)
	}
	return true
}

// attempt has the program perform a request, and waits for the response.
func (m *clientMachine) attempt(p *sim.Proc, node sim.NodeID, r *workload.Request) workload.Reply {
	id, timeout := len(m.senders), m.world.Clients.timeout()
	m.senders = append(m.senders, p.ID())
	p.Send(m.id, &attemptRequest{Request: *r, ID: id, Node: m.world.Nodes[node-1].Name, Timeout: timeout})
	// The program's own deadline comes first, so that its error is seen.
	for deadline := p.Elapsed() + timeout + r.Duration + time.Second; p.Elapsed() < deadline; {
		mail, _ := p.Recv(deadline - p.Elapsed())
		response, ok := mail.Msg.(*attemptResponse)
		if !ok || response.ID != id { // the response to an attempt that has timed out
			continue
		}
		switch response.Outcome {
		case "ok":
			return workload.Reply{Outcome: sim.OK, Result: response.Result, Text: "no error, but not the result that it waits for"}
		case "fail", "aborted":
			return workload.Reply{Outcome: sim.Fail, Text: response.Error, Aborted: response.Outcome == "aborted"}
		case "unsupported":
			m.run.Abort(m.world.errorAt("clients.program", "it does not support the operation %s of %s; implement it, or list the supported ones, "+
				"for example: operations: [get, put]", r.Kind, r.Model))
		}
		return workload.Reply{Outcome: sim.Info, Text: cmp.Or(response.Error, response.Outcome)}
	}
	return workload.Reply{Outcome: sim.Info, Text: fmt.Sprintf("the client program has not returned after %v", timeout+r.Duration+time.Second)}
}

// programTransport is one logical client of the program.
type programTransport struct {
	*sim.Proc
	machine *clientMachine
}

// Attempt implements workload.Transport.
func (t *programTransport) Attempt(node sim.NodeID, _ *workload.Operation, r *workload.Request) workload.Reply {
	return t.machine.attempt(t.Proc, node, r)
}

// requestInput is the guest.Console that writes requests to the program's standard input.
type requestInput struct{ input io.Writer }

func (c *requestInput) Start(_ sim.Env, input io.Writer) { c.input = input }

func (*requestInput) Print(sim.Env, string) {} // see guest.Options.PrintStdout

func (c *requestInput) Receive(_ sim.Env, msg sim.Message) {
	if request, ok := msg.(*attemptRequest); ok && c.input != nil {
		_ = json.NewEncoder(c.input).Encode(request) // the input is a buffer
	}
}
