package harness_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/host/pulse"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// In these tests the watchdog's clock is synctest's: it moves when all else waits.

func TestWatchdogFindsAHandlerThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		never := make(chan int)
		s := calls("toy/hangs", func(env sim.Env) {
			if env.ID() == 2 && env.Elapsed() > time.Second {
				waitFor(never)
			}
		})
		start := time.Now()
		reports := make(chan string, 2)
		go s.Sweep(context.Background(), harness.SweepOptions{
			Seeds: upTo(77, 77), Workers: 1,
			Watchdog: harness.NewWatchdog(harness.StuckAfter, func(report string) { reports <- report }),
		})
		report := <-reports
		require.GreaterOrEqual(t, time.Since(start), harness.StuckAfter)
		require.Less(t, time.Since(start), harness.StuckAfter*5/4)
		require.Regexp(t, `^stuck: toy/hangs seed=77 has completed no step for 10s: n2 is running in step \d+, at 1\.100s\n`, report)
		require.Contains(t, report, "harness_test.waitFor(")
		time.Sleep(time.Hour)
		require.Empty(t, reports, "it says so once")
		close(never)
	})
}

func waitFor(never chan int) { <-never }

func TestWatchdogWaitsForAProgramThatComputes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var computes sync.Once
		s := calls("toy/computes", func(sim.Env) {
			computes.Do(func() {
				for range 100 {
					time.Sleep(time.Second)
					pulse.Beat()
				}
			})
		})
		s.RunSeed(1, harness.Options{Watchdog: harness.NewWatchdog(harness.StuckAfter, func(report string) { t.Error(report) })})
		time.Sleep(harness.StuckAfter) // its last tick
	})
}

// Each phase of a run can hang, and the report says which does.
func TestWatchdogTellsWhatHangs(t *testing.T) {
	for _, test := range []struct {
		name, says string
		hang       func(s *harness.Scenario, wait func())
	}{
		{"Build", `^stuck: toy/hangs seed=1 has added no node for 10s: Build hangs, with 3 nodes so far\n`,
			func(s *harness.Scenario, wait func()) {
				build := s.Build
				s.Build = func(r *harness.Run) {
					build(r)
					wait()
				}
			}},
		{"Judge", `^stuck: toy/hangs seed=1 has been in its final checks for 10s: Judge hangs, after all \d+ steps\n`,
			func(s *harness.Scenario, wait func()) { s.Judge = func(*harness.Run) { wait() } }},
		{"Linear", `^stuck: toy/hangs seed=1 has had its history checked for 10s: Linear's model hangs or is too slow, after all \d+ steps\n`,
			func(s *harness.Scenario, wait func()) {
				s.Linear = func() checkers.Model {
					wait()
					return checkers.RegisterModel()
				}
			}},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				never := make(chan int)
				defer close(never)
				s := calls("toy/hangs", func(sim.Env) {})
				test.hang(s, func() { waitFor(never) })
				start := time.Now()
				reports := make(chan string, 2)
				dog := harness.NewWatchdog(harness.StuckAfter, func(report string) { reports <- report })
				go s.RunSeed(1, harness.Options{Watchdog: dog})
				report := <-reports
				require.GreaterOrEqual(t, time.Since(start), harness.StuckAfter)
				require.Less(t, time.Since(start), harness.StuckAfter*5/4)
				require.Regexp(t, test.says, report)
				require.Contains(t, report, "harness_test.waitFor(")
			})
		})
	}
}

// A large world is built for long, and each node of it counts; and its end takes as much longer to judge as there is to look at.
func TestWatchdogHasPatienceWithLargeRuns(t *testing.T) {
	testtier.Long(t)
	synctest.Test(t, func(t *testing.T) {
		const nodes = 200_000
		s := calls("toy/large", func(sim.Env) {})
		build := s.Build
		s.Build = func(r *harness.Run) {
			build(r)
			for i := range nodes {
				if i%(nodes/10) == 0 {
					time.Sleep(harness.StuckAfter / 2)
				}
				r.World.Add(func(sim.NodeID) sim.Node { return sim.Spawn(func(*sim.Proc) {}) })
			}
		}
		judge := harness.StuckAfter * 5 / 2
		s.Judge = func(*harness.Run) { time.Sleep(judge) }
		start := time.Now()
		var reports []string
		dog := harness.NewWatchdog(harness.StuckAfter, func(report string) { reports = append(reports, report) })
		require.True(t, s.RunSeed(1, harness.Options{Watchdog: dog}).Expected)
		require.Equal(t, 5*harness.StuckAfter+judge, time.Since(start))
		require.Empty(t, reports)

		judge = harness.StuckAfter * 4 // longer than for so many
		s.RunSeed(1, harness.Options{Watchdog: dog})
		synctest.Wait() // for the race detector
		require.Len(t, reports, 1)
		require.Contains(t, reports[0], "has been in its final checks for 30s: Judge hangs")
	})
}

func TestWatchdogLetsASlowRunGoOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := calls("toy/slow", func(sim.Env) { time.Sleep(harness.StuckAfter / 2) })
		start := time.Now()
		tally := s.Sweep(context.Background(), harness.SweepOptions{
			Seeds: upTo(1, 3), Workers: 2,
			Watchdog: harness.NewWatchdog(harness.StuckAfter, func(report string) { t.Error(report) }),
		})
		require.EqualValues(t, 3, tally.Valid)
		require.Greater(t, time.Since(start), 10*harness.StuckAfter)
	})
}

// A run that is over is not stuck, and a watchdog without runs sleeps until the next.
func TestWatchdogMindsRunsOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reports []string
		dog := harness.NewWatchdog(time.Second, func(report string) { reports = append(reports, report) })
		w := sim.New(sim.Config{})
		for seed := range uint64(2) {
			watch := dog.Start("toy/over", seed, w)
			time.Sleep(time.Second / 2)
			watch.Stop()
			watch.Stop()
			time.Sleep(time.Minute)
		}
		require.Empty(t, reports)

		dog.Start("toy/stuck", 7, w)
		time.Sleep(2 * time.Second)
		synctest.Wait() // for the race detector: what the watchdog did is done
		require.Len(t, reports, 1)
		require.Contains(t, reports[0], "stuck: toy/stuck seed=7 has completed no step for 1s: the world is running in step 0, at 0.000s\n")
	})
}
