package testwatch

import (
	"cmp"

	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
)

// A process polls during a window of work if it is never idle, and often queries or locks. After a few such windows in a row, each
// further one multiplies the virtual time that its work takes.
const (
	windowWork     = 2_000_000
	pollsPerWindow = 1000
	maxStarts      = 8 // of goroutines in a window at normal speed; a loop that starts more is a stress test
	graceWindows   = 2
	speedupStep    = 4
	maxSpeedup     = 1024
)

// Polling detects loops that wait by computing. A computation that checks its context looks the same, and to that a speedup of
// time is a very slow CPU. So a failure after one counts only if it also occurs with Exact.
type Polling struct {
	Exact bool // time is never sped up
	// Detected is told of each window in a long stretch of polling.
	Detected func(site *preemptexec.Site)
	SpedUp   bool // time has been, at some point

	windowStart, work int64
	polls, starts     int               // in the window
	site              *preemptexec.Site // of the window's latest query, or else of a lock
	stretch           stretch
	waited            map[*preemptexec.Site]int64 // the work of the stretches during which a timer fired
	costliest         *preemptexec.Site           // in waited
}

// stretch is a series of windows with polling.
type stretch struct {
	windows int
	speedup int64 // 0 for none
	site    *preemptexec.Site
	work    int64 // that is not yet in waited
}

// Observe counts a switch point.
func (p *Polling) Observe(site *preemptexec.Site) {
	if site.Op == preemptexec.GoStatement {
		p.starts++
	}
	if !site.IsQuery() && !site.IsLock() {
		return
	}
	p.polls++
	if site.IsQuery() || p.site == nil {
		p.site = site
	}
}

// Advance is given the process's total work, and whether it has used up its switch points, so that Observe is not called for now.
// It returns how much more to charge for.
func (p *Polling) Advance(work int64, saturated bool) (extra int64) {
	extra = (work - p.work) * p.stretch.speedup
	p.work = work
	if work-p.windowStart >= windowWork {
		p.endWindow(saturated)
	}
	return extra
}

func (p *Polling) endWindow(saturated bool) {
	s, polled := p.stretch, p.polls >= pollsPerWindow || saturated && p.stretch.windows > 0
	s.site = cmp.Or(p.site, s.site)
	isStressTest := s.speedup == 0 && p.starts > maxStarts
	p.Reset()
	if !polled || isStressTest {
		return
	}
	s.windows++
	s.work += windowWork
	if s.windows > graceWindows {
		p.Detected(s.site)
		if !p.Exact {
			s.speedup = min(max(s.speedup, 1)*speedupStep, maxSpeedup)
			p.SpedUp = true
		}
	}
	p.stretch = s
}

// Reset ends the stretch, and begins a window.
func (p *Polling) Reset() {
	p.windowStart = p.work
	p.polls, p.starts = 0, 0
	p.site = nil
	p.stretch = stretch{}
}

// HandleTimer notes that a timer has fired, which is the sign that a loop waits for time to pass.
func (p *Polling) HandleTimer() {
	s := &p.stretch
	if s.windows <= graceWindows {
		return
	}
	if p.waited == nil {
		p.waited = map[*preemptexec.Site]int64{}
	}
	p.waited[s.site] += s.work
	s.work = 0
	if p.waited[s.site] > p.waited[p.costliest] {
		p.costliest = s.site
	}
}

// FindDominantLoop returns a site in the costliest loop if polling was most of the work, and otherwise nil.
func (p *Polling) FindDominantLoop() *preemptexec.Site {
	var total int64
	for _, work := range p.waited {
		total += work
	}
	if 2*total < p.work {
		return nil
	}
	return p.costliest
}
