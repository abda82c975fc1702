// Package shortage reports that the host lacks memory, address space, descriptors or disk space. It knows nothing of the limits of
// simulated machines, which are the same on every host and may therefore decide a verdict. A shortage must never do so.
package shortage

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
)

// Resource is something that the host can run out of.
type Resource struct{ name, remedy string }

// The resources.
var (
	AddressSpace = Resource{"address space", "each program reserves 1 GiB for its code and 1 GiB on each node, " +
		"so raise ulimit -v and -d, or run fewer seeds at once"}
	Memory      = Resource{"memory", "provide more, run fewer seeds at once, or lower the programs' limits"}
	Descriptors = Resource{"file descriptors", "raise ulimit -n"}
	Threads     = Resource{"processes or threads", "raise ulimit -u"}
	DiskSpace   = Resource{"disk space", "free some, or move SEEDBED_CACHE, GOCACHE or TMPDIR to another disk"}
)

// Error is a shortage.
type Error struct {
	Resource Resource
	Cause    error
}

func (e *Error) Error() string {
	return fmt.Sprintf("the host is out of %s (%v); %s", e.Resource.name, e.Cause, e.Resource.remedy)
}

func (e *Error) Unwrap() error { return e.Cause }

var errnos = []struct {
	errno    syscall.Errno
	resource Resource
}{
	{syscall.ENOMEM, Memory},
	{syscall.EMFILE, Descriptors},
	{syscall.ENFILE, Descriptors},
	{syscall.EAGAIN, Threads},
	{syscall.ENOSPC, DiskSpace},
	{syscall.EDQUOT, DiskSpace},
	{syscall.EFBIG, DiskSpace},
}

// Find returns the shortage that caused err, or nil.
func Find(err error) error {
	if found, ok := errors.AsType[*Error](err); ok {
		return found
	}
	for _, e := range errnos {
		if errors.Is(err, e.errno) {
			return &Error{e.resource, err}
		}
	}
	return nil
}

// outOfMemory matches the last words of the Go runtime, and the go command's for a compiler that the kernel has killed.
var outOfMemory = regexp.MustCompile(`^fatal error: .*(out of memory|cannot allocate memory|failed to reserve)|: signal: killed$`)

// FindInOutput returns the shortage that the go command reports in its diagnostics, or nil. Its exit code does not distinguish
// one from a compile error.
func FindInOutput(output string) error {
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		switch {
		case outOfMemory.MatchString(line):
			return &Error{Memory, fmt.Errorf("go: %s", line)}
		case strings.HasPrefix(line, "runtime: failed to create new OS thread"):
			return &Error{Threads, fmt.Errorf("go: %s", line)}
		}
		for _, e := range errnos {
			if strings.HasSuffix(strings.TrimSuffix(line, ")"), ": "+e.errno.Error()) {
				return &Error{e.resource, errors.New(line)}
			}
		}
	}
	return nil
}

const exitCode = 2

// ChildExitCode is EX_TEMPFAIL of sysexits.h. It lets a parent tell a shortage from a crash of the Go runtime, whose code is also 2.
const ChildExitCode = 75

// ReportToParent has Exit use ChildExitCode, and leave the program's name for the parent to print.
func ReportToParent() { isChild.Store(true) }

var (
	exiting sync.Once
	isChild atomic.Bool
	cleanup atomic.Pointer[func()]
)

// Exit prints a shortage that has occurred during a run, and ends the process with code 2.
//
// Returning it would be unsound. Shrinking, verifying and explaining all draw conclusions from reruns that end differently, so a
// single caller that ignored the error would make a verdict of it. The Go runtime is about to die of the same shortage anyway.
func Exit(err error) {
	exiting.Do(func() { // other workers block here, so there is one message
		if f := cleanup.Load(); f != nil {
			(*f)()
		}
		if isChild.Load() {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(ChildExitCode)
		}
		fmt.Fprintln(os.Stderr, "seedbed:", err)
		os.Exit(exitCode)
	})
}

// BeforeExit has Exit call f, until cancel is called. It replaces any earlier function.
func BeforeExit(f func()) (cancel func()) {
	cleanup.Store(&f)
	return func() { cleanup.CompareAndSwap(&f, nil) }
}
