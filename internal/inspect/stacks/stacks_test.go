package stacks_test

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

var waitsProgram = sync.OnceValues(func() (*guest.Program, error) {
	built, err := build.Build(context.Background(), build.Options{Dir: "testdata/waits", Stderr: os.Stderr})
	if err != nil {
		return nil, err
	}
	return guest.Open(built.File, world.Cache())
})

var tenSeconds = nemesis.Plan{Seed: 1, Nodes: 1, Duration: 10 * time.Second}

// newWaits returns a scenario that runs testdata/waits with an argument, and appends its output to printed.
func newWaits(t *testing.T, argument string, printed *[]string) *harness.Scenario {
	program, err := waitsProgram()
	require.NoError(t, err)
	return &harness.Scenario{Name: argument, Build: func(r *harness.Run) {
		r.AddServers(program.Nodes(guest.Options{Args: []string{"waits", argument}, Busy: 20, Line: func(_ sim.Env, line string) {
			*printed = append(*printed, line)
		}}))
	}}
}

func openSpec(t *testing.T, file string) *harness.Scenario {
	w, err := world.Read(file)
	require.NoError(t, err)
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return s
}

func capture(t *testing.T, s *harness.Scenario, plan nemesis.Plan, limit stacks.Limit) *stacks.Snapshot {
	shot, err := stacks.Capture(s, plan, limit)
	require.NoError(t, err)
	return shot
}

func findGroups(p stacks.Program, pattern string) []stacks.Group {
	return slices.DeleteFunc(p.Groups(), func(g stacks.Group) bool { return !g.Matches(regexp.MustCompile(pattern)) })
}

func TestStacksAgreeWithTheRuntime(t *testing.T) {
	var printed []string
	program := capture(t, newWaits(t, "park", &printed), tenSeconds, stacks.Limit{}).Programs[0]
	ours := map[string][]string{}
	for _, g := range program.Goroutines {
		title := fmt.Sprintf("goroutine %d [%s]:", g.ID, g.State)
		for _, f := range append(g.Stack.Own(), g.CreatedBy) {
			ours[title] = append(ours[title], f.Position())
		}
	}
	dumps := strings.Split(strings.Join(printed, "\n"), "\n\n")[1:] // the first is main, which has moved on
	require.Len(t, dumps, 7)
	for _, dump := range dumps {
		title, _, _ := strings.Cut(dump, "\n")
		assert.Equal(t, regexp.MustCompile(`main\.go:\d+`).FindAllString(dump, -1), ours[title], dump)
	}
}

func TestGroupsTellWhatTheyWaitForAndSinceWhen(t *testing.T) {
	program := capture(t, newWaits(t, "park", new([]string)), tenSeconds, stacks.Limit{}).Programs[0]
	assert.False(t, program.Ended)
	seconds := func(m stacks.Moment) float64 { return time.Duration(m.At).Seconds() }

	locks := findGroups(program, "Mutex")
	require.Len(t, locks, 1)
	assert.Equal(t, 3, locks[0].Count)
	assert.InDelta(t, 0, seconds(locks[0].Since), 0.05)
	assert.InDelta(t, 2, seconds(locks[0].Latest), 0.05)
	assert.Equal(t, "main.lock", locks[0].Stack.Own()[0].Function)
	assert.True(t, locks[0].Stack.Own()[0].Inlined)

	require.Len(t, findGroups(program, "sendOrReceive"), 2)
	senders := findGroups(program, `select with a send on a full channel \(1 of 1\)`)
	require.Len(t, senders, 1)
	assert.Equal(t, 1, senders[0].Count)

	assert.InDelta(t, 9, seconds(findGroups(program, `main\.tick`)[0].Since), 0.05, "it wakes each second, and stops at the same place")
}

func TestATimeAndItsStepShowTheSameGoroutines(t *testing.T) {
	s := newWaits(t, "park", new([]string))
	byTime := capture(t, s, tenSeconds, stacks.Limit{At: clock.Time(1500 * time.Millisecond)})
	assert.Equal(t, 2, findGroups(byTime.Programs[0], "Mutex")[0].Count)
	assert.Equal(t, byTime.Programs[0].Goroutines, capture(t, s, tenSeconds, stacks.Limit{Step: byTime.Step}).Programs[0].Goroutines)
}

func TestCallsTellTheirStacks(t *testing.T) {
	s := newWaits(t, "store", new([]string))
	var calls []string
	_, err := stacks.TraceCalls(s, tenSeconds, stacks.Limit{}, func(stacks.Call) bool { return true }, func(c stacks.Call) {
		caller, _ := c.Stack.Caller()
		calls = append(calls, fmt.Sprint(c.Name, " ", c.Object, " ", c.Text, " ", caller))
	})
	require.NoError(t, err)
	assert.Equal(t, []string{
		"write /log  main.store (main.go:72)", "fsync /log  main.store (main.go:73)", "write standard output stored main.store (main.go:74)",
	}, calls)

	var lastSync uint64
	s.Run(tenSeconds, harness.Options{Observer: &stepObserver{func(step *sim.Step) {
		if step.Kind == sim.KindSync {
			lastSync = step.N
		}
	}}})
	behind, err := stacks.CallsOf(s, tenSeconds, lastSync)
	require.NoError(t, err)
	require.Len(t, behind, 1)
	assert.Contains(t, behind[0].Stack.String(), "main.store (main.go:73)")
}

