package load

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/sim"
)

// HTTP clients perform each operation by a request that the spec describes.
type HTTP struct {
	Clients
	Port       uint16
	Operations map[string]Request
	Refused    []int // statuses that guarantee that a request had no effect
	Absent     []int // statuses for a missing key; nil means 404
}

// NewDriver implements cluster.Load.
func (l *HTTP) NewDriver(r *cluster.Run) cluster.Driver {
	connect := func(p *sim.Proc, _ int) workload.Transport {
		return &httpTransport{Client: tcp.NewClient(p), spec: l, run: r}
	}
	advise := func(id sim.NodeID) string { return l.describeOtherPorts(r.Run, id) }
	return cluster.Driver{Goal: clientsAreServed, Start: func() harness.Progress { return l.start(r, connect, advise) }}
}

// describeOtherPorts points to a wrong port in the spec: the program listens, but elsewhere.
func (l *HTTP) describeOtherPorts(r *harness.Run, id sim.NodeID) string {
	node, ok := r.World.Node(id).(sim.Inspector)
	if !ok {
		return ""
	}
	state, _ := node.Inspect().(guest.State)
	if len(state.Listens) == 0 || slices.Contains(state.Listens, l.Port) {
		return ""
	}
	return fmt.Sprintf(" (clients.port is %d, and it listens on %s)", l.Port, strings.Trim(fmt.Sprint(state.Listens), "[]"))
}

// httpTransport sends the requests of the spec's clients.operations.
type httpTransport struct {
	*tcp.Client
	spec *HTTP
	run  *cluster.Run
}

// Attempt implements workload.Transport.
func (c *httpTransport) Attempt(node sim.NodeID, kind *workload.Operation, op *workload.Request) workload.Reply {
	spec := c.spec
	request := spec.Operations[op.Kind]
	r, err := request.BuildRequest(spec.Cluster.Nodes[node-1].Name, kind, op)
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
			c.run.Abort(spec.Cluster.ErrorAt("clients.operations."+op.Kind+".answer", "the response to %s %s was %d %s, which %v; "+
				`say where the value is, for example: answer: {json: value}, or answer: {regexp: 'value=(\w*)'}`,
				r.Method, r.URL.RequestURI(), status, symptom.Excerpt(body), err))
			reply.Outcome = sim.Info
		}
	case kind.MayMiss() && (slices.Contains(spec.Absent, status) || spec.Absent == nil && status == http.StatusNotFound):
	case slices.Contains(spec.Refused, status):
		reply.Outcome = sim.Fail
	default:
		c.run.Contents.Add(cluster.UnknownStatus+strconv.Itoa(status), 1)
		reply.Outcome = sim.Info
	}
	return reply
}

// isMisrouted reports whether a node has redirected a request to nowhere. A node outside the plan's core may stay broken, so a
// redirect from or to such a node proves nothing.
func (c *httpTransport) isMisrouted(node sim.NodeID, err error) bool {
	d, ok := errors.AsType[*deadEnd](err)
	healthy := c.run.Healthy(c.spec.Servers)
	return ok && slices.Contains(healthy, node) && (d.target == sim.Nobody || slices.Contains(healthy, d.target))
}

// mostRedirects is the limit of Go's HTTP client.
const mostRedirects = 10

// deadEnd is the error of a request whose redirect led to no server. The request has had no effect.
type deadEnd struct {
	location string
	target   sim.NodeID // Nobody if the location names no node
	cause    error
}

func (d *deadEnd) Error() string { return fmt.Sprintf("a redirect to %s: %v", d.location, d.cause) }
func (d *deadEnd) Unwrap() error { return tcp.ErrNotSent }

// followRedirects sends a request to a node, and to the servers that it is redirected to.
func (c *httpTransport) followRedirects(node sim.NodeID, r *http.Request, reads bool) (*tcp.Response, error) {
	at := tcp.Addr{Node: node, Port: c.spec.Port}
	response, err := c.Do(at.Node, at.Port, r, c.spec.Timeout)
	for hops := 0; err == nil && isRedirect(response, r.Method, reads); hops++ {
		location, from := response.Header.Get("Location"), at.Node
		if hops == mostRedirects {
			return nil, &deadEnd{location, from, fmt.Errorf("still redirected after %d redirects", hops)}
		}
		if r, at, err = c.followRedirect(r, at, location, response.Status); err != nil {
			return nil, &deadEnd{location, at.Node, err}
		}
		if response, err = c.Do(at.Node, at.Port, r, c.spec.Timeout); errors.Is(err, tcp.ErrNotSent) {
			return nil, &deadEnd{location, at.Node, err}
		}
		c.run.Contents.Add("redirects followed", 1)
		c.run.CountContact(from, at.Node)
	}
	return response, err
}

// isRedirect reports whether a response tells the client to repeat its request elsewhere. A 303 to a write, or a 302 to a POST,
// may also mean that the write was applied, and repeating it would apply it twice: those leave the outcome unknown.
func isRedirect(response *tcp.Response, method string, reads bool) bool {
	if response.Header.Get("Location") == "" {
		return false
	}
	switch response.Status {
	case http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		return true
	case http.StatusFound:
		return reads || method != http.MethodPost
	}
	return response.Status == http.StatusSeeOther && reads
}

// followRedirect returns the request to send next, and its destination.
func (c *httpTransport) followRedirect(r *http.Request, at tcp.Addr, location string, status int) (*http.Request, tcp.Addr, error) {
	target, err := r.URL.Parse(location)
	if err != nil || target.Scheme != "http" {
		return nil, tcp.Addr{}, errors.New("not an http URL")
	}
	if target.Host != r.URL.Host { // the first request names no port, so its own host stands for the same address
		if at, err = c.resolveNode(target); err != nil {
			return nil, at, err
		}
	}
	next := r.Clone(r.Context())
	next.URL, next.Host = target, target.Host
	if status == http.StatusSeeOther {
		next.Method, next.Body, next.ContentLength = http.MethodGet, http.NoBody, 0
	} else if next.Body, err = r.GetBody(); err != nil {
		return nil, at, err
	}
	return next, at, nil
}

// resolveNode finds the node that a URL names, by name or by address. For an abandoned address it returns the node with the error.
func (c *httpTransport) resolveNode(target *url.URL) (tcp.Addr, error) {
	port := uint64(80)
	if target.Port() != "" {
		var err error
		if port, err = strconv.ParseUint(target.Port(), 10, 16); err != nil {
			return tcp.Addr{}, errors.New("invalid port")
		}
	}
	addresses := sim.Shared[inet.Addresses](c.run.World)
	ip, isAddress := inet.Parse4(target.Hostname())
	i := slices.IndexFunc(c.spec.Cluster.Nodes, func(n *cluster.Node) bool {
		return strings.EqualFold(n.Name, target.Hostname()) || isAddress && addresses.FindOwner(ip) == n.ID
	})
	if i < 0 {
		return tcp.Addr{}, fmt.Errorf("%q is not the name or address of a node", target.Hostname())
	}
	at := tcp.Addr{Node: sim.NodeID(i + 1), Port: uint16(port)}
	if isAddress && addresses.IsAbandoned(ip) {
		return at, fmt.Errorf("%s no longer has this address", c.spec.Cluster.Nodes[i].Name)
	}
	return at, nil
}
