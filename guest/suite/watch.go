package suite

import (
	"fmt"
	"path"

	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/guest/internal/testwatch"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchTests connects a run to a watcher of its process. It extends r.isolate.
func (s *Suite) watchTests(r *Run) *testwatch.Watcher {
	w := &testwatch.Watcher{MaySettle: func() bool { return r.conclusion != "" }}
	w.Polling.Exact = s.exactTime
	w.Polling.Detected = func(site *preemptexec.Site) {
		if s.Polls != nil {
			s.Polls(formatLoop(site))
		}
	}
	isolate := r.isolate
	r.isolate = func() {
		isolate()
		r.current.firstID = w.FindHighestID() + 1
		w.Polling.Reset()
	}
	r.ends = func(t *Test) {
		r.Interrupted = r.Interrupted || t.Name == s.lastTest
		if t.failed() && t.Starts == "" && !w.Polling.SpedUp {
			r.early = append(r.early, r.describeTest(t))
			if len(r.early) == 1 && s.Fails != nil {
				s.Fails(r.Seed, r.early[0])
			}
		}
	}
	return w
}

func attachWatcher(newNode func(sim.NodeID) sim.Node, w *testwatch.Watcher) func(sim.NodeID) sim.Node {
	return func(id sim.NodeID) sim.Node {
		node := newNode(id)
		node.(testwatch.Target).WatchTests(w)
		return node
	}
}

// conclude derives a run's failures, leaks and remarks.
func (r *Run) conclude(w *testwatch.Watcher) {
	r.ends = nil // it would keep the world alive
	r.spedUp = w.Polling.SpedUp
	r.adoptNativeLeaks(w)
	r.adoptEnd(w)
	r.blameEnd()
	if w.Exited {
		r.assignLeaks(w.Stuck)
	}
	if site := w.Polling.FindDominantLoop(); site != nil {
		r.Polling = formatLoop(site)
	}
}

func formatLoop(site *preemptexec.Site) string {
	return fmt.Sprintf("%s:%d in %s", path.Base(site.File), site.Line, site.Function)
}

func (s *Suite) isInterrupted() bool {
	select {
	case <-s.Interrupt:
		return true
	default:
		return false
	}
}

// prepareRerun returns a suite that repeats a run without reporting its progress.
func (s *Suite) prepareRerun(r *Run) *Suite {
	quiet := *s
	quiet.Begins, quiet.Polls, quiet.Fails = nil, nil, nil
	quiet.exactTime = r.exactTime
	return &quiet
}
