package workload

import (
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Config describes the clients of a run.
type Config struct {
	Workloads Selection
	// Connect returns the transport of a client, which is numbered from 1. It may block until the system is ready.
	Connect func(p *sim.Proc, client int) Transport
	// Servers returns the nodes that clients may use now, and Healthy those that must serve them in the end. Neither is empty.
	Servers, Healthy func() []sim.NodeID
	// Malformed is told of a result that does not fit its request; err completes the sentence "the result …".
	Malformed func(r *Request, err error)

	// Grace and Recovery are those of the wait until clients are served. Replicas must agree within their sum after the faults.
	Grace, Recovery time.Duration
	// Lease is how long a lock is held for certain after it was requested; 0 means until it is released.
	Lease time.Duration
	// Roaming sessions last across nodes, as with a client library that carries a token. Others end when the client moves on.
	Roaming bool
	// Sticky clients stay with one node until the faults are over, and make each attempt an operation of its own.
	Sticky bool
	// Settle is the time between the last write and the first final read.
	Settle time.Duration
	// Rewrite ends the run with a write to each key that the plan has used.
	Rewrite bool
	// MayDiverge is set if replicas need never exchange their transactions. A write is then lost only if no node has it.
	MayDiverge bool
	// Restarts, unless nil, lists the restarts of servers so far. SingleServer is set if the system has no other node.
	Restarts     func() []Restart
	SingleServer bool
	// BatchLogs is set if the transport can poll or commit several logs with one request: see Request.Positions.
	BatchLogs bool
	// Show, unless nil, gives a request's input in the run's history, in the terms of its protocol. Reply.Shown is then the output,
	// and checkers get copies of the operations in their own form.
	Show func(r *Request, final bool) any
}

// Restart is a start of a node's program, other than the first.
type Restart struct {
	Node sim.NodeID
	Step uint64
}

// Clients are the clients of one run.
type Clients struct {
	Config
	run      *harness.Run
	list     []*Client // nil until a client has booted
	records  map[int]*record
	sessions int                    // so far
	keys     map[*Selected][]string // that were used, in order of first use
	rounds   map[*Selected]int      // of final reads, so far
	progress uint64                 // steps of the final phase that are complete
	done     bool

	verdicts   map[*Selected]verdict // that are settled: later operations are not checked
	mayProbe   bool                  // see readBeforeOverwriting
	probeDelay time.Duration         // for which those reads have held up the probes

}

// Start adds the plan's clients to a run.
func Start(r *harness.Run, config Config) *Clients {
	cs := &Clients{
		Config: config, run: r, list: make([]*Client, r.Plan.Clients), done: r.Plan.Clients == 0,
		records: map[int]*record{}, keys: map[*Selected][]string{}, rounds: map[*Selected]int{}, verdicts: map[*Selected]verdict{},
	}
	r.AddClients(func(number int, ops []nemesis.Op) sim.Node {
		return &clientNode{clients: cs, Node: sim.Spawn(func(p *sim.Proc) {
			c := &Client{Number: number, clients: cs, proc: p, replies: map[sim.NodeID]string{}, misrouted: map[route]bool{}}
			cs.list[number-1] = c
			c.transport = cs.Connect(p, number)
			c.runPlan(ops)
			c.runFinalPhase()
		})}
	})
	return cs
}

// clientNode leads from a run to its clients. Run.State would do too, but belongs to the scenario, which may be a user's.
type clientNode struct {
	sim.Node
	clients *Clients
}

// Inspect keeps recordings from walking the whole run by reflection.
func (n *clientNode) Inspect() any { return n.Node }

// Await is the Await of the wait until all clients are served.
func (cs *Clients) Await() (progress uint64, done bool) { return cs.progress, cs.done }

// Response is the latest that a client got from a node.
type Response struct {
	Node sim.NodeID
	Text string
}

// Unserved returns the number of a client that is not served, with the kind of operation that it retries, and its responses.
func (cs *Clients) Unserved() (client int, kind string, responses []Response) {
	for _, c := range cs.list {
		if c == nil || c.served {
			continue
		}
		for _, id := range cs.run.Servers() {
			if text := c.replies[id]; text != "" && (!c.pinned || id == c.node) {
				responses = append(responses, Response{id, text})
			}
		}
		return c.Number, c.latest, responses
	}
	return 0, "", nil
}

// Probing reports whether a client is trying each kind of operation after the faults, at any node.
func (cs *Clients) Probing(client int) bool { return cs.list[client-1].probing }

// noteKey remembers a key for the final reads.
func (cs *Clients) noteKey(w *Selected, key string) {
	cs.keys[w] = collect.AppendUnique(cs.keys[w], key)
}
