package kafka

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/models/journal"
	"github.com/seedbed-sim/seedbed/sim"
)

// Broker is a Kafka server in combined mode: it hosts replicas, and votes in the controller quorum.
type Broker struct {
	config Config
	rules  Rules
	env    sim.Env
	id     sim.NodeID
	epoch  int64 // counts its boots, from 1
	ready  bool  // the metadata includes the registration of this epoch
	halted bool

	controller controller
	image      *image
	journal    *journal.Records
	replicas   []*replica // by partition number; those of other brokers are empty
	peers      []peer     // parallel to config.Brokers

	fetches  []*parkedFetch
	calls    []*outgoingCall
	changes  []*pendingChange
	injected []injection
	lastID   uint64 // of calls, timers, producers and members

	// Work that finish does, so that no callback runs in the middle of a state change.
	deferred                          []func()
	imageChanged, logsGrew, committed bool
	finishing                         bool

	metadataHeldUntil time.Duration // by sim.Buggify

	arenas  arenas
	scratch codec
}

var tickTimer = sim.Timer{Name: "tick"}

// NewBroker returns a broker for one boot of a node. It panics if the configuration is invalid.
func NewBroker(c Config) *Broker { return NewBrokerWithRules(c, Rules{}) }

// NewBrokerWithRules is NewBroker for real clients. All brokers of a cluster must have the same rules.
func NewBrokerWithRules(c Config, rules Rules) *Broker {
	b := &Broker{config: c.withDefaults(), rules: rules, peers: make([]peer, len(c.Brokers))}
	for i, id := range c.Brokers {
		b.peers[i].id = id
	}
	b.controller = newController(b)
	b.image = newImage(&b.config, &b.rules, b.emit)
	return b
}

// Ready reports whether the broker has registered since its boot. Until then, requests get retriable errors.
func (b *Broker) Ready() bool { return b.ready && !b.halted }

// Halted reports whether a disk error has stopped the broker. It is silent until its next boot.
func (b *Broker) Halted() bool { return b.halted }

// Start implements sim.Node.
func (b *Broker) Start(env sim.Env) {
	b.env, b.id = env, env.ID()
	if b.recoverLogs(); b.halted {
		return
	}
	b.controller.quorum.Start(env)
	b.imageChanged = true
	env.SetTimer(tickTimer, b.config.Tick)
	b.finish()
}

// Handle submits a request. reply is called once, at the end of this or a later handler of the node, unless the broker
// crashes or halts first. It may call Handle.
func (b *Broker) Handle(env sim.Env, request Request, reply func(Response)) {
	if b.halted {
		return
	}
	b.env = env
	b.serve(request, reply)
	b.finish()
}

func (b *Broker) serve(request Request, reply func(Response)) {
	request.serve(b, func(r Response) { b.later(func() { reply(r) }) })
}

// Receive implements sim.Node.
func (b *Broker) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	if b.halted {
		return
	}
	b.env = env
	switch m := msg.(type) {
	case *ReplicaFetch:
		b.receiveReplicaFetch(b.peer(from), m)
	case *ReplicaData:
		b.receiveReplicaData(b.peer(from), m)
	case *Call:
		m.Request.serve(b, func(r Response) { b.send(from, b.arenas.replies.copyOne(Reply{m.ID, r})) })
	case *Reply:
		b.receiveReply(m.ID, m.Response)
	case *Command:
		b.propose(m)
	default:
		b.receiveQuorumMessage(from, msg)
	}
	b.finish()
}

// Timeout implements sim.Node.
func (b *Broker) Timeout(env sim.Env, t sim.Timer) {
	if b.halted {
		return
	}
	b.env = env
	switch t.Name {
	case tickTimer.Name:
		env.SetTimer(tickTimer, b.config.Tick)
		b.tick(env.Elapsed())
	case fetchTimerName:
		b.completeFetches(t)
	default:
		b.controller.quorum.Timeout(env, t)
	}
	b.finish()
}

// tick checks all timeouts and resends what is unanswered. A single timer keeps an idle broker cheap.
func (b *Broker) tick(now time.Duration) {
	b.checkBrokerSessions(now)
	b.retryChanges(now)
	if !b.ready {
		b.register()
		return
	}
	b.applyFaults()
	for _, r := range b.replicas {
		if r.leader != nil {
			r.leader.tick(now)
		}
		b.reportLog(r)
		b.checkpoint(r)
	}
	for i := range b.peers {
		b.tickPeer(&b.peers[i], now)
	}
	b.retryCalls(now)
}

// finish does the work that a handler has left. Callbacks precede metadata changes, so a callback that reports success
// still runs under the leadership that earned it.
func (b *Broker) finish() {
	if b.finishing {
		return
	}
	for b.finishing = true; b.finishing && !b.halted; {
		switch {
		case b.controller.quorum.Halted():
			b.halt("the metadata log has failed")
		case len(b.deferred) > 0:
			for i := 0; i < len(b.deferred) && !b.halted; i++ {
				b.deferred[i]()
			}
			b.deferred = slices.Delete(b.deferred, 0, len(b.deferred))
		case b.imageChanged && b.env.Elapsed() >= b.metadataHeldUntil:
			b.imageChanged = false
			b.reconcile()
		case b.logsGrew:
			b.logsGrew = false
			for i := range b.peers {
				b.answerReplicaFetch(&b.peers[i], false)
			}
		case b.committed:
			b.committed = false
			b.completeFetches(sim.Timer{})
		default:
			b.finishing = false
		}
	}
}

func (b *Broker) later(f func()) { b.deferred = append(b.deferred, f) }

// send and emit do nothing once the broker has halted, which can happen in the middle of a handler.
func (b *Broker) send(to sim.NodeID, msg sim.Message) {
	if !b.halted {
		b.env.Send(to, msg)
	}
}

func (b *Broker) emit(fact sim.Fact) {
	if !b.halted {
		b.env.Emit(fact)
	}
}

func (b *Broker) halt(reason string) {
	b.emit(Halted{reason})
	b.halted = true
}

func (b *Broker) peer(id sim.NodeID) *peer { return &b.peers[slices.Index(b.config.Brokers, id)] }

func (b *Broker) nextID() uint64 {
	b.lastID++
	return b.lastID
}

// uniqueID returns a positive number that no other broker or boot returns.
func (b *Broker) uniqueID() int64 {
	return (int64(b.nextID())*10_000+b.epoch)*100 + int64(slices.Index(b.config.Brokers, b.id))
}

// drawDelay returns the end of a delay that sim.Buggify has asked for.
func (b *Broker) drawDelay() time.Duration {
	return b.env.Elapsed() + time.Duration(b.env.Rand().Int64N(int64(2*b.config.ReplicaLag)))
}

// State is what recordings show of a broker.
type State struct {
	Epoch         int64
	Ready, Halted bool
	Controller    sim.NodeID
	Replicas      []string
}

// Inspect implements sim.Inspector.
func (b *Broker) Inspect() any {
	s := State{Epoch: b.epoch, Ready: b.ready, Halted: b.halted, Controller: b.controller.quorum.Leader()}
	for _, r := range b.replicas {
		if r.hosted {
			s.Replicas = append(s.Replicas, fmt.Sprintf("%v: %v, HWM %d, end %d", r.name, r.state, r.highWatermark, r.end()))
		}
	}
	return s
}
