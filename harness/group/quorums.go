package group

import (
	"cmp"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// deafness is that of a leader whom cuts keep from hearing a quorum.
type deafness struct {
	term    uint64        // that it leads
	from    clock.Time    // when it was first seen so, with nothing left to do
	elapsed time.Duration // what its clock read then, or at the first look of the two that it is owed
	looked  bool          // the leader has looked after its quorum once
}

// watchQuorums checks that leaders step down that hear from no quorum: see replicated.Yielding.
//
// Pauses, slow disks and clocks that drift or freeze delay a leader's look at its quorum. So only the leader's own clock counts, and only
// where it has done all that was due. Its next look comes within its patience then, and may still find what it had heard before it was
// deaf. The one after that finds nobody, and comes within its patience again.
func (g *Group) watchQuorums() {
	steps := g.run.Checks.Always("a leader without a quorum steps down")
	if !slices.ContainsFunc(g.run.Plan.Faults, cutsLinks) {
		steps.Waive()
	}
	deaf, ids := make([]deafness, g.run.Plan.Nodes+1), g.run.Servers()
	var look func()
	look = func() {
		for _, id := range ids {
			g.lookAtQuorum(id, &deaf[id], steps)
		}
		g.run.World.At(g.run.World.Now().Add(g.limits.Election), look)
	}
	g.run.World.At(clock.Time(g.limits.Election), look)
}

func cutsLinks(e nemesis.Event) bool {
	switch e.Fault.(type) {
	case nemesis.Partition, nemesis.Isolate:
		return true
	default:
		return false
	}
}

func (g *Group) lookAtQuorum(id sim.NodeID, d *deafness, steps *checkers.Property) {
	m := g.member(id)
	if !m.Leads() {
		*d = deafness{}
		return
	}
	since, deaf := g.deafSince(id)
	patience := m.(replicated.Yielding).Patience()
	elapsed, idle := g.run.World.Idle(id)
	switch {
	case patience == 0:
		steps.Waive() // this deployment does not check its quorum
		return
	case !deaf:
		*d = deafness{}
		return
	case !idle:
	case d.term != m.Term() || d.from < since:
		*d = deafness{term: m.Term(), from: g.run.World.Now(), elapsed: elapsed}
	case elapsed-d.elapsed <= patience+time.Microsecond: // a timer may be due at this very moment
	case !d.looked:
		d.looked, d.elapsed = true, elapsed
	default:
		steps.Violatef("%v still leads term %d without having heard from a quorum since %v, although it checks every %v", id, m.Term(), since, patience)
		return
	}
	steps.Hold()
}

// deafSince tells since when cuts have kept a member from hearing a quorum; false if they do not.
func (g *Group) deafSince(id sim.NodeID) (since clock.Time, deaf bool) {
	cuts := g.cuts[:0]
	for other := sim.NodeID(1); int(other) <= g.run.Plan.Nodes; other++ {
		if at, severed := g.run.Net.Severed(other, id); severed {
			cuts = append(cuts, cut{at, other})
		}
	}
	g.cuts = cuts
	slices.SortStableFunc(cuts, func(a, b cut) int { return cmp.Compare(a.at, b.at) })
	for i := range cuts {
		heard := func(other sim.NodeID) bool {
			return !slices.ContainsFunc(cuts[:i+1], func(c cut) bool { return c.from == other })
		}
		if !g.isQuorum(id, heard) {
			return cuts[i].at, true
		}
	}
	return 0, false
}

// cut is a link that brings nothing from a member any more.
type cut struct {
	at   clock.Time
	from sim.NodeID
}
