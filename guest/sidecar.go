package guest

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/sim"
)

// Sidecar is a native program that shares the disk and the network of a node. It starts with the node's program, and again a second
// after each exit. Signals to the node do not reach it.
type Sidecar struct {
	Name    string // precedes its lines in the log
	Program *Program
	// Options has its Args, Env, User, Memory, Line, Assert and AssertOpened. The others are the node's.
	Options Options
	Timeout time.Duration // after which each start is killed; 0 for none

	// These may be nil.
	Started func(env sim.Env)
	Ended   func(env sim.Env, end Ended)
	Done    func() bool // reports that it need not start again
}

const sidecarRestartDelay = time.Second

// sidecarState is a Sidecar on a machine.
type sidecarState struct {
	Sidecar
	execution *execution
	running   *native.Program // nil between two starts
	due       time.Duration   // of the next start or, while it runs, of its timeout: a time of Elapsed, or kernel.Never
}

func (s *sidecarState) runsSame(other Sidecar) bool {
	a, b := &s.Options, &other.Options
	return s.Name == other.Name && s.Program == other.Program && a.User == b.User && slices.Equal(a.Args, b.Args) && slices.Equal(a.Env, b.Env)
}

// prepareMachine gives the machine the root and the sidecars of the next start. If an upgrade changes either, all sidecars are
// replaced, as with a new pod on the same volume.
func (n *node) prepareMachine(o *Options) {
	if o.Root == n.root && slices.EqualFunc(n.sidecars, o.Sidecars, (*sidecarState).runsSame) {
		return
	}
	n.stopSidecars()
	if o.Root != n.root {
		n.root = o.Root
		n.machine.ReplaceRoot(o.describeMachine().Root, watchRoot(n.machine.Env, o.Root))
	}
	for _, s := range o.Sidecars {
		s.Options.Name = o.Name
		s.Options.Root = o.Root
		s.Options.Limits = o.Limits
		n.sidecars = append(n.sidecars, &sidecarState{Sidecar: s})
	}
	if len(n.sidecars) > 0 {
		n.openSystem()
		n.machine.SetScheduler(sidecarSupervisor{n})
	}
}

// stopSidecars kills all sidecars, and forgets them.
func (n *node) stopSidecars() {
	stopped := n.sidecars
	n.sidecars = nil
	for _, s := range stopped {
		if s.running == nil {
			continue
		}
		if s.running.End() == nil {
			n.system.Kill(s.running.Process().PID())
		}
		n.machine.RunUntil(func() bool { return s.running.End() != nil })
		n.reapSidecar(s)
	}
}

// sidecarSupervisor is the scheduler of a machine with sidecars. The node's own coroutine may be inside a WebAssembly program, so they are
// started and reaped between the turns of native threads.
type sidecarSupervisor struct{ *node }

// RunTurn implements kernel.Scheduler.
func (n sidecarSupervisor) RunTurn() (ran bool, wake time.Duration) {
	for _, s := range n.sidecars {
		switch {
		case s.due > n.machine.Elapsed():
		case s.running == nil:
			n.startSidecar(s)
		default:
			n.killOverdueSidecar(s)
		}
	}
	ran, wake = n.system.RunTurn()
	n.checkRoot()
	for _, s := range n.sidecars {
		if s.running != nil {
			n.reapSidecar(s)
		}
		wake = min(wake, s.due)
	}
	return ran, wake
}

func (n *node) killOverdueSidecar(s *sidecarState) {
	s.due = kernel.Never
	if s.running.End() == nil {
		n.machine.Logf("[%s] *** the sidecar times out after %v", s.Name, s.Timeout)
		n.system.Kill(s.running.Process().PID())
	}
}

func (n *node) startSidecar(s *sidecarState) {
	s.due = kernel.Never
	if s.Done != nil && s.Done() {
		return
	}
	if s.Timeout > 0 {
		s.due = n.machine.Elapsed() + s.Timeout
	}
	if s.Started != nil {
		s.Started(n.machine.Env)
	}
	n.machine.Logf("[%s] *** the sidecar starts", s.Name)
	s.execution = &execution{options: &s.Options, program: s.Program, printedInRun: n.printed, sidecar: s.Name}
	var err error
	s.running, err = n.startCommand(s.execution, nil)
	if err != nil {
		n.recordSidecarExit(s, Ended{Code: cannotExecute, Why: err.Error()})
	}
}

// reapSidecar is called after each turn of a running sidecar.
func (n *node) reapSidecar(s *sidecarState) {
	e := s.execution
	e.finishTurn()
	if reason := s.running.End(); reason != nil {
		e.output.flush()
		n.recordSidecarExit(s, e.describeNativeExit(reason).Ended)
	}
}

func (n *node) recordSidecarExit(s *sidecarState, end Ended) {
	s.running = nil
	s.due = n.machine.Elapsed() + sidecarRestartDelay
	if end.Exhausted != "" || n.options.Again < 0 && n.machine.HasFailedSync() {
		s.due = kernel.Never
	}
	n.machine.Logf("[%s] *** the sidecar exits with code %d", s.Name, end.Code)
	if s.Ended != nil {
		s.Ended(n.machine.Env, end)
	}
}
