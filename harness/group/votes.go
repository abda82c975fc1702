package group

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchVotes checks what members owe each other by their votes: see replicated.Voting.
func (g *Group) watchVotes() {
	votes := checkers.NewVotes(g.run.Checks, g.run.Plan.Nodes)
	if !monitor.Reboots(g.run.Plan) {
		g.run.Checks.Always("terms and entries outlast crashes").Waive()
	}
	losses := monitor.NewLosses(g.run)
	grows := g.run.Checks.Always("what a member knows to be committed only grows")
	committed := make([]uint64, g.run.Plan.Nodes+1)            // in this incarnation
	members := make([]*replicated.Members, g.run.Plan.Nodes+1) // as each has stated last; nil: it does not
	g.run.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case replicated.Appended:
			votes.Append(s.Node, f.Index, f.Term)
		case replicated.InstalledSnapshot:
			votes.Append(s.Node, f.Index, f.Term)
		case replicated.Truncated:
			votes.Truncate(s.Node, f.From)
		case replicated.Voted:
			votes.Vote(s.Node, f.Term, f.For)
		case replicated.BecameLeader:
			if m := members[s.Node]; m != nil {
				votes.LeaderOf(s.Node, f.Term, m.Quorum)
			} else {
				votes.Leader(s.Node, f.Term)
			}
		case replicated.Regrouped:
			members[s.Node] = &f.Members
		case replicated.BecameFollower:
			g.seesVote(s.Node, votes)
		case replicated.Committed:
			if f.Index < committed[s.Node] {
				grows.Violatef("%v lowers its commit index to %d from %d", s.Node, f.Index, committed[s.Node])
				return
			}
			committed[s.Node] = f.Index
			grows.Hold()
		case replicated.Recovered:
			committed[s.Node] = 0
			if losses.AtBoot(s.Node) {
				votes.Forget(s.Node)
			}
			votes.Restart(s.Node, f.Term, f.LastIndex)
			// The crash may have come between a vote's way to the disk and its fact. It counts: its candidate may ask again.
			if m := g.member(s.Node); m.Term() == f.Term && m.(replicated.Voting).Vote() != sim.Nobody {
				votes.Vote(s.Node, f.Term, m.(replicated.Voting).Vote())
			}
			// If syncs take no time, the fact departs in the middle of Start, and the member may not have loaded its term yet.
			if disk := g.run.Plan.Disk; max(disk.SyncMin, disk.SyncMax) > 0 || g.member(s.Node).Term() > 0 {
				g.seesVote(s.Node, votes)
			}
		}
	})
}

// seesVote looks at the vote in a member's memory. One that its disk has stopped may have none.
func (g *Group) seesVote(id sim.NodeID, votes *checkers.Votes) {
	if m := g.member(id); !g.hasHalted(id) {
		votes.Sees(id, m.Term(), m.(replicated.Voting).Vote())
	}
}
