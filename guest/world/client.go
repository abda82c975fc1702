package world

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// client asks servers over HTTP, one operation after the other, and goes on to another server where one does not answer.
type client struct {
	*tcp.Client
	p       *sim.Proc
	world   *World
	run     *harness.Run
	contact func(a, b sim.NodeID) // see World.watchContacts
	swapped func()                // counts a cas that succeeded
	server  sim.NodeID
	timeout time.Duration
	told    []string // the latest response or error of each server
	served  bool     // since all faults are over

	deadEnds map[route]bool // the latest attempt was redirected to nowhere
	probing  bool           // it is served, and waits for the current server to stop doing so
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

// addClients adds the plan's clients, and returns the wait until all are served.
func (w *World) addClients(r *harness.Run, contact func(a, b sim.NodeID)) harness.Progress {
	clients := make([]*client, r.Plan.Clients)
	var swapped func()
	if _, ok := w.Clients.Operations["cas"]; ok {
		swapped = r.Situation(casSwaps)
	}
	r.AddClients(func(number int, ops []nemesis.Op) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			c := &client{
				Client: tcp.NewClient(p), p: p, world: w, timeout: cmp.Or(w.Clients.Timeout, 5*time.Second),
				server: sim.NodeID(1 + (number-1)%len(w.Nodes)), told: make([]string, len(w.Nodes)),
				run: r, contact: contact, swapped: swapped, deadEnds: map[route]bool{},
			}
			clients[number-1] = c
			start := c.waitForSetup()
			for i := range ops {
				ops[i].At += start
			}
			quietFrom := time.Duration(r.QuietFrom())
			if w.Clients.Body != nil {
				w.Clients.Body(&Client{Client: c.Client, Proc: p, Run: r, Number: number, Ops: ops})
				c.served = true
				return
			}
			for _, op := range ops {
				c.waitFor(op.At)
				if p.Elapsed() >= quietFrom {
					break
				}
				c.runOperation(op, quietFrom)
			}
			c.waitFor(quietFrom)
			c.runFinalOperations(number, ops)
		})
	})
	return harness.Progress{
		Await: func() (progress uint64, done bool) {
			for _, c := range clients {
				if c != nil && c.served {
					progress++
				}
			}
			return progress, progress == uint64(len(clients))
		},
		Waiting: func() string {
			for i, c := range clients {
				if c != nil && !c.served {
					r.Diagnose(c.diagnosis())
					return fmt.Sprintf("c%d is not served: %s", i+1, c.describeResponses())
				}
			}
			return ""
		},
	}
}

// describeOtherPorts points to a wrong port in the spec: the program listens, but elsewhere.
func (c *client) describeOtherPorts(id sim.NodeID) string {
	node, ok := c.run.World.Node(id).(sim.Inspector)
	if !ok {
		return ""
	}
	state, _ := node.Inspect().(guest.State)
	if len(state.Listens) == 0 || slices.Contains(state.Listens, c.world.Clients.Port) {
		return ""
	}
	return fmt.Sprintf(" (clients.port is %d, and it listens on %s)", c.world.Clients.Port, strings.Trim(fmt.Sprint(state.Listens), "[]"))
}

// describeResponses lists what the client last got from each server.
func (c *client) describeResponses() string {
	var list []string
	for i, told := range c.told {
		if id := sim.NodeID(i + 1); told != "" && (!c.probing || id == c.server) {
			list = append(list, fmt.Sprintf("%s: %s%s", c.run.Name(id), excerpt(told), c.describeOtherPorts(id)))
		}
	}
	return cmp.Or(strings.Join(list, "; "), "it has no response yet")
}

func (c *client) waitFor(t time.Duration) {
	if t > c.p.Elapsed() {
		c.Sleep(t - c.p.Elapsed())
	}
}

// runFinalOperations does one operation of each kind until it succeeds, and then reads each key that the client has used: what was lost shows
// there.
func (c *client) runFinalOperations(number int, ops []nemesis.Op) {
	key := "a"
	if len(ops) > 0 {
		key = ops[0].Key
	}
	last := 1_000_000 * number // no operation of the plan has such a value
	newOp := func(kind string) nemesis.Op {
		last++
		return nemesis.Op{Client: number, Kind: kind, Key: key, Value: fmt.Sprintf("v%d", last), Arg: "nothing"}
	}
	for _, kind := range slices.Sorted(maps.Keys(c.world.Clients.Operations)) {
		for !c.runOperation(newOp(kind), forGood) {
			c.moveOn() // a server that stays cut off may take each write, and never learn what became of it
		}
	}
	for _, kind := range c.world.Clients.model().operations {
		if _, asked := c.world.Clients.Operations[kind.Kind]; !asked || !kind.reads {
			continue
		}
		seen := map[string]bool{}
		for _, op := range ops {
			if !seen[op.Key] {
				seen[op.Key] = true
				c.runOperation(nemesis.Op{Client: number, Kind: kind.Kind, Key: op.Key}, forGood)
			}
		}
	}
	c.probeDeadEnds(newOp)
	c.served = true
}

