package checkers

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// Votes checks what elections of Raft rest on: members keep their votes, also over crashes, and whoever leads has enough of them.
// [Raft] finds a broken vote only once two leaders or two logs have come of it, which takes more bad luck than breaking it. It is fed
// what members claim, each once it is on the disk and before anybody else hears of it:
//
//	Voted → Vote             Recovered → Restart, then Vote if there was one, then Append for each entry found
//	BecameLeader → Leader    Appended → Append    Truncated → Truncate
//
// Only in a term that is later than an entry's does a leader replace the entry: that is what lets a log end sooner after a crash.
type Votes struct {
	keep     *Property
	outlast  *Property
	majority *Property

	members []voter // by id
	tallies []tally // by term and candidate
	latest  uint64  // term in which somebody has voted
}

// voter is what a member has said.
type voter struct {
	saved    ballot // on its disk
	seen     ballot // in its memory, which may be ahead of its disk
	last     uint64 // its log on the disk reaches so far
	lastTerm uint64 // the term of the entry there, or a higher one that the member has been in
}

// ballot is a term, and whom a member votes for in it; Nobody: not yet.
type ballot struct {
	term uint64
	vote sim.NodeID
}

type tally struct {
	ballot
	voters []sim.NodeID
}

// NewVotes registers three properties with the run's set. The members of the group have the ids from 1 to members.
func NewVotes(s *Set, members int) *Votes {
	return &Votes{
		keep:     s.Always("a member keeps its vote for a whole term"),
		outlast:  s.Always("terms and entries outlast crashes"),
		majority: s.Always("a leader has the votes of a majority"),
		members:  make([]voter, members+1),
	}
}

// Reset forgets everything, for the next run. The set is reset by its owner.
func (v *Votes) Reset() {
	clear(v.members)
	v.tallies, v.latest = v.tallies[:0], 0
}

// Vote tells that a member has voted.
func (v *Votes) Vote(id sim.NodeID, term uint64, candidate sim.NodeID) {
	m, given := &v.members[id], ballot{term, candidate}
	if given == m.saved || !v.keeps(id, m.saved, given) {
		return
	}
	m.saved = given
	if m.seen.term < term {
		m.seen = given
	}
	i, found := v.find(given)
	if !found {
		v.tallies = slices.Insert(v.tallies, i, tally{ballot: given})
	}
	v.tallies[i].voters = append(v.tallies[i].voters, id)
	v.latest = max(v.latest, term)
}

// Sees tells which term a member takes itself to be in, and for whom it takes itself to have voted there.
func (v *Votes) Sees(id sim.NodeID, term uint64, vote sim.NodeID) {
	m, seen := &v.members[id], ballot{term, vote}
	if v.keeps(id, m.saved, seen) && v.keeps(id, m.seen, seen) {
		m.seen = seen
	}
}

// keeps checks that a member's later ballot stands by an earlier one.
func (v *Votes) keeps(id sim.NodeID, earlier, later ballot) bool {
	switch {
	case later.term < earlier.term:
		v.keep.Violatef("%v goes back from term %d to term %d", id, earlier.term, later.term)
	case later.term > earlier.term || earlier.vote == sim.Nobody || later.vote == earlier.vote:
		v.keep.HoldIf(earlier.term > 0)
		return true
	case later.vote == sim.Nobody:
		v.keep.Violatef("%v has forgotten its vote for %v in term %d", id, earlier.vote, later.term)
	default:
		v.keep.Violatef("%v votes for %v in term %d, but has already voted for %v in that term", id, later.vote, later.term, earlier.vote)
	}
	return false
}

// Leader tells that a member has won a term.
func (v *Votes) Leader(id sim.NodeID, term uint64) {
	v.LeaderOf(id, term, func(func(sim.NodeID) bool) bool { return len(v.voters(id, term)) > (len(v.members)-1)/2 })
}

// LeaderOf is Leader where it changes who has a vote: enough says whether those that have voted are a majority.
func (v *Votes) LeaderOf(id sim.NodeID, term uint64, enough func(voted func(sim.NodeID) bool) bool) {
	voters := v.voters(id, term)
	if !enough(func(id sim.NodeID) bool { return slices.Contains(voters, id) }) {
		v.majority.Violatef("%v leads term %d with the votes of %d of %d members", id, term, len(voters), len(v.members)-1)
		return
	}
	v.majority.Hold()
}

// voters are those who have voted for a candidate.
func (v *Votes) voters(candidate sim.NodeID, term uint64) []sim.NodeID {
	if i, found := v.find(ballot{term, candidate}); found {
		return v.tallies[i].voters
	}
	return nil
}

// Append tells that a member has an entry behind all others that it has.
func (v *Votes) Append(id sim.NodeID, index, term uint64) {
	m := &v.members[id]
	m.last, m.lastTerm = index, max(m.lastTerm, term)
}

// Truncate tells that a member has no entries from this index on.
func (v *Votes) Truncate(id sim.NodeID, from uint64) {
	m := &v.members[id]
	m.last = min(m.last, from-1)
}

// Restart tells what a member has found on its disk: a term, and entries up to last. Append tells of each of them again.
func (v *Votes) Restart(id sim.NodeID, term, last uint64) {
	m := &v.members[id]
	switch said := max(m.saved.term, m.lastTerm); {
	case term < said:
		v.outlast.Violatef("%v restarts in term %d, but had reached term %d", id, term, said)
		return
	case last < m.last && v.latest <= m.lastTerm:
		v.outlast.Violatef("%v restarts with a log that ends at %d, but had entries up to %d that no leader can have replaced", id, last, m.last)
		return
	case said > 0: // at its first boot a member has nothing to lose
		v.outlast.Hold()
	}
	if term > m.saved.term {
		m.saved = ballot{term: term}
	}
	m.seen, m.last = m.saved, 0
}

// Forget tells that a member's disk was damaged: it owes nothing of what it has said.
func (v *Votes) Forget(id sim.NodeID) { v.members[id] = voter{} }

func (v *Votes) find(b ballot) (i int, found bool) {
	return slices.BinarySearchFunc(v.tallies, b, func(t tally, b ballot) int {
		return cmp.Or(cmp.Compare(t.term, b.term), cmp.Compare(t.vote, b.vote))
	})
}
