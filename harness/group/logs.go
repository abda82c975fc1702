package group

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// logs are those of one group, as its members tell of them.
type logs struct {
	check    *checkers.Raft
	commands [256]command // the latest by index, modulo their number
}

// command is one whose digest is known.
type command struct {
	text   string
	digest uint64
}

// recordFact hands a fact of a member to the checker.
func (l *logs) recordFact(id sim.NodeID, fact any) {
	switch f := fact.(type) {
	case replicated.BecameLeader:
		l.check.Leader(id, f.Term, f.LastIndex)
	case replicated.SteppedDown:
		l.check.Follower(id)
	case replicated.Appended:
		l.check.Append(id, f.Index, f.Term, l.digestEntry(f.Entry))
	case replicated.Truncated:
		l.check.Truncate(id, f.From)
	case replicated.InstalledSnapshot:
		l.check.Install(id, f.Index, f.Term)
	case replicated.Committed:
		l.check.Commit(id, f.Index, f.Term, f.In)
	case replicated.Applied:
		l.check.Apply(id, f.Index, f.Term, l.digestEntry(f.Entry))
	case replicated.Recovered:
		l.check.Restart(id)
	}
}

// digestEntry is that of an entry. Each member tells of an entry when it has it, when it applies it, and again after each boot. Most of them
// share one string, so that to compare it costs much less than to hash it.
func (l *logs) digestEntry(e *replicated.Entry) uint64 {
	c := &l.commands[e.Index%uint64(len(l.commands))]
	if c.digest == 0 || c.text != e.Cmd {
		*c = command{e.Cmd, e.Digest()}
	}
	return c.digest
}

// WatchInside checks the facts of members that are components of nodes, where they have a scope: see sim.Sub. Each scope is a group
// of its own.
func WatchInside(r *harness.Run) {
	groups := make(map[string]*logs)
	var scope string // of the latest fact: many come in a row
	var latest *logs
	sim.On(r.World, func(s *sim.Step, f sim.Scoped) {
		if latest == nil || f.Scope != scope {
			if groups[f.Scope] == nil {
				groups[f.Scope] = &logs{check: checkers.NewRaft(r.Checks)}
			}
			scope, latest = f.Scope, groups[f.Scope]
		}
		latest.recordFact(s.Node, f.Inner)
	})
}
