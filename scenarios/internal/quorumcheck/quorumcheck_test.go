package quorumcheck_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
)

// firstViolation runs a few seeds of a key-value store on Raft with one more check, and returns the violated property.
func firstViolation(t *testing.T, machine func() replicated.Machine, watch func(r *harness.Run)) string {
	s := group.KV("test/kv", "A store.", group.Protocol{Node: func(o group.Options) sim.Node {
		return replicated.NewServer(machine(), func(s *replicated.Server) replicated.Log {
			c := raft.Config{Peers: o.Peers, ElectionTimeout: o.ElectionTimeout, PreVote: true, CheckQuorum: true}
			c.MaxBatch, c.Snapshot = 3, 20
			return raft.NewLog(c, s)
		})
	}})
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		watch(r)
	}
	for seed := uint64(1); seed <= 3; seed++ {
		if r := s.RunSeed(seed, harness.Options{}); r.Verdict != checkers.Valid {
			require.Equal(t, checkers.Invalid, r.Verdict)
			return r.Property
		}
	}
	return ""
}

// Each case hides some replies from the check. To the check, the leader has then acted without a quorum.
func TestQuorumsAreCountedFromPackets(t *testing.T) {
	for want, distort := range map[string]func(r *quorumcheck.Reply){
		"": func(*quorumcheck.Reply) {},
		`always "a quorum of distinct members has answered a new leader"`:          func(r *quorumcheck.Reply) { r.Vote = false },
		`always "a quorum of distinct members has acknowledged a committed entry"`: func(r *quorumcheck.Reply) { r.Index /= 2 },
	} {
		require.Equal(t, want, firstViolation(t, replicated.NewKV, func(r *harness.Run) {
			quorumcheck.WatchQuorums(r, r.World.Node, quorumcheck.QuorumRules{
				Classify: func(msg sim.Message, receiver sim.NodeID) quorumcheck.Reply {
					reply := quorumcheck.ClassifyRaft(msg, receiver)
					distort(&reply)
					return reply
				},
			})
		}))
	}
}

func TestBatchesAreBounded(t *testing.T) {
	for limit, want := range map[int]string{3: "", 2: `always "a message has at most MaxBatch entries"`} {
		require.Equal(t, want, firstViolation(t, replicated.NewKV, func(r *harness.Run) {
			quorumcheck.WatchBatches(r, limit, quorumcheck.RaftEntries)
		}))
	}
}

// counting is a machine with state that its snapshots omit, and that no client can see.
type counting struct {
	replicated.Storable
	applied int
}

func (m *counting) Apply(env sim.Env, op string) any {
	m.applied++
	return m.Storable.Apply(env, op)
}

func TestSnapshotsMustCarryTheWholeState(t *testing.T) {
	watch := func(r *harness.Run) { quorumcheck.WatchSnapshots[raft.SnapshotTaken](r, r.World.Node) }
	require.Empty(t, firstViolation(t, replicated.NewKV, watch))
	incomplete := func() replicated.Machine { return &counting{Storable: replicated.NewKV().(replicated.Storable)} }
	require.Equal(t, `always "a restored snapshot has the whole state, sessions included"`, firstViolation(t, incomplete, watch))
}

func TestAJointQuorumNeedsBothMajorities(t *testing.T) {
	joint := replicated.Members{Voters: []sim.NodeID{1, 2, 3}, Outgoing: []sim.NodeID{1, 2, 4, 5}}
	upTo := func(last sim.NodeID) func(sim.NodeID) bool { return func(id sim.NodeID) bool { return id <= last } }
	require.False(t, quorumcheck.IsQuorum(joint, nemesis.Majority, upTo(3)), "half is no majority")
	require.True(t, quorumcheck.IsQuorum(joint, nemesis.Majority, upTo(4)))
}
