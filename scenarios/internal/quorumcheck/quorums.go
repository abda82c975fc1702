// Package quorumcheck has the checks of replicated logs that need to know a protocol's messages, or that hold only for the
// project's own state machines. The checks that hold for any implementation are in package harness/group.
//
// They fail at the source of a bug: a leader that miscounts its quorum is caught when it counts, long before two leaders
// or a lost write come of it. Call them after the run's nodes have been added.
package quorumcheck

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Nodes returns the latest incarnation of a server, without any wrapper.
type Nodes func(id sim.NodeID) sim.Node

// member returns the member of the log that a server is, or contains.
func (n Nodes) member(id sim.NodeID) replicated.Member {
	if server, ok := n(id).(interface{ Member() replicated.Member }); ok {
		return server.Member()
	}
	return n(id).(replicated.Member)
}

// Reply is what a message contributes to a quorum of its receiver. The zero Reply contributes nothing.
type Reply struct {
	Vote  bool   // it helps the receiver to lead Term; otherwise the sender follows the receiver in Term
	Term  uint64 // from 1
	Index uint64 // the sender has the leader's log up to here
}

// QuorumRules describe the quorums of a protocol.
type QuorumRules struct {
	Classify func(msg sim.Message, receiver sim.NodeID) Reply
	// Election and Replication are the sizes of the two kinds of quorums; both are 0 where majorities decide.
	Election, Replication int
	// SynchronizesFirst says that a leader begins only once a quorum has its log, as in Zab.
	SynchronizesFirst bool
}

// quorums counts, from the packets that members send, the distinct members behind each decision of a leader. It does
// not trust the leader's own count.
type quorums struct {
	QuorumRules
	nodes   Nodes
	servers []server // by id
	votes   map[vote]bool

	elected, committed, confirmed *checkers.Property
}

type server struct {
	group replicated.Members // as it has last stated
	leads uint64             // the term; 0 if it does not lead
	acks  []ack              // by sender
	lease uint64             // the read that it is about to serve under a lease, without asking a quorum; 0: none
}

// ack is the most that a follower has told a leader in a term.
type ack struct {
	term, index uint64
	reads       uint64 // how many reads the leader had taken when the follower last answered
}

type vote struct {
	voter, candidate sim.NodeID
	term             uint64
}

// reader is a server that numbers its reads: see replicated.Server.Reads.
type reader interface{ Reads() uint64 }

// WatchQuorums checks that a quorum of distinct members has answered before a member leads, commits or serves a read.
func WatchQuorums(r *harness.Run, nodes Nodes, rules QuorumRules) {
	q := &quorums{
		QuorumRules: rules, nodes: nodes, servers: make([]server, r.Plan.Nodes+1), votes: make(map[vote]bool),
		elected:   r.Checks.Always("a quorum of distinct members has answered a new leader"),
		committed: r.Checks.Always("a quorum of distinct members has acknowledged a committed entry"),
	}
	for i := range q.servers {
		q.servers[i] = server{group: replicated.Members{Voters: r.Servers()}, acks: make([]ack, r.Plan.Nodes+1)}
	}
	monitor.Sends(r, func(p *sim.Packet) {
		if int(p.From) <= r.Plan.Nodes && int(p.To) <= r.Plan.Nodes {
			q.recordReply(p)
		}
	})
	w := r.World
	sim.On(w, func(s *sim.Step, f replicated.Regrouped) { q.servers[s.Node].group = f.Members })
	sim.On(w, func(s *sim.Step, _ replicated.Recovered) { q.servers[s.Node].leads = 0 })
	sim.On(w, func(s *sim.Step, _ replicated.SteppedDown) { q.servers[s.Node].leads = 0 })
	sim.On(w, func(s *sim.Step, f replicated.BecameLeader) { q.checkElection(s.Node, f) })
	sim.On(w, func(s *sim.Step, f replicated.Committed) { q.checkCommit(s.Node, f.Index) })
	if len(r.Scenario.Space.OpKinds) > 0 {
		q.confirmed = r.Checks.Always("a quorum of distinct members has confirmed a read")
		sim.On(w, func(s *sim.Step, f raft.LeaseRead) { q.servers[s.Node].lease = f.Token })
		sim.On(w, func(s *sim.Step, f replicated.ReadServed) { q.checkRead(s.Node, f.Token) })
	}
}

