package group

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// FollowOne demands that all of the core come to follow one leader for long. The best stretch is the progress. A leader outside
// of the core need only have a quorum: the plan may have cut it off from some of the core for ever, and then these ask for
// votes in vain, as they should.
func (g *Group) FollowOne() {
	r := g.run
	var leader sim.NodeID
	var term uint64
	var since clock.Time
	leaders := 0
	r.Liveness("all follow one leader", harness.Progress{
		Budget: g.limits.Budget,
		Await: func() (progress uint64, done bool) {
			now := r.World.Now()
			l, t := g.findLeader()
			if l != leader || t != term {
				leader, term, since = l, t, now
				if l != sim.Nobody {
					leaders++
				}
			}
			if !g.sustainsLeader(l, func(id sim.NodeID) bool { return g.followsLeader(id, l, t) }) {
				since = now
			}
			return uint64(now.Sub(since)), now.Sub(since) >= g.limits.Lasting
		},
		Waiting: func() string {
			if leaders > 2 {
				return fmt.Sprintf("no leader lasted %v, out of %d elected; %s", g.limits.Lasting, leaders, g.describeLeadership())
			}
			return g.describeLeadership()
		},
		Excuses: []harness.Excuse{g.excuseDiskHalts()},
	})
}

// Answer demands that all operations of the quiet tail succeed. idle reports that no client has one left. A member of the core may
// have missed much, and without it there may be no quorum: each entry that it gets is progress, up to where the logs were when all
// was healed.
func (g *Group) Answer(idle func() bool) {
	p := g.run.TailOps(idle)
	clients, waiting := p.Await, p.Waiting
	g.clients = func() (progress uint64, done bool) {
		progress, done = clients()
		return progress + g.Replicated(), done
	}
	p.Await = g.clients
	p.Waiting = func() string { return waiting() + "; " + g.describeLeadership() }
	p.Budget = g.limits.Budget
	p.Excuses = []harness.Excuse{g.excuseDiskHalts()}
	g.run.Liveness("operations in the quiet tail succeed", p)
}

// ShareLog demands that all of the core come to have the leader's log, all of it committed, once there is nothing new; or
// a quorum, if the leader is outside of the core.
func (g *Group) ShareLog() {
	shares := func(id, leader sim.NodeID, end uint64) bool {
		m := g.member(id)
		return lastIndex(m) == end && m.Committed() == end && g.isRunning(id) && m.Leader() == leader
	}
	g.run.Liveness("all have the leader's log", harness.Progress{
		Budget: g.limits.Budget,
		Await: func() (progress uint64, done bool) {
			progress, idle := g.Replicated(), true
			if g.clients != nil {
				progress, idle = g.clients()
			}
			if !idle {
				return progress, false
			}
			leader, _ := g.findLeader()
			if leader == sim.Nobody {
				return progress, false
			}
			end := lastIndex(g.member(leader))
			return progress, g.sustainsLeader(leader, func(id sim.NodeID) bool { return shares(id, leader, end) })
		},
		Waiting: func() string {
			leader, term := g.findLeader()
			if leader == sim.Nobody || len(g.findStrays(leader, term)) > 0 {
				return g.describeLeadership()
			}
			end := lastIndex(g.member(leader))
			text := fmt.Sprintf("the leader %s has %d entries", leader, end)
			for _, id := range g.coreMembers() {
				if m := g.member(id); !shares(id, leader, end) {
					text += fmt.Sprintf(", %s has %d with commit index %d", id, lastIndex(m), m.Committed())
				}
			}
			return text
		},
		Excuses: []harness.Excuse{g.excuseDiskHalts()},
	})
}

// isRunning reports whether a server can do anything at all.
func (g *Group) isRunning(id sim.NodeID) bool {
	return g.run.World.Up(id) && !g.run.World.Paused(id) && !g.hasHalted(id)
}

// hasHalted reports whether a member has stopped, for whatever reason.
func (g *Group) hasHalted(id sim.NodeID) bool {
	m, ok := g.member(id).(replicated.Halting)
	return ok && g.run.World.Up(id) && m.Halted()
}

// haltedByDisk reports whether a member has stopped, and an injected fault of its disk explains that. No other halt is excused.
func (g *Group) haltedByDisk(id sim.NodeID) bool {
	return g.hasHalted(id) && monitor.DiskHasFailed(g.run, id)
}

// coreMembers lists the members that must make progress.
func (g *Group) coreMembers() []sim.NodeID {
	leader, _ := g.findLeader()
	return g.coreOf(leader)
}

// coreOf is the core as a leader takes the group to be, or nobody. Who was stopped by its disk counts as failed.
func (g *Group) coreOf(leader sim.NodeID) []sim.NodeID {
	core := slices.DeleteFunc(g.run.Core(), g.haltedByDisk)
	if leader != sim.Nobody {
		if m, ok := g.member(leader).(replicated.Changing); ok {
			members := m.Members()
			core = slices.DeleteFunc(core, func(id sim.NodeID) bool { return !members.Include(id) || g.reliesOnLostDisk(leader, id) })
		}
	}
	return core
}

// findLeader returns who leads, with a majority of all members, and in which term; Nobody if nobody does. Others may believe
// to lead, for ever if nobody tells them better.
func (g *Group) findLeader() (leader sim.NodeID, term uint64) {
	for _, id := range g.run.Servers() {
		m := g.member(id)
		if m.Leads() && g.isRunning(id) && g.isQuorum(id, func(other sim.NodeID) bool { return g.followsLeader(other, id, m.Term()) }) {
			return id, m.Term()
		}
	}
	return sim.Nobody, 0
}

