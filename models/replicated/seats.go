package replicated

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/sim"
)

// Seats says who is in a group that changes, and on which disk. It has one Move at most for a node, the latest.
type Seats []Move

// Founders returns the seats of a group that begins with these voters.
func Founders(voters []sim.NodeID) (all Seats) {
	all = slices.Grow(all, len(voters))
	for _, id := range voters {
		all = append(all, Move{Node: id, To: Voter})
	}
	return all
}

// ChangeOfSeats begins the commands by which a protocol changes its group. Those of a Server begin with a Session, which is never 0.
const ChangeOfSeats = "\x00"

// ChangesSeats reports whether an entry changes the group. No entry does not.
func (e *Entry) ChangesSeats() bool { return e != nil && strings.HasPrefix(e.Cmd, ChangeOfSeats) }

// Members returns who is in the group, in the order of the seats.
func (all Seats) Members() (m Members) {
	for i, s := range all {
		switch s.To {
		case Voter:
			m.Voters = append(slices.Grow(m.Voters, len(all)-i), s.Node)
		case Learner:
			m.Learners = append(m.Learners, s.Node)
		}
	}
	return m
}

// After returns the seats after some moves. Who is in the group keeps its disk: whoever has another one on its node is another member. Who
// leaves keeps an empty seat, and who was never in the group has none.
func (all Seats) After(moves []Move) Seats {
	all = slices.Clone(all)
	for _, m := range moves {
		i := all.find(m.Node)
		switch {
		case i < 0 && m.To == Outside:
		case i < 0:
			all = append(all, m)
		case all[i].To == Outside && m.To != Outside:
			all[i] = m
		default:
			all[i].To = m.To
		}
	}
	return all
}

// Of returns the seat of a node: Outside if it has none.
func (all Seats) Of(id sim.NodeID) Move {
	if i := all.find(id); i >= 0 {
		return all[i]
	}
	return Move{Node: id}
}

func (all Seats) find(id sim.NodeID) int {
	return slices.IndexFunc(all, func(s Move) bool { return s.Node == id })
}

// Encode appends the seats to b. Fields.Seats reads them.
func (all Seats) Encode(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(all)))
	for _, s := range all {
		b = binary.AppendUvarint(b, uint64(s.Node))
		b = binary.AppendUvarint(b, uint64(s.To))
		b = binary.AppendUvarint(b, uint64(s.Disk))
	}
	return b
}

// Seats reads what Seats.Encode wrote.
func (f *Fields) Seats() (all Seats) {
	for n := f.Uint(); n > 0 && !f.bad; n-- {
		all = append(all, Move{Node: sim.NodeID(f.Uint()), To: Seat(f.Uint()), Disk: uint32(f.Uint())})
	}
	return all
}

// Command is that of an entry which gives a group these seats.
func (all Seats) Command() string { return string(all.Encode([]byte(ChangeOfSeats))) }

// Seats returns what an entry that ChangesSeats makes of the group.
func (e *Entry) Seats() Seats {
	f := FieldsOf(e.Cmd[len(ChangeOfSeats):])
	return f.Seats()
}

// Group is who takes part behind a change, where a group is a part of the state that its log leads to.
type Group struct {
	Since uint64 // the entry of the change; 0 for the founders
	Seats Seats
}

// Encode appends the group to b. Fields.Group reads it.
func (g *Group) Encode(b []byte) []byte { return g.Seats.Encode(binary.AppendUvarint(b, g.Since)) }

// Group reads what Group.Encode wrote.
func (f *Fields) Group() *Group { return &Group{Since: f.Uint(), Seats: f.Seats()} }

// Command is that of an entry which has this group take the place of the one that began at Since.
func (g *Group) Command() string { return string(g.Encode([]byte(ChangeOfSeats))) }

// After is the group behind such an entry. One that was proposed to another group changes nothing: a leader that did not know of a change may
// have proposed it behind that.
func (g *Group) After(change *Entry) *Group {
	f := FieldsOf(change.Cmd[len(ChangeOfSeats):])
	next := f.Group()
	if next.Since != g.Since {
		return g
	}
	next.Since = change.Index
	return next
}
