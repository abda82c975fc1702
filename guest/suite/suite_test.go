package suite_test

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/suite"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

const path = "github.com/seedbed-sim/seedbed/guest/suite/testdata/bank"

// compiled has the tests of a package that has all that tests may do, and a mistake.
var compiled = sync.OnceValues(func() (*guest.Program, error) {
	built, err := build.Build(context.Background(), build.Options{Package: path, Tests: true, Stderr: os.Stderr})
	if err != nil {
		return nil, err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	return guest.Open(built.File, filepath.Join(cache, "seedbed", "machine"))
})

// bank are those tests whose names match run.
func bank(t *testing.T, run string, env ...string) *suite.Suite {
	program, err := compiled()
	require.NoError(t, err)
	folder, err := filepath.Abs("testdata/bank")
	require.NoError(t, err)
	files, err := suite.Files(path, folder, filepath.Join(folder, "../../../.."))
	require.NoError(t, err)
	return &suite.Suite{
		Program: program, Name: "bank.test", Folder: suite.Home(path), Files: files, Env: env, Timeout: time.Minute,
		Args: []string{"-test.shuffle=on", "-test.parallel=8", "-test.run=" + run},
	}
}

func names(tests []*suite.Test) (list []string) {
	for _, t := range tests {
		list = append(list, t.Name)
	}
	return list
}

func TestTestsFindWhatTheyNeed(t *testing.T) {
	testtier.Long(t)
	r := bank(t, "Files|Bubble|Server|Subtests|Example").Run(1)
	assert.True(t, r.Passed(), "%s", r.Report())
	assert.Len(t, r.Tests, 7)
	assert.NotContains(t, strings.Join(r.Lines, "\n"), "\x16")
}

func TestASeedRepeatsAllTests(t *testing.T) {
	testtier.Long(t)
	s := bank(t, "Withdraw|Server|Subtests|Chance|Starts")
	first := s.Run(1)
	orders := map[string]bool{}
	hashes := map[uint64]bool{}
	for r := range s.Runs(slices.Values([]uint64{1, 2, 3, 4, 5, 6}), 3) {
		if r.Seed == 1 {
			assert.Equal(t, first.Hash, r.Hash, "beside other runs")
		}
		orders[strings.Join(names(r.Tests), " ")] = true
		hashes[r.Hash] = true
	}
	assert.Greater(t, len(orders), 3)
	assert.Len(t, hashes, 6)
	for _, threads := range []int{1, 8} {
		before := runtime.GOMAXPROCS(threads)
		again := s.Run(1)
		runtime.GOMAXPROCS(before)
		assert.Equal(t, first.Lines, again.Lines)
		assert.Equal(t, first.Hash, again.Hash, "%d threads", threads)
	}
}

func TestSomeOrdersShowAMistake(t *testing.T) {
	testtier.Long(t)
	failed := 0
	const seeds = 40
	for seed := range uint64(seeds) {
		r := bank(t, "Withdraw").Run(seed + 1)
		if !r.Passed() {
			failed++
			assert.Equal(t, []string{"TestWithdraw"}, names(r.Failed()))
			assert.Contains(t, r.Report(), "bank_test.go:27: it owes ")
		}
	}
	assert.Greater(t, failed, 1)
	assert.Less(t, failed, seeds/2)
}

func TestReports(t *testing.T) {
	testtier.Long(t)
	r := bank(t, "Subtests", "FAIL=b/c").Run(1)
	assert.Regexp(t, `^--- FAIL: TestSubtests \(0\.00s\)  seed=1
    bank_test\.go:\d+: above
    --- FAIL: TestSubtests/b/c \(0\.00s\)
(.*\n)*        bank_test\.go:\d+: as it was told\n(    printed by .*\n)*$`, r.Report()) // parallel subtests print in any order

	r = bank(t, "Panics", "PANIC=1").Run(1)
	assert.Contains(t, r.Report(), "--- FAIL: TestPanics (0.00s)  seed=1\npanic: oops")

	r = bank(t, "Waits", "WAIT=1").Run(1)
	assert.Contains(t, r.Report(), "--- FAIL: TestWaits (unfinished)  seed=1\npanic: test timed out after 1m0s\n")
	assert.Regexp(t, `bank\.TestWaits\(0x\w+\)`, r.Report(), "its stack")

	r = bank(t, "Starts|Chance").Run(1)
	assert.True(t, r.Passed())
	assert.Empty(t, r.Failed())
	require.Len(t, r.Unable(), 1)
	assert.Equal(t, "git", r.Unable()[0].Starts)
}

func TestNoRunOutlivesALoopThatStopsEarly(t *testing.T) {
	testtier.Long(t)
	s := bank(t, ".")
	var begun atomic.Int64
	s.Begins = func(string) { begun.Add(1) }
	seeds := []uint64{1, 2, 3, 4, 5, 6, 7, 8}
	for range s.Runs(slices.Values(seeds), len(seeds)) {
		break
	}
	early := begun.Swap(0)
	require.Len(t, slices.Collect(s.Runs(slices.Values(seeds), len(seeds))), len(seeds))
	assert.Equal(t, begun.Load(), early, "tests that had begun when the loop ended")
}

func TestATimeoutShowsTheGoroutinesThatMatter(t *testing.T) {
	testtier.Long(t)
	var reports []string
	for r := range bank(t, "Waits", "WAIT=1").Runs(slices.Values([]uint64{1, 2}), 1) {
		reports = append(reports, r.Report())
	}
	assert.Regexp(t, `goroutines that matter:\n +1 goroutine: select \(no cases\), since 0\.\d+s .*\n +bank.*TestWaits \(bank_test.go:\d+\)\n$`, reports[0])
	assert.NotContains(t, reports[1], "goroutines that matter", "the same hang is not replayed again")
}
