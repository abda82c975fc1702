package consensus

import (
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
)

var raftMembers = group.Protocol{Most: raft.MaxMembers, Node: func(o group.Options) sim.Node {
	return replicated.NewServer(replicated.NewKV(), func(s *replicated.Server) replicated.Log {
		return raft.NewLog(raft.Config{
			Peers: o.Peers, ElectionTimeout: o.ElectionTimeout, PreVote: o.PreVote, CheckQuorum: o.CheckQuorum, MaxBatch: o.MaxBatch,
			Snapshot: snapshotEvery(o),
		}, s)
	})
}}

func watchRaftTraffic(r *harness.Run) {
	quorumcheck.WatchQuorums(r, r.World.Node, quorumcheck.QuorumRules{Classify: quorumcheck.ClassifyRaft})
	quorumcheck.WatchBatches(r, memberOptions(r).MaxBatch, quorumcheck.RaftEntries)
	quorumcheck.WatchSnapshots[raft.SnapshotTaken](r, r.World.Node)
}
