package consensus

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/journal"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// acceptors is what the members of a run have promised and accepted.
type acceptors struct {
	run    *harness.Run
	phase1 int // the sizes of quorums; 0: majorities
	phase2 int

	by       []acceptor          // by id
	promises map[uint64][]disk   // by ballot
	asked    map[uint64]*council // by ballot: whom its leader has asked
	councils []*council          // one after the other
	slots    []*slot             // by index; nil: nobody has accepted anything there
	chosen   uint64              // all slots up to here are

	losses *monitor.Losses

	keeps, elected, one, counted, stays, agree, covers *checkers.Property

	ends                   *checkers.Property // nil in groups that do not change
	inherited, voted, back func()
}

// disk is who makes a promise: a node with another disk has made none.
type disk struct {
	node  sim.NodeID
	wiped uint32
}

type acceptor struct {
	disk
	promised, last uint64
	found          uint64 // the last slot that its disk had at the latest boot
	leads          uint64 // the last ballot that it has led
	in             uint64 // the ballot in which it has got to know what is chosen
	applied        uint64 // the last slot
}

// council is who decides in the slots behind a change of members.
type council struct {
	replicated.Members
	since uint64 // the slot of the change; 0: they are the founders
	disks []disk // of those with a vote
}

type slot struct {
	proposals []proposal // one for each ballot
	chosen    *replicated.Entry
	in        uint64 // in this ballot, or an earlier one
}

type proposal struct {
	journal.Proposal
	by []disk // who has accepted it
}

// watchPaxos checks what the proof of Paxos stands on, so that a mistake shows before two members apply different entries.
func watchPaxos(r *harness.Run) {
	a := watchAcceptors(r)
	a.phase1, a.phase2 = drawQuorums(group.Draw(r, group.LimitsOf(r.Plan)))
}

// watchPaxosChanges does so in a group that changes, and demands what changes must have met.
func watchPaxosChanges(r *harness.Run) {
	a := watchAcceptors(r)
	a.ends = r.Checks.Always("a ballot proposes nothing behind a change")
	a.inherited = r.Checks.Sometimes("a change was chosen that an earlier leader had proposed").Hold
	a.voted = r.Checks.Sometimes("a node voted that had got an empty disk").Hold
	a.back = r.Checks.Sometimes("a removed member came back").Hold
}

func watchAcceptors(r *harness.Run) *acceptors {
	a := &acceptors{
		run: r, by: make([]acceptor, r.Plan.Nodes+1),
		promises: make(map[uint64][]disk), asked: make(map[uint64]*council),
		keeps:   r.Checks.Always("an acceptor keeps its promises"),
		elected: r.Checks.Always("a leader has the promises of a quorum"),
		one:     r.Checks.Always("a ballot has one proposal for a slot"),
		counted: r.Checks.Always("a quorum has accepted what its leader takes for chosen"),
		stays:   r.Checks.Always("later ballots propose what is chosen"),
		agree:   r.Checks.Always("all agree who decides in a slot"),
		covers:  r.Checks.Always("a snapshot ends at a chosen slot, and has its term"),
		losses:  monitor.NewLosses(r),
	}
	filled := r.Checks.Sometimes("a gap was filled with a no-op")
	takenOver := r.Checks.Sometimes("a leader took over what another had proposed")
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case journal.Accepted:
			if a.recordAccept(s.Node, f.Proposal); f.Cmd == "" {
				filled.Hold()
			} else if f.Ballot > f.Term {
				takenOver.Hold()
			}
		case replicated.Voted:
			a.recordPromise(s.Node, f.Term)
		case replicated.BecameLeader:
			a.checkLeaderQuorum(s.Node, f.Term)
		case replicated.Recovered:
			a.checkRecovery(s.Node, f)
		case replicated.InstalledSnapshot:
			a.checkSnapshot(s.Node, f)
		case replicated.Committed:
			a.by[s.Node].in = f.In
		case replicated.Applied:
			a.checkChosen(s.Node, f.Entry)
		case replicated.Regrouped:
			a.checkConfiguration(s.Node, f.Members)
		}
	})
	return a
}

func (a *acceptors) slotAt(index uint64) *slot {
	for uint64(len(a.slots)) <= index {
		a.slots = append(a.slots, nil)
	}
	if a.slots[index] == nil {
		a.slots[index] = new(slot)
	}
	return a.slots[index]
}

func (a *acceptors) recordPromise(id sim.NodeID, ballot uint64) {
	if who := a.by[id].disk; !slices.Contains(a.promises[ballot], who) {
		a.promises[ballot] = append(a.promises[ballot], who)
	}
	a.checkBallot(id, ballot)
}

// checkBallot checks that a member takes part in a ballot that it may take part in.
func (a *acceptors) checkBallot(id sim.NodeID, ballot uint64) {
	if promised := a.by[id].promised; ballot < promised {
		a.keeps.Violatef("%v takes part in ballot %d after promising ballot %d", id, ballot, promised)
		return
	}
	a.keeps.HoldIf(a.by[id].promised > 0)
	a.by[id].promised = ballot
}

