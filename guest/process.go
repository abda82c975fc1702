package guest

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/intrinsic"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/testwatch"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

// process is the execution of a WebAssembly program: an instance, joined to a process of the kernel.
type process struct {
	*execution
	instance *instance
	memory   view
	hooks    *unwind.Hooks // nil unless a replay is inspected
	scheduler
	preemptor *preemptor         // nil without Options.Preemption and tests
	tests     *testwatch.Watcher // nil unless package suite runs it

	intrinsicCall intrinsic.Call // here, so that it is not allocated

	clockOffset time.Duration // from the kernel's monotonic clock to the runtime's
	earlySeed   uint64        // of its randomness while a snapshot is made

	trapPC uint64 // see unwind.Process

	exited  bool // its memory may belong to another process
	starved bool // more memory was asked for than there is
}

// runProgram runs the program on a machine until it exits; start counts earlier starts. console may be nil.
func (g *process) runProgram(m *kernel.Machine, name string, start int, console Console) ending {
	if _, err := m.LookUpUser(g.options.User); err != nil {
		return ending{Ended: Ended{Code: cannotExecute, Why: err.Error()}}
	}
	defer g.releaseInstance()
	g.env = g.options.completeEnv(m)
	s := g.program.snapshot(g.options, g.env, name, start)
	if s.end != nil {
		return *s.end
	}
	if err := g.loadInstance(s); err != nil {
		return g.describeExit(err)
	}
	exec := g.connectStreams(m, console)
	exec.Memory = addressSpace{g}
	exec.CallSite = g.findCallSite
	g.kernel = m.Start(exec)
	defer g.kernel.Close()
	defer g.reportExit()
	g.shared, g.clockOffset = s.attached, s.clock-g.kernel.Monotonic()
	g.setGate(0)
	g.startPreemption()
	running := g // nil once its instance may belong to another process
	defer func() { running = nil }()
	sim.OnReseed(m.Env, func() {
		if running != nil {
			running.reseedRuntime()
		}
	})
	err := g.instance.executor.run(g, resumePoint)
	g.maybeEnd()
	g.reportAssertOpens()
	g.output.flush()
	end := g.describeExit(err)
	if g.locateTrap(err) {
		g.printTraceback(firstLine(err.Error()))
	}
	return end
}

func (g *process) releaseInstance() {
	if g.program.recordCoverage != nil && g.memory != nil {
		g.program.recordCoverage(g.memory)
	}
	if g.instance != nil {
		g.program.pool.put(g.instance)
	}
}

// ending is Ended with the part that must enter neither hashes nor traces.
type ending struct {
	Ended
	symptom string // replaces Why in signatures; empty if Why quotes the program or a WebAssembly trap
}

// describeExit says what the end of a program was.
func (g *process) describeExit(err error) ending {
	if overflow, ok := errors.AsType[*kernel.Overflow](err); ok {
		err = g.options.Limits.describeOverflow(overflow)
	}
	var exit *kernel.Exit
	var used *exhausted
	switch {
	case errors.Is(err, errEndless):
		return errEndless.describeKill(g.describeEndless(err))
	case errors.As(err, &used):
		return used.describeKill("")
	case errors.As(err, &exit) && (exit.Signal != 0 || !g.starved):
		return g.describeStatus(exit)
	case g.starved:
		why := fmt.Sprintf("it asked for more than %d MiB of memory", g.memoryLimit()>>20)
		return ending{Ended{Code: 2, Why: g.describeStackOverflow() + why, Exhausted: "memory"}, memorySymptom}
	}
	return ending{Ended: Ended{Code: 2, Why: cmp.Or(g.why, firstLine(fmt.Sprint(err)))}} // Go aborts after it has printed why
}

func (e *execution) describeStatus(exit *kernel.Exit) ending {
	switch {
	case exit.Signal != 0:
		return ending{Ended{Code: exit.Code, Why: exit.Error()}, signalSymptom}
	case exit.Code == 0:
		return ending{}
	}
	return ending{Ended: Ended{Code: exit.Code, Why: e.why}}
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

func (g *process) memoryLimit() int64 { return min(cmp.Or(g.options.Memory, MostMemory), MostMemory) }

// exhausted ends a program that uses something up.
type exhausted struct{ what, text, symptom string }

func (e *exhausted) Error() string { return e.text }

func (e *exhausted) describeKill(stack string) ending {
	const killed = 137
	return ending{Ended{Code: killed, Why: e.text + stack, Exhausted: e.what}, e.symptom + stack}
}

// maybeEnd ends a program whose node has crashed while it ran: nothing that it does counts any more.
func (g *process) maybeEnd() {
	if g.kernel.Over() {
		g.kernel.Sleep(0)
	}
}
