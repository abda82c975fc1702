package group

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// What these tests judge is Raft: see scenarios/raft.
var (
	keyValues  = KV("test/kv", "A key-value store.", onRaft(func(c raft.Config) sim.Node { return raft.NewKV(c) }))
	logService = Records("test/log", "A log of records.", onRaft(func(c raft.Config) sim.Node { return raft.NewLogService(c) }))
	elections  = Election("test/election", "Members without clients.", onRaft(alone))
)

func onRaft(node func(c raft.Config) sim.Node) Protocol {
	return Protocol{Node: func(o Options) sim.Node {
		return node(raft.Config{
			Peers: o.Peers, ElectionTimeout: o.ElectionTimeout, PreVote: o.PreVote, CheckQuorum: o.CheckQuorum, MaxBatch: o.MaxBatch,
		})
	}}
}

func alone(c raft.Config) sim.Node { return raft.New(c, func(sim.Env, replicated.Entry) {}) }

// silent is a member that tells no more than it must: its type hides all else.
type silent struct {
	sim.Node
	replicated.Member
}

// What members do not tell is not asked for, and neither checks nor faults wait for it.
func TestMembersThatTellLittle(t *testing.T) {
	s := KV("test/silent", "A store whose log tells nothing.", onRaft(func(c raft.Config) sim.Node {
		node := raft.NewKV(c)
		return silent{node, node.Member()}
	}))
	require.Equal(t, []string{"BecameLeader"}, s.Space.Facts)
	require.NotContains(t, s.Space.Roles, "next committer")
	for seed := uint64(1); seed <= 5; seed++ {
		r := s.RunSeed(seed, harness.Options{})
		require.Equal(t, checkers.Valid, r.Verdict, r.Line())
		for _, p := range r.Checks.Properties() {
			require.True(t, p.Held > 0 || p.Quantifier == checkers.Sometimes, "%s was not checked", p)
		}
	}
}

func TestWhatIsMissing(t *testing.T) {
	require.PanicsWithValue(t, "group: a Protocol needs a Node", func() { Election("test/none", "", Protocol{}) })
	r := Service{Protocol: onRaft(alone)}.Scenario("test/none", "").RunSeed(1, harness.Options{})
	require.Equal(t, "group: a Service needs an Op", r.Detail)
	require.PanicsWithValue(t, "group: *sim.spawned neither implements replicated.Member nor has a Member method that returns one", func() {
		KV("test/none", "", Protocol{Node: func(Options) sim.Node { return sim.Spawn(func(*sim.Proc) {}) }})
	})
}
