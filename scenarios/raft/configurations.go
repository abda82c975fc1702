package raft

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// configurations are the changes of the group that any log has had.
type configurations struct {
	run      *harness.Run
	founders string
	changes  []*configuration // sorted by index

	carried, latest *checkers.Property
}

type configuration struct {
	replicated.Entry
	members   string
	disks     []uint32 // by server, from 0, as the leader that appended it knew them; nil: no leader has stated the entry
	committed bool
}

// watchConfigurations checks that snapshots carry the group's configuration (paper, section 7). A wrong one does harm only if a
// member that has restored it takes part in an election or a commit before the next change.
func watchConfigurations(r *harness.Run) {
	c := &configurations{
		run:     r,
		carried: r.Checks.Always("a snapshot carries the configuration as of its last entry"),
		latest:  r.Checks.Always("a member uses the latest configuration of its snapshot and log"),
	}
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case replicated.Recovered:
			if c.founders == "" { // nobody has a log yet
				c.founders = memberAt(r, s.Node).Group().String()
			}
		case replicated.Appended:
			c.recordChange(s.Node, f.Entry)
		case replicated.Applied:
			if change := c.recordChange(s.Node, f.Entry); change != nil {
				change.committed = true
			}
		case replicated.Committed, replicated.BecameFollower:
			c.checkMember(s.Node)
		}
	})
	monitor.Sends(r, func(p *sim.Packet) {
		if m, ok := sim.Unscoped(p.Msg).(*raft.InstallSnapshot); ok {
			c.checkSnapshot(p.From, m)
		}
	})
}

// recordChange returns the change that an entry makes, or nil.
func (c *configurations) recordChange(id sim.NodeID, e *replicated.Entry) *configuration {
	member := memberAt(c.run, id)
	members, changes := member.GroupIn(e)
	if !changes {
		return nil
	}
	at := 0
	for ; at < len(c.changes) && c.changes[at].Index <= e.Index; at++ {
		if c.changes[at].Entry == *e {
			return c.changes[at]
		}
	}
	change := &configuration{Entry: *e, members: members.String()}
	if member.Leads() {
		change.disks = c.disksKnownTo(member)
	}
	c.changes = slices.Insert(c.changes, at, change)
	return change
}

func (c *configurations) disksKnownTo(member *raft.Raft) []uint32 {
	return collect.Map(c.run.Servers(), member.DiskOf)
}

// lastChange returns the last change that matches, or the founders.
func (c *configurations) lastChange(matches func(change *configuration) bool) *configuration {
	for _, change := range slices.Backward(c.changes) {
		if matches(change) {
			return change
		}
	}
	return &configuration{members: c.founders}
}

func (c *configurations) checkSnapshot(from sim.NodeID, m *raft.InstallSnapshot) {
	want := c.lastChange(func(change *configuration) bool { return change.committed && change.Index <= m.Index })
	got, _ := memberAt(c.run, from).GroupIn(&replicated.Entry{Cmd: m.Group})
	c.carried.Check(got.String() == want.members && (want.Index == 0 || m.Group == want.Cmd), func() string {
		return fmt.Sprintf("%v sends a snapshot of entries up to %d with %v, not with the configuration of entry %d, %s",
			from, m.Index, got, want.Index, want.members)
	})
}

// checkMember leaves out leaders, whose memory may have a change that no fact has told of yet.
func (c *configurations) checkMember(id sim.NodeID) {
	member := memberAt(c.run, id)
	if member.Leads() || member.Halted() || len(c.changes) == 0 {
		return
	}
	want := c.lastChange(func(change *configuration) bool {
		return change.committed && change.Index <= member.Committed() || member.Has(change.Index, change.Term)
	})
	got, disks := member.Group(), c.disksKnownTo(member)
	c.latest.Check(got.String() == want.members && (want.disks == nil || slices.Equal(disks, want.disks)), func() string {
		return fmt.Sprintf("%v uses %v on disks %v, but its latest configuration is that of entry %d, %s on disks %v",
			id, got, disks, want.Index, want.members, want.disks)
	})
}
