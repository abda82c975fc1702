package exhaust_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
	"github.com/seedbed-sim/seedbed/internal/search/searchfault"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/consensus"
	"github.com/seedbed-sim/seedbed/scenarios/disk"
	"github.com/seedbed-sim/seedbed/scenarios/raft"
	"github.com/seedbed-sim/seedbed/sim"
)

func findScenario(t *testing.T, name string) *harness.Scenario {
	s, err := harness.NewRegistry(append(append(raft.Scenarios(), disk.Scenarios()...), consensus.Scenarios()...)...).Find(name)
	require.NoError(t, err)
	return s
}

// mailbox records what it receives. n1 sends one numbered message to each of the receivers.
type mailbox struct {
	receivers []sim.NodeID
	emits     bool
	Got       []int
}

func (m *mailbox) Start(env sim.Env) {
	for i, to := range m.receivers {
		if env.ID() == 1 {
			env.Send(to, i)
		}
	}
}

func (m *mailbox) Receive(env sim.Env, _ sim.NodeID, msg sim.Message) {
	if m.Got = append(m.Got, msg.(int)); m.emits {
		env.Emit(msg)
	}
}

func (*mailbox) Timeout(sim.Env, sim.Timer) {}
func (m *mailbox) Inspect() any             { return m.Got }

func newMailboxes(emits bool, receivers ...sim.NodeID) *harness.Scenario {
	return &harness.Scenario{Name: "mailboxes", Build: func(r *harness.Run) {
		r.AddServers(func(sim.NodeID) sim.Node { return &mailbox{receivers: receivers, emits: emits} })
	}}
}

// collectOutcomes runs a complete search. An outcome is a run's facts and operations, and its servers' final states; it
// is computed without the search's fingerprints.
func collectOutcomes(t *testing.T, s *harness.Scenario, p nemesis.Plan, b exhaust.ScheduleBounds) (*exhaust.ScheduleReport, map[uint64]bool) {
	outcomes, watched := map[uint64]bool{}, *s
	var hash uint64
	add := func(values ...any) { hash = sim.Mix(hash) + sim.DeepHash(values) }
	watched.Build = func(r *harness.Run) {
		s.Build(r)
		hash = 0
		r.World.Watch(func(step *sim.Step) { add(step.At, step.Node, step.Payload) })
	}
	watched.Judge = func(r *harness.Run) {
		for _, op := range r.World.History() {
			add(op.Input, op.Output, op.Ended)
		}
		for _, id := range r.Servers() {
			add(r.World.Node(id).(sim.Inspector).Inspect())
		}
		outcomes[hash] = true
	}
	b.Window = time.Second
	r, err := exhaust.Schedules(t.Context(), &watched, p, b, exhaust.Options{Workers: 1})
	require.NoError(t, err)
	require.True(t, r.Complete)
	require.Zero(t, r.Failed)
	return r, outcomes
}

func TestScheduleCountsAgreeWithHandCounts(t *testing.T) {
	type budget = searchfault.Budget
	for _, c := range []struct {
		name                string
		toy                 *harness.Scenario
		fifo                bool
		budget              budget
		schedules, outcomes int
	}{
		// The permutations of 4 in which exactly 0, 1, 2 and 3 elements are overtaken number 1, 6, 11 and 6.
		{"in order", newMailboxes(false, 2, 2, 2, 2), false, budget{}, 1, 1},
		{"one late", newMailboxes(false, 2, 2, 2, 2), false, budget{Reorderings: 1}, 7, 7},
		{"two late", newMailboxes(false, 2, 2, 2, 2), false, budget{Reorderings: 2}, 18, 18},
		{"all orders", newMailboxes(false, 2, 2, 2, 2), false, budget{Reorderings: 3}, 24, 24},
		{"independent receivers", newMailboxes(false, 2, 2, 3, 3), false, budget{Reorderings: 3}, 24, 2 * 2},
		{"facts are dependent", newMailboxes(true, 2, 2, 3, 3), false, budget{Reorderings: 3}, 24, 24},
		{"FIFO links interleave", newMailboxes(true, 2, 2, 3, 3), true, budget{Reorderings: 3}, 6, 6},
		{"drop", newMailboxes(false, 2, 2, 2), false, budget{Reorderings: 2, Drops: 1}, 6 + 3*2, 12},
		// A copy of either message takes one of three places in 01, which gives 001 twice, 010, 101, and 011 twice.
		{"duplicate", newMailboxes(false, 2, 2), false, budget{Duplicates: 1}, 7, 5},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, b := c.toy.Calm(3), exhaust.ScheduleBounds{Budget: c.budget, Depth: 10}
			p.Link.FIFO = c.fifo
			reduced, kept := collectOutcomes(t, c.toy, p, b)
			b.Unreduced = true
			full, all := collectOutcomes(t, c.toy, p, b)
			require.Equal(t, c.schedules, full.Tried)
			require.Len(t, all, c.outcomes)
			require.Equal(t, all, kept)
			require.Equal(t, c.outcomes, reduced.Tried-reduced.Pruned)
		})
	}
}

