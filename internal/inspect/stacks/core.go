package stacks

import (
	"cmp"
	"errors"
	"regexp"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// CoreRequest chooses a native process.
type CoreRequest struct {
	File    string
	Node    sim.NodeID
	Pattern *regexp.Regexp // that one of its threads matches; nil for the node's oldest process
}

// Core is a core file, with the moment that it shows.
type Core struct {
	unwind.Core
	Moment
}

// ErrNoProcess means that no process has matched a CoreRequest.
var ErrNoProcess = errors.New("no such native process")

// WriteCore replays a plan, and dumps a process at a limit. If the node runs none then, the file shows the end of the latest.
func WriteCore(s *harness.Scenario, plan nemesis.Plan, limit Limit, request CoreRequest) (Core, error) {
	dump := &coreDump{CoreRequest: request, err: ErrNoProcess}
	_, err := replay(s, plan, limit, &Watcher{dump: dump})
	return dump.core, cmp.Or(err, dump.err)
}

// coreDump has the result of the latest dump.
type coreDump struct {
	CoreRequest
	core Core
	err  error
}

// dumpCore is called at each moment that may turn out to be the last with a process.
func (w *Watcher) dumpCore(t *watchedThreads) {
	d := w.dump
	if d == nil || t.target == nil || t.node != d.Node {
		return
	}
	threads := t.target.Threads()
	i := slices.IndexFunc(threads, func(thread unwind.Goroutine) bool {
		p := Program{Goroutines: []Goroutine{{Goroutine: thread}}}
		return d.Pattern == nil || p.Groups()[0].Matches(d.Pattern)
	})
	if i >= 0 {
		d.core.Moment = Moment{w.world.Steps(), w.world.Now()}
		d.core.Core, d.err = t.target.WriteCore(int(threads[i].ID), d.File)
	}
}
