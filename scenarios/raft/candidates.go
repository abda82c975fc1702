package raft

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/sim"
)

// asked is what a member owes candidates, and others because of them.
type asked struct {
	saved    *checkers.Property
	outdated *checkers.Property
	loyal    *checkers.Property
	patient  *checkers.Property
}

func newAsked(s *checkers.Set) asked {
	return asked{
		saved:    s.Always("a vote is on the disk before its candidate hears of it"),
		outdated: s.Always("a question for a vote of an earlier term, or of none yet, changes nothing"),
		loyal:    s.Always("whoever hears a leader helps nobody to depose it"),
		patient:  s.Always("only a vote or a leader puts a campaign off"),
	}
}

// deliverVoteRequest hands a candidate's request to the member.
//
// A vote must outlast a crash, or the member could give another one in the same term (paper, Figure 2).
// A PreVote changes nothing at either side (thesis, section 9.6), and what asks in an earlier term nothing either. A member that hears
// its leader neither votes in a later term nor enters it (thesis, section 4.2.3). One that refuses a vote goes on to wait for its own
// campaign: else a candidate that cannot win would hold back those that can (paper, section 5.2).
func (n *answering) deliverVoteRequest(env sim.Env, from sim.NodeID, m *raft.VoteRequest) {
	now, before, led, hears := n.raft.Term(), n.raft.Version(), n.raft.Leads(), n.hearsLeader(env) && !m.Appointed
	owes, was := n.owesAnswer(env, m), n.latest[env.ID()]
	n.deliverAndObserve(env, from, m)
	if owes {
		n.expectAnswer(env, from, m)
	}
	switch {
	case n.ear.unsaved:
		n.asked.saved.Violatef("%v grants %v its vote in term %d without persisting it", env.ID(), from, m.Term)
	case (m.Pre || m.Term < now) && n.raft.Version() != before && !n.raft.Halted():
		n.asked.outdated.Violatef("%v is in term %d, and %v of %v changes it", env.ID(), now, m, from)
	case m.Term > now && hears && (n.ear.granted || n.raft.Term() != now):
		n.asked.loyal.Violatef("%v is in contact with the leader of term %d, but yields to %v of %v", env.ID(), now, m, from)
	case n.ear.granted && !m.Appointed && m.Term > was.term && env.Elapsed()-was.at < n.raft.Loyalty():
		n.promised.Violatef("%v helps elect %v in term %d only %v after hearing from the leader of term %d, whose lease may last %v",
			env.ID(), from, m.Term, env.Elapsed()-was.at, was.term, n.raft.Loyalty())
	case n.ear.timed && !n.ear.granted && !led:
		n.asked.patient.Violatef("%v rejects %v of %v, but resets its election timer", env.ID(), m, from)
	default:
		n.asked.saved.HoldIf(n.ear.granted && !m.Pre)
		n.asked.outdated.HoldIf(m.Pre || m.Term < now)
		n.asked.loyal.HoldIf(m.Term > now && hears)
		n.asked.patient.HoldIf(!n.ear.granted && !led)
		n.promised.HoldIf(!m.Appointed && m.Term > was.term && env.Elapsed()-was.at < n.raft.Loyalty())
	}
}

// owesAnswer reports whether a candidate must get an answer. It gets none where a member hears a leader, whom it does not leave for a later
// term.
func (n *answering) owesAnswer(env sim.Env, m *raft.VoteRequest) bool {
	return m.Pre || m.Appointed || m.Term <= n.raft.Term() || n.raft.Leader() == sim.Nobody && !n.raft.Bound(env, m.Term)
}

// hearsLeader reports whether the member leads, or hears its leader: within the shortest time after which it would stand for election itself.
// Without CheckQuorum it owes nobody anything for that.
func (n *answering) hearsLeader(env sim.Env) bool {
	patience := n.raft.Patience()
	return patience > 0 && (n.raft.Leads() || n.raft.Leader() != sim.Nobody && env.Elapsed()-n.heard < patience)
}
