package maelstrom_test

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/maelstrom"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// shortPlan is a plan as shrinking leaves it: no latency, no calm start, and a few operations at time zero. With partitioned, all
// nodes are cut off from each other throughout.
func shortPlan(s *harness.Scenario, seed uint64, ops int, partitioned bool) nemesis.Plan {
	p := s.Plan(seed)
	p.Duration, p.Link, p.Faults, p.Ops = time.Second, netsim.Link{}, nil, p.Ops[:ops]
	for i := range p.Ops {
		p.Ops[i].At = 0
	}
	if partitioned {
		p.Faults = []nemesis.Event{{Until: p.Duration, Fault: nemesis.Partition{Groups: [][]sim.NodeID{{1}, {2}, {3}}}}}
	}
	return p
}

func TestHabitsThatMaelstromAllows(t *testing.T) {
	testtier.Long(t)
	for _, test := range []struct{ workload, habit string }{
		{"echo", "service in init"},
		{"echo", "peers in init"},
		{"echo", "slow init"},
		{"echo", "forwards"},
		{"echo", "notifies"},
		{"broadcast", "peers in topology"},
		{"broadcast", "slow topology"},
		{"broadcast", "twice"},
		{"lin-kv", "forwards to the service"},
	} {
		t.Run(test.workload+" "+test.habit, func(t *testing.T) {
			s := cluster(t, test.workload, test.habit)
			for seed := uint64(1); seed <= 4; seed++ { // the seed orders the events of one instant
				r := s.Run(shortPlan(s, seed, 6, seed%2 == 0), harness.Options{})
				require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %s", seed, r.Line())
			}
		})
	}
}

func TestMessagesWaitForADelayedNode(t *testing.T) {
	for _, habit := range []string{"peers in init", "peers in topology"} {
		w := worldOf(t, "broadcast", habit)
		w.Nodes[1].Delay = 3 * time.Second
		s, err := w.Scenario(t.Context(), os.Stderr)
		require.NoError(t, err)
		r := s.Run(shortPlan(s, 1, 0, false), harness.Options{})
		assert.Equal(t, checkers.Valid, r.Verdict, "%s: %s", habit, r.Line())
	}
}

// A plan without operations gets its evidence from the probes, with all clients or with one.
func TestEmptyPlansAreDecided(t *testing.T) {
	testtier.Long(t)
	for _, workload := range workloads {
		s := cluster(t, workload, "")
		p := shortPlan(s, 1, 0, true)
		for _, p.Clients = range []int{p.Clients, 1} {
			r := s.Run(p, harness.Options{})
			assert.Equal(t, checkers.Valid, r.Verdict, "%s, %d clients: %s", workload, p.Clients, r.Line())
		}
	}
}

func TestEachKindOfOperationMustSucceed(t *testing.T) {
	testtier.Long(t)
	for _, test := range []struct{ workload, mistake, missing string }{
		{"broadcast", "refuses broadcast", "broadcast"},
		{"g-set", "refuses add", "add"},
		{"g-counter", "refuses add", "add"},
		{"pn-counter", "refuses add", "add"},
		{"lin-kv", "refuses write", "write"},
		{"lin-kv", "refuses cas", "cas"},
		{"lin-kv", "never swaps", "cas"},
		{"txn-list-append", "refuses txn", "txn that writes"},
		{"txn-rw-register", "refuses txn", "txn that writes"},
		{"kafka", "refuses send", "send"},
		{"kafka", "empty polls", "poll that returns a record"},
		{"kafka", "refuses commit_offsets", "commit_offsets"},
		{"kafka", "refuses list_committed_offsets", "list_committed_offsets"},
	} {
		t.Run(test.workload+" "+test.mistake, func(t *testing.T) {
			w := worldOf(t, test.workload, test.mistake)
			w.Recovery = 4 * time.Second
			s, err := w.Scenario(t.Context(), os.Stderr)
			require.NoError(t, err)
			p := shortPlan(s, 1, 0, false)
			p.Clients = 1
			r := s.Run(p, harness.Options{})
			assert.Equal(t, checkers.Invalid, r.Verdict)
			assert.Contains(t, r.Line(), "no "+test.missing+" has succeeded on any node")
		})
	}
}

