// Package native runs unmodified Linux executables as processes of a simulated machine, on linux/amd64. It implements threads,
// signals, child processes and memory maps; files, sockets and clocks are package kernel's.
//
// # Determinism
//
// Each address space is one single-threaded process of the host (package stub), and a thread is only a set of registers here. One
// thread runs at a time, from one system call to the next, and the seed picks the next one. The host therefore has no race to decide.
// seedbed also chooses every address, and answers the instructions that would reveal the host's CPU (package cpu).
//
// Real time has one use: a thread that makes no call for a while is examined. If it provably spins without changing anything, it
// yields in a state that does not depend on when it was examined. Otherwise it runs on, and in the end the run has no verdict.
package native

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/backtrace"
)

// Limits of one machine. They protect the host, so a program that exceeds one ends with a LimitError.
const (
	MaxProcesses = 256
	MaxThreads   = 2048
	maxZombies   = 4096
)

// Defaults of a Command.
const (
	DefaultMemory      = 4 << 30
	DefaultComputeTime = 20 * time.Second
)

// Command describes a program to start.
type Command struct {
	// Exec has its arguments, environment and streams. Memory and Tasks are ignored.
	kernel.Exec
	// Path is the executable. Without a slash it is looked up in the PATH of Env.
	Path string
	// MemoryLimit bounds the writable memory that each process maps, apart from files, threads' stacks and MAP_NORESERVE.
	MemoryLimit uint64
	// ComputeTime is the CPU time of the host that a thread may use between two system calls.
	ComputeTime time.Duration

	// The following may be nil.
	Crashed func(Crash)                          // any of its processes dies of a fault or aborts
	Entered func(number uint64, args *[6]uint64) // a system call begins
	Traced  func(Call)                           // a system call has its result
	Exiting func()                               // the first process is about to end, for any reason
	// AttachRuntime is called at the first request of a Go program that seedbed has built.
	AttachRuntime func(*kernel.Process) GoRuntime
}

// GoRuntime schedules the goroutines of one process; see package gosched.
type GoRuntime interface {
	Serve(args [6]uint64) (reply uint64, computed bool)
}

// Crash is the death of a process by a signal that indicates a bug.
type Crash struct {
	Signal     int
	SignalName string
	Thread     ThreadState
	// InCrashHandler is set if the latest handler that the thread has entered was one for such a signal.
	InCrashHandler bool
}

// Call is a finished system call.
type Call struct {
	At       time.Duration // on the monotonic clock
	PID, TID int
	Number   uint64
	Args     [6]uint64 // unused ones hold leftovers
	Result   int64
	Digest   uint64 // System.Digest after the call
}

// ThreadState describes a thread, for people.
type ThreadState struct {
	PID, TID int
	Command  string
	// Call is the system call in which it is blocked, or "". Subject describes its descriptor, if it has one.
	Call, Subject string
	Since         time.Duration // when it blocked, on the monotonic clock
	Stopped       bool
	Stack         []backtrace.Frame
}

// LimitError ends a program that exceeds a limit.
type LimitError struct {
	Resource string // "processes", "threads" or "memory"
	Limit    uint64
}

func (e *LimitError) Error() string {
	if e.Resource == "memory" {
		return fmt.Sprintf("it asked for more than %d MiB of memory", e.Limit>>20)
	}
	return fmt.Sprintf("it has more than %d %s", e.Limit, e.Resource)
}

// BusyError ends a program in which a thread exceeds Command.ComputeTime. It depends on the host, and the thread may only be waiting
// for another, so it must not become a verdict.
type BusyError struct {
	After  time.Duration
	Thread ThreadState
}

func (e *BusyError) Error() string {
	where := ""
	const maxFrames = 4
	separator := ", in "
	for _, frame := range e.Thread.Stack[:min(len(e.Thread.Stack), maxFrames)] {
		where += separator + frame.String()
		separator = " ← "
	}
	return fmt.Sprintf("unsupported: thread %d of %s computed for %v without a system call%s; native threads switch only at calls, "+
		"so a loop that waits for another thread must sleep, yield, read the clock or change nothing", e.Thread.TID, e.Thread.Command, e.After, where)
}
