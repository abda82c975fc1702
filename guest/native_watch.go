package guest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/gosched"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/guest/internal/native/backtrace"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/nativehook"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

// engineOf returns the engine's side of a node's environment.
func engineOf(env sim.Env) nativehook.Env {
	if engine, ok := sim.Outer(env).(nativehook.Env); ok {
		return engine
	}
	return hiddenEngine{}
}

// hiddenEngine stands in if a node is run inside another that wraps its environment. The hash then covers only its steps.
type hiddenEngine struct{}

func (hiddenEngine) MixIntoHash(uint64)     {}
func (hiddenEngine) Observer() sim.Observer { return nil }
func (hiddenEngine) RootSeed() uint64       { return 0 }

// watchRoot returns the kernel.Config.ReadRootFile of a machine that mounts a root, which may be nil.
func watchRoot(env sim.Env, root *Root) func(path string) {
	if observer, ok := engineOf(env).Observer().(nativehook.RootObserver); ok && root != nil {
		return observer.ObserveRoot(env.ID(), root.files)
	}
	return nil
}

// watchCommand has a command report its system calls and crashes to the run.
func (n *node) watchCommand(e *execution, c *native.Command) {
	engine := engineOf(n.machine.Env)
	describeCaller := n.describeNativeCaller
	c.Traced = func(call native.Call) {
		engine.MixIntoHash(call.Digest)
		if observer, ok := engine.Observer().(nativehook.CallObserver); ok {
			observer.ObserveCall(nativehook.Call{
				Node: n.machine.ID(), Thread: call.TID, Name: linux.CallName(call.Number), Result: call.Result, At: call.At, Digest: call.Digest,
			}, describeCaller)
		}
	}
	c.Entered = func(number uint64, args *[6]uint64) {
		if n.hooks != nil {
			reportCall(n.hooks, n.system.Caller(), nativeMemory{n.system}, number, args)
		}
		if e.why != "" && linux.CallName(number) == "exit_group" {
			n.reportChildPanic(e, uint8(args[0]))
		}
	}
	c.Crashed = func(crash native.Crash) { n.reportCrash(e, crash) }
	c.CallSite = n.findNativeCallSite
	c.Exiting = func() {
		if n.hooks != nil && e.sidecar == "" {
			n.hooks.NativeExit()
		}
	}
	c.AttachRuntime = func(k *kernel.Process) native.GoRuntime {
		p := &gosched.Process{Kernel: k, ReadMemory: n.system.ReadCallerMemory, FindSite: n.findNativeSite}
		if k == e.kernel { // a switch names no process
			p.Node = e.options.Preemption
		}
		return p
	}
}

// findNativeSite names a switch point as siteCache does.
func (n *node) findNativeSite(l gosched.Location) *preemptexec.Site {
	op := l.Cause
	if op == "" {
		frames := convertStack(n.system.LocateInCaller(l.Callee))
		called := frames[len(frames)-1]
		op = cmp.Or(statements[called.Function], shortName(called))
	}
	site := newSite(op, convertStack(n.system.LocateInCaller(l.PC))).Site
	site.After = l.After
	return preemptexec.NewSite(site)
}

// WriteCore implements unwind.NativeTarget.
func (n *node) WriteCore(thread int, file string) (unwind.Core, error) {
	return n.system.WriteCore(thread, file)
}

// reportChildPanic is called when a process exits after its program has printed a panic. Ended tells that of the first process.
func (n *node) reportChildPanic(e *execution, exitCode uint8) {
	const panicExitCode = 2
	if p := n.system.Caller(); exitCode == panicExitCode && p != e.kernel {
		e.why = ""
		n.machine.Emit(unwind.Died{Command: p.Name(), PID: p.PID(), Sidecar: e.sidecar})
	}
}

func (n *node) reportCrash(e *execution, crash native.Crash) {
	if n.hooks != nil && crash.Thread.PID == e.kernel.PID() {
		n.hooks.LastThreads(true)
	}
	e.output.flush()
	stack := convertStack(crash.Thread.Stack)
	if crash.InCrashHandler {
		stack = stack.TrimCrashHandler()
	}
	const maxFrames = 100         // as in the traceback of a Go panic
	stack = slices.Compact(stack) // of a recursion
	stack = stack[:min(len(stack), maxFrames)]
	n.machine.Emit(unwind.Died{Command: crash.Thread.Command, PID: crash.Thread.PID, Signal: crash.SignalName, Stack: stack, Sidecar: e.sidecar})
	for _, frame := range stack { // for a crash that is allowed, and so has no finding
		n.machine.Logf("\tat %s", frame)
	}
}

