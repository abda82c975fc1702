package workload

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Client performs one operation at a time, and moves on to the next node when an attempt fails.
type Client struct {
	Number int // from 1

	clients   *Clients
	proc      *sim.Proc
	transport Transport

	workload *Selected     // of the current operation
	deadline time.Duration // after which an operation is not retried
	round    int           // of final reads, while it makes them
	node     sim.NodeID
	session  int
	values   int // that NewValue has returned
	consumer consumer
	credit   int // so many more final reads count as progress: a queue that never empties must not keep a run going

	answeredAt time.Duration         // when an operation of the final phase last succeeded
	latest     string                // kind of operation
	replies    map[sim.NodeID]string // the latest of each node
	misrouted  map[route]bool        // by the latest attempt
	pinned     bool                  // it waits for the current node to stop misrouting
	probing    bool
	rewriting  bool // see rewriteUsedKeys
	planDone   bool
	served     bool
}

// route is a kind of operation at one node.
type route struct {
	node      sim.NodeID
	operation *Operation
}

const (
	retryPause = 50 * time.Millisecond
	// stalledAfter is how long a client fails after the faults before it retries less often.
	stalledAfter = 10 * time.Second
	noDeadline   = time.Duration(math.MaxInt64)
)

// runPlan performs the client's operations of the plan, each at its time, until the faults are over.
func (c *Client) runPlan(ops []nemesis.Op) {
	run := c.clients.run
	start, complete := run.SetupTime()
	for ; !complete; start, complete = run.SetupTime() {
		c.Sleep(retryPause)
	}
	servers := c.clients.Servers()
	c.moveTo(servers[(c.Number-1)%len(servers)])
	c.deadline = time.Duration(run.QuietFrom())
	for _, op := range ops {
		if c.sleepUntil(start + op.At); c.proc.Elapsed() >= c.deadline {
			break
		}
		var o *Operation
		c.workload, o = c.clients.Workloads.findOperation(op.Kind)
		c.perform(o, op)
	}
	c.sleepUntil(c.deadline)
}

// perform carries out an operation of the current workload, and reports whether it succeeded.
func (c *Client) perform(o *Operation, op nemesis.Op) bool {
	if o.Perform != nil {
		return o.Perform(c, o.Request(op))
	}
	_, outcome := c.Call(o.Request(op))
	return outcome == sim.OK
}

// Call makes one operation of the history. It retries only what had no effect, or can have none.
func (c *Client) Call(r Request) (Result, sim.Outcome) {
	cs, o := c.clients, c.workload.Operation(r.Kind)
	r.Model, r.Client = c.workload.Name, c.Number
	if o.Key {
		cs.noteKey(c.workload, r.Key)
	}
	if !slices.Contains(cs.Servers(), c.node) { // it has left the cluster
		c.MoveOn()
	}
	rec := &record{workload: c.workload, round: c.round, input: o.Input(&r)}
	shown := rec.input
	if cs.Show != nil {
		shown = cs.Show(&r, c.round > 0)
	}
	op := c.proc.Op(shown)
	id, _ := op.Number() // a client syncs nothing, so its operations begin at once
	cs.records[id], c.latest = rec, r.Kind
	if c.rewriting && o.Key {
		c.latest += " on the previously used key " + r.Key
	}
	for {
		rec.session, rec.node = c.session, c.node
		reply := c.transport.Attempt(c.node, o, &r)
		c.replies[c.node], c.misrouted[route{c.node, o}] = reply.Text, reply.Misrouted
		switch {
		case reply.Outcome == sim.OK:
			if c.credit > 0 {
				c.answeredAt = c.proc.Elapsed()
				c.credit--
				cs.progress++
			}
			outcome := c.complete(op, rec, &r, &reply)
			return reply.Result, outcome
		case reply.Outcome == sim.Info && (!o.ReadOnly || cs.Sticky):
			op.Info()
			return Result{}, sim.Info
		case reply.Aborted || cs.Sticky || c.proc.Elapsed() >= c.deadline:
			op.Fail()
			return Result{}, sim.Fail
		}
		c.MoveOn()
	}
}

// complete records the result of an operation that succeeded.
func (c *Client) complete(op sim.Operation, rec *record, r *Request, reply *Reply) sim.Outcome {
	o := c.workload.Operation(r.Kind)
	if o.Output != nil {
		var err error
		if rec.output, err = o.Output(r, &reply.Result); err != nil {
			c.clients.Malformed(r, err)
			op.Info()
			return sim.Info
		}
	}
	c.countEvidence(o, r, &reply.Result)
	if c.clients.Show != nil {
		op.OK(reply.Shown)
	} else {
		op.OK(rec.output)
	}
	return sim.OK
}

// CallUntilOK repeats an idempotent request, each time as a new operation of the history.
func (c *Client) CallUntilOK(r Request) Result {
	for {
		if result, outcome := c.Call(r); outcome == sim.OK {
			return result
		}
		if c.clients.Sticky {
			c.Sleep(retryPause)
		} else {
			c.MoveOn()
		}
	}
}

// MoveOn pauses, and selects the next node.
func (c *Client) MoveOn() {
	servers := c.clients.Servers()
	c.moveTo(servers[(slices.Index(servers, c.node)+1)%len(servers)])
	pause := retryPause
	if c.proc.Elapsed()-max(c.answeredAt, time.Duration(c.clients.run.QuietFrom())) > stalledAfter {
		pause = max(pause, c.clients.Recovery/120) // the run will probably fail, and each attempt costs CPU time
	}
	c.Sleep(pause)
}

func (c *Client) moveTo(node sim.NodeID) {
	if c.session == 0 || node != c.node && !c.clients.Roaming {
		c.clients.sessions++
		c.session = c.clients.sessions
	}
	c.node = node
}

// NewValue returns a value that no other operation of the run has.
func (c *Client) NewValue() string {
	c.values++
	return fmt.Sprintf("v%d", 1_000_000*c.Number+c.values)
}

// Sleep waits in virtual time.
func (c *Client) Sleep(d time.Duration) {
	if d > 0 {
		c.transport.Sleep(d)
	}
}

func (c *Client) sleepUntil(t time.Duration) { c.Sleep(t - c.proc.Elapsed()) }
