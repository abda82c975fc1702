package preemptexec

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
)

// Clock has the times of the process whose goroutines are scheduled.
type Clock interface {
	Monotonic() time.Duration
	CPUTime() time.Duration
}

// Handle identifies a live goroutine. It is never 0, and may be reused.
type Handle uint32

// Point is a goroutine's arrival at a site.
type Point struct {
	Handle Handle
	ID     int64 // as in stack traces
	Site   *Site
	Object uint32 // the lock, channel or variable that it is about to use; 0 if there may be several
}

// Scheduler schedules the goroutines of one process.
type Scheduler struct {
	node       *Node
	clock      Clock
	goroutines map[Handle]*goroutine
	latest     *goroutine    // of findGoroutine, which is mostly asked for the same one again; may be nil
	queued     []*goroutine  // runnable, in the runtime's queues
	parked     []*goroutine  // preempted and taken from the runtime, oldest first
	idleCPU    time.Duration // the CPU time when nothing last could run
	points     int           // reached so far
	changes    []int         // PCT's change points in the current period
	budgets
}

type goroutine struct {
	handle   Handle
	priority int64
	slot     int    // 1 + its index in queued; 0 if it is not there
	cause    string // why it is runnable: preemptplan.Start, Wake or Timer; empty after a switch
	object   uint32
	locks    [recentLocks]*Site // latest first

	preempted *preemptplan.Switch // nil unless a switch is in force
	until     time.Duration       // the end of its hold
	parkedCPU time.Duration
	stalled   bool // the hold is a fault
}

// A preempted goroutine resumes anyway once others have computed for this long without a pause: they may be spinning
// until it makes progress.
const (
	starvationLimit        = 250 * time.Microsecond
	heldStarvationLimit    = 2 * time.Millisecond
	stalledStarvationLimit = 20 * time.Millisecond
)

// StartProcess returns the scheduler of the machine's next process.
func (n *Node) StartProcess(clock Clock) *Scheduler {
	n.current = &Scheduler{node: n, clock: clock, goroutines: map[Handle]*goroutine{}}
	return n.current
}

// Reach returns the switch to make at a point, or nil. After a switch, the goroutine must not run until Park has taken
// it and Resume has returned it.
func (s *Scheduler) Reach(p Point) *preemptplan.Switch {
	g, n := s.findGoroutine(p.Handle), s.node
	if g.preempted != nil { // the runtime has put the switch off, as it does while a goroutine is pinned
		return nil
	}
	v := n.countVisit(p)
	var hold time.Duration
	var switches bool
	if g.object = p.Object; n.isReplay {
		hold, switches = s.followList(g, v)
	} else {
		hold, switches = s.followStrategy(g, p.Site)
	}
	if !switches {
		s.redrawConflicts(g)
		return nil
	}
	g.preempted = &preemptplan.Switch{Node: n.Name, Goroutine: p.ID, Site: p.Site.Site, Visit: v.number, Hold: hold}
	g.until = s.clock.Monotonic() + hold
	if n.Log != nil {
		n.Log.AddSwitch(g.preempted)
	}
	return g.preempted
}

func (s *Scheduler) followList(g *goroutine, v visit) (hold time.Duration, switches bool) {
	i, listed := s.node.listed[v]
	if !listed {
		return 0, false
	}
	g.priority = -int64(i)
	if hold = s.node.Schedule.Switches[i].Hold; !s.node.MayHold(hold) {
		hold = 0
	}
	return hold, true
}

// Enqueue notes that the runtime has made a goroutine runnable.
func (s *Scheduler) Enqueue(h Handle, cause string) {
	g := s.findGoroutine(h)
	if g.cause = cause; g.slot == 0 {
		s.queued = append(s.queued, g)
		g.slot = len(s.queued)
	}
}

// Dequeue notes that the runtime is about to run a goroutine. It returns the cause that Enqueue was given, once.
func (s *Scheduler) Dequeue(h Handle) (cause string) {
	g := s.findGoroutine(h)
	if g.slot != 0 {
		last := s.queued[len(s.queued)-1]
		s.queued[g.slot-1], last.slot = last, g.slot
		s.queued, g.slot = s.queued[:len(s.queued)-1], 0
	}
	cause, g.cause = g.cause, ""
	return cause
}

// Forget notes that a goroutine has ended.
func (s *Scheduler) Forget(h Handle) {
	delete(s.goroutines, h)
	s.latest = nil
}

// Park takes a dequeued goroutine if it is preempted. The runtime must then choose another.
func (s *Scheduler) Park(h Handle) bool {
	g := s.findGoroutine(h)
	if g.preempted == nil {
		return false
	}
	g.parkedCPU, s.parked = s.clock.CPUTime(), append(s.parked, g)
	return true
}

// Resume returns the goroutine to run now that the runtime has none, or 0.
func (s *Scheduler) Resume() Handle {
	best, now := -1, s.clock.Monotonic()
	for i, g := range s.parked {
		if g.until <= now && (best < 0 || g.priority > s.parked[best].priority) {
			best = i
		}
	}
	if best < 0 {
		return 0
	}
	return s.unpark(best)
}

// ResumeStarved returns a goroutine that must run before those of the runtime, or 0.
func (s *Scheduler) ResumeStarved() Handle {
	for i, g := range s.parked {
		limit := starvationLimit
		if g.until > s.clock.Monotonic() {
			if limit = heldStarvationLimit; g.stalled {
				limit = stalledStarvationLimit
			}
		}
		if s.clock.CPUTime()-max(g.parkedCPU, s.idleCPU) > limit {
			g.priority = priorities + int64(s.points) // or it would starve again at its next point
			return s.unpark(i)
		}
	}
	return 0
}

// HasParked reports whether a goroutine is waiting to be resumed.
func (s *Scheduler) HasParked() bool { return len(s.parked) > 0 }

// LimitWait shortens an idle runtime's wait, so that it ends when a goroutine can resume. A negative wait has no end.
func (s *Scheduler) LimitWait(wait time.Duration) time.Duration {
	for _, g := range s.parked {
		if left := max(g.until-s.clock.Monotonic(), 0); wait < 0 || left < wait {
			wait = left
		}
	}
	if wait != 0 {
		s.idleCPU = s.clock.CPUTime()
	}
	return wait
}

func (s *Scheduler) unpark(i int) Handle {
	g := s.parked[i]
	if s.node.Log != nil && !g.stalled {
		s.node.Log.MarkResumed(g.preempted)
	}
	g.preempted, g.stalled, s.parked = nil, false, slices.Delete(s.parked, i, i+1)
	s.redrawConflicts(g)
	return g.handle
}

func (s *Scheduler) findGoroutine(h Handle) *goroutine {
	if s.latest != nil && s.latest.handle == h {
		return s.latest
	}
	g := s.goroutines[h]
	if g == nil {
		g = &goroutine{handle: h, priority: s.drawPriority()}
		s.goroutines[h] = g
	}
	s.latest = g
	return g
}
