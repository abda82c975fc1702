package load

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/sim"
)

// Program has a client program perform the operations.
//
// The clients of a plan are nodes of their own, whatever the transport. They send each attempt to the program's machine over a link
// without delay or loss. There it reaches sdk.Serve on standard input, and the response returns by guest.AssertFile.
type Program struct {
	Clients
	Command *cluster.Command
	// Bystander is the program's machine. It is nil if faults target the machine, which is then a node: see cluster.Group.RunsLoad.
	Bystander *cluster.Bystander
}

// responseKey names the record that sdk.Serve writes.
const responseKey = "seedbed_response"

const clientConnects = "the client program reaches a node"

// Verify is the cluster.Command.Verify of the program.
func (l *Program) Verify(p *guest.Program) error {
	if l.Command.Source.Command == "" && !p.Mentions(responseKey) { // a command may wrap the program that does
		return l.Cluster.ErrorAt(l.Command.Fields.Program, "%s does not call Serve of github.com/seedbed-sim/seedbed/sdk; "+
			"a program that checks its own results belongs under workload", l.Command.Source.Program)
	}
	return nil
}

// Describe implements cluster.Load.
func (l *Program) Describe(s *harness.Scenario) {
	l.Clients.Describe(s)
	s.Evidence = append(s.Evidence, harness.Evidence{
		Point: clientConnects, Summary: "the client never reached a node",
		Detail: l.Cluster.DescribeField(l.Command.Fields.Program) + ": the program never connected to a node, so it tested nothing; it should ask op.Node",
	})
}

// NewDriver implements cluster.Load.
func (l *Program) NewDriver(r *cluster.Run) cluster.Driver {
	m := &clientMachine{spec: l, run: r}
	r.AskClient = m.attempt
	return cluster.Driver{Goal: clientsAreServed, Start: m.start, ConfigureNode: func(n *cluster.Node, o *guest.Options) {
		if n.Group.RunsLoad {
			m.configure(n.ID, o)
		}
	}}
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
		return r.Outcome + ": " + symptom.Excerpt(r.Error)
	}
	return r.Outcome
}

// clientMachine runs the client program in one run.
type clientMachine struct {
	spec    *Program
	run     *cluster.Run
	id      sim.NodeID
	senders []sim.NodeID // of each attempt, by its ID
}

func (m *clientMachine) start() harness.Progress {
	connect := func(p *sim.Proc, _ int) workload.Transport { return &programTransport{p, m} }
	served := m.spec.start(m.run, connect, func(sim.NodeID) string { return "" })
	if m.spec.Bystander != nil {
		b := startBystander(m.run, m.spec.Bystander, m.configure)
		running := m.run.Checks.Always("the client program keeps running") // without faults it has no reason to exit
		running.Hold()
		b.watchExit(func(end guest.Ended) { running.Violatef("%s", b.diagnoseExit(end)) })
	}
	return served
}

// configure sets the options of the machine that runs the program. They have Assert already.
func (m *clientMachine) configure(id sim.NodeID, o *guest.Options) {
	m.id = id
	// The placeholders are those of a server, such as {members:…} and the settings.
	scope := m.spec.Cluster.Scope(m.spec.Servers.Founders[0], m.run.Plan.Settings)
	args, variables := m.spec.Cluster.ExpandCommand(m.spec.Command, scope.Expand)
	listening := slices.DeleteFunc(slices.Clone(o.Env), func(v string) bool { return !strings.HasSuffix(v, "="+guest.AssertFile) })
	o.Args, o.Env = args, slices.Concat(listening, variables)
	o.Contact = m.run.CountLoadContacts(clientConnects)
	o.Console, o.PrintStdout, o.Again = func() guest.Console { return &requestInput{} }, true, 0
	handleAssertion := o.Assert
	o.Assert = func(env sim.Env, line string) {
		if !m.forwardResponse(env, line) {
			handleAssertion(env, line)
		}
	}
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
	id, timeout := len(m.senders), m.spec.Timeout
	m.senders = append(m.senders, p.ID())
	p.Send(m.id, &attemptRequest{Request: *r, ID: id, Node: m.spec.Cluster.Nodes[node-1].Endpoint(), Timeout: timeout})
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
			m.run.Abort(m.spec.Cluster.ErrorAt(m.spec.Command.Fields.Program, "it does not support the operation %s of %s; implement it, or list the supported ones, "+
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
