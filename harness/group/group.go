// Package group judges replicated logs, whatever protocol replicates them: Raft, Viewstamped Replication, Multi-Paxos, your own or a
// library's. It is no protocol. What it knows of one is a [replicated.Member], and the facts of that package.
//
// Begin with [KV], a whole scenario: it asks for a function that makes a member, and brings the clients, the faults, the checks and
// the waits. [Records] and [Election] are such scenarios too, and a [Service] has operations of your own. What they are made of is
// here for others: [New] adds members that are checked, and each method of a [Group] demands something of the quiet tail.
package group

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Protocol is what replicates the log.
type Protocol struct {
	// Node makes a member, at each boot. It is a replicated.Member, or has one inside and a method Member that returns it, as a
	// replicated.Server does. What else members tell of themselves, and so what they are checked for, is in optional interfaces:
	// see replicated.Entries, replicated.Matching, replicated.Voting, replicated.Yielding,
	// replicated.Halting and replicated.Changing.
	Node func(o Options) sim.Node

	// Beside makes the node that Options.Beside names, where the protocol needs one that is no member; nil: there is none.
	Beside func(o Options) sim.Node

	// Wrap begins to watch the members of a run, such as their messages: what it returns puts a member into a node that watches it, at
	// each boot. Nil: nobody watches.
	Wrap func(r *harness.Run) func(member sim.Node) sim.Node

	// Limits are how long things may take; nil: LimitsOf.
	Limits func(p nemesis.Plan) Limits

	// Most is how many members a group may have; 0: there is no bound.
	Most int
}

// Group is the members of one run, which are its servers.
type Group struct {
	run     *harness.Run
	limits  Limits
	members []replicated.Member                 // by id, of the latest incarnations
	readers []reader                            // likewise; nil where a server has no reads of its own
	clients func() (progress uint64, done bool) // nil without clients
	backlog uint64                              // the longest log of the core when everything was healed; 0 before that
	most    uint64                              // of Replicated
	whole   bool                                // Replicated has come to its end
	cuts    []cut                               // scratch of deafSince
}

// New adds the members to a run. What they state is checked from then on, and faults can strike who has one of the roles
// "leader", "voter" and "committer". Whether anything comes about is for the methods of the group to demand.
func New(r *harness.Run, p Protocol) *Group {
	g := Inside(r, p)
	g.watchFacts(p.sampleMember())
	o := Draw(r, g.limits)
	wrap := func(member sim.Node) sim.Node { return member }
	if p.Wrap != nil {
		wrap = p.Wrap(r)
	}
	r.AddServers(func(id sim.NodeID) sim.Node {
		o := o
		if disk := r.Disk(id); disk != nil {
			o.Disk = uint32(disk.Stats().Wiped)
		}
		node := p.Node(o)
		g.Boots(id, node)
		return wrap(node)
	})
	return g
}

// Inside is a group whose members are parts of servers that somebody else adds, who calls Boots for each. What they state is not checked.
func Inside(r *harness.Run, p Protocol) *Group {
	return &Group{
		run: r, limits: p.limitsFor(r.Plan),
		members: make([]replicated.Member, r.Plan.Nodes+1),
		readers: make([]reader, r.Plan.Nodes+1),
	}
}

// Boots takes in that this node is now the group's member on a server.
func (g *Group) Boots(id sim.NodeID, node sim.Node) {
	g.members[id] = memberOf(node)
	g.readers[id], _ = node.(reader)
}

func (p Protocol) limitsFor(plan nemesis.Plan) Limits {
	if p.Limits == nil {
		return LimitsOf(plan)
	}
	return p.Limits(plan)
}

// sampleMember is a member that takes no part in anything: its type says what members tell of themselves.
func (p Protocol) sampleMember() replicated.Member {
	if p.Node == nil {
		panic("group: a Protocol needs a Node")
	}
	return memberOf(p.Node(Options{Peers: []sim.NodeID{1}, ElectionTimeout: shortestElection}))
}

// validatePlan refuses clusters that are too large for a group.
func (p Protocol) validatePlan(plan nemesis.Plan) error {
	if p.Most == 0 {
		return nil
	}
	return Fits(plan, p.Most)
}

// Fits refuses plans with more members than a group may have.
func Fits(p nemesis.Plan, most int) error {
	if p.Nodes > most {
		return fmt.Errorf("nodes: a group has at most %d members, not %d", most, p.Nodes)
	}
	return nil
}

