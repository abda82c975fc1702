package group

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// What an operator does to a group are faults of plans: so seeds draw it, it strikes leaders and voters, and it shrinks.

// HandOver asks the leader to have this member lead: see replicated.HandingOver.
type HandOver struct{ nemesis.Target }

func (f HandOver) String() string { return fmt.Sprintf("HandOver{%s}", f.Target) }

func init() {
	nemesis.Register(nemesis.Kind[HandOver]{
		Name: "hand_over", ModelOnly: true,
		Fields: func(f *HandOver, c *nemesis.Codec) { c.Target(&f.Target) },
		Draw:   func(f *HandOver, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Target = d.Target() },
		Strike: func(f HandOver, on *nemesis.Scene, node sim.NodeID, _ time.Duration) func() {
			leader, ok := Leader(on.World).(replicated.HandingOver)
			if !ok {
				on.Moot(f, node, "cannot take over: the group has no leader")
				return nil
			}
			on.Struck(f)
			leader.HandOver(node)
			return nil
		},
		Late: true,
	})
}

// Reseat asks the leader to give these nodes other seats: voters become learners, learners become voters, and whoever is outside becomes a
// learner. Several are one change.
type Reseat struct {
	nemesis.Target
	With []sim.NodeID
}

// Remove asks the leader to remove a member.
type Remove struct{ nemesis.Target }

// ReplaceDisk has a node fail with its disk, if the group can do without it. The leader is asked to remove the member. At the end of the
// window the node boots with an empty disk, and the leader is asked to add what is a new member then.
type ReplaceDisk struct{ nemesis.Target }

func (f Remove) String() string      { return fmt.Sprintf("Remove{%s}", f.Target) }
func (f ReplaceDisk) String() string { return fmt.Sprintf("ReplaceDisk{%s}", f.Target) }
func (f Reseat) String() string {
	names := []string{f.Target.String()}
	for _, id := range f.With {
		names = append(names, id.String())
	}
	return fmt.Sprintf("Reseat{%s}", strings.Join(names, ","))
}

func init() {
	nemesis.Register(nemesis.Kind[Reseat]{
		Name: "reseat", ModelOnly: true,
		Fields: func(f *Reseat, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Nodes("with", &f.With)
		},
		Draw: func(f *Reseat, d *nemesis.Drawing, _ nemesis.FaultKind) {
			f.Target = d.Target()
			for range d.Below(3) {
				if id := d.Node(); !slices.Contains(f.With, id) {
					f.With = append(f.With, id)
				}
			}
		},
		Strike: func(f Reseat, on *nemesis.Scene, node sim.NodeID, _ time.Duration) func() {
			return requestReconfiguration(f, on, node, func(now replicated.Members) []replicated.Move {
				moves := []replicated.Move{{Node: node, Disk: disksOf(on, node)}}
				for _, id := range f.With {
					if id != node {
						moves = append(moves, replicated.Move{Node: id, Disk: disksOf(on, id)})
					}
				}
				for i := range moves {
					moves[i].To = replicated.Learner
					if slices.Contains(now.Learners, moves[i].Node) {
						moves[i].To = replicated.Voter
					}
				}
				return moves
			})
		},
		StrikesDown: true,
		Late:        true,
	})
	nemesis.Register(nemesis.Kind[Remove]{
		Name: "remove", ModelOnly: true,
		Fields: func(f *Remove, c *nemesis.Codec) { c.Target(&f.Target) },
		Draw:   func(f *Remove, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Target = d.Target() },
		Strike: func(f Remove, on *nemesis.Scene, node sim.NodeID, _ time.Duration) func() {
			return requestReconfiguration(f, on, node, func(replicated.Members) []replicated.Move { return []replicated.Move{{Node: node}} })
		},
		StrikesDown: true,
		Late:        true,
	})
	nemesis.Register(nemesis.Kind[ReplaceDisk]{
		Name: "replace_disk", ModelOnly: true,
		Usual:   nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 500 * time.Millisecond, Max: 4 * time.Second}},
		Brief:   nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 200 * time.Millisecond, Max: time.Second}},
		Fields:  func(f *ReplaceDisk, c *nemesis.Codec) { c.Target(&f.Target) },
		Draw:    func(f *ReplaceDisk, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Target = d.Target() },
		Strike:  ReplaceDisk.inject,
		Crashes: func(ReplaceDisk) bool { return true },
	})
}

