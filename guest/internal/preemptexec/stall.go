package preemptexec

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
)

// The events at which a goroutine is about to acquire a lock.
const (
	LockEvent = "lock"
	// RelockEvent begins a function's second or later critical section. Few sites do, and a check made in the first may be
	// stale by then, so they are a category of their own.
	RelockEvent = "relock"
)

var lockOps = []string{"sync.Mutex.Lock", "sync.RWMutex.Lock", "sync.RWMutex.RLock"}

// recentLocks is the number of lock sites that a goroutine remembers: callees take locks between those of one function.
const recentLocks = 8

// ClassifyLock returns the event of a point, or "" if it is none or Config.LockEvents is off.
func (s *Scheduler) ClassifyLock(p Point) string {
	if !s.node.LockEvents || !p.Site.isLock {
		return ""
	}
	g := s.findGoroutine(p.Handle)
	if g.preempted != nil {
		return ""
	}
	event := LockEvent
	if slices.ContainsFunc(g.locks[:], func(earlier *Site) bool {
		return earlier != nil && earlier.Line < p.Site.Line && earlier.Function == p.Site.Function
	}) {
		event = RelockEvent
	}
	copy(g.locks[1:], g.locks[:])
	g.locks[0] = p.Site
	return event
}

// Stall takes the place of Reach for a goroutine that a fault holds. The switch is not part of the schedule: it is neither
// logged nor budgeted.
func (s *Scheduler) Stall(p Point, d time.Duration) preemptplan.Switch {
	g := s.findGoroutine(p.Handle)
	g.preempted = &preemptplan.Switch{Goroutine: p.ID, Site: p.Site.Site, Hold: d}
	g.until, g.stalled = s.clock.Monotonic()+d, true
	return *g.preempted
}
