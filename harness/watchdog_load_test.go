package harness

import (
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/sim"
)

// The goroutines of these runs never block. The test decides how much CPU time they get, and when the watchdog looks.
func TestWatchdogChargesBusyRunsTheirCPUTime(t *testing.T) {
	for name, test := range map[string]struct {
		runs         int
		cpuPerSecond time.Duration
		stuckAfter   time.Duration
	}{
		"idle machine":         {1, time.Second, StuckAfter},
		"busy machine":         {1, time.Second / 5, 5 * StuckAfter},
		"more runs than cores": {8, 2 * time.Second, 4 * StuckAfter},
	} {
		t.Run(name, func(t *testing.T) {
			dog := NewWatchdog(StuckAfter, nil)
			var runs sync.WaitGroup
			t.Cleanup(runs.Wait)
			for range test.runs {
				dog.watches = append(dog.watches, &Watch{world: sim.New(sim.Config{})})
				runs.Go(func() {
					for t.Context().Err() == nil {
						runtime.Gosched()
					}
				})
			}
			var now time.Time
			var cpu time.Duration
			for dog.findHang(now, cpu) == "" {
				require.Less(t, now.Sub(time.Time{}), 5*test.stuckAfter, "the endless loop goes unnoticed")
				now = now.Add(time.Second)
				cpu += test.cpuPerSecond
			}
			require.GreaterOrEqual(t, now.Sub(time.Time{}), test.stuckAfter)
		})
	}
}
