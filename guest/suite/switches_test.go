package suite

import (
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestPreemption(t *testing.T) {
	testtier.Long(t)
	built, err := build.Build(t.Context(), build.Options{Package: "./testdata/races", Tests: true, Stderr: os.Stderr})
	require.NoError(t, err)
	program, err := guest.Open(built.File, cache.Cache{Dir: cache.Dir()}.Path(cache.MachineCode))
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, program.Close()) })
	races := func(filter string, env ...string) *Suite {
		return &Suite{Program: program, Name: "races.test", Folder: "/", Args: []string{filter}, Env: env}
	}
	t.Run("finds and shrinks all bugs", func(t *testing.T) { checkAllBugs(t, races("-test.skip=Sound")) })
	t.Run("a log replays its run", func(t *testing.T) { checkReplays(t, races("-test.skip=Sound")) })
	t.Run("corrected forms pass", func(t *testing.T) { checkPasses(t, races("-test.skip=Sound", "FIXED=1"), 100) })
	t.Run("the runtime stays intact", func(t *testing.T) { checkPasses(t, races("-test.run=Sound"), 30) })
	t.Run("exact timers", func(t *testing.T) {
		s := races("-test.run=StaleTimer|Abandoned")
		s.ExactTimers = true
		checkPasses(t, s, 100)
	})
	for strategy, name := range preemptplan.StrategyNames {
		t.Run(name+" finds a bug alone", func(t *testing.T) {
			s := races("-test.run=DoubleClose")
			schedule := &preemptplan.Schedule{Strategy: preemptplan.Strategy(strategy), Period: 8, Depth: 2}
			for seed := uint64(1); s.runSchedule(seed, schedule, nil, nil).Passed(); seed++ {
				require.Less(t, seed, uint64(200))
			}
		})
	}
}

func checkPasses(t *testing.T, s *Suite, seeds uint64) {
	for seed := range seeds {
		r := s.Run(seed + 1)
		require.True(t, r.Passed(), r.Report())
		require.NotEmpty(t, r.Tests)
	}
}

func checkAllBugs(t *testing.T, s *Suite) {
	const bugs = 20
	var found []string
	for seed := uint64(1); seed <= 1000 && len(found) < bugs; seed++ {
		r := s.Run(seed)
		for _, f := range r.Failures() {
			if slices.Contains(found, f.Name) {
				continue
			}
			found = append(found, f.Name)
			shrunk := s.ShrinkSchedule(r, f)
			rerun := s
			if schedule := s.drawSchedule(seed); schedule != nil {
				rerun, _, _ = s.narrowTests(r, f, schedule)
			}
			assert.True(t, rerun.runSchedule(seed, shrunk, nil, nil).shows(f), f.Name)
			if shrunk != nil {
				assert.Regexp(t, `^[123] switch(es)?(\n  goroutine \d+ .*, at \w+\.go:\d+ in .*)+$`, shrunk.String())
			}
		}
	}
	assert.Len(t, found, bugs)
}

func checkReplays(t *testing.T, s *Suite) {
	for seed := range uint64(30) {
		schedule := s.drawSchedule(seed)
		if schedule == nil {
			continue
		}
		var drawn, replayed preemptplan.Log
		first := s.runSchedule(seed, schedule, &drawn, nil)
		schedule.Switches = drawn.Switches()
		again := s.runSchedule(seed, schedule, &replayed, nil)
		require.Equal(t, drawn.Switches(), replayed.Switches(), "seed %d", seed)
		require.Equal(t, first.Lines, again.Lines, "seed %d", seed)
		require.Equal(t, first.cpu, again.cpu, "seed %d", seed)
	}
}
