package group

import (
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// reader is a server that counts the reads that it has asked its log to confirm: see replicated.Server.
type reader interface{ Reads() uint64 }

// reads knows what was committed when a read was asked.
type reads struct {
	group     *Group
	covers    *checkers.Property // nil until a read is confirmed: a service may have none
	committed uint64             // the last entry that somebody knows to be committed
	floors    [][]floor          // by server, in order of both numbers
}

// floor is what the reads behind the first ones must cover.
type floor struct{ reads, committed uint64 }

// watchReads checks that a confirmed read covers all that was committed when it was asked, whoever knew that: a leader that was
// deposed does not know it, and must not find a quorum any more (thesis of Raft, section 6.4). A stale read shows that as well, but
// only where somebody has written to its key meanwhile.
func (g *Group) watchReads() {
	r := &reads{
		group:  g,
		floors: make([][]floor, g.run.Plan.Nodes+1),
	}
	sim.On(g.run.World, func(_ *sim.Step, f replicated.Committed) { r.recordCommit(f.Index) })
	sim.On(g.run.World, func(s *sim.Step, f replicated.ReadServed) { r.checkServedRead(s.Node, f) })
	sim.On(g.run.World, func(s *sim.Step, _ replicated.Recovered) {
		r.floors[s.Node] = append(r.floors[s.Node][:0], floor{0, r.committed})
	})
}

// recordCommit takes down how many reads each server has asked for so far: those that come later must cover the entry.
func (r *reads) recordCommit(index uint64) {
	if index <= r.committed {
		return
	}
	r.committed = index
	for id, server := range r.group.readers {
		if server == nil {
			continue
		}
		list, now := r.floors[id], server.Reads()
		if last := len(list) - 1; last >= 0 && list[last].reads == now {
			list[last].committed = index
		} else {
			r.floors[id] = append(list, floor{now, index})
		}
	}
}

func (r *reads) checkServedRead(id sim.NodeID, f replicated.ReadServed) {
	if r.covers == nil {
		r.covers = r.group.run.Checks.Always("a confirmed read covers what was committed before it")
	}
	for _, least := range slices.Backward(r.floors[id]) {
		if least.reads >= f.Token {
			continue
		}
		if f.Index < least.committed {
			r.covers.Violatef("%v serves read %d at index %d, but index %d was committed before the read began", id, f.Token, f.Index, least.committed)
			return
		}
		break
	}
	r.covers.Hold()
}
