package harness

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/host/cputime"
	"github.com/seedbed-sim/seedbed/internal/host/pulse"
	"github.com/seedbed-sim/seedbed/sim"
)

// Watchdog looks after runs from outside: a Build, a handler or a Judge that never returns stops its run, and no budget
// inside the run can end it.
//
// A run that computes is charged its share of the process's CPU time, so a busy machine does not make it look stuck. A blocked
// run uses no CPU time, so the wall clock counts if no goroutine can run.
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

	seen  sight // at the last tick at which it was new
	stall stall // began at that tick
}

// stall is a period in which a run shows no progress.
type stall struct {
	startCPU time.Duration // of the process
	deadline time.Time     // by the wall clock; zero before the first tick
	sharers  int           // the most runs or goroutines seen competing for the process's CPU time
	samples  int           // ticks since the deadline
	blocked  int           // samples in which no goroutine could run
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
	watch := &Watch{dog: d, scenario: scenario, seed: seed, world: w}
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
	if report := d.findHang(time.Now(), cputime.Read()); report != "" {
		d.watches = nil
		d.bark(report)
		return
	}
	time.AfterFunc(d.limit/10, d.checkRuns)
}

// findHang returns the report on a stuck run, or "". cpu is the CPU time of the process.
func (d *Watchdog) findHang(now time.Time, cpu time.Duration) string {
	stacks := sync.OnceValue(dumpStacks) // stops all goroutines, so it is called only if a run is overdue
	for _, w := range d.watches {
		seen := w.sampleProgress()
		timeout := seen.timeout(d.limit)
		switch {
		case seen != w.seen || w.stall.deadline.IsZero():
			w.seen = seen
			w.stall = stall{startCPU: cpu, deadline: now.Add(timeout), sharers: len(d.watches)}
		case now.Before(w.stall.deadline):
		case w.stall.addSample(timeout, cpu, countBusyGoroutines(stacks())):
			shown := stacks()[:min(len(stacks()), maxReportedStackBytes)]
			return fmt.Sprintf("stuck: %s seed=%d %s\n\n%s", w.scenario, w.seed, w.describeHang(timeout), shown)
		}
	}
	return ""
}

// A healthy run is seldom caught in a system call, and a run that polls for ever is not always caught asleep. So a run counts as
// blocked if enough of its samples are.
const (
	minBlockedSamples = 2
	minBlockedPercent = 25
)

// addSample records the state of the process at a tick after the deadline, and reports whether the run is stuck.
func (s *stall) addSample(timeout, cpu time.Duration, busyGoroutines int) (stuck bool) {
	s.samples++
	if busyGoroutines == 0 {
		s.blocked++
		return s.blocked >= minBlockedSamples && 100*s.blocked >= minBlockedPercent*s.samples
	}
	// Go does not account CPU time to goroutines, but its scheduler shares it about equally.
	s.sharers = max(s.sharers, busyGoroutines)
	return (cpu-s.startCPU)/time.Duration(s.sharers) >= timeout
}

const (
	maxReportedStackBytes  = 1 << 20
	stackBytesPerGoroutine = 2 << 10
)

func dumpStacks() []byte {
	stacks := make([]byte, maxReportedStackBytes+runtime.NumGoroutine()*stackBytesPerGoroutine)
	return stacks[:runtime.Stack(stacks, true)]
}

// busyGoroutine matches the header of a goroutine that waits for nothing but a CPU or the garbage collector. The newline excludes
// the first goroutine of a dump, which is the watchdog's.
var busyGoroutine = regexp.MustCompile(`\ngoroutine \d+ [^[\n]*\[(running|runnable|preempted|copystack|GC assist).*`)

// ownBubble matches the header of the watchdog's goroutine if that runs under testing/synctest.
var ownBubble = regexp.MustCompile(`^goroutine .*(, synctest bubble \d+)`)

// countBusyGoroutines reads a dump because the counts of runtime/metrics are only approximate, and zero has to be exact.
func countBusyGoroutines(stacks []byte) int {
	// A bubble's clock does not wait for the goroutines outside it, so one of those could seem busy for any number of ticks.
	bubble := ownBubble.FindSubmatch(stacks)
	return collect.Count(busyGoroutine.FindAll(stacks, -1), func(header []byte) bool {
		return bubble == nil || bytes.Contains(header, bubble[1])
	})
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