// memberOf is the member that a node is, or has.
func memberOf(node sim.Node) replicated.Member {
	switch n := node.(type) {
	case replicated.Member:
		return n
	case interface{ Member() replicated.Member }:
		return n.Member()
	default:
		panic(fmt.Sprintf("group: %T neither implements replicated.Member nor has a Member method that returns one", node))
	}
}

func (g *Group) member(id sim.NodeID) replicated.Member { return g.members[id] }

// lastIndex is the end of a member's log; of one that does not tell, the last entry that it knows to be committed.
func lastIndex(m replicated.Member) uint64 {
	if e, ok := m.(replicated.Entries); ok {
		return e.Last()
	}
	return m.Committed()
}

// watchFacts checks the facts of members online, gives them roles, and counts what happened.
func (g *Group) watchFacts(sample replicated.Member) {
	r := g.run
	check := checkers.NewLeaders
	_, gapless := sample.(replicated.Entries)
	if gapless {
		check = checkers.NewRaft
	}
	log := &logs{check: check(r.Checks)}
	counts := func(sim.NodeID) {}
	if _, ok := sample.(replicated.Matching); ok && gapless {
		property := r.Checks.Always("a leader counts what its followers have")
		counts = func(leader sim.NodeID) { g.countsWhatIsThere(leader, property) }
	}
	if _, ok := sample.(replicated.Voting); ok {
		if gapless {
			g.watchVotes()
		}
		if _, ok := sample.(replicated.ReadIndexer); ok {
			g.watchReads()
		}
	}
	if _, ok := sample.(replicated.Yielding); ok {
		g.watchQuorums()
	}
	if _, ok := sample.(replicated.Halting); ok {
		monitor.WatchHalts(r, monitor.Is[replicated.Stopped])
	}
	leaders, leader := int64(0), sim.Nobody
	r.World.Watch(func(s *sim.Step) {
		log.recordFact(s.Node, s.Payload)
		switch f := s.Payload.(type) {
		case replicated.BecameLeader:
			leader = s.Node
			r.SetRole("leader", leader)
			counts(leader)
			if leaders++; leaders > 1 {
				r.Contents.Add("leader changes", 1)
			}
		case replicated.Voted:
			if f.For != s.Node {
				r.SetRole("voter", s.Node)
			}
		case replicated.Committed:
			if s.Node == leader {
				r.SetRole("committer", leader)
				counts(leader)
			}
		}
	})
	for _, e := range r.Plan.Faults {
		if _, ok := e.Fault.(nemesis.Pause); ok && e.Until-e.At > 2*g.limits.Election {
			r.Contents.Add("long pauses", 1)
		}
	}
}

// countsWhatIsThere checks what a leader takes its followers to have on their disks (matchIndex in Figure 2 of the paper):
// each that is no further than its term has these entries, whatever it has lost since. It looks into the members, since
// facts tell of a follower only what has left it, and a reboot tells its log entry by entry. The leader itself is left out:
// some libraries count it before its disk is done, which does no harm as long as messages to the others leave after that.
func (g *Group) countsWhatIsThere(leader sim.NodeID, counts *checkers.Property) {
	l := g.member(leader)
	log := l.(replicated.Entries)
	for _, id := range g.run.Servers() {
		m := g.member(id)
		if id == leader || !g.isRunning(id) || m.Term() > l.Term() || g.reliesOnLostDisk(leader, id) {
			continue
		}
		match, has := l.(replicated.Matching).Match(id), m.(replicated.Entries)
		if !logsAgreeAt(log, has, match) {
			counts.Violatef("%v leads term %d and believes that %v has %d/%d (index/term), but that log ends at %d and has term %d there",
				leader, l.Term(), id, match, log.TermOf(match), has.Last(), has.TermOf(match))
			return
		}
		counts.HoldIf(match > 0)
	}
}

// reliesOnLostDisk reports whether a member counts on what was on a disk that its node has no more.
func (g *Group) reliesOnLostDisk(by, id sim.NodeID) bool {
	disk := g.run.Disk(id)
	return disk != nil && mistakenForOldMember(g.member(by), id, uint32(disk.Stats().Wiped))
}

// logsAgreeAt reports whether two logs have the same entry at an index. One that has only a snapshot of it does not know its term.
func logsAgreeAt(a, b replicated.Entries, index uint64) bool {
	if index > a.Last() || index > b.Last() {
		return false
	}
	of, there := a.TermOf(index), b.TermOf(index)
	return of == there || of == 0 || there == 0
}
