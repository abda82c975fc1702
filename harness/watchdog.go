package harness

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seedbed-sim/seedbed/internal/pulse"
	"github.com/seedbed-sim/seedbed/sim"
)

// Watchdog looks after runs from outside: a Build, a handler or a Judge that never returns stops its run, and no budget
// inside the run can end it.
type Watchdog struct {
	limit time.Duration
	bark  func(report string)

	mu      sync.Mutex
	watches []*Watch
	ticking bool
}

// Watch is one run under a watchdog.
type Watch struct {
	dog      *Watchdog
	scenario string
	seed     uint64
	world    *sim.World
	phase    atomic.Uint32 // see enter

	seen  sight     // at the last tick at which it was new
	since time.Time // when that was
}

// phase is what a run is about.
type phase uint32

const (
	stepping phase = iota // handlers run, and events of the world
	building
	judging
	checking // whether its history is linearizable
)

// sight is all that a watchdog sees of a run's progress.
type sight struct {
	phase phase
	nodes int
	steps uint64
	beats uint64 // of real programs that compute
}

// StuckAfter is how long a run may go without a step, or without a node that Build adds, and how long it may be judged. Large
// runs have longer, see sight.patience.
const StuckAfter = 10 * time.Second

// NewWatchdog returns a watchdog that calls bark, once, with what it saw when a run has come no further for limit.
func NewWatchdog(limit time.Duration, bark func(report string)) *Watchdog {
	return &Watchdog{limit: limit, bark: bark}
}

// ExitWatchdog prints to w and ends the process with status 2.
func ExitWatchdog(w io.Writer) *Watchdog {
	return NewWatchdog(StuckAfter, func(report string) {
		fmt.Fprint(w, report)
		os.Exit(2)
	})
}

// Start begins to watch a world that is built already, or is built while its nodes are looked at. Runs of scenarios are
// better watched by Options.Watchdog, which knows when they are judged.
func (d *Watchdog) Start(scenario string, seed uint64, w *sim.World) *Watch {
	d.mu.Lock()
	defer d.mu.Unlock()
	watch := &Watch{dog: d, scenario: scenario, seed: seed, world: w, since: time.Now()}
	d.watches = append(d.watches, watch)
	if !d.ticking {
		d.ticking = true
		time.AfterFunc(d.limit/10, d.checkRuns)
	}
	return watch
}

// enterPhase says what the run is about from now on. A run that nobody watches has no Watch.
func (w *Watch) enterPhase(p phase) {
	if w != nil {
		w.phase.Store(uint32(p))
	}
}

// Stop ends the watch.
func (w *Watch) Stop() {
	if w == nil {
		return
	}
	w.dog.mu.Lock()
	defer w.dog.mu.Unlock()
	w.dog.watches = slices.DeleteFunc(w.dog.watches, func(o *Watch) bool { return o == w })
}

func (d *Watchdog) checkRuns() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ticking = len(d.watches) > 0; !d.ticking {
		return
	}
	now := time.Now()
	for _, w := range d.watches {
		seen := w.sampleProgress()
		patience := seen.timeout(d.limit)
		switch {
		case seen != w.seen:
			w.seen, w.since = seen, now
		case now.Sub(w.since) >= patience:
			stacks := make([]byte, 1<<20)
			stacks = stacks[:runtime.Stack(stacks, true)]
			d.watches = nil
			d.bark(fmt.Sprintf("stuck: %s seed=%d %s\n\n%s", w.scenario, w.seed, w.describeHang(patience), stacks))
			return
		}
	}
	time.AfterFunc(d.limit/10, d.checkRuns)
}

func (w *Watch) sampleProgress() sight {
	steps, _, _ := w.world.Where()
	return sight{phase(w.phase.Load()), w.world.Nodes(), steps, pulse.Beats()}
}

// What looks at all nodes, such as a wait of Liveness, takes longer where there are many; and what looks at all that has
// happened takes longer after many steps. These are as many as any machine looks at within a fraction of the limit.
const (
	patientNodes = 100_000
	patientSteps = 1_000_000
)

// timeout is how long a run may be at one point: limit, and as much again for so many nodes or, where it is judged, steps.
func (s sight) timeout(limit time.Duration) time.Duration {
	times := 1 + s.nodes/patientNodes
	if s.phase == judging || s.phase == checking {
		times += int(s.steps / patientSteps)
	}
	return limit * time.Duration(times)
}

// describeHang says where a run hangs.
func (w *Watch) describeHang(patience time.Duration) string {
	step, at, node := w.world.Where()
	switch phase(w.phase.Load()) {
	case building:
		return fmt.Sprintf("has added no node for %s: Build hangs, with %d nodes so far", patience, w.world.Nodes())
	case judging:
		return fmt.Sprintf("has been in its final checks for %s: Judge hangs, after all %d steps", patience, step)
	case checking:
		return fmt.Sprintf("has had its history checked for %s: Linear's model hangs or is too slow, after all %d steps", patience, step)
	}
	who := "the world"
	if node != sim.Nobody {
		who = node.String()
	}
	return fmt.Sprintf("has completed no step for %s: %s is running in step %d, at %s", patience, who, step, at)
}
