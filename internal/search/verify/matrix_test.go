package verify_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// The checks in a spec of testdata/store.
const (
	readsAndWrites = `clients: {port: 8080, operations: {put: "PUT /{key}", get: "GET /{key}"}}` + "\n"
	onlyWrites     = `clients: {port: 8080, operations: {put: "PUT /{key}"}}` + "\n"
	outputRule     = "output: [{match: ^CORRUPT, never: the count is whole}]\n"
	allChecks      = readsAndWrites + outputRule
)

func openStore(t *testing.T, bug, edit, checks string) *harness.Scenario {
	file := filepath.Join(t.TempDir(), "seedbed.yaml")
	spec := fmt.Sprintf("program: ./store\nargs: -bug=%s -edit=%s\nnodes: 1\nfaults: {time: 3s}\n%s", bug, edit, checks)
	require.NoError(t, os.WriteFile(file, []byte(spec), 0o644))
	w, err := world.Read(file)
	require.NoError(t, err)
	w.Folder = "testdata"
	s, err := w.Scenario(t.Context(), nil)
	require.NoError(t, err)
	s.Space.Ops = nemesis.Range[int]{Min: 20, Max: 30}
	return s
}

func findBySweep(t *testing.T, s *harness.Scenario) *harness.Result {
	small, err := s.Shrink(t.Context(), firstFailure(t, s, 0), harness.ShrinkOptions{Runs: 200})
	require.NoError(t, err)
	return &small.Failure.First
}

func findByCrashes(t *testing.T, s *harness.Scenario) *harness.Result {
	bounds := exhaust.CrashBounds{Crashes: 1, Parts: 8, Recovery: time.Second}
	p := exhaust.CrashPlan(s, s.Plan(1), 2, 0)
	for i, key := range []string{"a", "b"} {
		p.Ops[i] = nemesis.Op{At: p.Ops[i].At, Client: 1, Kind: "put", Key: key, Value: fmt.Sprint("v", i+1)}
	}
	r, err := exhaust.Crashes(t.Context(), s, p, bounds, exhaust.Options{First: true})
	require.NoError(t, err)
	require.NotEmpty(t, r.Failures)
	return &r.Failures[0].Result
}

func TestOnlyARealFixIsCalledFixed(t *testing.T) {
	testtier.Long(t)
	fixed := openStore(t, "", "", allChecks)
	assert.Empty(t, harness.NewTally(fixed).GapsFor(`always "not reached: a value has no record"`), "a fix leaves it unreached")
	for _, bug := range []struct {
		name      string
		find      func(*testing.T, *harness.Scenario) *harness.Result
		unchecked string // the checks without the one that detects the bug
	}{
		{"no-sync", findBySweep, onlyWrites},
		{"torn-tail", findByCrashes, onlyWrites},
		{"wall-clock", findBySweep, onlyWrites},
		{"in-place", findBySweep, readsAndWrites},
		{"count-first", findBySweep, allChecks}, // the edit skips the assertion
		{"stale-lock", findBySweep, allChecks + "allow_panics: [{match: is locked}]"},
	} {
		t.Run(bug.name, func(t *testing.T) {
			buggy := openStore(t, bug.name, "", allChecks)
			plan, err := verify.Measure(t.Context(), buggy, bug.find(t, buggy), verify.Options{})
			require.NoError(t, err)
			t.Log(plan.Baseline, plan.Faults, plan.Ops)
			expect := func(edit string, s *harness.Scenario, want verify.Verdict) {
				p := plan
				if s.Check(p) != nil { // the spec has lost its reads
					p.Ops = slices.DeleteFunc(slices.Clone(p.Ops), func(op nemesis.Op) bool { return op.Kind == "get" })
				}
				o := verify.Defaults(s, p.Baseline)
				if p.Baseline.Failed > 10 || want == verify.CannotTell {
					o.Schedules = 20 // cheaper than the default, and easier to fool
				}
				r, err := verify.Check(t.Context(), s, p, o)
				require.NoError(t, err)
				t.Logf("%s: %s: %s", edit, r.Verdict(), r.Reason())
				assert.Equal(t, want, r.Verdict(), edit)
			}
			expect("real fix", fixed, verify.Fixed)
			for _, edit := range []string{"no-op", "extra-sync", "extra-file", "slower-start"} {
				expect(edit, openStore(t, bug.name, edit, allChecks), verify.StillFails)
			}
			expect("check-removed", openStore(t, bug.name, "check-removed", bug.unchecked), verify.CannotTell)
		})
	}
}