type stepObserver struct{ onStep func(*sim.Step) }

func (o *stepObserver) Step(s *sim.Step)              { o.onStep(s) }
func (*stepObserver) Log(sim.NodeID, string)          {}
func (*stepObserver) Settled(uint64, sim.NodeID, any) {}

func TestLookingDoesNotChangeARun(t *testing.T) {
	testtier.Long(t)
	s := openSpec(t, "testdata/hang/seedbed.yaml")
	for seed := uint64(1); seed <= 3; seed++ {
		plain := s.RunSeed(seed, harness.Options{Deep: true})
		var run *sim.World
		frames, w := 0, &stacks.Watcher{}
		w.OnCall = func(c stacks.Call) { frames += len(stacks.CallStack(run.Node(c.Node))) }
		w.OnStep = func(step *sim.Step) {
			if step.Kind == sim.KindTimer {
				w.Programs()
			}
		}
		watched := s.RunSeed(seed, harness.Options{Deep: true, Observer: w, Started: func(started *sim.World) { run = started; w.Attach(run) }})
		assert.Positive(t, frames)
		assert.Equal(t, []uint64{plain.Steps, plain.Hash, plain.DeepHash}, []uint64{watched.Steps, watched.Hash, watched.DeepHash})
	}
}

func TestALivenessFailureShowsTheBlockedGoroutines(t *testing.T) {
	testtier.Long(t)
	s := openSpec(t, "testdata/hang/seedbed.yaml")
	result := s.RunSeed(1, harness.Options{})
	failure, err := s.Confirm(&result)
	require.NoError(t, err)
	assert.Regexp(t, `goroutines that matter:\n  n1: \d+ goroutines: sync.Mutex.Lock, since .*\n    main.main.func1 \(main.go:14\)`, failure.Note)
	assert.NotContains(t, failure.Note, "main.go:25", "the accept loop is idle")
}

func TestTheHolderOfALockRanksBeforeItsWaiters(t *testing.T) {
	plan := tenSeconds
	plan.Duration = time.Minute
	suspects, err := stacks.FindSuspects(newWaits(t, "convoy", new([]string)), plan)
	require.NoError(t, err)
	require.Len(t, suspects, 2, "the waiters share a stack, and the ticker and the worker are idle")
	assert.Equal(t, "main.holdLock", suspects[0].Stack[0].Function)
	assert.Equal(t, 6, suspects[1].Count)
}

func TestAnEndlessComputationIsTheFirstSuspect(t *testing.T) {
	suspects, err := stacks.FindSuspects(newWaits(t, "spin", new([]string)), tenSeconds)
	require.NoError(t, err)
	assert.Regexp(t, `computes without a pause\n    main.spin \(main.go:\d+\) ← main.main \(main.go:22\)$`, stacks.FormatSuspects(suspects))
}

func TestAnEndlessInitializationNamesItsStack(t *testing.T) {
	var why string
	newWaits(t, "spin-early", new([]string)).Run(tenSeconds, harness.Options{Started: func(w *sim.World) {
		sim.On(w, func(_ *sim.Step, end guest.Ended) { why = end.Why })
	}})
	assert.Regexp(t, `in main.spin \(main.go:\d+\) ← main.init.0 \(main.go:107\)$`, why)
}

func TestTheLeaderThatForgotItsFollower(t *testing.T) {
	testtier.Nightly(t)
	if testing.Short() {
		t.Skip("it compiles hashicorp/raft")
	}
	t.Chdir("../../..")
	const file = "docs/plans/found/raft-follower-forgotten.json"
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	plan, err := nemesis.ReadPlan(file, data)
	require.NoError(t, err)
	suspects, err := stacks.FindSuspects(openSpec(t, plan.Scenario), plan)
	require.NoError(t, err)
	require.NotEmpty(t, suspects)
	first, failingSyncs := suspects[0], plan.Faults[0]
	assert.Equal(t, []string{"n1"}, first.Nodes)
	assert.Equal(t, "raft.(*netPipeline).AppendEntries", first.Stack[0].Name())
	assert.InDelta(t, failingSyncs.At.Seconds()+0.5, time.Duration(first.Since.At).Seconds(), 0.5)
	assert.LessOrEqual(t, strings.Count(stacks.FormatSuspects(suspects), "\n"), 11)
}
