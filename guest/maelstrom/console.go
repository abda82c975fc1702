package maelstrom

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/sim"
)

// greeter is who initialises nodes. It is no client of the plan: those are c1, c2 and so on.
const greeter = "c0"

// console carries the messages of one node. First it greets the node with init and, in some workloads, topology. Clients'
// requests wait until the node has answered these. Other messages do not, since the node may need them for its answers.
type console struct {
	cluster *Cluster
	name    string
	input   io.Writer // nil: the program has not begun
	sent    int       // greetings that the node has been sent
	greeted int       // greetings that it has answered
	early   []*Message
}

// Console returns the factory of a node's consoles.
func (c *Cluster) Console(node int) func() guest.Console {
	return func() guest.Console {
		c.consoles[node] = &console{cluster: c, name: c.nodes[node]}
		return c.consoles[node]
	}
}

// greetings are the types of the requests that a node gets before all others.
func (c *Cluster) greetings() []string {
	if c.profile.topology {
		return []string{"init", "topology"}
	}
	return []string{"init"}
}

// greeting returns the request for the i-th of the greetings.
func (c *Cluster) greeting(node string, i int) *Message {
	fields := map[string]any{"node_id": node, "node_ids": c.nodes}
	if i > 0 {
		fields = map[string]any{"topology": gridTopology(c.nodes)}
	}
	return &Message{From: greeter, To: node, Body: encodeRequest(c.greetings()[i], int64(i+1), fields), greeting: true}
}

// Start implements guest.Console.
func (c *console) Start(_ sim.Env, input io.Writer) {
	c.input, c.sent, c.greeted = input, 0, 0
	c.advance()
}

// advance sends the next greeting if it is due, and delivers the messages that need not wait any longer.
func (c *console) advance() {
	if c.input == nil {
		return
	}
	if !c.ready() && c.sent == c.greeted && (c.sent == 0 || c.cluster.initialised) {
		c.write(c.cluster.greeting(c.name, c.sent))
		c.sent++
	}
	waiting := c.early[:0]
	for _, m := range c.early {
		if c.ready() || !c.cluster.isClient(m.From) {
			c.write(m)
		} else {
			waiting = append(waiting, m)
		}
	}
	c.early = waiting
}

func (c *console) ready() bool { return c.greeted == len(c.cluster.greetings()) }

func (c *console) write(m *Message) {
	_, _ = c.input.Write(m.line()) // into memory
}

// Receive implements guest.Console.
func (c *console) Receive(_ sim.Env, msg sim.Message) {
	m, ok := msg.(*Message)
	if !ok {
		return
	}
	if !m.greeting { // advance writes that itself, since a node that has restarted needs init first
		c.early = append(c.early, m)
	}
	c.advance()
}

// Print implements guest.Console.
func (c *console) Print(env sim.Env, text string) {
	m, h, err := c.parseMessage(text)
	if err == nil && m.To == greeter {
		err = c.takeAnswer(env, m, h)
	}
	if err != nil {
		env.Emit(Mistake{fmt.Sprintf("%s %v", c.name, err)})
		return
	}
	c.cluster.spoken.Hold()
	switch m.To {
	case greeter:
	case c.name:
		c.Receive(env, m)
	default:
		env.Send(c.cluster.routeMessage(m), m)
	}
}

// parseMessage makes a message of a line. The error is the rest of a sentence about the node.
func (c *console) parseMessage(text string) (*Message, header, error) {
	var l line
	var fields object
	var h header
	if json.Unmarshal([]byte(text), &fields) != nil || json.Unmarshal([]byte(text), &l) != nil {
		return nil, h, fmt.Errorf("printed a line that is not a message: %q; messages have the form {\"src\": …, \"dest\": …, \"body\": {…}}, and logs belong on standard error", excerpt(text))
	}
	bad := func(why string, args ...any) (*Message, header, error) {
		return nil, h, fmt.Errorf("printed a message %s: %s", fmt.Sprintf(why, args...), excerpt(text))
	}
	nodes := strings.Join(c.cluster.nodes, ", ")
	switch name, unknown := fields.unknownField([]string{"src", "dest", "body", "id"}); {
	case unknown:
		return bad("with the field %q, but Maelstrom allows only src, dest, body and id", name)
	case !c.cluster.exists(l.Src): // any other will do: a node may forward a message as it came
		return bad("whose src is %q, which does not exist (the nodes are %s)", l.Src, nodes)
	case l.Dest == "":
		return bad("without a dest")
	case !c.cluster.exists(l.Dest):
		return bad("to %q, which does not exist (the nodes are %s)", l.Dest, nodes)
	case !bytes.HasPrefix(l.Body, []byte("{")):
		return bad("without a body, which should be an object")
	}
	var wrong *json.UnmarshalTypeError
	err := json.Unmarshal(l.Body, &h)
	toClient := l.Dest == greeter || c.cluster.isClient(l.Dest)
	switch {
	case c.cluster.isNode(l.Dest): // nodes talk to each other as they like
	case errors.As(err, &wrong):
		return bad("whose %s has the wrong type: type and text are strings; msg_id, in_reply_to and code are integers", wrong.Field)
	case toClient && h.InReplyTo == nil: // Maelstrom's clients ignore it
	case h.Type == "":
		return bad("without a type")
	}
	return &Message{From: l.Src, To: l.Dest, Body: string(l.Body)}, h, nil
}

// takeAnswer takes a message to the greeter, and ignores it unless it answers the open greeting.
func (c *console) takeAnswer(env sim.Env, m *Message, h header) error {
	if c.sent == c.greeted || h.InReplyTo == nil || *h.InReplyTo != int64(c.sent) {
		return nil
	}
	asked := c.cluster.greetings()[c.greeted]
	if h.Type != asked+"_ok" {
		return fmt.Errorf("replied to %s with %s (%d %s) instead of %s_ok", asked, h.Type, h.Code, h.Text, asked)
	}
	var body object
	if asked != "init" && json.Unmarshal([]byte(m.Body), &body) == nil { // Maelstrom has no schema for init_ok
		if wrong := acknowledged.checkAnswer(body); wrong != "" {
			return fmt.Errorf("replied to %s with a message %s: %s", asked, wrong, excerpt(m.Body))
		}
	}
	if !c.cluster.started {
		env.Send(c.cluster.coordinator, &Message{From: c.name, To: greeter, Body: m.Body})
	}
	c.greeted++
	c.advance()
	return nil
}

// gridTopology lays nodes out in rows, and gives each its neighbours: Maelstrom's usual topology.
func gridTopology(nodes []string) map[string][]string {
	width := int(math.Ceil(math.Sqrt(float64(len(nodes)))))
	all := map[string][]string{}
	for i, name := range nodes {
		all[name] = []string{}
		for _, j := range []int{i - width, i - 1, i + 1, i + width} {
			sameRow := j/width == i/width
			if j >= 0 && j < len(nodes) && (sameRow || j == i-width || j == i+width) {
				all[name] = append(all[name], nodes[j])
			}
		}
	}
	return all
}
