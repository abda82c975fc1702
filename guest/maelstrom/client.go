package maelstrom

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/sim"
)

// client is the workload.Transport of one client of the plan.
type client struct {
	*sim.Proc
	cluster *Cluster
	name    string
	node    string // that it asked last
	asked   int64  // requests, so far
	told    string // by the node, in reply to the latest request
	// lacking is the latest kind of request that has not succeeded, and refusal the reply to it.
	lacking, refusal string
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

// patience is how long a client waits for an answer, and recovery how long after the last write nodes may take to agree. Both are
// Maelstrom's.
const (
	patience = 5 * time.Second
	recovery = 10 * time.Second
)

// addClients starts the workload. As in Maelstrom, each client stays with one node, and retries nothing.
func (c *Cluster) addClients() {
	r := c.run
	for i := range r.Plan.Clients {
		c.clients = append(c.clients, &client{cluster: c, name: fmt.Sprintf("c%d", i+1), node: c.nodes[i%len(c.nodes)], told: "nothing"})
		c.ids[c.clients[i].name] = sim.NodeID(len(c.nodes) + i + 1)
	}
	config := workload.Config{
		Workloads: workload.Selection{c.profile.selectWorkload(c.test.Consistency)}, Servers: r.Servers, Healthy: r.Core,
		Sticky: true, BatchLogs: true, Show: c.showCall, Rewrite: true, MayDiverge: true,
		Connect: func(p *sim.Proc, number int) workload.Transport {
			one := c.clients[number-1]
			one.Proc = p
			one.awaitSetup()
			return one
		},
		Malformed: func(request *workload.Request, err error) {
			c.spoken.Violatef("the reply to %v %v", c.showCall(request, false), err)
		},
	}
	if c.profile.level == eventual {
		config.Settle = recovery
	}
	if c.profile.hasTransactions() {
		config.Recovery = recovery
	}
	c.workload = workload.Start(r, config)
}

func (c *Cluster) showCall(r *workload.Request, final bool) any {
	m := c.profile.messages[r.Kind]
	call := Call{F: m.name, Value: "null", Final: final}
	if m.encode != nil {
		_, value := m.encode(r)
		call.Value = string(encode(value))
	}
	if m.keyed {
		call.Key = r.Key
	}
	return call
}

// Attempt implements workload.Transport.
func (c *client) Attempt(node sim.NodeID, _ *workload.Operation, r *workload.Request) workload.Reply {
	m := c.cluster.profile.messages[r.Kind]
	var fields map[string]any
	if m.encode != nil {
		fields, _ = m.encode(r)
	}
	c.node = c.cluster.nodes[node-1]
	body, h := c.sendRequest(m.name, fields)
	reply := c.interpretReply(m, r, body, h)
	refusal := c.describeReply()
	switch shown, _ := reply.Shown.(Reply); {
	case m.name == "txn" && reply.Outcome != sim.OK:
		c.lacking, c.refusal = "txn that writes", refusal // as the probe does
	case reply.Outcome != sim.OK || shown.Code != 0:
		c.lacking, c.refusal = m.name, refusal
	case m.name == "poll" && len(reply.Result.Records) == 0:
		c.lacking, c.refusal = "poll that returns a record", refusal
	case strings.HasPrefix(c.lacking, m.name):
		c.lacking = ""
	}
	return reply
}

func (c *client) describeReply() string {
	return fmt.Sprintf("the last reply from %s to %s was %s", c.node, c.name, c.told)
}

func (c *client) interpretReply(m *rpc, r *workload.Request, body object, h header) workload.Reply {
	wrong := ""
	switch {
	case body == nil:
	case h.Type == m.name+"_ok":
		if wrong = m.checkAnswer(body); wrong != "" {
			break
		}
		reply, fits := workload.Reply{Outcome: sim.OK, Shown: Reply{Value: string(body[m.answer])}}, true
		if m.decode != nil {
			reply.Result, fits = m.decode(r, body[m.answer])
		}
		if fits {
			return reply
		}
		wrong = fmt.Sprintf("whose %s does not fit the request %v", m.answer, c.cluster.showCall(r, false))
	case h.Type != "error":
		wrong = fmt.Sprintf("of type %q, and not %s_ok", h.Type, m.name)
	case m.finds != nil && (h.Code == noSuchKey || h.Code == anotherValue && m.name == "cas"):
		return workload.Reply{Outcome: sim.OK, Result: m.finds(h.Code), Shown: Reply{Code: h.Code}}
	case isDefinite(h.Code):
		return workload.Reply{Outcome: sim.Fail}
	}
	if wrong != "" {
		c.Emit(Mistake{fmt.Sprintf("%s replied to %s with a message %s: %s", c.node, m.name, wrong, excerpt(string(encode(body))))})
	}
	return workload.Reply{Outcome: sim.Info}
}

// sendRequest sends one, and returns the answer; nil if none came in time.
func (c *client) sendRequest(kind string, fields map[string]any) (object, header) {
	c.asked++
	c.Send(c.cluster.ids[c.node], &Message{From: c.name, To: c.node, Body: encodeRequest(kind, c.asked, fields)})
	told := "nothing"
	defer func() { c.told = told }()
	for until := c.Elapsed() + patience; c.Elapsed() < until; {
		mail, came := c.Recv(until - c.Elapsed())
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

// describeWait says who is not served, and why.
func (c *Cluster) describeWait() string {
	for _, one := range c.consoles {
		if one != nil && !one.ready() {
			kind := c.greetings()[one.greeted]
			return fmt.Sprintf(`%s has not replied to %s: it should print {"src": %q, "dest": %q, "body": {"type": "%s_ok", "in_reply_to": %d}}`,
				one.name, kind, one.name, greeter, kind, one.greeted+1)
		}
	}
	number, request, _ := c.workload.Unserved()
	if number == 0 {
		return ""
	}
	one := c.clients[number-1]
	if one.lacking != "" && c.workload.Probing(number) {
		return fmt.Sprintf("no %s has succeeded on any node, even without faults: %s", one.lacking, one.refusal)
	}
	return fmt.Sprintf("%s is not served: %s; its %s does not succeed", one.name, one.describeReply(), request)
}
