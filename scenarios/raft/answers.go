package raft

import (
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// answering is a member whose messages are watched. It must answer the requests of others: mostly they ask again, so that little comes
// of a silence, but whoever is behind learns from answers alone that it is. And no message of an earlier term may change it (paper,
// section 5.1): what such a one says was true then.
type answering struct {
	server
	*answers
	raft    *raft.Raft
	heard   time.Duration    // when the leader's last message came, on the member's own clock
	another bool             // the node has got an empty disk, and the member is not the one it was
	saved   replicated.Voted // on its disk
	ear     ear

	promised *checkers.Property // nil without leases
	beats    int                // that it has sent since it began to hand over
}

// answers are what all members of a run are checked for.
type answers struct {
	answered *checkers.Property
	outdated *checkers.Property
	asked    asked
	run      *harness.Run
	latest   []led  // by id
	late     func() // counts answers of an earlier term to a leader
	lateVote func() // counts votes of an earlier term to a candidate
}

// led is when a member has heard a leader, on its own clock, and of which term.
type led struct {
	at   time.Duration
	term uint64
}

// Member returns what the group asks of the member.
func (n *answering) Member() replicated.Member {
	if s, ok := n.server.(interface{ Member() replicated.Member }); ok {
		return s.Member()
	}
	return n.raft
}

// server is a member of any scenario.
type server interface {
	sim.Node
	sim.Inspector
	sim.Versioned
}

// watchAnswers fits group.Protocol.
func watchAnswers(r *harness.Run) func(member sim.Node) sim.Node {
	a := &answers{
		answered: r.Checks.Always("members answer each other's requests"),
		outdated: r.Checks.Always("messages of earlier terms change nothing"),
		asked:    newAsked(r.Checks),
		run:      r,
		latest:   make([]led, r.Plan.Nodes+1),
		late:     r.Situation("a leader gets an answer of an earlier term"),
		lateVote: r.Situation("a candidate gets a vote of an earlier term"),
	}
	return func(member sim.Node) sim.Node {
		n := &answering{server: member.(server), answers: a}
		switch m := member.(type) {
		case *raft.Raft:
			n.raft = m
		case interface{ Raft() *raft.Raft }:
			n.raft = m.Raft()
		}
		return n
	}
}

// Start implements sim.Node.
func (n *answering) Start(env sim.Env) {
	n.another = n.run.Disk(env.ID()).Stats().Wiped > 0
	if n.raft.Loyalty() > 0 {
		n.promised = n.run.Checks.Always("whoever a lease rests on elects nobody else, also after a crash")
	}
	n.server.Start(env)
	n.saved = replicated.Voted{Term: n.raft.Term(), For: n.raft.Vote()}
}

// Receive implements sim.Node.
func (n *answering) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	if n.another { // what is meant for it has a scope: see raft.Config.Disk
		n.server.Receive(env, from, msg)
		return
	}
	term, request := uint64(0), false
	switch m := msg.(type) {
	case *raft.AppendEntries:
		// Most are heartbeats of the term, which come again and again. To watch them all would cost more than it shows.
		term, request = m.Term, len(m.Entries) > 0 || m.Term < n.raft.Term()
		if term >= n.raft.Term() {
			n.hear(env, term)
		}
	case *raft.InstallSnapshot:
		term, request = m.Term, true
		if term >= n.raft.Term() {
			n.hear(env, term)
		}
	case *raft.VoteRequest:
		n.deliverVoteRequest(env, from, m)
		return
	case *raft.AppendResponse:
		if term = m.Term; term < n.raft.Term() && n.raft.Leads() {
			n.late()
		}
	case *raft.InstallResponse:
		term = m.Term
	case *raft.VoteResponse:
		if term = m.Term; term < n.raft.Term() && m.Granted && !m.Pre && n.raft.Campaigns() {
			n.lateVote()
		}
	default: // of a client
		n.server.Receive(env, from, msg)
		return
	}
	now := n.raft.Term()
	if term >= now {
		n.receive(env, from, msg, request)
		return
	}
	before := n.raft.Version()
	n.receive(env, from, msg, request)
	if n.raft.Version() != before && !n.raft.Halted() { // by its disk, as it takes a snapshot
		n.outdated.Violatef("%v is in term %d, and %v of %v changes it", env.ID(), now, msg, from)
		return
	}
	n.outdated.Hold()
}

// Timeout implements sim.Node. A leader takes no proposals while it hands over, so that has to end (thesis, section 3.10).
func (n *answering) Timeout(env sim.Env, t sim.Timer) {
	n.server.Timeout(env, t)
	if n.raft.Heir() == sim.Nobody {
		n.beats = 0
		return
	}
	ends := n.run.Checks.Always("a leader hands over within an election timeout, or leads on")
	if t.Name == "heartbeat" {
		n.beats++
	}
	if n.beats > 5 { // there are three in an election timeout
		ends.Violatef("%v is still transferring leadership to %v after %d heartbeats", env.ID(), n.raft.Heir(), n.beats)
		return
	}
	ends.Hold()
}

func (n *answering) hear(env sim.Env, term uint64) {
	n.heard = env.Elapsed()
	n.latest[env.ID()] = led{n.heard, term}
}

// receive hands a message to the member, and waits for its answer if it owes one.
func (n *answering) receive(env sim.Env, from sim.NodeID, msg sim.Message, owes bool) {
	if !owes {
		n.server.Receive(env, from, msg)
		return
	}
	n.deliverAndObserve(env, from, msg)
	n.expectAnswer(env, from, msg)
}

// deliverAndObserve hands a message to the member, and hears what it does.
func (n *answering) deliverAndObserve(env sim.Env, from sim.NodeID, msg sim.Message) {
	n.ear = ear{Env: env, asker: from, saved: n.saved}
	n.server.Receive(&n.ear, from, msg)
	n.saved = n.ear.saved
}

func (n *answering) expectAnswer(env sim.Env, from sim.NodeID, msg sim.Message) {
	switch {
	case n.ear.answered:
		n.answered.Hold()
	case !n.raft.Halted(): // by its disk, or by a crash in the middle
		n.answered.Violatef("%v does not answer %v of %v", env.ID(), msg, from)
	}
}

// ear hears whether a handler answers, and what else it does.
type ear struct {
	sim.Env
	asker    sim.NodeID
	saved    replicated.Voted // the latest vote that the member has written down
	answered bool
	granted  bool // a vote, or a PreVote
	unsaved  bool // a vote that was not written down before
	timed    bool // it has set a timer
}

// Emit implements sim.Env.
func (e *ear) Emit(fact sim.Fact) {
	if vote, ok := fact.(replicated.Voted); ok {
		e.saved = vote
	}
	e.Env.Emit(fact)
}

// Send implements sim.Env.
func (e *ear) Send(to sim.NodeID, msg sim.Message) {
	if to == e.asker {
		switch m := msg.(type) {
		case *raft.AppendResponse, *raft.InstallResponse:
			e.answered = true
		case *raft.VoteResponse:
			e.answered, e.granted = true, m.Granted
			e.unsaved = m.Granted && !m.Pre && e.saved != replicated.Voted{Term: m.Term, For: to}
		}
	}
	e.Env.Send(to, msg)
}

// SetTimer implements sim.Env.
func (e *ear) SetTimer(t sim.Timer, d time.Duration) {
	e.timed = true
	e.Env.SetTimer(t, d)
}
