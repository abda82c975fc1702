package guest

import (
	"cmp"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/internal/host/pulse"
)

// Nothing can interrupt machine code here. Instead every loop counts a global down, and calls the host when it reaches 0. The count is
// the same on every host, so it measures computing deterministically: it is charged to the program's clock, and ends time slices.
const (
	iterationsPerHostCall = 50_000 // of all loops together
	turnCost              = time.Nanosecond
	callTurns             = 100 // what a call of the host counts for, against Options.Busy

	// Go's time slice is 10 ms. But on a real machine other goroutines run in parallel, and do not wait so long.
	longestSlice = 500 * time.Microsecond

	defaultBusy = 2000 // million turns while some goroutine is runnable
	// Goroutines that wake each other over loopback are all blocked now and then, but the machine is never idle.
	neverIdleFactor = 10
	// dumpTurns is how long a program that cannot end gets to print its goroutines.
	dumpTurns  = 100_000_000
	pulseTurns = 20_000_000
)

// Offsets in the runtime's variable host.
const (
	runningOffset = 8 * iota
	preemptFieldOffset
	_ // the offset of g.sched
	pollDueOffset
	dumpDueOffset
	resumedOffset
)

// The runtime's stack guard, and its value that makes the next function call enter the scheduler.
const (
	stackGuardOffset = 16
	stackPreempt     = 0x7fff0000
)

const attachCall = "attach"

// scheduler does for a process what sysmon does for a Go program on Linux.
type scheduler struct {
	shared   uint32        // the address of the runtime's variable host
	counted  uint32        // the loop counter's value when it was last read
	sliceEnd time.Duration // in CPU time
	skipped  time.Duration // by which polling loops have sped up the clock
	isIdle   bool          // the runtime waits in poll, with nothing to run

	turns    int64  // so far
	blocked  int64  // turns when all goroutines were last blocked
	idled    int64  // turns when the machine was last idle
	pulsed   int64  // turns at the last sign of life for the watchdog
	doomed   int64  // turns when the program was told to print its goroutines; 0 if it was not
	culprit  uint32 // the goroutine that was running then
	dumped   bool   // the runtime has stopped it, and has printed all goroutines
	readings int    // of a clock, since all goroutines were last blocked
}

func attachScheduler(c call) uint32 {
	c.shared = c.uint32Arg(0)
	return 0
}

func resetLoopCounter(c call) uint32 {
	c.counted = iterationsPerHostCall
	c.instance.counter.Set(iterationsPerHostCall)
	if c.turns-max(c.pulsed, c.idled) > pulseTurns {
		c.pulsed = c.turns
		pulse.Beat()
	}
	return 0
}

// accountForWork charges the computing since the previous call of the host, and lets time pass accordingly.
func (g *process) accountForWork() {
	left := uint32(g.instance.counter.Get())
	turns := g.counted - left
	g.counted = left
	g.turns += int64(turns) + callTurns
	if g.kernel != nil {
		g.maybeEnd()
		g.kernel.Compute(time.Duration(turns) * turnCost)
		if g.tests != nil && !g.tests.Exited {
			g.speedUpPolling()
		}
		g.kernel.CatchUp()
		if cpu := g.kernel.CPUTime(); cpu >= g.sliceEnd {
			g.sliceEnd = cpu + time.Duration(g.kernel.Rand().Uint64()%uint64(longestSlice))
			g.memory.write32(g.shared+pollDueOffset, 1)
			g.preemptGoroutine()
		}
	}
	if limit := int64(cmp.Or(g.options.Busy, defaultBusy)) * 1_000_000; g.turns-g.blocked > limit || g.turns-g.idled > neverIdleFactor*limit {
		g.stopEndless()
	}
}

func (g *process) speedUpPolling() {
	if extra := g.tests.Polling.Advance(g.turns, *g.preemptor.pointsLeft == 0); extra > 0 {
		before := g.kernel.Monotonic()
		g.kernel.Compute(time.Duration(extra) * turnCost)
		g.skipped += g.kernel.Monotonic() - before
	}
}

// preemptGoroutine has the running goroutine yield at its next call or loop. It returns the goroutine, or 0 if the scheduler is running.
func (g *process) preemptGoroutine() uint32 {
	running := g.memory.read32(g.memory.read32(g.shared + runningOffset))
	if running != 0 {
		g.memory[running+g.memory.read32(g.shared+preemptFieldOffset)] = 1
		g.memory.write64(running+stackGuardOffset, stackPreempt)
	}
	return running
}

// endless says what is wrong with a program, before where it is.
const endless = "it computes without a pause, in "

var errEndless = &exhausted{"calls", endless, endlessSymptom}

// stopEndless ends a program that will not wait again. If its runtime can still be reached, that prints all goroutines first.
func (g *process) stopEndless() {
	switch {
	case g.kernel == nil || g.doomed != 0 && g.turns > g.doomed+dumpTurns:
		panic(errEndless)
	case g.doomed == 0:
		if g.culprit = g.preemptGoroutine(); g.culprit != 0 {
			g.doomed = g.turns
			g.memory.write32(g.shared+dumpDueOffset, 1)
		}
	}
}

// explainExit returns the reason why the runtime exits.
func (g *process) explainExit(exit *kernel.Exit) error {
	if g.doomed == 0 {
		return exit
	}
	g.dumped = true
	return errEndless
}
