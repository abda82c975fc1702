package world

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// openStore returns the scenario of one node of testdata/store, with more lines of a spec.
func openStore(t *testing.T, spec string) *harness.Scenario {
	t.Helper()
	w := mustReadText(t, "program: .\nnodes: 1\nclients: {port: 80, operations: {put: 'PUT /{key}', get: 'GET /{key}'}}\n"+spec)
	w.Folder = "testdata/store"
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return s
}

// findViolation returns the first failing run among so many seeds, or nil.
func findViolation(s *harness.Scenario, seeds uint64) *harness.Result {
	for seed := range seeds {
		if r := s.RunSeed(seed+1, harness.Options{}); r.Verdict != checkers.Valid {
			return &r
		}
	}
	return nil
}

// reportOf is the text that a user gets for a failed run.
func reportOf(t *testing.T, s *harness.Scenario, failed *harness.Result) string {
	t.Helper()
	f, err := s.Confirm(failed)
	require.NoError(t, err)
	require.Nil(t, f.Divergence)
	var b strings.Builder
	require.NoError(t, f.Write(&b, ""))
	return b.String()
}

var firstNode = nemesis.Target{Node: 1}

// interruptCommit is a plan in which a fault comes between a write and its sync. The key is read before and after a power failure.
func interruptCommit(s *harness.Scenario, fault nemesis.Fault) nemesis.Plan {
	const ms = time.Millisecond
	p := s.Calm(1,
		nemesis.Event{At: 200 * ms, Until: 400 * ms, Fault: nemesis.Pause{Target: firstNode}}, // for shrinking to remove
		nemesis.Event{At: 1100 * ms, Until: 1500 * ms, Fault: fault},
		nemesis.Event{At: 4000 * ms, Until: 4100 * ms, Fault: nemesis.LoseUnsynced{Crash: nemesis.Crash{Target: firstNode}}})
	p.Duration, p.Clients = 6*time.Second, 1
	p.Ops = []nemesis.Op{
		{At: 1000 * ms, Client: 1, Kind: "put", Key: "a", Value: "v1"},
		{At: 3500 * ms, Client: 1, Kind: "get", Key: "a"},
		{At: 5000 * ms, Client: 1, Kind: "get", Key: "a"},
	}
	return p
}

func TestOnlyAKillShowsThatUnsyncedDataIsServed(t *testing.T) {
	testtier.Long(t)
	correct, buggy := openStore(t, "args: -commit-delay 300ms"), openStore(t, "args: -commit-delay 300ms -skip-start-sync")
	run := func(s *harness.Scenario, fault nemesis.Fault) harness.Result {
		return s.Run(interruptCommit(s, fault), harness.Options{})
	}
	assert.Equal(t, "valid", new(run(correct, Kill{Target: firstNode})).Line())
	for _, other := range []nemesis.Fault{Stop{Target: firstNode}, nemesis.Crash{Target: firstNode}, nemesis.LoseUnsynced{Crash: nemesis.Crash{Target: firstNode}}} {
		assert.Equal(t, "valid", new(run(buggy, other)).Line(), other)
	}

	failed := run(buggy, Kill{Target: firstNode})
	require.Contains(t, failed.Property, "linearizable")
	assert.Contains(t, reportOf(t, buggy, &failed), "1.100s Kill{n1}")
	assert.Equal(t, sim.Info, failed.History[0].Outcome)
	assert.Less(t, time.Duration(failed.History[0].Ended), 1200*time.Millisecond, "the client sees its connection close, and does not time out")

	small, err := buggy.Shrink(t.Context(), &failed, harness.ShrinkOptions{Runs: 40})
	require.NoError(t, err)
	assert.Equal(t, []string{"kill", "lose_unsynced"}, names(small.Plan().Faults, func(e nemesis.Event) string { return nemesis.KindName(e.Fault) }))
}

func isKill(e nemesis.Event) bool { return nemesis.KindName(e.Fault) == "kill" }

