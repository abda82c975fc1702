package unwind

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// NativeTarget is a node that may run native programs. Its methods may be called whenever Target.Suspend may.
type NativeTarget interface {
	// Threads returns the threads of all native processes, oldest first.
	Threads() []Goroutine
	// RunningThreadStack returns nil unless a native thread made the latest system call.
	RunningThreadStack() Stack
	// WriteCore dumps the process of one of Threads.
	WriteCore(thread int, file string) (Core, error)
}

// Core describes a core file. Its paths are the host's.
type Core struct {
	File       string `json:"file"`
	Process    string `json:"process"`
	Executable string `json:"executable"`
	Root       string `json:"root,omitempty"` // has the libraries, unless they are the host's own
}

// Stopped is the state of a thread whose process has received SIGSTOP.
const Stopped = "stopped"

// signalFrame is the function of the frame between a signal handler and the code that it has interrupted.
const signalFrame = "<signal handler called>"

// IsGo reports whether the Go toolchain has compiled the frame's code.
func (f Frame) IsGo() bool { return path.Ext(f.File) == ".go" || path.Ext(f.File) == ".s" }

// runtimeLibraries and runtimeFunctions are prefixes that identify the standard libraries of C, C++ and Rust.
var (
	runtimeLibraries = strings.Fields("libc.so libc-2. libpthread ld-linux ld-musl libstdc++ libc++ libgcc_s")
	runtimeFunctions = strings.Fields("std:: core:: alloc:: <std:: <core:: <alloc:: __libc_ __pthread_kill __assert_fail")
)

func (f Frame) isNativeRuntime() bool {
	hasPrefix := func(name string, prefixes []string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	}
	return hasPrefix(path.Base(f.Module), runtimeLibraries) || hasPrefix(f.Function, runtimeFunctions) ||
		slices.Contains([]string{"_start", "abort", "raise", signalFrame}, f.Function)
}

// Site is the shortest text that tells a reader where the frame is: its position if the line is known, and otherwise its function.
func (f Frame) Site() string {
	if f.File == "" && f.Function != "" {
		return f.Function
	}
	return f.Position()
}

// TrimCrashHandler removes the frames of a signal handler. Servers such as Redis print a report in one, and then raise the signal again.
func (s Stack) TrimCrashHandler() Stack {
	i := slices.IndexFunc(s, func(f Frame) bool { return f.Function == signalFrame })
	if i+1 == len(s) {
		return s
	}
	return s[i+1:]
}

// Died is the fact that a native process has ended abnormally. The other processes of its program may continue.
type Died struct {
	Command string `json:"command"`
	PID     int    `json:"pid"`
	// Signal is a name such as "SIGSEGV". It is empty for a child process that exits after a Go panic.
	Signal   string `json:"signal,omitempty"`
	Injected bool   `json:"injected,omitempty"` // a fault has killed it
	Stack    Stack  `json:"stack,omitempty"`    // of the thread that caused the signal
	Sidecar  string // the name of the sidecar in which it crashed, or ""
}

func (d Died) String() string {
	process := FormatProcess(d.Command, d.PID)
	switch {
	case d.Injected:
		return process + " is killed"
	case d.Signal == "":
		return process + " panics"
	}
	return process + " dies of " + d.Signal
}

// FormatProcess names a native process.
func FormatProcess(command string, pid int) string { return fmt.Sprintf("%s (pid %d)", command, pid) }
