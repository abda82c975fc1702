package world

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// runSetup runs testdata/setup with a crash at 1 s and a read at 2.5 s, and returns when the node has booted again.
func runSetup(t *testing.T, spec string) (r harness.Result, rebootedAt time.Duration) {
	t.Helper()
	w := mustReadText(t, "program: .\nnodes: 1\ntags: enable_antithesis_sdk\nclients: {port: 80, operations: {get: GET /}}\n"+spec)
	w.Folder = "testdata/setup"
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	p := s.Calm(1, nemesis.Event{At: time.Second, Until: 2 * time.Second, Fault: nemesis.Crash{Target: firstNode}})
	p.Clients, p.Ops = 1, []nemesis.Op{{At: 2500 * time.Millisecond, Client: 1, Kind: "get", Key: "a"}}
	return runWatchingStarts(s, p)
}

// runWatchingStarts runs a whole plan, and also returns when the first node's program last started.
func runWatchingStarts(s *harness.Scenario, p nemesis.Plan) (r harness.Result, startedAt time.Duration) {
	r = s.Run(p, harness.Options{Started: func(w *sim.World) {
		w.Watch(func(s *sim.Step) {
			if _, ok := s.Payload.(guest.Started); ok && s.Node == 1 {
				startedAt = time.Duration(s.At)
			}
		})
	}})
	return r, startedAt
}

func TestThePlanBeginsWithSetupComplete(t *testing.T) {
	testtier.Long(t)
	for spec, setup := range map[string]time.Duration{
		"args: 90s": 90 * time.Second, // longer than the fault phase, the tail and the recovery together
		"workload: {program: ., args: 7s}\nrecovery: 1s": 7 * time.Second,
		"args: 90s\nfaults: {ignore_setup: true}":        0,
	} {
		r, rebootedAt := runSetup(t, spec)
		const tolerance = float64(100 * time.Millisecond)
		assert.InDelta(t, setup+2*time.Second, rebootedAt, tolerance, spec)
		require.NotEmpty(t, r.History, spec)
		assert.InDelta(t, setup+2500*time.Millisecond, time.Duration(r.History[0].Invoked), tolerance, spec)
		assert.Equal(t, sim.OK, r.History[0].Outcome, spec)
		if strings.HasPrefix(spec, "workload") {
			assert.Equal(t, `eventually "the workload ends"`, r.Property, "this program never exits")
		} else {
			assert.Equal(t, "valid", r.Line(), spec)
		}
	}
}

func TestASetupThatNeverCompletesFails(t *testing.T) {
	testtier.Long(t)
	for spec, want := range map[string]string{
		"":                                       `^after 2m0s without faults: no program has called lifecycle.SetupComplete`,
		"args: 90s\nfaults: {setup_timeout: 1m}": `^after 1m0s without faults: no program`,
		"args: soon\nfaults: {setup_timeout: 5s}": `^after 5s without faults: n1's program exited .*invalid duration.*; no program`,
	} {
		r, _ := runSetup(t, spec)
		assert.Equal(t, checkers.Invalid, r.Verdict, spec)
		assert.Equal(t, `eventually "setup completes"`, r.Property, spec)
		assert.Regexp(t, want, r.Detail)
		assert.Zero(t, r.Contents.Get("crashes"), spec)
	}
}
