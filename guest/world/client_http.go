package world

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/sim"
)

// httpTransport sends the requests of the spec's clients.operations.
type httpTransport struct {
	*tcp.Client
	world   *World
	run     *harness.Run
	contact func(a, b sim.NodeID) // see World.watchContacts
	healthy func() []sim.NodeID
}

func (w *World) checkHTTPClients(selection workload.Selection) error {
	c := w.Clients
	switch {
	case len(c.Args)+len(c.Env)+len(c.Faults) > 0:
		return w.errorAt("clients.program", "missing; for example: program: ./client")
	case selection[0].Workload == workload.Log:
		return w.errorAt("clients.model", "the model log needs a client program; for example: program: ./client")
	case len(selection) > 1:
		return w.errorAt("clients.model", "HTTP clients run one model; several need a client program")
	case w.lines["clients.operations[0]"] != 0:
		return w.errorAt("clients.operations", "without a client program, each operation needs a request; for example: {get: 'GET /keys/{key}'}")
	case len(c.Operations) > 0 && c.Port == 0:
		return w.errorAt("clients.port", "missing; for example: port: 8080")
	}
	for _, name := range slices.Sorted(maps.Keys(c.Operations)) {
		kind := selection[0].Operation(name)
		if kind == nil {
			return w.errorAt("clients.operations."+name, "name the operation without its model")
		}
		if err := w.checkRequest("clients.operations."+name, kind, c.Operations[name]); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Operations)) {
		if c.hasKeys() && selection[0].Operation(name).Key && !c.Operations[name].mentions("{key}") {
			return w.errorAt("clients.operations."+name, "other operations use {key}, and this one does not; for example: GET /keys/{key}")
		}
	}
	return nil
}

// Attempt implements workload.Transport.
func (c *httpTransport) Attempt(node sim.NodeID, kind *workload.Operation, op *workload.Request) workload.Reply {
	spec := c.world.Clients
	request := spec.Operations[op.Kind]
	r, err := request.buildRequest(c.world.Nodes[node-1].Name, kind, op)
	if err != nil {
		panic(fmt.Sprintf("world: %s: %v", op.Kind, err)) // Check has built one
	}
	response, err := c.followRedirects(node, r, kind.ReadOnly)
	if errors.Is(err, tcp.ErrNotSent) {
		return workload.Reply{Outcome: sim.Fail, Text: err.Error(), Misrouted: c.isMisrouted(node, err)}
	} else if err != nil {
		return workload.Reply{Outcome: sim.Info, Text: err.Error()}
	}
	body := strings.TrimSpace(string(response.Body))
	reply := workload.Reply{Outcome: sim.OK, Text: fmt.Sprintf("%d %s", response.Status, body)}
	switch status := response.Status; {
	case status >= 200 && status < 300 && kind.Returns <= workload.Found:
		reply.Result.OK = true
	case status >= 200 && status < 300:
		if reply.Result, err = request.parseResponse(kind, op.Key, body); err != nil {
			c.run.Abort(c.world.errorAt("clients.operations."+op.Kind+".answer", "the response to %s %s was %d %s, which %v; "+
				`say where the value is, for example: answer: {json: value}, or answer: {regexp: 'value=(\w*)'}`,
				r.Method, r.URL.RequestURI(), status, excerpt(body), err))
			reply.Outcome = sim.Info
		}
	case kind.MayMiss() && (slices.Contains(spec.Absent, status) || spec.Absent == nil && status == http.StatusNotFound):
	case slices.Contains(spec.Refused, status):
		reply.Outcome = sim.Fail
	default:
		c.run.Contents.Add(unknownStatus+strconv.Itoa(status), 1)
		reply.Outcome = sim.Info
	}
	return reply
}

// isMisrouted reports whether a node has redirected a request to nowhere. A node outside the plan's core may stay broken, so a
// redirect from or to such a node proves nothing.
func (c *httpTransport) isMisrouted(node sim.NodeID, err error) bool {
	d, ok := errors.AsType[*deadEnd](err)
	healthy := c.healthy()
	return ok && slices.Contains(healthy, node) && (d.target == sim.Nobody || slices.Contains(healthy, d.target))
}
