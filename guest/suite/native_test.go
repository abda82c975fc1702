package suite

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// openNative returns a function that makes suites of one build.
func openNative(t *testing.T, o build.Options) func(filter string, env ...string) *Suite {
	if err := native.CheckHost(); err != nil {
		t.Skip(err)
	}
	o.Tests = true
	o.Stderr = os.Stderr
	built, err := build.Build(t.Context(), o)
	require.NoError(t, err)
	base := Suite{Name: "native.test", Folder: "/", Timeout: 10 * time.Minute}
	require.NoError(t, base.OpenNative(built.File))
	return func(filter string, env ...string) *Suite {
		s := base
		s.Args = []string{filter}
		s.Env = env
		return &s
	}
}

func TestRaceDetector(t *testing.T) {
	testtier.Long(t)
	tests := openNative(t, build.Options{Package: "./testdata/dataraces", Race: true})
	t.Run("switches order nothing", func(t *testing.T) {
		for seed := range uint64(10) {
			failures := tests("-test.run=UnrelatedLocks").Run(seed).Failures()
			require.Len(t, failures, 1)
			require.Len(t, failures[0].Races, 1)
			assert.Regexp(t, `(?s)between dataraces_test.go:27 .* and dataraces_test.go:27 .*Write at.*Previous write at`, failures[0].Report)
		}
	})
	t.Run("a race that needs a switch", func(t *testing.T) {
		s := tests("-test.run=Claim")
		r := s.Run(1)
		for r.Passed() {
			require.Less(t, r.Seed, uint64(100))
			r = s.Run(r.Seed + 1)
		}
		assert.Equal(t, r.Hash, s.Run(r.Seed).Hash)
		assert.Contains(t, s.ShrinkSchedule(r, r.Failures()[0]).String(), "before atomic.StoreInt32, at dataraces_test.go:39")
	})
	t.Run("long loops", func(t *testing.T) {
		s := tests("-test.run=LongLoops")
		s.NoPreemption = true // a preempted goroutine can miss the whole loop of the other
		assert.Regexp(t, "data race between|concurrent map writes", s.Run(1).Report())
	})
	t.Run("long loops that a schedule separates need a longer history", func(t *testing.T) {
		s := tests("-test.run=LongLoops", "GORACE=history_size=32")
		for seed := range uint64(10) {
			assert.Regexp(t, "data race between|concurrent map writes", s.Run(seed).Report())
		}
	})
	t.Run("a trial gets past a counting spin", func(t *testing.T) {
		s := tests("")
		program, err := guest.OpenCommand(s.Name)
		require.NoError(t, err)
		err = program.Check(guest.Options{Root: s.root, Args: []string{s.Name, "-test.run=SpinThenExit"}})
		assert.ErrorContains(t, err, "helper: not found")
	})
	t.Run("assertions must be heard", func(t *testing.T) {
		assert.Contains(t, tests("-test.run=Assertion", "BROKEN=1").Run(1).Report(), `assertion failed: Always "it works"`)
		s := tests("-test.run=Assertion")
		r := s.Run(1)
		heard := s.NewTally()
		heard.Add(r)
		assert.Empty(t, heard.Gaps())
		r.assertOpens = 0
		unheard := s.NewTally()
		unheard.Add(r)
		assert.Len(t, unheard.Gaps(), 1)
	})
	t.Run("leaks", func(t *testing.T) {
		s := tests("-test.run=Abandoned|Blocking")
		s.Leaks = true
		assert.Regexp(t, `(?s)TestAbandonedSender leaves 1 goroutine.*chan send.*created by`, s.Run(1).Report())
	})
	t.Run("correct tests pass", func(t *testing.T) { checkPasses(t, tests("-test.run=Sound"), 8) })
}

func TestNativePreemption(t *testing.T) {
	testtier.Nightly(t)
	tests := openNative(t, build.Options{Package: "./testdata/races", Native: true})
	found := map[string]bool{}
	const bugs = 20
	for seed := uint64(1); seed <= 1000 && len(found) < bugs; seed++ {
		for _, f := range tests("-test.skip=Sound").Run(seed).Failures() {
			found[f.Name] = true
		}
	}
	assert.GreaterOrEqual(t, len(found), bugs, found)
	checkPasses(t, tests("-test.skip=Sound", "FIXED=1"), 100)
	checkPasses(t, tests("-test.run=Sound"), 30)
}
