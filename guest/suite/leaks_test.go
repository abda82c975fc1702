package suite

import (
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestWatchedRuns(t *testing.T) {
	testtier.Long(t)
	built, err := build.Build(t.Context(), build.Options{Package: "./testdata/stuck", Tests: true, Stderr: os.Stderr})
	require.NoError(t, err)
	program, err := guest.Open(built.File, cache.Cache{Dir: cache.Dir()}.Path(cache.MachineCode))
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, program.Close()) })
	for _, c := range []struct {
		tests string
		check func(*testing.T, *Suite)
	}{
		{"Leak|Workers", checkLeaks},
		{"Workers", checkNoLeaks},
		{"Healthy", checkNoLeaks},
		{"CrashAfterExit", checkNoLeaks},
		{"Hang", checkEarlyDeadlock},
		{"UnreadTicker", checkBusyScheduler},
		{"Poll", checkPolling},
		{"Compute", checkSpeedupFailsNothing},
		{"Workers|StoreAfter", checkReleases},
		{"FailsAlways|NeverEnds", checkInterrupt},
	} {
		t.Run(c.tests, func(t *testing.T) {
			c.check(t, &Suite{Program: program, Name: "stuck.test", Folder: "/", Args: []string{"-test.run=" + c.tests}})
		})
	}
}

func checkLeaks(t *testing.T, s *Suite) {
	remarked := s.Run(1)
	assert.True(t, remarked.Passed())
	assert.Len(t, remarked.Leaks(), 4)
	s.Leaks = true
	for seed := range uint64(8) {
		r := s.Run(seed)
		require.False(t, r.Passed())
		require.Len(t, r.Failures(), 4, r.Report())
		assert.Regexp(t, `GlobalCycle leaves 2 goroutines.*\n( .*\n)+ +lock cycle:\n( .* took at stuck_test.go:\d+\n){2}`, r.Report())
		assert.Regexp(t, `Upgrade leaves 1 goroutine.*\n( .*\n)+ .*a lock that it took itself`, r.Report())
		assert.Regexp(t, `LateSender leaves 1 goroutine.*\n.*chan send.*\n +created by stuck.TestLeakLateSender`, r.Report())
	}
}

func checkNoLeaks(t *testing.T, s *Suite) {
	s.Leaks = true
	checkPasses(t, s, 4)
}

// The timeout is a year, so this returns only if the deadlock is detected.
func checkEarlyDeadlock(t *testing.T, s *Suite) {
	assert.Regexp(t, `TestHangBesideTicker \(unfinished\).*\n +deadlock: .*\n.*sync.Mutex.Lock in stuck.TestHang`, s.Run(1).Report())
}

// In a module for Go 1.22 or older, a ticker fires although no goroutine waits for it.
func checkBusyScheduler(t *testing.T, s *Suite) {
	if !strings.HasPrefix(runtime.Version(), "go1.26") {
		t.Skip("this release of Go may lack the setting")
	}
	s.Env = []string{"GODEBUG=asynctimerchan=1"}
	assert.Contains(t, s.Run(1).Report(), "deadlock: ")
}

func checkPolling(t *testing.T, s *Suite) {
	r := s.Run(1)
	assert.True(t, r.Passed())
	assert.True(t, r.spedUp)
	assert.Contains(t, r.Polling, "stuck.TestPollForAnswer")
}

func checkSpeedupFailsNothing(t *testing.T, s *Suite) {
	r := s.Run(1)
	assert.True(t, r.exactTime, "the speedup has made the first run fail")
	assert.True(t, r.Passed(), r.Report())
	assert.Empty(t, r.Polling)
}

func checkReleases(t *testing.T, s *Suite) {
	const subtests = 4
	found := map[string]bool{}
	for seed := uint64(1); len(found) < subtests; seed++ {
		require.Less(t, seed, uint64(200), found)
		r := s.Run(seed)
		for _, f := range r.Failures() {
			schedule := s.drawSchedule(seed)
			if schedule == nil || !schedule.Releases { // a time slice has ended there
				continue
			}
			if len(found) == 0 {
				rerun, _, _ := s.narrowTests(r, f, schedule)
				assert.Len(t, rerun.Run(seed).Tests, 1+subtests, "the other test is not rerun")
				assert.True(t, slices.ContainsFunc(s.ShrinkSchedule(r, f).Switches, func(one preemptplan.Switch) bool { return one.After }))
			}
			for _, cause := range f.Causes {
				found[cause] = true
			}
		}
	}
}

func checkInterrupt(t *testing.T, s *Suite) {
	interrupt := make(chan struct{})
	s.Interrupt = interrupt
	s.Fails = func(uint64, Failure) { close(interrupt) }
	runs := slices.Collect(s.Runs(slices.Values([]uint64{1, 2}), 1))
	require.Len(t, runs, 1)
	assert.True(t, runs[0].Interrupted)
	assert.Regexp(t, `^--- FAIL: TestFailsAlways .*\n.*as planned\n$`, runs[0].Report())
}