// One move delivers one message. Either node crashes before it, or n1 before it sends; the node reboots before the move
// or after it.
func TestCrashCountAgreesWithHandCount(t *testing.T) {
	s := newMailboxes(false, 2)
	r, _ := collectOutcomes(t, s, s.Calm(2), exhaust.ScheduleBounds{Budget: searchfault.Budget{Crashes: 1}, Depth: 1, Unreduced: true})
	require.Equal(t, 1+3*2, r.Tried)
}

func TestReductionLosesNoOutcome(t *testing.T) {
	testtier.Long(t)
	for _, c := range []struct {
		name   string
		bounds exhaust.ScheduleBounds
	}{
		{"raft/election@3", exhaust.ScheduleBounds{Budget: searchfault.Budget{Reorderings: 1, Crashes: 1}, Depth: 4}},
		{"raft/election@3", exhaust.ScheduleBounds{Budget: searchfault.Budget{Reorderings: 2}, Depth: 9}},
		{"raft/kv@3", exhaust.ScheduleBounds{Budget: searchfault.Budget{Reorderings: 1, Drops: 1, Duplicates: 1}, Depth: 4, Start: time.Second}},
		{"consensus/zab@3", exhaust.ScheduleBounds{Budget: searchfault.Budget{Crashes: 1}, Depth: 6, Start: time.Second}},
	} {
		s, b := *findScenario(t, c.name), c.bounds
		s.Tail = 5 * time.Second
		p := exhaust.SchedulePlan(&s, s.Plan(1), 2, b.Start)
		reduced, kept := collectOutcomes(t, &s, p, b)
		b.Unreduced = true
		full, all := collectOutcomes(t, &s, p, b)
		t.Logf("%s: %d schedules, %d with the reduction, %d outcomes", c.name, full.Tried, reduced.Tried-reduced.Pruned, len(all))
		require.Equal(t, all, kept, c.name)
		require.Equal(t, full.States, reduced.States, c.name)
		require.Positive(t, reduced.Pruned, c.name)
	}
}

func TestElectionWithOneCrashCompletes(t *testing.T) {
	testtier.Long(t)
	s := *findScenario(t, "raft/election@3")
	p := exhaust.SchedulePlan(&s, s.Plan(1), 0, 0)
	b := exhaust.ScheduleBounds{Budget: searchfault.Budget{Crashes: 1}, Depth: 16, Window: time.Second}
	search := func(o exhaust.Options) *exhaust.ScheduleReport {
		r, err := exhaust.Schedules(t.Context(), &s, p, b, o)
		require.NoError(t, err)
		return r
	}
	r := search(exhaust.Options{Workers: 1})
	require.True(t, r.Complete)
	require.Zero(t, r.Failed+r.Undecided)
	require.Equal(t, r, search(exhaust.Options{Workers: 3}))
	short := search(exhaust.Options{Limit: 100})
	require.Equal(t, []any{false, 100, 0}, []any{short.Complete, short.Tried, short.Deviations})
}

// requireReplay runs a failure from the text of its plan.
func requireReplay(t *testing.T, s *harness.Scenario, f *exhaust.Failure) {
	data, err := f.Result.Plan.JSON()
	require.NoError(t, err)
	p, err := nemesis.ReadPlan("plan", data)
	require.NoError(t, err)
	require.Empty(t, s.Warnings(p))
	again := s.Run(p, harness.Options{})
	require.Equal(t, f.Result.Signature(), again.Signature())
	require.Equal(t, f.Result.Hash, again.Hash)
}

func TestOneBadOrderIsFoundAndReplays(t *testing.T) {
	s := newMailboxes(false, 2, 2, 2, 2, 2)
	s.Judge = func(r *harness.Run) {
		got := fmt.Sprint(r.World.Node(2).(*mailbox).Got)
		r.Checks.Always("any other order").Check(got != "[3 0 4 2 1]", func() string { return got })
	}
	// From 1ns on, the messages are already in flight.
	for _, start := range []time.Duration{0, time.Nanosecond} {
		b := exhaust.ScheduleBounds{Budget: searchfault.Budget{Reorderings: 4}, Depth: 5, Start: start, Window: time.Second}
		r, err := exhaust.Schedules(t.Context(), s, s.Calm(2), b, exhaust.Options{})
		require.NoError(t, err)
		require.Equal(t, []int{120, 1}, []int{r.Tried, r.Failed})
		requireReplay(t, s, r.Failures[0])
	}
}

func TestNondeterminismEndsTheSearch(t *testing.T) {
	runs := 0
	s := &harness.Scenario{Build: func(r *harness.Run) {
		runs++
		newMailboxes(runs > 1, 2, 2, 2).Build(r)
	}}
	b := exhaust.ScheduleBounds{Budget: searchfault.Budget{Reorderings: 1}, Depth: 5, Window: time.Second}
	_, err := exhaust.Schedules(t.Context(), s, s.Calm(2), b, exhaust.Options{Workers: 1})
	require.ErrorIs(t, err, exhaust.ErrDiverged)
}