// probeDeadEnds retries at each server that has redirected to nowhere, until it no longer does. Other servers may hide such a
// server from this client, but not from one that knows only its address.
func (c *client) probeDeadEnds(newOp func(kind string) nemesis.Op) {
	c.probing = true
	for _, c.server = range c.run.Core() {
		for _, kind := range slices.Sorted(maps.Keys(c.world.Clients.Operations)) {
			for c.deadEnds[route{c.server, kind}] {
				c.Sleep(time.Second)
				c.runOperation(newOp(kind), 0)
			}
		}
	}
}

// forGood is a deadline that does not come.
const forGood = time.Duration(1<<63 - 1)

// pause is how long a client waits before it asks the next server.
const pause = 50 * time.Millisecond

// runOperation does one operation, and reports whether it succeeded. It is asked for again only if it had no effect, or can have none.
func (c *client) runOperation(op nemesis.Op, until time.Duration) bool {
	kind := c.world.Clients.model().operation(op.Kind)
	o := c.p.Op(kind.input(op))
	for {
		a, effect := c.sendRequest(kind, op)
		if effect == done && kind.Arg != nil && a.found {
			c.swapped()
		}
		switch {
		case effect == done && kind.output == nil:
			o.OK(nil)
			return true
		case effect == done:
			o.OK(kind.output(op, a))
			return true
		case effect == unknown && !kind.reads:
			o.Info()
			return false
		case c.p.Elapsed() >= until:
			o.Fail()
			return false
		}
		c.moveOn()
	}
}

func (c *client) moveOn() {
	c.server = c.server%sim.NodeID(len(c.world.Nodes)) + 1
	c.Sleep(pause)
}

// effect is what is known of a request.
type effect int

const (
	none    effect = iota // it had no effect, and will have none
	unknown               // nobody knows
	done
)

// sendRequest makes one attempt at an operation, and interprets the response.
func (c *client) sendRequest(kind *operation, op nemesis.Op) (answer, effect) {
	request := c.world.Clients.Operations[op.Kind]
	r, err := request.buildRequest(c.world.Nodes[c.server-1].Name, kind, op)
	if err != nil {
		panic(fmt.Sprintf("world: %s: %v", op.Kind, err)) // Check has built one
	}
	response, err := c.followRedirects(r, kind.reads)
	c.noteDeadEnd(op.Kind, err)
	if err != nil {
		c.told[c.server-1] = err.Error()
		if errors.Is(err, tcp.ErrNotSent) {
			return answer{}, none
		}
		return answer{}, unknown
	}
	absent := c.world.Clients.Absent
	if absent == nil {
		absent = Statuses{http.StatusNotFound}
	}
	body := strings.TrimSpace(string(response.Body))
	c.told[c.server-1] = fmt.Sprintf("%d %s", response.Status, body)
	switch status := response.Status; {
	case status >= 200 && status < 300 && !kind.reads:
		return answer{found: true}, done
	case status >= 200 && status < 300:
		a, err := request.parseResponse(kind, op.Key, body)
		if err != nil {
			c.run.Abort(c.world.errorAt("clients.operations."+op.Kind+".answer", "the response to %s %s was %d %s, which %v; "+
				`say where the value is, for example: answer: {json: value}, or answer: {regexp: 'value=(\w*)'}`,
				r.Method, r.URL.RequestURI(), status, excerpt(body), err))
			return a, unknown
		}
		return a, done
	case kind.finds && slices.Contains(absent, status):
		return answer{}, done
	case slices.Contains(c.world.Clients.Refused, status):
		return answer{}, none
	}
	c.run.Contents.Add(unknownStatus+strconv.Itoa(response.Status), 1)
	return answer{}, unknown
}

// excerpt is the beginning of a body, on one line.
func excerpt(body string) string {
	const most = 200
	if body = strings.Join(strings.Fields(body), " "); len(body) > most {
		body = strings.ToValidUTF8(body[:most], "") + "…"
	}
	return harness.Printable(body)
}

// route is a kind of operation at one server.
type route struct {
	server sim.NodeID
	kind   string
}

// noteDeadEnd remembers whether the current server has redirected an operation to nowhere. A node outside the plan's core may stay
// broken, so a redirect from or to such a node proves nothing.
func (c *client) noteDeadEnd(kind string, err error) {
	var d *deadEnd
	inCore := func(id sim.NodeID) bool { return slices.Contains(c.run.Core(), id) }
	c.deadEnds[route{c.server, kind}] = errors.As(err, &d) && inCore(c.server) && (d.target == sim.Nobody || inCore(d.target))
}

// diagnosis sums up the latest responses of the servers that must be healthy: which one the client tried last is chance.
func (c *client) diagnosis() harness.Diagnosis {
	var symptoms []string
	for _, id := range c.run.Core() {
		if told := c.told[id-1]; told != "" && (!c.probing || id == c.server) {
			symptoms = append(symptoms, symptomOf(told))
		}
	}
	slices.Sort(symptoms)
	return harness.Diagnosis{Symptom: strings.Join(slices.Compact(symptoms), " | ")}
}