func (q *quorums) recordReply(p *sim.Packet) {
	switch reply := q.Classify(sim.Unscoped(p.Msg), p.To); {
	case reply.Term == 0:
	case reply.Vote:
		q.votes[vote{p.From, p.To, reply.Term}] = true
	case reply.Term == q.nodes.member(p.To).Term():
		a := &q.servers[p.To].acks[p.From]
		if a.term != reply.Term {
			*a = ack{term: reply.Term}
		}
		a.index = max(a.index, reply.Index)
		if server, ok := q.nodes(p.To).(reader); ok {
			a.reads = max(a.reads, server.Reads()) // a leader that has rebooted counts anew, but not in this term
		}
	}
}

func (q *quorums) checkElection(id sim.NodeID, f replicated.BecameLeader) {
	s := &q.servers[id]
	s.leads = f.Term
	voted := func(voter sim.NodeID) bool { return q.votes[vote{voter, id, f.Term}] }
	if voters, ok := s.quorum(id, q.electionSize, voted); !ok {
		q.elected.Violatef("%v leads term %d with votes from %v only, of %v", id, f.Term, voters, s.group)
		return
	}
	if q.SynchronizesFirst {
		if have, ok := s.quorum(id, q.replicationSize, s.has(f.LastIndex)); !ok {
			q.elected.Violatef("%v leads term %d, and only %v have its log, of %v", id, f.Term, have, s.group)
			return
		}
	}
	q.elected.Hold()
}

func (q *quorums) checkCommit(id sim.NodeID, index uint64) {
	s := &q.servers[id]
	if s.leads == 0 {
		return
	}
	if have, ok := s.quorum(id, q.replicationSize, s.has(index)); !ok {
		q.committed.Violatef("%v commits entry %d in term %d, which only %v have acknowledged, of %v",
			id, index, s.leads, have, s.group)
		return
	}
	q.committed.Hold()
}

func (q *quorums) checkRead(id sim.NodeID, token uint64) {
	s := &q.servers[id]
	if s.lease == token {
		s.lease = 0
		return
	}
	answered := func(peer sim.NodeID) bool { return s.acks[peer].term == s.leads && s.acks[peer].reads >= token }
	if since, ok := s.quorum(id, q.replicationSize, answered); !ok {
		q.confirmed.Violatef("%v serves read %d, and only %v have answered since it arrived, of %v", id, token, since, s.group)
		return
	}
	q.confirmed.Hold()
}

// has returns whether a follower has acknowledged an entry to this leader, in its term.
func (s *server) has(index uint64) func(peer sim.NodeID) bool {
	return func(peer sim.NodeID) bool { return s.acks[peer].term == s.leads && s.acks[peer].index >= index }
}

func (q *quorums) electionSize(voters int) int { return cmp.Or(q.Election, nemesis.Majority(voters)) }

// replicationSize is the least that meets every election's quorum. In a group of even size that is half, not a majority
// (Howard, Malkhi and Spiegelman, "Flexible Paxos", 2016).
func (q *quorums) replicationSize(voters int) int {
	return cmp.Or(q.Replication, voters+1-q.electionSize(voters))
}

// quorum reports whether the server and the peers that count are a quorum of its group. If not, it lists them.
func (s *server) quorum(self sim.NodeID, size func(voters int) int, counts func(sim.NodeID) bool) ([]sim.NodeID, bool) {
	withSelf := func(id sim.NodeID) bool { return id == self || counts(id) }
	if IsQuorum(s.group, size, withSelf) {
		return nil, true
	}
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.group.Voters, s.group.Outgoing))))
	return slices.DeleteFunc(all, func(id sim.NodeID) bool { return !withSelf(id) }), false
}

// IsQuorum reports whether enough voters count, of both sets of a joint configuration. It is independent of
// replicated.Members.Quorum, which the protocols under test use.
func IsQuorum(group replicated.Members, size func(voters int) int, counts func(id sim.NodeID) bool) bool {
	enough := func(voters []sim.NodeID) bool {
		return collect.Count(voters, counts) >= size(len(voters))
	}
	return enough(group.Voters) && (len(group.Outgoing) == 0 || enough(group.Outgoing))
}
