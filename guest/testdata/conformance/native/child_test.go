// Package native is the part of the conformance suite that needs threads, processes and page faults. It runs on a linux/amd64 host
// and as a native program on a node, and both must pass.
package native

import (
	"fmt"
	"math"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

const (
	page      = 4096
	readWrite = unix.PROT_READ | unix.PROT_WRITE
	anyResult = math.MaxInt
)

// step is a system call of a child. By default it must return 0.
type step struct {
	number       uintptr
	args         [6]uintptr
	want, result int
}

func call(number uintptr, args ...uintptr) (s step) {
	s.number = number
	copy(s.args[:], args)
	return s
}

func (s step) returns(result int) step {
	s.want = result
	return s
}

func (s step) fails(errno unix.Errno) step { return s.returns(-int(errno)) }

// perform makes the call in the test's own process, and returns its result or the negated errno.
func (s step) perform() int {
	result, _, errno := unix.Syscall6(s.number, s.args[0], s.args[1], s.args[2], s.args[3], s.args[4], s.args[5])
	if errno != 0 {
		return -int(errno)
	}
	return int(result)
}

var pause = call(unix.SYS_PAUSE)

// script is shared with a child.
type script struct {
	steps           [16]step
	count, finished int32
}

// child is a fork with one thread and without Go's runtime, which only makes system calls.
type child struct {
	t      *testing.T
	pid    int
	reaped bool
	*script
}

func fork(t *testing.T, steps ...step) *child {
	c := &child{t: t, script: share(script{count: int32(len(steps))})}
	copy(c.steps[:len(steps)], steps)
	c.pid = forkAndRun(c.script)
	require.Positive(t, c.pid)
	t.Cleanup(func() {
		if !c.reaped {
			c.kill()
		}
	})
	return c
}

//go:nosplit
//go:norace
func forkAndRun(s *script) int {
	pid, _, _ := syscall.RawSyscall6(unix.SYS_FORK, 0, 0, 0, 0, 0, 0)
	if pid != 0 {
		return int(pid)
	}
	for ; s.finished < s.count; s.finished++ {
		next := &s.steps[s.finished]
		result, _, errno := syscall.RawSyscall6(next.number, next.args[0], next.args[1], next.args[2], next.args[3], next.args[4], next.args[5])
		next.result = int(result)
		if errno != 0 {
			next.result = -int(errno)
		}
	}
	syscall.RawSyscall6(unix.SYS_EXIT_GROUP, 0, 0, 0, 0, 0, 0)
	return 0
}

// wait returns the next change of state, and checks the results so far.
func (c *child) wait(options int) (status unix.WaitStatus) {
	c.t.Helper()
	require.Equal(c.t, c.pid, must(unix.Wait4(c.pid, &status, options, nil)))
	c.reaped = status.Exited() || status.Signaled()
	for i, s := range c.steps[:c.finished] {
		if s.want != anyResult || s.result < 0 {
			assert.Equal(c.t, s.want, s.result, "step %d, system call %d", i, s.number)
		}
	}
	return status
}

func (c *child) finish() {
	c.t.Helper()
	require.Zero(c.t, c.wait(0))
}

func (c *child) signal(signal unix.Signal) *child {
	require.NoError(c.t, unix.Kill(c.pid, signal))
	return c
}

func (c *child) kill() { c.signal(unix.SIGKILL).wait(0) }

// blockedIn waits until the child sleeps in a step.
func (c *child) blockedIn(index int32) *child {
	c.t.Helper()
	await(c.t, func() bool {
		reached := atomic.LoadInt32(&c.finished)
		require.LessOrEqual(c.t, reached, index, "the call has returned %d", c.steps[index].result)
		return reached == index && strings.Contains(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/stat", c.pid)))), ") S ")
	})
	return c
}

func await(t *testing.T, done func() bool) {
	t.Helper()
	for began := time.Now(); !done(); time.Sleep(time.Millisecond) {
		require.Less(t, time.Since(began), time.Minute)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func mapAnonymous(length, protection, sharing int) []byte {
	return must(unix.Mmap(-1, 0, length, protection, sharing|unix.MAP_ANONYMOUS))
}

// share copies a value to memory that never moves, and that later children share.
func share[T any](value T) *T {
	shared := (*T)(unsafe.Pointer(&mapAnonymous(page, readWrite, unix.MAP_SHARED)[0]))
	*shared = value
	return shared
}

func address[T any](p *T) uintptr     { return uintptr(unsafe.Pointer(p)) }
func input[T any](value T) uintptr    { return address(share(value)) }
func timeout(d time.Duration) uintptr { return input(unix.NsecToTimespec(int64(d))) }

func cString(text string) uintptr {
	var b [page]byte
	copy(b[:], text)
	return input(b)
}

func newPipe(t *testing.T) (r, w uintptr) {
	var ends [2]int
	require.NoError(t, unix.Pipe2(ends[:], unix.O_CLOEXEC))
	t.Cleanup(func() { unix.Close(ends[0]); unix.Close(ends[1]) })
	return uintptr(ends[0]), uintptr(ends[1])
}

func readByte(fd uintptr) step  { return call(unix.SYS_READ, fd, input(0), 1).returns(1) }
func writeByte(fd uintptr) step { return call(unix.SYS_WRITE, fd, input(0), 1).returns(1) }

func newFile(t *testing.T, size int64) *os.File {
	f := must(os.Create(t.TempDir() + "/file"))
	t.Cleanup(func() { f.Close() })
	require.NoError(t, f.Truncate(size))
	return f
}