func (f ReplaceDisk) inject(on *nemesis.Scene, node sim.NodeID, until time.Duration) (heal func()) {
	if !canLoseDisk(on, node) {
		on.Moot(f, node, "cannot lose its disk: the group needs it for a quorum, or has no other established leader")
		return nil
	}
	on.Struck(f)
	boot := on.Part(nemesis.Wipe{Target: nemesis.Target{Node: node}}, node, until)
	proposeMembers(on, func(replicated.Members) []replicated.Move { return nil })
	return on.Healing(f, func() {
		boot()
		proposeMembers(on, func(now replicated.Members) []replicated.Move {
			if now.Include(node) {
				return nil
			}
			return []replicated.Move{{Node: node, To: replicated.Learner, Disk: disksOf(on, node)}}
		})
	})
}

// canLoseDisk reports whether the group can go on without what is on a node's disk, whichever member knows best who is in it. Another member
// must lead, and have committed an entry of its term: else the latest entries may be on this disk alone, and those who lack them may not
// agree who has a vote.
func canLoseDisk(on *nemesis.Scene, node sim.NodeID) bool {
	leader := Leader(on.World)
	log, ok := leader.(interface{ TermOf(index uint64) uint64 }) // as in replicated.Entries; logs with gaps may have it, too
	if !ok || leader == memberAt(on.World, node) || log.TermOf(leader.Committed()) != leader.Term() {
		return false
	}
	for id := sim.NodeID(1); int(id) <= on.World.Nodes(); id++ {
		m, ok := memberAt(on.World, id).(replicated.Changing)
		if !ok {
			continue
		}
		now := m.Members()
		if !now.Quorum(func(id sim.NodeID) bool { return id != node && !mistakenForOldMember(m, id, disksOf(on, id)) }) {
			return false
		}
	}
	return true
}

// mistakenForOldMember reports whether a member takes a node for one that it was before it got its latest disk.
func mistakenForOldMember(m any, id sim.NodeID, disks uint32) bool {
	r, ok := m.(replicated.Replacing)
	return ok && r.DiskOf(id) != disks
}

func disksOf(on *nemesis.Scene, node sim.NodeID) uint32 {
	if on.Disk == nil || on.Disk(node) == nil {
		return 0
	}
	return uint32(on.Disk(node).Stats().Wiped)
}

// requestReconfiguration asks whoever leads the latest term.
func requestReconfiguration(f nemesis.Fault, on *nemesis.Scene, node sim.NodeID, choose func(now replicated.Members) []replicated.Move) (heal func()) {
	if _, ok := Leader(on.World).(replicated.Reseating); !ok {
		on.Moot(f, node, "keeps its role: the group has no leader")
		return nil
	}
	on.Struck(f)
	proposeMembers(on, choose)
	return nil
}

// proposeMembers has the leader change the group, if there is one. Members whose disks are lost have to go first: with them the group is closer to losing
// its quorum than it looks.
func proposeMembers(on *nemesis.Scene, choose func(now replicated.Members) []replicated.Move) {
	leader, ok := Leader(on.World).(replicated.Reseating)
	if !ok {
		return
	}
	leader.Reseat(func(now replicated.Members) (moves []replicated.Move) {
		for id := sim.NodeID(1); int(id) <= on.World.Nodes(); id++ {
			if now.Include(id) && mistakenForOldMember(leader, id, disksOf(on, id)) {
				moves = append(moves, replicated.Move{Node: id})
			}
		}
		if len(moves) > 0 {
			return moves
		}
		return choose(now)
	})
}

// Leader is the member that leads the latest term; nil if nobody leads.
func Leader(w *sim.World) (leader replicated.Member) {
	for id := sim.NodeID(1); int(id) <= w.Nodes(); id++ {
		if m := memberAt(w, id); m != nil && w.Up(id) && m.Leads() && (leader == nil || m.Term() > leader.Term()) {
			leader = m
		}
	}
	return leader
}

// memberAt is the member of a node, up or not; nil if it has none.
func memberAt(w *sim.World, id sim.NodeID) replicated.Member {
	if node, ok := w.Node(id).(interface{ Member() replicated.Member }); ok {
		return node.Member()
	}
	return nil
}
