package overload

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/service"
	"github.com/seedbed-sim/seedbed/sim"
)

// Names of what is promised.
const (
	back   = "goodput is back"
	goesOn = "while one machine of eight is slow, half of the users are served"
	inTurn = "low priorities are shed before high ones"
	apart  = "callers that have failed together do not come back together"
)

const (
	// comeback is how long a system may take, once nothing is wrong any more.
	comeback = 10 * time.Second
	// second is so many reports.
	second = 10
	// notice is how long callers may take to find out what is slow.
	notice = 1500 * time.Millisecond
)

// watcher is what is known of a system by its reports.
type watcher struct {
	run    *harness.Run
	heard  int           // reports
	all    count         // since the start
	last   [second]count // reports, in a ring
	latest count         // in the last second: their sum
}

// count is what has become of users' requests.
type count struct{ asked, good, failed int64 }

func (c count) plus(o count) count {
	return count{c.asked + o.asked, c.good + o.good, c.failed + o.failed}
}
func (c count) minus(o count) count { return c.plus(count{-o.asked, -o.good, -o.failed}) }

func (c count) String() string {
	return fmt.Sprintf("in the last second users sent %d requests, of which %d succeeded", c.asked, c.good)
}

// reachesPercent reports whether so many percent of what was asked for was answered.
func (c count) reachesPercent(percent int64) bool {
	return c.asked > 0 && 100*c.good >= percent*c.asked
}

// addWatcher has the checks of a system, and keeps its watcher as the run's State.
func addWatcher(r *harness.Run, c service.Config) {
	w := &watcher{run: r}
	checks := []func(s service.Served){w.recordReport, w.endOnce()}
	checks = append(checks, w.boundChecks(c)...)
	checks = append(checks, w.declareCoverage()...)
	if c.Services[len(c.Services)-1].Priorities {
		checks = append(checks, w.shedInTurn())
	}
	if c.Users[0].Call.Backoff.Jitter {
		checks = append(checks, w.comeApart())
	}
	r.World.Watch(func(step *sim.Step) {
		if s, ok := step.Payload.(service.Served); ok {
			for _, check := range checks {
				check(s)
			}
		}
	})
	r.State = w
	r.Liveness(back, harness.Progress{
		Budget: comeback,
		Await: func() (progress uint64, done bool) {
			return 0, w.within(r.QuietFrom(), clock.Never) && w.latest.reachesPercent(90)
		},
		Waiting: func() string { return w.latest.String() },
	})
}

// recordReport takes in a report.
func (w *watcher) recordReport(s service.Served) {
	var c count
	for p := range service.Priorities {
		c = c.plus(count{s.Asked[p], s.Good[p], s.Failed[p]})
	}
	oldest := &w.last[w.heard%second]
	w.latest = w.latest.minus(*oldest).plus(c)
	w.all = w.all.plus(c)
	*oldest = c
	w.heard++
	w.run.Contents.Add("requests", c.asked)
	w.run.Contents.Add("attempts", s.Attempts)
}

// within reports whether the last second has passed between two times.
func (w *watcher) within(from, until clock.Time) bool {
	now := w.run.World.Now()
	return w.heard >= second && now.Add(-time.Second) >= from && now <= until
}

func (w *watcher) endOnce() func(s service.Served) {
	once := w.run.Checks.Always("each request ends once")
	return func(s service.Served) {
		if w.all == (count{}) && s.Open == 0 {
			return
		}
		once.Check(w.all.asked == w.all.good+w.all.failed+s.Open, func() string {
			return fmt.Sprintf("of %d requests %d were answered, %d failed, and %d are open", w.all.asked, w.all.good, w.all.failed, s.Open)
		})
	}
}

func (w *watcher) shedInTurn() func(s service.Served) {
	fair, low := w.run.Checks.Always(inTurn), w.run.Checks.Sometimes("low priorities are shed")
	return func(s service.Served) {
		if s.Unfair > 0 {
			fair.Violatef("%d requests were shed while lower-priority requests were queued", s.Unfair)
		}
		fair.HoldFor(int(s.Shed[service.High] + s.Shed[service.Low]))
		low.HoldIf(s.Shed[service.Low] > 0)
	}
}

func (w *watcher) comeApart() func(s service.Served) {
	spread := w.run.Checks.Always(apart)
	return func(s service.Served) {
		if s.Together == 0 {
			return
		}
		spread.Check(s.Together <= 2, func() string { // two may meet by chance
			return fmt.Sprintf("%d retried at the same instant", s.Together)
		})
	}
}

// servingOthers has a scenario ask for more: what does not need a slow machine goes on meanwhile, once callers have found out.
func servingOthers(s *harness.Scenario) *harness.Scenario {
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		w := r.State.(*watcher)
		served := r.Checks.Always(goesOn)
		r.World.Watch(func(step *sim.Step) {
			if _, ok := step.Payload.(service.Served); !ok {
				return
			}
			for _, e := range r.Plan.Faults {
				if _, ok := e.Fault.(SlowMachine); ok && w.within(clock.Time(e.At+notice), clock.Time(e.Until)) {
					served.Check(w.latest.reachesPercent(50), w.latest.String)
				}
			}
		})
	}
	return s
}

// declareCoverage are what can come in any system, and what must, so that there was something to come back from.
func (w *watcher) declareCoverage() []func(s service.Served) {
	wasted, again := w.run.Situation("work is done for nobody"), w.run.Situation("a caller asks again")
	trouble := w.run.Checks.Sometimes("callers have to ask again, or fail")
	return []func(s service.Served){func(s service.Served) {
		if s.Wasted > 0 {
			wasted()
		}
		if s.Retries > 0 {
			again()
		}
		lost := s.Failed[service.High] + s.Failed[service.Low]
		trouble.HoldIf(10*(lost+s.Retries) > s.Asked[service.High]+s.Asked[service.Low])
	}}
}