// isQuorum reports whether those for whom something holds are enough to decide, as a member takes the group to be.
func (g *Group) isQuorum(id sim.NodeID, holds func(sim.NodeID) bool) bool {
	if m, ok := g.member(id).(replicated.Changing); ok {
		members := m.Members()
		return members.Quorum(holds)
	}
	return collect.Count(g.run.Servers(), holds) >= nemesis.Majority(g.run.Plan.Nodes)
}

// sustainsLeader reports whether what holds of these members is what a leader needs.
func (g *Group) sustainsLeader(leader sim.NodeID, holds func(sim.NodeID) bool) bool {
	if slices.Contains(g.run.Core(), leader) {
		return !slices.ContainsFunc(g.coreOf(leader), func(id sim.NodeID) bool { return !holds(id) })
	}
	return g.isQuorum(leader, holds)
}

// findStrays lists the members of the core that do not follow the leader.
func (g *Group) findStrays(leader sim.NodeID, term uint64) []sim.NodeID {
	return slices.DeleteFunc(g.coreMembers(), func(id sim.NodeID) bool { return g.followsLeader(id, leader, term) })
}

func (g *Group) followsLeader(id, leader sim.NodeID, term uint64) bool {
	m := g.member(id)
	return g.isRunning(id) && leader != sim.Nobody && m.Leader() == leader && m.Term() == term
}

// Replicated is the most entries that a leader knew the members of the core to have, all in all. Those that came after
// everything was healed do not count: a leader that never lasts adds one with each election.
func (g *Group) Replicated() uint64 {
	if g.whole {
		return g.most
	}
	core, backlog := g.coreMembers(), g.backlog
	for _, id := range core {
		if g.backlog == 0 {
			backlog = max(backlog, lastIndex(g.member(id)))
		}
	}
	g.backlog = backlog
	if leader, _ := g.findLeader(); leader != sim.Nobody {
		sum := uint64(0)
		for _, id := range core {
			sum += min(g.matchIndex(leader, id), backlog)
		}
		g.most = max(g.most, sum)
		g.whole = g.most == backlog*uint64(len(core))
	}
	return g.most
}

// matchIndex is how far a leader takes a member to be; if it does not tell, how far that one is.
func (g *Group) matchIndex(leader, id sim.NodeID) uint64 {
	if l, ok := g.member(leader).(replicated.Matching); ok {
		return l.Match(id)
	}
	return g.member(id).Committed()
}

// describeLeadership says who leads, and who does not follow.
func (g *Group) describeLeadership() string {
	leader, term := g.findLeader()
	strays := g.findStrays(leader, term)
	text := make([]string, 0, len(strays)+1)
	if leader == sim.Nobody {
		text = append(text, "nobody leads")
	} else {
		text = append(text, fmt.Sprintf("%s leads in term %d", leader, term))
		for _, id := range g.coreMembers() {
			if !g.run.Net.Whole(id, leader) {
				text = append(text, fmt.Sprintf("it cannot reach %s", id))
			}
		}
	}
	for _, id := range strays {
		m := g.member(id)
		switch {
		case !g.run.World.Up(id):
			text = append(text, fmt.Sprintf("%s is down", id))
		case g.hasHalted(id):
			text = append(text, fmt.Sprintf("%s has halted without a disk fault", id))
		case m.Leader() == sim.Nobody:
			text = append(text, fmt.Sprintf("%s has no leader in term %d", id, m.Term()))
		case m.Leader() == id:
			text = append(text, fmt.Sprintf("%s still leads in term %d", id, m.Term()))
		default:
			text = append(text, fmt.Sprintf("%s follows %s in term %d%s", id, m.Leader(), m.Term(), g.describeServer(m.Leader())))
		}
	}
	return strings.Join(text, ", ")
}

// describeServer is what is wrong with a server that others follow.
func (g *Group) describeServer(id sim.NodeID) string {
	m := g.member(id)
	switch {
	case !g.run.World.Up(id):
		return ", which is down"
	case g.run.World.Paused(id):
		return ", which is paused"
	case !m.Leads():
		return fmt.Sprintf(", which is in term %d and does not lead", m.Term())
	default:
		return ""
	}
}

// excuseDiskHalts is the one excuse: disk faults have halted members, and no member would reach a quorum even if all other halted
// members ran. Nobody boots in the quiet tail, and what is cut then is cut for ever, so that it stays so.
func (g *Group) excuseDiskHalts() harness.Excuse {
	return harness.Excuse{Name: "disk errors have left no quorum", Holds: func() bool {
		stopped := false
		for _, id := range g.run.Servers() {
			stopped = stopped || g.haltedByDisk(id)
			if g.isQuorum(id, func(other sim.NodeID) bool { return g.canReach(id, other) }) {
				return false
			}
		}
		return stopped
	}}
}

// canReach reports whether the injected faults let two members run and exchange messages.
func (g *Group) canReach(id, other sim.NodeID) bool {
	w, net := g.run.World, g.run.Net
	spared := func(id sim.NodeID) bool { return w.Up(id) && !w.Paused(id) && !g.haltedByDisk(id) }
	return spared(id) && spared(other) && (other == id || net.Whole(id, other) && net.Whole(other, id))
}
