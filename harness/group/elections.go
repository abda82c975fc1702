package group

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// electionsOf is what is known of the elections of one Raft group.
type electionsOf struct {
	scope     string
	term      uint64     // the latest in which a member has asked for votes,
	candidate sim.NodeID // and who that was first
	committed uint64     // the last entry that some member knows to be committed
	last      sim.NodeID // that was elected
	leading   []sim.NodeID
	voted     map[sim.NodeID]uint64 // by member: the term of its last vote
}

// WatchElections counts the situations that elections must get right, in each Raft group of the run: a node may be in several.
func WatchElections(r *harness.Run) {
	rivals := r.Situation("two members ask for votes in one term")
	deaf := r.Situation("a leader is elected while another still leads")
	again := r.Situation("the last leader is elected again")
	open := r.Situation("a leader begins with entries that are not committed")
	voter := r.Situation("a member boots in the term of its vote")
	groups := make(map[string]*electionsOf) // by scope
	var g *electionsOf                      // of the latest fact: most runs have one group
	see := func(s *sim.Step) {
		scope, fact := "", s.Payload
		if f, ok := fact.(sim.Scoped); ok {
			scope, fact = f.Scope, f.Inner
		}
		if g == nil || g.scope != scope {
			if groups[scope] == nil {
				groups[scope] = &electionsOf{scope: scope, voted: make(map[sim.NodeID]uint64)}
			}
			g = groups[scope]
		}
		switch f := fact.(type) {
		case replicated.BecameCandidate:
			if f.Term > g.term {
				g.term, g.candidate = f.Term, s.Node
			} else if f.Term == g.term && s.Node != g.candidate {
				rivals()
			}
		case replicated.BecameLeader:
			if slices.ContainsFunc(g.leading, r.World.Up) {
				deaf()
			}
			if s.Node == g.last {
				again()
			}
			if f.LastIndex > g.committed {
				open()
			}
			g.last = s.Node
			g.leading = append(g.leading, s.Node)
		case replicated.SteppedDown, replicated.Stopped:
			g.endLead(s.Node)
		case replicated.Voted:
			g.voted[s.Node] = f.Term
		case replicated.Recovered:
			g.endLead(s.Node)
			if f.Term > 0 && f.Term == g.voted[s.Node] {
				voter()
			}
		case replicated.Committed:
			g.committed = max(g.committed, f.Index)
		}
	}
	r.World.WatchTypes(func(first sim.Fact) func(*sim.Step) {
		switch sim.Unscoped(first).(type) {
		case replicated.BecameCandidate, replicated.BecameLeader, replicated.SteppedDown, replicated.Stopped, replicated.Voted, replicated.Recovered, replicated.Committed:
			return see
		}
		return nil
	})
}

func (g *electionsOf) endLead(id sim.NodeID) {
	g.leading = slices.DeleteFunc(g.leading, func(leader sim.NodeID) bool { return leader == id })
}