// checkSnapshot checks the position of a snapshot. Some member has applied its last slot before.
func (a *acceptors) checkSnapshot(id sim.NodeID, f replicated.InstalledSnapshot) {
	a.by[id].applied = f.Index
	chosen := a.slotAt(f.Index).chosen
	a.covers.Check(chosen != nil && chosen.Term == f.Term, func() string {
		return fmt.Sprintf("%v has a snapshot through slot %d with term %d, but no entry of that term is chosen there", id, f.Index, f.Term)
	})
}

// checkLeaderQuorum checks that a leader has the promises of those who decide behind what it has applied.
func (a *acceptors) checkLeaderQuorum(id sim.NodeID, ballot uint64) {
	asked := a.councilAfter(a.by[id].applied)
	a.asked[ballot], a.by[id].leads = asked, ballot
	if !asked.isQuorum(a.promises[ballot], a.phase1) {
		a.elected.Violatef("%v leads ballot %d with promises from %v, which is not a quorum of %v", id, ballot, a.promises[ballot], asked.Members)
		return
	}
	a.elected.Hold()
	if a.ends != nil && slices.ContainsFunc(a.promises[ballot], func(d disk) bool { return d.wiped > 0 && slices.Contains(asked.disks, d) }) {
		a.voted()
	}
}

// checkChosen checks what a leader takes for chosen: those who decide in the slot are those whom it has asked, and they have accepted it.
func (a *acceptors) checkChosen(id sim.NodeID, e *replicated.Entry) {
	by := &a.by[id]
	if ballot := by.in; by.leads == ballot {
		decide := a.councilAfter(e.Index - 1)
		if a.asked[ballot] != decide {
			a.elected.Violatef("%v leads ballot %d and considers slot %d chosen; its acceptors are %v, but it consulted %v", id, ballot, e.Index, decide.Members, a.asked[ballot].Members)
			return
		}
		if a.slotAt(e.Index).chosen == nil && !decide.isQuorum(a.possibleAcceptors(e.Index, ballot), a.phase2) {
			a.counted.Violatef("%v leads ballot %d and considers slot %d chosen, but only %v accepted it", id, ballot, e.Index, a.possibleAcceptors(e.Index, ballot))
			return
		}
		a.counted.Hold()
	}
	by.applied = e.Index
	a.markChosen(e.Index, e, by.in)
	a.chosen = max(a.chosen, e.Index)
}

// possibleAcceptors is who may have accepted something in a slot and ballot: a crash may have come between the disk and the fact.
func (a *acceptors) possibleAcceptors(index, ballot uint64) (have []disk) {
	for _, p := range a.slotAt(index).proposals {
		if p.Ballot == ballot {
			have = append(have, p.by...)
		}
	}
	for _, by := range a.by {
		if by.found >= index {
			have = append(have, by.disk)
		}
	}
	return have
}

func (a *acceptors) recordAccept(id sim.NodeID, p journal.Proposal) {
	a.checkBallot(id, p.Ballot)
	a.by[id].last = max(a.by[id].last, p.Index)
	at := a.slotAt(p.Index)
	if at.chosen != nil && !a.checkChosenStays(at, id, p) {
		return
	}
	i := slices.IndexFunc(at.proposals, func(other proposal) bool { return other.Ballot == p.Ballot })
	if i < 0 {
		i = len(at.proposals)
		at.proposals = append(at.proposals, proposal{Proposal: p, by: make([]disk, 0, a.run.Plan.Nodes)})
	}
	same := &at.proposals[i]
	if *same.Entry != *p.Entry {
		a.one.Violatef("%v accepts an entry in slot %d and ballot %d that differs from another acceptor's", id, p.Index, p.Ballot)
		return
	}
	a.one.Hold()
	if a.ends != nil && !a.checkNotAfterChange(id, p) {
		return
	}
	if who := a.by[id].disk; !slices.Contains(same.by, who) {
		same.by = append(same.by, who)
	}
	if p.Index == a.chosen+1 {
		a.advanceChosen()
	}
}

// checkNotAfterChange checks that a proposal does not come behind a change in its ballot: the leader cannot know yet whom to ask.
func (a *acceptors) checkNotAfterChange(id sim.NodeID, p journal.Proposal) bool {
	before := a.slotAt(p.Index - 1).proposals
	if i := slices.IndexFunc(before, func(other proposal) bool { return other.Ballot == p.Ballot }); i >= 0 && before[i].Entry.ChangesSeats() {
		a.ends.Violatef("%v accepts an entry in slot %d and ballot %d, although the previous slot holds a reconfiguration in that ballot", id, p.Index, p.Ballot)
		return false
	}
	a.ends.Hold()
	return true
}

