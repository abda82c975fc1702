package maelstrom

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// client asks one node, as each of Maelstrom's does, one operation after the other.
type client struct {
	cluster *Cluster
	p       *sim.Proc
	number  int // from 1
	name    string
	node    string
	asked   int64  // requests, so far
	told    string // by the node's latest answer that was no good one
	served  bool   // since all faults are over
	goal    string // of the probe that it is running
	values  int    // that newValue has returned

	offsets map[string]int64 // of logs: where to read on
}

// Call is an operation of the history, in the words of Jepsen's histories. Key and Value are JSON.
type Call struct {
	F, Key, Value string
	Final         bool // it reads when all has had the time to arrive
}

func (c Call) String() string {
	text := c.F
	for _, part := range []string{c.Key, c.Value} {
		if part != "" && part != "null" {
			text += " " + part
		}
	}
	return text
}

// Reply is what an operation returned: JSON, or if Code is not 0 what it has found, as an error says.
type Reply struct {
	Value string
	Code  int
}

func (r Reply) String() string {
	if r.Code != 0 {
		return fmt.Sprintf("error %d", r.Code)
	}
	return r.Value
}

// patience is how long a client waits for an answer, recovery how long after the last fault nodes may take to agree, and pause how long
// it waits after an error. The former two are Maelstrom's.
const (
	patience = 5 * time.Second
	recovery = 10 * time.Second
	pause    = 100 * time.Millisecond
)

func (c *Cluster) addClients() {
	c.clients = make([]*client, c.run.Plan.Clients)
	for i := range c.clients {
		c.clients[i] = &client{
			cluster: c, number: i + 1, name: fmt.Sprintf("c%d", i+1), node: c.nodes[i%len(c.nodes)],
			told: "nothing", offsets: map[string]int64{},
		}
		c.ids[c.clients[i].name] = sim.NodeID(len(c.nodes) + i + 1)
	}
	c.run.AddClients(func(number int, ops []nemesis.Op) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			client := c.clients[number-1]
			client.p = p
			client.awaitSetup()
			for _, op := range c.run.Due(p, ops) {
				client.runOperation(op, false)
			}
			client.runFinalOperations()
		})
	})
}

// runFinalOperations waits until the faults are over, runs the probes, and does the last operations, each until it succeeds.
func (c *client) runFinalOperations() {
	w := c.cluster.workload
	c.p.Sleep(c.cluster.run.Plan.Duration - c.p.Elapsed())
	c.runProbes()
	if w.eventual {
		c.awaitConvergence()
	}
	for _, op := range w.last {
		for {
			if op.Value != "" {
				op.Value = c.newValue()
			}
			if c.runOperation(op, true) {
				break
			}
			c.p.Sleep(pause)
		}
	}
	c.served = true
}

// runOperation does one operation, and reports whether it succeeded.
func (c *client) runOperation(op nemesis.Op, final bool) bool {
	w := c.cluster.workload
	if w.name == "kafka" {
		return c.useLogs(op)
	}
	k := &w.kinds[slices.IndexFunc(w.kinds, func(k kind) bool { return k.Kind == op.Kind })]
	a := k.ask(op)
	call := Call{F: op.Kind, Value: string(encode(a.value)), Final: final}
	if k.Key {
		call.Key = string(encode(parseNumber(op.Key)))
	}
	_, ok := c.recordCall(call, k, a.fields)
	if ok && op.Kind == "txn" && hasWrites(op.Arg) {
		c.cluster.succeeded[writingTxn] = true
	}
	return ok
}

// recordCall does one operation of the history.
func (c *client) recordCall(call Call, k *kind, fields map[string]any) (answer string, ok bool) {
	o := c.p.Op(call)
	body, h := c.sendRequest(call.F, fields)
	if !call.Final {
		c.cluster.lastReturn = time.Duration(c.cluster.run.World.Now())
	}
	switch {
	case body == nil:
		o.Info()
	case h.Type == call.F+"_ok":
		if wrong := k.checkAnswer(body); wrong != "" {
			c.reportBadReply(call.F, wrong, body)
		}
		value := body[k.answer]
		c.cluster.succeeded[call.F] = true
		o.OK(Reply{Value: string(value)})
		return string(value), true
	case h.Type != "error":
		c.reportBadReply(call.F, fmt.Sprintf("of type %q, and not %s_ok", h.Type, call.F), body)
		o.Info()
	case k.finds && (h.Code == noSuchKey || h.Code == anotherValue):
		o.OK(Reply{Code: h.Code})
		return "", true
	case isDefinite(h.Code):
		o.Fail()
	default:
		o.Info()
	}
	return "", false
}

func (c *client) reportBadReply(asked, how string, body object) {
	c.p.Emit(Mistake{fmt.Sprintf("%s replied to %s with a message %s: %s", c.node, asked, how, excerpt(string(encode(body))))})
}

// sendRequest sends one, and returns the answer; nil if none came in time.
func (c *client) sendRequest(kind string, fields map[string]any) (object, header) {
	c.asked++
	c.p.Send(c.cluster.ids[c.node], &Message{From: c.name, To: c.node, Body: encodeRequest(kind, c.asked, fields)})
	told := "nothing"
	defer func() { c.told = told }()
	for until := c.p.Elapsed() + patience; c.p.Elapsed() < until; {
		mail, came := c.p.Recv(until - c.p.Elapsed())
		m, ok := mail.Msg.(*Message)
		if !came || !ok {
			continue
		}
		var h header
		var body object
		switch {
		case json.Unmarshal([]byte(m.Body), &h) != nil || json.Unmarshal([]byte(m.Body), &body) != nil:
		case h.InReplyTo == nil:
			told = excerpt(m.Body) + ", which lacks in_reply_to"
		case *h.InReplyTo == c.asked: // else it answers what the client has given up
			told = excerpt(m.Body)
			return body, h
		}
	}
	return nil, header{}
}

func (c *Cluster) countServed() (progress uint64, done bool) {
	for _, one := range c.clients {
		if one.served {
			progress++
		}
	}
	return progress + uint64(len(c.succeeded)), progress == uint64(len(c.clients))
}

// describeWait says who is not served, and why.
func (c *Cluster) describeWait() string {
	for _, one := range c.consoles {
		if one != nil && !one.ready() {
			kind := c.greetings()[one.greeted]
			return fmt.Sprintf(`%s has not replied to %s: it should print {"src": %q, "dest": %q, "body": {"type": "%s_ok", "in_reply_to": %d}}`,
				one.name, kind, one.name, greeter, kind, one.greeted+1)
		}
	}
	for _, one := range c.clients {
		switch {
		case one.goal != "":
			return fmt.Sprintf("no %s has succeeded on any node, even without faults: the last reply from %s to %s was %s",
				one.goal, one.node, one.name, one.told)
		case !one.served:
			return fmt.Sprintf("%s is not served: the last reply from %s was %s", one.name, one.node, one.told)
		}
	}
	return ""
}
