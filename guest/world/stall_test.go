package world

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/world/internal/stall"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// openWithStalls returns the scenario of a counter in testdata. Only stalls interleave its goroutines.
func openWithStalls(t *testing.T, program, argument, without string) *harness.Scenario {
	t.Helper()
	w := mustReadText(t, fmt.Sprintf(`program: .
nodes: 1
args: %s
clients: {port: 80, model: counter, rate: 50, operations: {add: 'POST /', read: 'GET /'}}
faults: {time: 2s, no_preemption: true, with: [stall], without: [%s]}`, argument, without))
	w.Folder = "testdata/" + program
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return s
}

func TestASweepStallsBetweenTwoCriticalSections(t *testing.T) {
	testtier.Long(t)
	const restarts = "crash, restart, rolling_restart, lose_unsynced, torn_write, stop"
	s := openWithStalls(t, "counter", "mutex", restarts)
	failed := findViolation(s, 60)
	require.NotNil(t, failed)
	shrunk, err := s.Shrink(t.Context(), failed, harness.ShrinkOptions{Runs: 100})
	require.NoError(t, err)
	assert.Contains(t, reportOf(t, s, &shrunk.Failure.First), `Stall{n1} (right after "relock main.add" on n1)`)
	assert.Nil(t, findViolation(openWithStalls(t, "counter", "correct", restarts), 30))
}

const stalledSync = `{"format": 2, "scenario": "x", "seed": "1", "nodes": 1, "clients": 2, "duration": "2s",
"link": {"latency": "uniform", "min": "1ms", "max": "2ms"}, "disk": {"sync_min": "1ms", "sync_max": "2ms"},
"faults": [
  {"at": "1s", "until": "1.5s", "on": %s, "fault": {"kind": "stall", "role": "emitter"}},
  {"at": "1.3s", "until": "1.4s", "fault": {"kind": "lose_unsynced", "node": 1}}],
"ops": [{"at": "1s", "client": 1, "kind": "add", "key": "a"}, {"at": "1.05s", "client": 2, "kind": "add", "key": "a"}]}`

func TestAStalledSyncIsOvertaken(t *testing.T) {
	testtier.Long(t)
	for _, c := range []struct {
		argument, event string
		want            checkers.Verdict
	}{
		{"early", "fsync count", checkers.Invalid},
		{"early", "fsync other", checkers.Valid},
		{"correct", "fsync count", checkers.Valid},
	} {
		s := openWithStalls(t, "groupcommit", c.argument, "")
		p, err := nemesis.ReadPlan("plan", fmt.Appendf(nil, stalledSync, `{"event": "`+c.event+`"}`))
		require.NoError(t, err)
		p.Scenario = s.Name
		r := s.Run(p, harness.Options{})
		assert.Equal(t, c.want, r.Verdict, "%v: %s", c, r.Line())
	}
	assert.Nil(t, findViolation(openWithStalls(t, "groupcommit", "correct", ""), 30))
}

func TestAStallNeedsItsEvent(t *testing.T) {
	for _, on := range []string{`{"event": "sync"}`, `{"event": "lock", "delay": "1ms"}`, `{"fact": "Started"}`} {
		_, err := nemesis.ReadPlan("plan", fmt.Appendf(nil, stalledSync, on))
		assert.ErrorContains(t, err, "one of these events without a delay: fsync, lock, relock", on)
	}
	w := &World{Name: "x", Program: "-", Nodes: Count(1), Faults: Faults{With: []string{"stall"}, Blind: true}}
	assert.ErrorContains(t, w.Check(), "faults.with[0]: stalls are aimed at events")
}

func TestSeedsWithoutStallsKeepTheirPlans(t *testing.T) {
	testtier.Long(t)
	plain := (&World{Name: "x", Program: "-", Nodes: Count(3)}).faultSpace()
	space := (&World{Name: "x", Program: "-", Nodes: Count(3), Faults: Faults{With: []string{"stall"}}}).faultSpace()
	stalled := 0
	for seed := range uint64(200) {
		p := space.Draw(seed)
		if !stall.IsAwaited(p, stall.Events...) {
			require.Equal(t, plain.Draw(seed), p)
			continue
		}
		stalled++
		require.NoError(t, p.Check())
		require.NoError(t, space.Beyond(p))
	}
	assert.InDelta(t, 50, stalled, 20)
}