// checkChosenStays checks that a proposal is what was chosen in an earlier ballot.
func (a *acceptors) checkChosenStays(at *slot, id sim.NodeID, p journal.Proposal) bool {
	if p.Ballot > at.in && *at.chosen != *p.Entry {
		a.stays.Violatef("%v accepts an entry of term %d in slot %d and ballot %d, where one of term %d was chosen by ballot %d",
			id, p.Term, p.Index, p.Ballot, at.chosen.Term, at.in)
		return false
	}
	a.stays.Hold()
	return true
}

// advanceChosen finds out what is chosen, one slot after the other: who decides in a slot depends on all before it. A leader that did not know of a
// change may have asked others. What it has proposed behind that does not count.
func (a *acceptors) advanceChosen() {
	for a.chosen+1 < uint64(len(a.slots)) && a.slots[a.chosen+1] != nil {
		next := a.slots[a.chosen+1]
		decide := a.councilAfter(a.chosen)
		if a.councilUnknown(a.chosen) {
			return
		}
		i := len(next.proposals) - 1
		for i >= 0 && !(decide.isQuorum(next.proposals[i].by, a.phase2) && a.asked[next.proposals[i].Ballot] == decide) {
			i--
		}
		if i < 0 {
			return
		}
		p := next.proposals[i]
		a.markChosen(p.Index, p.Entry, p.Ballot)
		if a.chosen++; a.ends != nil && p.Entry.ChangesSeats() && p.Ballot > p.Term {
			a.inherited()
		}
	}
}

// markChosen takes note that an entry is chosen, in a ballot or before it.
func (a *acceptors) markChosen(index uint64, e *replicated.Entry, ballot uint64) {
	at := a.slotAt(index)
	if at.chosen != nil {
		return
	}
	at.chosen, at.in = e, ballot
	for _, p := range at.proposals {
		if !a.checkChosenStays(at, p.by[0].node, p.Proposal) {
			return
		}
	}
}

// councilAfter is who decides in the slots behind one.
func (a *acceptors) councilAfter(index uint64) *council {
	for _, c := range slices.Backward(a.councils) {
		if c.since <= index {
			return c
		}
	}
	return nil
}

// isQuorum reports whether these are as many voters as it takes, or a majority.
func (c *council) isQuorum(of []disk, size int) bool {
	n := collect.Count(c.disks, func(d disk) bool { return slices.Contains(of, d) })
	return n >= size && (size > 0 || n > len(c.disks)/2)
}

// councilUnknown reports whether nobody has told yet who decides behind a slot: it has a change, or is the first of all.
func (a *acceptors) councilUnknown(index uint64) bool {
	known := a.councilAfter(index)
	return known == nil || known.since < index && a.slotAt(index).chosen.ChangesSeats()
}

// checkConfiguration checks that a member knows who decides behind what it has applied. Whoever gets to know it first is the one who tells.
func (a *acceptors) checkConfiguration(id sim.NodeID, now replicated.Members) {
	by := &a.by[id]
	if a.councilUnknown(by.applied) {
		a.addCouncil(by.applied, now, a.run.World.Node(id).(*replicated.Server).Member().(replicated.Replacing))
		return
	}
	known := a.councilAfter(by.applied)
	if !slices.Equal(known.Voters, now.Voters) || !slices.Equal(known.Learners, now.Learners) {
		a.agree.Violatef("%v believes that the configuration after slot %d is %v, but it is %v", id, by.applied, now, known.Members)
		return
	}
	a.agree.HoldIf(by.applied > 0)
}

func (a *acceptors) addCouncil(since uint64, now replicated.Members, told replicated.Replacing) {
	next := &council{Members: now, since: since}
	next.disks = collect.Map(now.Voters, func(id sim.NodeID) disk { return disk{id, told.DiskOf(id)} })
	for _, id := range a.run.Servers() {
		was := slices.ContainsFunc(a.councils, func(c *council) bool { return c.Include(id) })
		if a.ends != nil && was && now.Include(id) && !a.councils[len(a.councils)-1].Include(id) {
			a.back()
		}
	}
	a.councils = append(a.councils, next)
}

// checkRecovery checks what an acceptor finds on its disk. No protocol owes what a damaged disk has lost.
func (a *acceptors) checkRecovery(id sim.NodeID, f replicated.Recovered) {
	was, on := a.by[id], a.run.Disk(id).Stats()
	a.by[id] = acceptor{disk: disk{id, uint32(on.Wiped)}, last: f.LastIndex, found: f.LastIndex}
	a.recordPromise(id, f.Term) // a crash may have come between the disk and the fact
	if a.losses.AtBoot(id) || was.promised == 0 {
		return
	}
	if f.Term < was.promised || f.LastIndex < was.last {
		a.keeps.Violatef("%v restarts with ballot %d and slots through %d, but had ballot %d and slots through %d", id, f.Term, f.LastIndex, was.promised, was.last)
		return
	}
	a.keeps.Hold()
}