func convertStack(frames []backtrace.Frame) unwind.Stack {
	return collect.Map(frames, func(f backtrace.Frame) unwind.Frame {
		return unwind.Frame{Function: f.Function, File: f.File, Line: f.Line, Module: f.Module, Offset: f.Offset}
	})
}

// Threads implements unwind.NativeTarget.
func (n *node) Threads() []unwind.Goroutine {
	if n.system == nil {
		return nil
	}
	return collect.Map(n.system.Threads(), func(t native.ThreadState) unwind.Goroutine {
		state := cmp.Or(t.Call, unwind.Runnable)
		if t.Stopped {
			state = unwind.Stopped
		}
		return unwind.Goroutine{
			ID: uint64(t.TID), Process: unwind.FormatProcess(t.Command, t.PID), State: state, Object: t.Subject, Stack: convertStack(t.Stack),
		}
	})
}

// RunningThreadStack implements unwind.NativeTarget.
func (n *node) RunningThreadStack() unwind.Stack {
	if n.system == nil || n.system.Caller() == nil {
		return nil
	}
	if caller, _ := n.machine.Caller(); caller != n.system.Caller() && n.process != nil {
		return nil // a WebAssembly program has run since
	}
	return convertStack(n.system.DescribeCaller().Stack)
}

// shortStackFrames is enough to get past a program's wrappers of system calls.
const shortStackFrames = 3

func (n *node) describeNativeCaller() string {
	if n.system.Caller() == nil {
		return "which has ended"
	}
	thread := n.system.DescribeCaller()
	stack := convertStack(thread.Stack)
	if own := stack.Own(); len(own) > 0 {
		stack = own
	}
	return fmt.Sprintf("in %s at %s", thread.Command, stack[:min(len(stack), shortStackFrames)])
}

// findNativeCallSite is findCallSite for a native program, whose binary may have names of functions but no lines.
func (n *node) findNativeCallSite() string {
	own := n.RunningThreadStack().Own()
	if len(own) > 0 && own[0].IsGo() {
		return formatCallSite(own)
	}
	return strings.Join(collect.Map(own[:min(len(own), shortStackFrames)], unwind.Frame.Site), " ← ")
}

// nativeMemory is the callerMemory of a native thread.
type nativeMemory struct{ system *native.System }

func (m nativeMemory) readText(address, length uint64) string {
	const maxBytes = 64 << 10
	text := make([]byte, min(length, maxBytes))
	if !m.system.ReadCallerMemory(address, text) {
		return ""
	}
	return string(text)
}

// readPath reads to the end of a page first, since the next one may be unmapped. No path is longer than a page.
func (m nativeMemory) readPath(address uint64) string {
	const pageBytes = 4096
	rest := pageBytes - address%pageBytes
	path, _, _ := strings.Cut(m.readText(address, rest)+m.readText(address+rest, pageBytes), "\x00")
	return path
}

// ChooseProcess returns the pid of a live native process, or 0 if there is none, and whether it is the first of the node's program.
// Ranks count from 1 for the oldest, and wrap around. Rank 0 is the process that causes the current event, or else the youngest.
func (n *node) ChooseProcess(rank int) (pid int, isFirst bool) {
	if n.system == nil {
		return 0, false
	}
	pids := n.system.ProcessIDs()
	caller, inEvent := n.machine.Caller()
	switch {
	case len(pids) == 0:
		return 0, false
	case rank > 0:
		pid = pids[(rank-1)%len(pids)]
	case inEvent && caller != nil && slices.Contains(pids, caller.PID()):
		pid = caller.PID()
	default:
		pid = pids[len(pids)-1]
	}
	return pid, n.running != nil && n.running.kernel != nil && pid == n.running.kernel.PID()
}

// KillProcess dooms a process that ChooseProcess has returned. It returns a handler for World.Do, which wakes the machine.
func (n *node) KillProcess(pid int) func(env sim.Env) {
	died := unwind.Died{Command: n.system.Kill(pid), PID: pid, Signal: "SIGKILL", Injected: true}
	n.machine.MarkSignalled()
	return func(env sim.Env) {
		env.Emit(died)
		Notify(env, 0)
	}
}
