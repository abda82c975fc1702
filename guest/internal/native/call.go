//go:build linux && amd64

package native

import (
	"bytes"
	"errors"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
	"github.com/seedbed-sim/seedbed/sim"
)

type (
	// handler performs a system call that package kernel lacks, or answers only for a single process. Its error wraps a unix.Errno or a
	// linux.Errno. An invalid pointer needs no check: the accessors abort the call with EFAULT.
	handler  func(t *thread) (int64, error)
	handlers map[uint64]handler
)

var dispatch = joinHandlers(
	processCalls, groupCalls, waitCalls, execCalls, mapCalls, segmentCalls, semaphoreCalls, futexCalls, signalCalls, timerCalls, probeCalls,
)

func joinHandlers(tables ...handlers) (all [linux.Calls]handler) {
	for number := range uint64(linux.Calls) {
		for _, table := range tables {
			if table[number] != nil {
				all[number] = table[number]
			}
		}
	}
	return all
}

// beginCall performs the system call in the registers. It ends with a result in AX, or with the thread blocked or ended.
func (t *thread) beginCall() {
	r := &t.registers
	t.number = uint64(uint32(r.AX))
	t.args = [...]uint64{r.DI, r.SI, r.DX, r.R10, r.R8, r.R9}
	if entered := t.process.program.command.Entered; entered != nil {
		entered(t.number, &t.args)
	}
	h := (*thread).callKernel
	if t.number < linux.Calls && dispatch[t.number] != nil {
		h = dispatch[t.number]
		t.process.kernel.Compute(kernel.CallCost)
	}
	result := t.runHandler(h)
	if t.blocked != nil {
		t.blockedAt = t.system.machine.Monotonic()
		t.idlePolls = 0
		return
	}
	t.idlePolls++
	if !isIdlePoll(t.number, result) {
		t.idlePolls = 0
	}
	t.finishCall(result)
}

// callKernel passes the call on. A failure is a negative result.
func (t *thread) callKernel() (int64, error) {
	t.loans.begin(t.number, &t.args)
	return t.awaitKernel(t.kernel.Syscall(t.number, &t.args))
}

func (t *thread) awaitKernel(result int64, blocked bool) (int64, error) {
	if blocked {
		t.blocked = t.kernel
	}
	return result, nil
}

// badAddress aborts a call with EFAULT.
type badAddress struct{}

func (t *thread) runHandler(h handler) (result int64) {
	defer func() {
		if reason := recover(); reason == (badAddress{}) {
			result = -int64(unix.EFAULT)
		} else if reason != nil {
			panic(reason)
		}
	}()
	result, err := h(t)
	if err != nil {
		return -int64(errnoOf(err))
	}
	return result
}

func errnoOf(err error) unix.Errno {
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return errno
	}
	if errno, ok := errors.AsType[linux.Errno](err); ok {
		return unix.Errno(errno)
	}
	return unix.EIO
}

// finishCall gives the call its result.
func (t *thread) finishCall(result int64) {
	t.blocked = nil
	result, checksum := t.loans.settle(result)
	t.registers.AX = uint64(result)
	if t.savedMask != nil && result != -int64(unix.EINTR) { // otherwise the handler's frame takes it
		t.mask = *t.savedMask
		t.savedMask = nil
	}
	if result == -int64(unix.EPIPE) && t.raisesSIGPIPE() {
		t.process.sendSignal(t.process.newSignal(unix.SIGPIPE, sentByKill), t)
	}
	s := t.system
	now := s.machine.Monotonic()
	for _, value := range [...]uint64{uint64(t.tid), t.number, uint64(result), uint64(now), t.registers.IP, uint64(checksum)} {
		s.digest = sim.Mix(s.digest ^ value)
	}
	if traced := t.process.program.command.Traced; traced != nil {
		traced(Call{At: now, PID: t.process.pid, TID: t.tid, Number: t.number, Args: t.args, Result: result, Digest: s.digest})
	}
}

func (t *thread) raisesSIGPIPE() bool {
	switch t.number {
	case unix.SYS_SENDTO, unix.SYS_SENDMMSG:
		return t.args[3]&unix.MSG_NOSIGNAL == 0
	case unix.SYS_SENDMSG:
		return t.args[2]&unix.MSG_NOSIGNAL == 0
	case unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITEV2, unix.SYS_SENDFILE, unix.SYS_SPLICE:
		return true
	}
	return false
}