func TestKillsLeaveTheRestOfAPlanUnchanged(t *testing.T) {
	with := &World{Name: "x", Program: "-", Nodes: Count(3), Faults: Faults{With: []string{"stop", "journal_error"}, Blind: true}}
	without := *with
	without.Faults.Without = []string{"kill"}
	plansWithKills := 0
	for seed := range uint64(100) {
		p := with.faultSpace().Draw(seed)
		if slices.ContainsFunc(p.Faults, isKill) {
			plansWithKills++
		}
		require.NoError(t, p.Check())
		all := slices.Clone(p.Faults)
		p.Faults = slices.DeleteFunc(p.Faults, func(e nemesis.Event) bool {
			followsKill := func(k nemesis.Event) bool { return isKill(k) && k.Until == e.At }
			return isKill(e) || nemesis.KindName(e.Fault) == "crash" && slices.ContainsFunc(all, followsKill)
		})
		require.Equal(t, without.faultSpace().Draw(seed), p)
	}
	assert.Greater(t, plansWithKills, 40)
}

func TestWhichSpecsHaveKills(t *testing.T) {
	for spec, want := range map[string]bool{
		"":                           true,
		"faults: {without: [kill]}":  false,
		"faults: {without: [crash]}": false,
		"faults: {without: [stop]}":  false,
		"faults: {without: [crash, stop], with: [kill]}": true,
		"maelstrom: echo":                         false,
		"maelstrom: echo\nfaults: {with: [kill]}": true,
	} {
		space := mustReadText(t, "program: .\nnodes: 3\n"+spec).faultSpace()
		assert.Equal(t, want, slices.ContainsFunc(space.Faults, func(k nemesis.FaultKind) bool { return k.Kind == "kill" }), spec)
	}
}

func TestAMinorityMayStayKilled(t *testing.T) {
	w := &World{Name: "x", Program: "-", Nodes: Count(3)}
	p := nemesis.Plan{Nodes: 3, Duration: time.Second, Faults: []nemesis.Event{{Until: nemesis.Forever, Fault: Kill{Target: firstNode}}}}
	p.Core = []sim.NodeID{2, 3}
	require.NoError(t, p.Check())
	assert.NoError(t, w.faultSpace().Beyond(p))
	assert.ErrorContains(t, w.faultSpace().Without("kill").Beyond(p), "kill is not tolerated")
	p.Core[0] = 1
	assert.ErrorContains(t, w.faultSpace().Beyond(p), "kill is not tolerated in the core")
}

// The supervisor must start a killed program again, however short the fault is, and also if it waits for a boot after an exit.
func TestAKilledProgramStartsAgain(t *testing.T) {
	testtier.Long(t)
	for _, restart := range []string{"", "restart: boot"} {
		s := openStore(t, restart)
		for _, window := range []time.Duration{time.Nanosecond, time.Millisecond, 1500 * time.Millisecond} {
			p := s.Calm(1, nemesis.Event{At: time.Second, Until: time.Second + window, Fault: Kill{Target: firstNode}})
			p.Clients = 1
			r := s.Run(p, harness.Options{})
			assert.Equal(t, "valid", r.Line(), "%s, %v", restart, window)
			assert.Equal(t, int64(1), r.Contents.Get("programs ended"))
			assert.Zero(t, r.Contents.Get("crashes"))
		}
	}
}

// A put syncs its temporary file, renames it, and syncs twice more. Only a kill between these leaves a value that is not durable.
func TestAKillCanWaitForASync(t *testing.T) {
	testtier.Long(t)
	s := openStore(t, "args: -skip-start-sync")
	for sync, want := range map[int]checkers.Verdict{1: checkers.Valid, 2: checkers.Invalid, 9: checkers.Valid} {
		p := interruptCommit(s, Kill{Target: firstNode, BeforeSync: sync})
		p.Faults[1].At = 900 * time.Millisecond // before the put
		text, err := p.JSON()
		require.NoError(t, err)
		require.Contains(t, string(text), fmt.Sprintf(`"before_sync": %d`, sync))
		p, err = nemesis.ReadPlan("plan", text)
		require.NoError(t, err)
		r := s.Run(p, harness.Options{})
		assert.Equal(t, want, r.Verdict, "sync %d: %s", sync, r.Line())
		assert.Equal(t, int64(1), r.Contents.Get("programs ended"), "sync %d", sync)
	}
}