func TestAnswersMustFitMaelstromsSchemas(t *testing.T) {
	testtier.Long(t)
	for _, test := range []struct{ workload, mistake, detail string }{
		{"echo", "extra", `has the field "node", but Maelstrom allows only type, in_reply_to, msg_id, echo`},
		{"broadcast", "extra in topology", `replied to topology with a message that has the field "node"`},
		{"echo", "null id", "whose msg_id is not an integer"},
		{"g-counter", "null value", "whose value is not an integer"},
		{"txn-list-append", "no steps", "whose txn does not fit the request txn [["},
		{"unique-ids", "null value", "the reply to generate has no id"},
		{"echo", "untagged", `with the field "Body", but Maelstrom allows only src, dest, body and id`},
		{"echo", "forges", `whose src is "n9", which does not exist (the nodes are n0, n1, n2)`},
	} {
		s := cluster(t, test.workload, test.mistake)
		r := s.Run(shortPlan(s, 1, 0, false), harness.Options{})
		assert.Equal(t, `always "nodes speak Maelstrom's protocol"`, r.Property, test.mistake)
		assert.Contains(t, r.Detail, test.detail)
	}
}

func TestClientsHaveNoLatency(t *testing.T) {
	s := cluster(t, "echo", "")
	p := s.Plan(1)
	require.GreaterOrEqual(t, p.Link.Latency.Min, 100*time.Microsecond)
	p.Ops = p.Ops[:10]
	r := s.Run(p, harness.Options{})
	require.NotEmpty(t, r.History)
	for _, op := range r.History {
		assert.Less(t, op.Ended.Sub(op.Invoked), p.Link.Latency.Min, "%v", op.Input)
	}
}

func TestOutputUsesMaelstromsNodeIDs(t *testing.T) {
	s := cluster(t, "echo", "untyped")
	p := shortPlan(s, 1, 0, true)
	assert.Contains(t, s.Rename(p, p.String()), "Partition{n0|n1|n2}")

	s = cluster(t, "echo", "forges")
	p.Clients, p.Ops = 2, []nemesis.Op{{At: time.Millisecond, Client: 2, Kind: "echo", Value: "v1"}}
	r := s.Run(p, harness.Options{})
	f, err := s.Confirm(&r)
	require.NoError(t, err)
	var b bytes.Buffer
	require.NoError(t, f.Write(&b, ""))
	text := strings.Join(strings.Fields(b.String()), " ")
	assert.Contains(t, text, `protocol": n1 printed a message`)
	assert.Contains(t, text, "n1 deliver c2")
	assert.Contains(t, text, "n1 fact n1 printed a message", "text that has the id already is not renamed again")
	assert.Contains(t, text, "Partition{n0|n1|n2}")
	assert.NotContains(t, text, "n3")
}

func TestLostElementsNameTheRightNodes(t *testing.T) {
	s := cluster(t, "broadcast", "hasty")
	p := shortPlan(s, 1, 0, true)
	p.Ops = []nemesis.Op{{Client: 3, Kind: "broadcast", Value: "v7"}}
	r := s.Run(p, harness.Options{})
	assert.Regexp(t, `c3's add 7 at n2 .* at n0 `, r.Detail)
	assert.Equal(t, maelstrom.Call{F: "broadcast", Value: "7"}, r.Ops[0].Input)
}

func TestGivenNamesAreKept(t *testing.T) {
	w := worldOf(t, "echo", "forges")
	w.Nodes = world.Nodes{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	assert.Contains(t, s.Run(shortPlan(s, 1, 0, false), harness.Options{}).Detail, "(the nodes are n1, n2, n3)")
}

// A failure in the first step needs no other node, but the plan must still fit the world.
func TestShrunkPlansFitTheWorld(t *testing.T) {
	s := cluster(t, "echo", "chatty")
	r := s.Run(shortPlan(s, 1, 0, false), harness.Options{})
	small, err := s.Shrink(t.Context(), &r, harness.ShrinkOptions{Workers: 1})
	require.NoError(t, err)
	assert.NoError(t, s.Check(*small.Plan()))
}

// Shrinking moves faults and operations to time zero. The small plan must still fail only because of the bug.
func TestShrunkPlansPassOnceTheBugIsFixed(t *testing.T) {
	testtier.Long(t)
	s := cluster(t, "broadcast", "hasty")
	r := s.Run(shortPlan(s, 1, 6, true), harness.Options{})
	small, err := s.Shrink(t.Context(), &r, harness.ShrinkOptions{Workers: 1})
	require.NoError(t, err)
	require.Zero(t, small.Plan().Faults[0].At)
	for _, habit := range []string{"", "service in init", "peers in init", "peers in topology"} {
		fixed := cluster(t, "broadcast", habit).Run(*small.Plan(), harness.Options{})
		assert.Equal(t, checkers.Valid, fixed.Verdict, "%s: %s", habit, fixed.Line())
	}
}
