//go:build linux && amd64

package native

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
)

// scheduler is the policy of one boot. Seeds differ in it, since some races need frequent switches and others a long delay.
type scheduler struct {
	maxSlice    uint64 // traps that a thread may have in a row
	stallPeriod uint64 // one slice in so many ends with a stall; 0 for none

	runnable  []*thread // reused by pickThread
	busyCalls int       // since the machine was last idle
}

func drawScheduler(m *kernel.Machine) scheduler {
	slices := [...]uint64{2, 8, 16, 64}
	stallPeriods := [...]uint64{0, 0, 50, 500}
	return scheduler{
		maxSlice:    slices[m.Rand().Uint64()%uint64(len(slices))],
		stallPeriod: stallPeriods[m.Rand().Uint64()%uint64(len(stallPeriods))],
	}
}

// Instructions cannot be counted without hardware counters, so computing is charged by the seed, on the slowest machine.
const (
	maxComputeCost = 16 * time.Microsecond // between two calls
	maxForkCost    = time.Millisecond
	maxExecCost    = 8 * time.Millisecond
	maxPollingCost = time.Millisecond // of a spin, or of one call of a loop that polls

	minStall       = 64 * time.Microsecond
	stallDoublings = 9 // up to 16 ms
)

// RunTurn implements kernel.Scheduler.
func (s *System) RunTurn() (ran bool, wake time.Duration) {
	defer s.runner.Unpin()
	for !s.machine.MustYield() {
		if s.finishKilledProgram() {
			return true, 0
		}
		nextTimer := s.fireTimers()
		t, nextThread := s.pickThread()
		if t == nil {
			s.busyCalls = 0
			return ran, min(nextTimer, nextThread)
		}
		ran = true
		s.runSlice(t)
	}
	return true, 0
}

// finishKilledProgram ends a program that was killed from outside, and reports whether there was one.
func (s *System) finishKilledProgram() bool {
	for _, g := range s.programs {
		if signal := g.root.kernel.FatalSignal(); signal != 0 {
			g.finish(exitBySignal(unix.Signal(signal)))
			return true
		}
	}
	return false
}

// pickThread draws a runnable thread. If there is none, it returns the time at which one will be.
func (s *System) pickThread() (*thread, time.Duration) {
	now := s.machine.Monotonic()
	wake := kernel.Never
	s.runnable = s.runnable[:0]
	for _, t := range s.threads {
		s.current = t
		switch {
		case t.process.stopped:
		case t.stalledUntil > now:
			wake = min(wake, t.stalledUntil)
		case t.blocked == nil || t.blocked.CanResume() || t.blocked.IsInterruptible() && t.nextSignal() != 0:
			s.runnable = append(s.runnable, t)
		default:
			wake = min(wake, t.blocked.Deadline())
		}
	}
	if len(s.runnable) == 0 {
		return nil, wake
	}
	return s.runnable[s.draw(uint64(len(s.runnable)))], 0
}

// draw returns a number below n.
func (s *System) draw(n uint64) uint64 { return s.machine.Rand().Uint64() % n }

// runSlice runs a thread for some traps, or until it blocks.
func (s *System) runSlice(t *thread) {
	defer func() {
		// The kernel and the output streams end a program by panicking with an error.
		switch reason := recover().(type) {
		case nil:
		case runtime.Error:
			panic(reason)
		case error:
			t.process.program.finish(reason)
		default:
			panic(reason)
		}
	}()
	s.current = t
	for range 1 + s.draw(s.maxSlice) {
		if !t.step() || s.machine.MustYield() || t.process.kernel.FatalSignal() != 0 {
			return
		}
	}
	// The holds of a goroutine schedule take the place of stalls: they can be shrunk, and turned off.
	if s.stallPeriod != 0 && t.process.space.runtime == nil && s.draw(s.stallPeriod) == 0 {
		t.stalledUntil = s.machine.Monotonic() + minStall<<s.draw(stallDoublings)
	}
}

func (t *thread) chargeUpTo(limit time.Duration) {
	t.process.kernel.Compute(time.Duration(t.system.draw(uint64(limit))))
}

// chargeComputing charges the work before a trap. The cost grows while a thread polls in vain or the machine is never idle, or a
// virtual second of such a loop would take several real ones.
func (t *thread) chargeComputing() {
	const patientCalls, callsPerMicrosecond = 200_000, 1000
	t.system.busyCalls++
	surcharge := t.idlePolls + max(t.system.busyCalls-patientCalls, 0)/callsPerMicrosecond
	t.chargeUpTo(maxComputeCost + min(time.Duration(surcharge)*time.Microsecond, maxPollingCost))
}

// isIdlePoll reports whether a call that did not block has only found that nothing has happened yet.
func isIdlePoll(number uint64, result int64) bool {
	switch number {
	case unix.SYS_SCHED_YIELD, unix.SYS_CLOCK_GETTIME, unix.SYS_GETTIMEOFDAY, unix.SYS_TIME, unix.SYS_GETRUSAGE, unix.SYS_TIMES:
		return true
	case unix.SYS_POLL, unix.SYS_PPOLL, unix.SYS_SELECT, unix.SYS_PSELECT6, unix.SYS_EPOLL_WAIT, unix.SYS_EPOLL_PWAIT, unix.SYS_WAIT4:
		return result == 0
	}
	return result == -int64(unix.EAGAIN)
}