// With restart: boot, a spec says that its program must not see the page cache after a failed sync.
func TestAProgramKilledInAFailingSyncWaitsForTheBoot(t *testing.T) {
	testtier.Long(t)
	s := openStore(t, "restart: boot")
	p := s.Calm(1,
		nemesis.Event{At: 500 * time.Millisecond, Until: 2500 * time.Millisecond, Fault: nemesis.SyncError{Target: firstNode, Rate: sim.Million}},
		nemesis.Event{At: 1050 * time.Millisecond, Until: 1060 * time.Millisecond, Fault: Kill{Target: firstNode}})
	p.Disk.SyncMin, p.Disk.SyncMax = 100*time.Millisecond, 100*time.Millisecond
	p.Clients, p.Ops = 1, []nemesis.Op{{At: time.Second, Client: 1, Kind: "put", Key: "a", Value: "v1"}}
	r, startedAt := runWatchingStarts(s, p)
	assert.Equal(t, "valid", r.Line())
	assert.Equal(t, int64(1), r.Contents.Get("programs ended"))
	assert.Equal(t, 2500*time.Millisecond, startedAt)
}

// openReadMostlyStore has few writes and one key, so that a value that is served and then lost is nearly always noticed.
func openReadMostlyStore(t *testing.T, spec string) *harness.Scenario {
	s := openStore(t, spec)
	s.Space.Keys = s.Space.Keys[:1]
	for i := range s.Space.OpKinds {
		s.Space.OpKinds[i].Weight = map[string]int{"put": 1, "get": 4}[s.Space.OpKinds[i].Kind]
	}
	return s
}

func TestDrawnKillsFindThatUnsyncedDataIsServed(t *testing.T) {
	testtier.Long(t)
	s := openReadMostlyStore(t, "args: -skip-start-sync")
	s.Space.Faults = slices.DeleteFunc(s.Space.Faults, func(k nemesis.FaultKind) bool { return k.Kind != "kill" })
	s.Space.Faults[0].Share = sim.Million
	failed := findViolation(s, 1000) // about one seed in seventy
	require.NotNil(t, failed)
	assert.Contains(t, failed.Property, "linearizable")
}

func TestAKillIsAimedAtAnEvent(t *testing.T) {
	testtier.Long(t)
	s := openStore(t, "args: -skip-start-sync")
	var failed *harness.Result
	for skip := 0; skip < 8 && failed == nil; skip++ {
		p := interruptCommit(s, Kill{Target: nemesis.Target{Role: nemesis.Emitter}})
		p.Faults[1].At, p.Faults[1].On = 900*time.Millisecond, nemesis.Trigger{Event: nemesis.AnyEvent, Skip: skip}
		if r := s.Run(p, harness.Options{}); r.Verdict == checkers.Invalid {
			failed = &r
		}
	}
	require.NotNil(t, failed, "the program dies between its rename and its next sync, though it does not block there")
	assert.Regexp(t, `Kill\{n1\} \(right after "rename /?data/#" on n1\)`, reportOf(t, s, failed))

	small, err := s.Shrink(t.Context(), failed, harness.ShrinkOptions{Runs: 1})
	require.NoError(t, err)
	assert.Contains(t, small.Plan().String(), `Kill{emitter} right after the next "rename `)
}

func TestACrashHitsAProgramsSync(t *testing.T) {
	testtier.Long(t)
	s := openStore(t, "")
	for _, point := range []sim.SyncPoint{sim.BeforeSync, sim.InsideSync, sim.AfterSync} {
		for anySync, want := range map[bool]sim.Outcome{false: sim.OK, true: sim.Info} {
			p := interruptCommit(s, nemesis.Crash{Target: firstNode, Sync: point, AnySync: anySync})
			p.Faults[1].At = 900 * time.Millisecond
			r := s.Run(p, harness.Options{})
			assert.Equal(t, "valid", r.Line())
			assert.Equal(t, want, r.History[0].Outcome, "%v, any sync: %v", p.Faults[1], anySync)
		}
	}
}
