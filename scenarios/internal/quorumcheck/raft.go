package quorumcheck

import (
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/sim"
)

// ClassifyRaft fits QuorumRules.Classify. A rejection acknowledges no entry, but still confirms the leader.
func ClassifyRaft(msg sim.Message, _ sim.NodeID) Reply {
	switch m := msg.(type) {
	case *raft.VoteResponse:
		if m.Granted && !m.Pre {
			return Reply{Vote: true, Term: m.Term}
		}
	case *raft.AppendResponse:
		if m.Reject {
			return Reply{Term: m.Term}
		}
		return Reply{Term: m.Term, Index: m.Index}
	case *raft.InstallResponse:
		return Reply{Term: m.Term}
	}
	return Reply{}
}

// RaftEntries fits WatchBatches.
func RaftEntries(msg sim.Message) int {
	if m, ok := msg.(*raft.AppendEntries); ok {
		return len(m.Entries)
	}
	return 0
}