// interruptCall ends the blocked call for a signal handler.
func (t *thread) interruptCall(action stub.SignalAction) {
	const callInstructionBytes = 2
	w, isWait := t.blocked.(*wait)
	result, mayRestart := t.blocked.Interrupt()
	t.finishCall(result)
	if mayRestart && action.Flags&stub.Restart != 0 || isWait && w.alwaysRestarted {
		t.registers.AX = t.number
		t.registers.IP -= callInstructionBytes
	}
}

// blockedCall is a call without a result: a *kernel.Thread, which documents the methods, or a *wait.
type blockedCall interface {
	CanResume() bool
	Deadline() time.Duration
	Resume() (result int64, blocked bool)
	IsInterruptible() bool
	Interrupt() (result int64, mayRestart bool)
	Cancel()
}

// wait is a blocked call of this package.
type wait struct {
	ready  func() bool
	finish handler // gives the result once ready is true or the deadline has passed; it must not block
	cancel func()  // may be nil

	uninterruptible bool
	restartable     bool // under SA_RESTART
	alwaysRestarted bool // the caller never sees EINTR

	thread   *thread
	deadline time.Duration
}

// await blocks the thread, unless the wait is over already.
func (t *thread) await(deadline time.Duration, w wait) (int64, error) {
	w.thread = t
	w.deadline = deadline
	if w.CanResume() {
		return w.finish(t)
	}
	t.blocked = &w
	return 0, nil
}

func (w *wait) CanResume() bool {
	return w.ready() || w.deadline != kernel.Never && w.deadline <= w.thread.system.machine.Monotonic()
}
func (w *wait) Deadline() time.Duration { return w.deadline }
func (w *wait) Resume() (int64, bool)   { return w.thread.runHandler(w.finish), false }
func (w *wait) IsInterruptible() bool   { return !w.uninterruptible }

func (w *wait) Interrupt() (int64, bool) {
	w.Cancel()
	return -int64(unix.EINTR), w.restartable
}

func (w *wait) Cancel() {
	if w.cancel != nil {
		w.cancel()
	}
}

// unsupported fails a variant of the call that Linux would perform, and reports it.
func (t *thread) unsupported(variant string, errno unix.Errno) (int64, error) {
	t.system.machine.ReportUnsupported(linux.CallName(t.number) + "(" + variant + ")")
	return 0, errno
}

// int returns argument i as a C int.
func (t *thread) int(i int) int { return int(int32(t.args[i])) }

// load reads a value from the thread's memory.
func load[T any](t *thread, address uint64) (value T) {
	if !t.process.space.host.Read(address, stub.BytesOf(&value)) {
		panic(badAddress{})
	}
	return value
}

// store writes a value to the thread's memory.
func store[T any](t *thread, address uint64, value T) {
	if !t.process.space.host.Write(address, stub.BytesOf(&value)) {
		panic(badAddress{})
	}
}

// storeUnlessNull is store for an optional result.
func storeUnlessNull[T any](t *thread, address uint64, value T) {
	if address != 0 {
		store(t, address, value)
	}
}

// loadString reads a NUL-terminated string, and reports whether it is shorter than limit. Otherwise it is cut there.
func (t *thread) loadString(address uint64, limit int) (string, bool) {
	const chunkSize = 256 // divides a page, so a chunk is either readable or not
	var text []byte
	for len(text) < limit {
		chunk := load[[chunkSize]byte](t, address&^(chunkSize-1))
		part, _, complete := bytes.Cut(chunk[address%chunkSize:], []byte{0})
		text = append(text, part...)
		address += uint64(len(part))
		if complete {
			break
		}
	}
	return string(text[:min(len(text), limit)]), len(text) < limit
}

// loadDeadline returns the time of Monotonic at which a struct timespec expires, counted from an origin. Null never does.
func (t *thread) loadDeadline(address uint64, origin time.Duration) (time.Duration, error) {
	if address == 0 {
		return kernel.Never, nil
	}
	timeout, err := kernel.DecodeDuration(stub.BytesOf(new(load[unix.Timespec](t, address))), time.Nanosecond)
	if err != nil || timeout == kernel.Never {
		return timeout, err
	}
	return origin + timeout, nil
}

// realtimeOrigin returns the time of Monotonic at which the wall clock read 0. Deadlines do not follow later jumps of that clock.
func (s *System) realtimeOrigin() time.Duration {
	return s.machine.Monotonic() - time.Duration(s.machine.Realtime())
}
