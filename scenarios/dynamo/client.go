package dynamo

import (
	"math/big"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/dynamo"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// client does one operation after the other, and asks for each request once: a second one would be another write.
type client struct {
	*sim.Proc
	run   *harness.Run
	watch *watcher
	asked uint64 // requests
	seen  map[string]*session
}

// session is what a client must find in a key, or what came of it (Terry et al., "Session Guarantees for Weakly Consistent Replicated Data",
// PDIS 1994).
type session struct {
	read    *big.Int  // what it has read, and what that came of
	written []request // that were acknowledged
}

const (
	patience       = 500 * time.Millisecond // with a node that does not answer
	tries          = 3                      // of a read, which changes nothing
	longestThought = 200 * time.Millisecond
)

func (c *client) runOp(op nemesis.Op) {
	call := c.Op(op)
	switch op.Kind {
	case "read":
		if o, _, ok := c.readKey(op.Key); ok {
			call.OK(o.String())
		} else {
			call.Fail()
		}
		return
	case "turn":
		c.changeRing(call)
		return
	}
	var context clock.Vector
	seen := new(big.Int)
	if op.Kind != "write" {
		o, all, ok := c.readKey(op.Key)
		if !ok {
			call.Fail()
			return
		}
		context, seen = o.Context, all
		c.watch.recordMerge(o)
		c.Sleep(time.Duration(c.Rand().Int64N(int64(longestThought)))) // others may write meanwhile
	}
	c.asked++
	r := request{c.ID(), c.asked}
	c.watch.recordRequest(r, op.Value, seen)
	answer, ok := c.sendRequest(c.anyNode(op.Key), &dynamo.Put{ID: c.asked, Key: op.Key, Context: context, Text: op.Value})
	switch {
	case !ok:
		call.Info()
	case answer.Err != "":
		call.Fail()
	default:
		call.OK(nil)
		c.watch.checkAck(op.Key, r, seen)
		c.session(op.Key).written = append(c.session(op.Key).written, r)
	}
}

// readKey reads a key. all is what the client has seen by that.
func (c *client) readKey(key string) (o dynamo.Object, all *big.Int, ok bool) {
	var answer *dynamo.Answer
	due := c.watch.replicas.dueInRead(key)
	for i := 0; i < tries && !ok; i++ {
		c.asked++
		answer, ok = c.sendRequest(c.anyNode(key), &dynamo.Get{ID: c.asked, Key: key})
	}
	if !ok {
		return o, nil, false
	}
	all, ok = c.watch.historyOf(key, answer.Object)
	if !ok {
		c.watch.written.Violatef("%v reads %v in %s", c.run.Name(c.ID()), answer.Object, key)
		return o, nil, false
	}
	c.watch.written.HoldFor(len(answer.Object.Versions))
	if c.watch.setup.quorumsMeet() {
		c.watch.checkSessionRead(c, key, all)
		c.watch.replicas.checkRead(c.ID(), key, all, due)
	}
	return answer.Object, all, true
}

func (c *client) session(key string) *session {
	if c.seen[key] == nil {
		c.seen[key] = &session{read: new(big.Int)}
	}
	return c.seen[key]
}

// sendRequest sends a request, whose ID is the client's latest.
func (c *client) sendRequest(node sim.NodeID, m sim.Message) (*dynamo.Answer, bool) {
	id := c.asked
	answer, ok := c.Call(node, m, patience, func(m sim.Message) bool { return m.(*dynamo.Answer).ID == id })
	if !ok {
		return nil, false
	}
	return answer.(*dynamo.Answer), true
}

// anyNode is mostly an owner of the key, as for a client that knows the ring (Dynamo, section 6.4), and else any node.
func (c *client) anyNode(key string) sim.NodeID {
	nodes := c.run.Servers()
	if c.Rand().IntN(4) > 0 {
		nodes = c.watch.config.Ring.OwnersOf(key)
	}
	return nodes[c.Rand().IntN(len(nodes))]
}

// changeRing has a node join or leave that is no founder.
func (c *client) changeRing(call sim.Operation) {
	nodes := c.run.Servers()
	if len(nodes) <= founders {
		call.Fail()
		return
	}
	c.asked++
	later := nodes[founders:]
	m := &dynamo.Turn{ID: c.asked, Node: later[c.Rand().IntN(len(later))], In: c.Rand().IntN(2) == 0}
	if answer, ok := c.sendRequest(nodes[c.Rand().IntN(len(nodes))], m); !ok {
		call.Info()
	} else if answer.Err != "" {
		call.Fail()
	} else {
		call.OK(nil)
	}
}

// keysOf are those of a plan's operations.
func keysOf(p nemesis.Plan) (keys []string) {
	for _, op := range p.Ops {
		if op.Key != "" {
			keys = append(keys, op.Key)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
