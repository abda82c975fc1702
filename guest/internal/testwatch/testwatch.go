// Package testwatch follows a test binary on WebAssembly. It ends a deadlocked test early, lets goroutines settle after the tests to
// find those that leak, and speeds up polling loops. Package guest reports the events and carries out the decisions.
//
// Work is counted in loop iterations, so every decision is deterministic.
package testwatch

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/deadlock"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

const (
	// A search for deadlocks reads the whole heap, so after the first they occur whenever the work has grown by half.
	firstSearchWork = 2_000_000

	// Goroutines settle until either bound is reached. Tickers never let them finish.
	settleTime = 15 * time.Minute
	settleWork = 3_000_000
)

// Target is a node of package guest.
type Target interface{ WatchTests(w *Watcher) }

// Watcher follows one process. Its exported fields other than the callbacks are results.
type Watcher struct {
	// MaySettle reports whether the tests are over, so that an exit is not part of one.
	MaySettle func() bool
	Polling   Polling

	Exited     bool // the program has asked to exit; nothing that it does afterwards is part of its result
	ExitCode   int
	Deadlocked bool                 // a test can never return
	Stuck      []deadlock.Goroutine // if Exited or Deadlocked

	suspend func() *unwind.Process
	locks   *preemptexec.Locks
	list    unwind.List

	nextSearch int64 // in work
	wasCalm    bool  // the collector was idle at the previous switch
	workLimit  int64
	timeLimit  time.Duration
}

// Attach is called when the process starts.
func (w *Watcher) Attach(suspend func() *unwind.Process, locks *preemptexec.Locks) {
	w.suspend = suspend
	w.locks = locks
	w.list = suspend().FindList()
	w.nextSearch = firstSearchWork
}

// FindHighestID returns the ID of the latest goroutine, or 0 if no process is attached.
func (w *Watcher) FindHighestID() uint64 {
	if w.suspend == nil {
		return 0
	}
	return w.suspend().FindHighestID(w.list)
}

// HandleSwitch is called when the scheduler chooses a goroutine, and none runs. It reports whether to end the process.
func (w *Watcher) HandleSwitch(work int64) (end bool) {
	if work < w.nextSearch {
		return false
	}
	// A finalizer that was just queued shows only after the scheduler has woken its goroutine, which can take one more switch.
	p, wasCalm := w.suspend(), w.wasCalm
	w.wasCalm = !p.IsCollecting(w.list)
	if !w.wasCalm {
		w.nextSearch = work + firstSearchWork/100
	}
	if !wasCalm || !w.wasCalm {
		return w.Exited && work > w.workLimit+settleWork
	}
	w.wasCalm = false
	switch {
	case !w.Exited:
		w.nextSearch = work + work/2
		w.searchDeadlock(p)
		return w.Deadlocked
	case work < w.workLimit: // an early result, in case a goroutine crashes the program while it settles
		w.Stuck = deadlock.Find(p, w.list, *w.locks, deadlock.Running)
		w.nextSearch = w.workLimit
		return false
	}
	w.Stuck = deadlock.Find(p, w.list, *w.locks, deadlock.Settled)
	return true
}

func (w *Watcher) searchDeadlock(p *unwind.Process) {
	stuck := deadlock.Find(p, w.list, *w.locks, deadlock.Running)
	if slices.ContainsFunc(stuck, RunsTest) {
		w.Deadlocked = true
		w.Stuck = stuck
	}
}

// RunsTest reports whether the tests cannot end without a goroutine.
func RunsTest(g deadlock.Goroutine) bool {
	return slices.ContainsFunc(g.Stack, func(f unwind.Frame) bool {
		return f.Function == "testing.tRunner" || f.Function == "testing.(*M).Run"
	})
}

// HandleExit reports whether only the calling goroutine is to end, so that the others can settle. Settling after the exit, rather
// than after each test, leaves the tests' own runs as they are.
func (w *Watcher) HandleExit(code int, work int64, now time.Duration) (settle bool) {
	if w.Exited || !w.MaySettle() {
		return false
	}
	w.Exited, w.ExitCode = true, code
	w.nextSearch = work
	w.workLimit = work + settleWork
	w.timeLimit = now + settleTime
	w.Polling.Reset()
	return true
}

// LimitWait is called when a settling process has nothing to run. A negative wait has no end.
func (w *Watcher) LimitWait(wait, now time.Duration) (limited time.Duration, end bool) {
	left, phase := w.timeLimit-now, deadlock.Settled
	if wait < 0 {
		wait, phase = left, deadlock.Quiescent
	}
	if left > 0 && w.nextSearch == w.workLimit {
		return min(wait, left), false
	}
	if left > 0 { // the early result is still due
		phase = deadlock.Running
		w.nextSearch = w.workLimit
	}
	if p := w.suspend(); !p.IsCollecting(w.list) {
		w.Stuck = deadlock.Find(p, w.list, *w.locks, phase)
	}
	return min(wait, left), left <= 0
}
