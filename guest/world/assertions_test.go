package world

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestAProgramSaysWhatMustHold(t *testing.T) {
	w, err := Read("testdata/ledger/seedbed.yaml")
	require.NoError(t, err)
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	var failed *harness.Result
	for seed := uint64(1); seed <= 20 && failed == nil; seed++ {
		if r := s.RunSeed(seed, harness.Options{}); r.Verdict == checkers.Invalid {
			failed = &r
		}
	}
	require.NotNil(t, failed)
	assert.Equal(t, `always "the ledger is as long as its length tells"`, failed.Property)
	assert.Regexp(t, `^n1: main\.go:25, in main\.main: \{"length":\d+,"size":\d+\}$`, failed.Detail)
	assert.Equal(t, failed.Hash, s.RunSeed(failed.Seed, harness.Options{}).Hash)
}

func TestAssertionsOfTheAntithesisSDK(t *testing.T) {
	testtier.Long(t)
	for said, want := range map[string]struct {
		failed, detail string
		held           map[string]bool
	}{
		"nothing": {held: map[string]bool{
			`always "always holds"`: true, `always "few arguments"`: true, `sometimes "sometimes holds"`: false, `sometimes "reached: here"`: false,
		}},
		"sometimes reach": {held: map[string]bool{
			`always "always holds"`: true, `always "few arguments"`: true, `sometimes "sometimes holds"`: true, `sometimes "reached: here"`: true,
		}},
		"always":          {failed: `always "always holds"`, detail: `n1: main.go:13, in main.main: {"arguments":["always"]}`},
		"a b c d e f g h": {failed: `always "few arguments"`, detail: `n1: main.go:14, in main.main: {"left":9,"right":9}`},
		"unreachable":     {failed: `always "not reached: there"`, detail: `n1: main.go:20, in main.main`},
	} {
		w := &World{Name: said, Folder: "testdata/sdk", Program: ".", Nodes: Count(1), Args: strings.Fields(said), Tags: Tags{"enable_antithesis_sdk"}}
		s, err := w.Scenario(t.Context(), os.Stderr)
		require.NoError(t, err)
		p := s.Plan(1)
		p.Faults = nil
		r := s.Run(p, harness.Options{})
		assert.Equal(t, want.failed, r.Property, said)
		assert.Equal(t, want.detail, r.Detail, said)
		if want.held == nil {
			continue
		}
		held := map[string]bool{}
		for _, p := range r.Checks.Properties() {
			if _, asserted := want.held[p.String()]; asserted {
				held[p.String()] = p.Held > 0
			}
		}
		assert.Equal(t, want.held, held, said)
	}
}

func TestAnSDKMustBeHeard(t *testing.T) {
	testtier.Long(t)
	enabled := Tags{"enable_antithesis_sdk"}
	for name, c := range map[string]struct {
		world          World
		evidence, gaps int
	}{
		"assert":       {World{Folder: "testdata/ledger"}, 1, 0},
		"enabled":      {World{Folder: "testdata/sdk", Tags: enabled}, 1, 0},
		"compiled out": {World{Folder: "testdata/sdk"}, 0, 0},
		"redirected":   {World{Folder: "testdata/sdk", Tags: enabled, Env: map[string]string{"ANTITHESIS_SDK_LOCAL_OUTPUT": "/tmp/a"}}, 1, 1},
	} {
		w := &c.world
		w.Name, w.Program, w.Nodes = name, ".", Count(1)
		s, err := w.Scenario(t.Context(), t.Output())
		require.NoError(t, err)
		tally := harness.NewTally(s)
		tally.OnePlan = true
		tally.Add(new(s.Run(s.Calm(1), harness.Options{})))
		require.EqualValues(t, 1, tally.Valid, name)
		assert.Len(t, s.Evidence, c.evidence, name)
		assert.Len(t, tally.Gaps(), c.gaps, name)
	}
}
