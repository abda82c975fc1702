package raft

import (
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
)

var membership = withChanges("raft/membership",
	"The store stays available while members join, leave, and are promoted or demoted, singly or by joint consensus.",
	watchedWith(func(o group.Options, c raft.Config) sim.Node {
		d := sim.NewStream(o.Seed, "raft membership")
		fewest := min(3, len(c.Peers))
		c.Founders = replicated.Members{Voters: c.Peers[:fewest+int(d.Below(uint64(len(c.Peers)-fewest+1)))]}
		c.Disk = o.Disk
		c.PreVote, c.CheckQuorum = true, true // else a member that was removed deposes one leader after the other
		if d.Chance(sim.Million / 2) {
			c.Snapshot, c.Keep, c.Part = 10, []uint64{0, 5}[d.Below(2)], 200
		}
		if o.Limit > 0 {
			c.Snapshot, c.Keep, c.Part = snapshotLimits(o)
		}
		return raft.NewKV(c)
	}))

// withChanges is a key-value store whose operator changes who is a member.
func withChanges(name, doc string, p group.Protocol) *harness.Scenario {
	s := group.Changeable(withRare(group.KV(name, doc, p)), p)
	s.Space.Faults = append(s.Space.Faults, kit.ManyDiskReplacements, kit.ManyReconfigurations)
	build := s.Build
	s.Build = func(r *harness.Run) {
		group.WatchJoint(r)
		watchChanges(r)
		watchUndone(r)
		watchAnswering(r)
		build(r)
		quorumcheck.WatchSnapshots[raft.SnapshotTaken](r, unwrapServers(r))
		watchConfigurations(r)
	}
	return quorumcheck.WithOddLimits(s)
}

// watchChanges checks that a leader leaves the group as it is until it has committed an entry of its term: else a change of an earlier leader
// may be in some logs, and two majorities need not meet (Ongaro, "bug in single-server membership changes", raft-dev, 2015).
func watchChanges(r *harness.Run) {
	settled := r.Checks.Always("a leader changes the group once it has committed an entry of its term")
	replaced := r.Checks.Sometimes("a node voted that had got an empty disk")
	first := make([]uint64, r.Plan.Nodes+1) // entry of the term that a member leads; 0: it does not lead
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case replicated.BecameLeader:
			first[s.Node] = f.LastIndex + 1
		case replicated.SteppedDown, replicated.Recovered:
			first[s.Node] = 0
		case replicated.Voted:
			replaced.HoldIf(r.Disk(s.Node).Stats().Wiped > 0)
		case replicated.Regrouped:
			if committed := r.World.Node(s.Node).(*answering).raft.Committed(); committed < first[s.Node] {
				settled.Violatef("%v switches to configuration %v before committing entry %d, the first of its term", s.Node, f.Members, first[s.Node])
				return
			}
			settled.HoldIf(first[s.Node] > 0)
		}
	})
}

// watchUndone checks that a member takes back a change of the group whose entry another leader has replaced (paper, section 6: a member uses
// the latest configuration in its log).
func watchUndone(r *harness.Run) {
	undone := r.Checks.Always("a change of the group is undone when its entry is replaced")
	type change struct {
		index   uint64
		members string // empty: what a snapshot says, which is not known here
	}
	founders := ""
	logs := make([][]change, r.Plan.Nodes+1) // the changes that each log has, and what was before them
	cut := make([]bool, r.Plan.Nodes+1)      // it has lost some
	r.World.Watch(func(s *sim.Step) {
		if int(s.Node) > r.Plan.Nodes { // a client
			return
		}
		log, member := &logs[s.Node], r.World.Node(s.Node).(*answering).raft
		switch f := s.Payload.(type) {
		case replicated.Recovered:
			if founders == "" { // nobody has a log yet
				founders = member.Group().String()
			}
			*log, cut[s.Node] = []change{{members: founders}}, false
		case replicated.InstalledSnapshot:
			*log = []change{{index: f.Index}}
		case replicated.Appended:
			if members, ok := member.GroupIn(f.Entry); ok {
				*log = append(*log, change{f.Index, members.String()})
			}
		case replicated.Truncated:
			for len(*log) > 1 && (*log)[len(*log)-1].index >= f.From {
				*log, cut[s.Node] = (*log)[:len(*log)-1], true
			}
		case replicated.Committed, replicated.BecameFollower, replicated.BecamePreCandidate:
			want, has := (*log)[len(*log)-1].members, member.Group()
			if !cut[s.Node] || want == "" {
				return
			}
			cut[s.Node] = false // and what has come in the place of the lost entries is there
			if has.String() != want {
				undone.Violatef("%v uses configuration %v, but the latest in its log is %v", s.Node, has, want)
				return
			}
			undone.Hold()
		}
	})
}

// watchAnswering checks that a leader makes no voters of those that are not there.
func watchAnswering(r *harness.Run) {
	keeps := r.Checks.Always("a change leaves the group a quorum that answers")
	refused := r.Checks.Sometimes("a change was refused, as the group would have lost its quorum")
	joint := make([]bool, r.Plan.Nodes+1)
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case raft.ReseatRefused:
			refused.Hold()
		case replicated.Regrouped:
			was, leader := joint[s.Node], r.World.Node(s.Node).(*answering).raft
			joint[s.Node] = len(f.Outgoing) > 0
			if was || !leader.Leads() { // the end of a change that has begun cannot wait
				return
			}
			if !f.Quorum(leader.Hears) {
				keeps.Violatef("%v proposes configuration %v, but too few of its voters have responded recently", s.Node, f.Members)
				return
			}
			keeps.Hold()
		}
	})
}
