package kernel

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// Thread makes system calls for a process, one at a time. Its registers and its scheduling are the back end's.
type Thread struct {
	process *Process
	// memory is the thread's access to the address space. Its slices must stay valid until the call has a result.
	memory Memory
	// call is the latest call. The thread is in process.blocked exactly while that has no result.
	call call
	// tag is the back end's name for the caller of Process.Syscall.
	tag uint64

	id  int           // 0 unless the thread is in process.threads
	cpu time.Duration // its share of the process's CPU time
}

// NewThread returns a thread that is in no call.
func (p *Process) NewThread(memory Memory) *Thread { return &Thread{process: p, memory: memory} }

// SetID gives the thread a CPU-time clock of its own, until Close. Without an ID it stands for the whole process.
func (t *Thread) SetID(id int) {
	if t.id == 0 {
		t.process.threads = append(t.process.threads, t)
	}
	t.id = id
}

// Close cancels the call of a thread that has ended, and frees its ID.
func (t *Thread) Close() {
	t.Cancel()
	t.id = 0
	t.process.threads = slices.DeleteFunc(t.process.threads, func(other *Thread) bool { return other == t })
}

func (t *Thread) cpuTime() time.Duration {
	if t.id == 0 {
		return t.process.cpu
	}
	return t.cpu
}

// Syscall performs a system call. The result is a negated errno on failure. If the call blocks, Resume or Interrupt has the result.
func (t *Thread) Syscall(number uint64, args *[6]uint64) (result int64, blocked bool) {
	h := failAsUnknown
	if number < linux.Calls && dispatch[number] != nil {
		h = dispatch[number]
	}
	return t.beginCall(h, number, args)
}

func (t *Thread) beginCall(h handler, number uint64, args *[6]uint64) (result int64, blocked bool) {
	p := t.process
	p.current = p
	p.maybeDie() // KillAtEvent takes effect here
	p.enforceFileLimits()
	t.call = call{Process: p, thread: t, memory: t.memory, number: number, args: *args}
	p.charge(CallCost)
	t.cpu += p.cpu - p.attributed
	p.attributed = p.cpu
	result, blocked = t.call.runHandler(h)
	if blocked {
		p.blocked = append(p.blocked, t)
	}
	return result, blocked
}

// CanResume reports whether the condition or the deadline of the blocked call is met.
func (t *Thread) CanResume() bool { return t.call.canResume() }

// Deadline returns the time of Monotonic at which the blocked call times out, or Never.
func (t *Thread) Deadline() time.Duration { return t.call.deadline }

// Resume continues a call for which CanResume is true. It may block again.
func (t *Thread) Resume() (result int64, blocked bool) {
	t.process.current = t.process
	result, blocked = t.call.runHandler(t.call.finish)
	if !blocked {
		t.unblock()
	}
	return result, blocked
}

func (t *Thread) unblock() {
	p := t.process
	if i := slices.Index(p.blocked, t); i >= 0 {
		p.blocked = slices.Delete(p.blocked, i, i+1)
	}
}

// interruption is the effect of a signal handler on a blocked call; signal(7) lists them.
type interruption uint8

const (
	uninterruptible interruption = iota // the handler waits, as for disk I/O
	neverRestarted                      // EINTR, whatever SA_RESTART says, as for poll
	restartable                         // EINTR or a restart; the call has had no effect
	finishedEarly                       // the call returns its progress so far, and is restartable if there is none
)

// IsInterruptible reports whether a signal handler may end the blocked call.
func (t *Thread) IsInterruptible() bool { return t.call.onSignal != uninterruptible }

// Interrupt ends an interruptible call for a signal handler. The result is -EINTR, unless the call has made progress. mayRestart
// says whether SA_RESTART applies.
func (t *Thread) Interrupt() (result int64, mayRestart bool) {
	c := &t.call
	defer t.Cancel()
	if c.onSignal != finishedEarly {
		return t.interruptWait()
	}
	// A signal ends a transfer exactly as the socket's timeout does, except for the error.
	hadTimeout := c.deadline != Never
	c.deadline = 0
	result, blocked := t.Resume()
	errno := linux.Errno(max(-result, 0))
	if blocked || errno == linux.EAGAIN || errno == linux.EINPROGRESS || errno == linux.EALREADY {
		return -int64(linux.EINTR), !hadTimeout
	}
	return result, false
}

// interruptWait is Interrupt for a call that transfers no data. As on Linux, a condition that already holds wins over the signal.
func (t *Thread) interruptWait() (result int64, mayRestart bool) {
	c := &t.call
	if c.canResume() {
		result, blocked := t.Resume()
		if !blocked {
			return result, false
		}
	}
	if c.afterSignal != nil {
		result, _ = c.runHandler(c.afterSignal)
	}
	return cmp.Or(result, -int64(linux.EINTR)), c.onSignal == restartable
}

// Cancel abandons the blocked call, if there is one. A sync that it has started still completes.
func (t *Thread) Cancel() {
	if held := t.call.held; held != nil {
		t.call.held = nil
		release(held)
	}
	t.unblock()
}

// Syscall performs a call on an idle thread, for a back end whose runtime multiplexes its own tasks, as Go's does with goroutines. If
// the call blocks, Resume reports its result under the tag.
func (p *Process) Syscall(tag, number uint64, args *[6]uint64) (result int64, blocked bool) {
	if p.idleThread == nil {
		p.idleThread = p.NewThread(p.memory)
	}
	p.idleThread.tag = tag
	result, blocked = p.idleThread.Syscall(number, args)
	if blocked {
		p.idleThread = nil
	}
	return result, blocked
}

// Resume finishes the blocked calls that can go on, oldest first, and reports the result of each.
func (p *Process) Resume(report func(tag uint64, result int64)) {
	for i := 0; i < len(p.blocked); i++ {
		t := p.blocked[i]
		if !t.CanResume() {
			continue
		}
		result, blocked := t.Resume()
		if !blocked {
			report(t.tag, result)
			p.idleThread = t
			i = -1 // it may have released an earlier one
		}
	}
}

// call is a system call in progress.
type call struct {
	*Process
	thread *Thread
	memory Memory // the thread's
	number uint64
	args   [6]uint64
	used   *description // the latest file whose uses it has counted; nil once it has blocked

	// While it is blocked:
	ready       func() bool   // evaluated at every poll, outside runHandler, so it must not ask for memory
	deadline    time.Duration // a time of Monotonic, or Never
	finish      handler
	onSignal    interruption
	afterSignal handler      // stores the remaining time of an interrupted call; may be nil
	held        file         // has a reference until finish returns or the call is cancelled; may be nil
	timedOut    bool         // the file's timeout has expired, so the call must not block again
	awaitedLock *lockRequest // for the detection of deadlocks; may be nil
}

type (
	handler  func(c *call) (int64, error)
	handlers map[string]handler // by the name of the system call
)

var dispatch [linux.Calls]handler

func init() {
	tables := []handlers{descriptorCalls, pollCalls, processCalls, signalCalls, clockCalls, timerCalls, fileCalls, socketCalls}
	for number := range dispatch {
		for _, table := range tables {
			if name := linux.CallName(uint64(number)); table[name] != nil {
				dispatch[number] = withKillPoint(name, table[name])
			}
		}
	}
}

func failAsUnknown(c *call) (int64, error) { return c.unsupported("", linux.ENOSYS) }

// badAddress aborts a call with EFAULT.
type badAddress struct{}

// runHandler runs a handler, and converts its error or invalid access to a negated errno. Other panics, such as Exit,
// pass.
func (c *call) runHandler(h handler) (result int64, blocked bool) {
	returned := false
	defer func() {
		if returned {
			return
		}
		r := recover()
		if r == (badAddress{}) {
			result = -int64(linux.EFAULT)
		} else if r != nil {
			panic(r)
		}
	}()
	result, err := h(c)
	returned = true
	if err == errBlocked { //nolint:errorlint // never wrapped
		c.used = nil
		return 0, true
	}
	if errno := errnoOf(err); errno != 0 {
		c.dropRefusedDevice()
		return -int64(errno), false
	}
	return result, false
}

// errnoOf returns the number of a handler's error. The end of a file is no error.
func errnoOf(err error) linux.Errno {
	switch err := err.(type) { //nolint:errorlint // errors of system calls are never wrapped, and this is a hot path
	case nil:
		return 0
	case linux.Errno:
		return err
	}
	if err == io.EOF { //nolint:errorlint // likewise
		return 0
	}
	return linux.EIO
}

var errBlocked = errors.New("the call is blocked")

// await suspends the calling thread until ready is true, and then lets finish give the result. finish may call await again.
func (c *call) await(onSignal interruption, ready func() bool, finish handler) (int64, error) {
	return c.awaitUntil(Never, onSignal, ready, finish)
}

// awaitUntil is await with a deadline, a time of Monotonic, after which finish is called in any case.
func (c *call) awaitUntil(deadline time.Duration, onSignal interruption, ready func() bool, finish handler) (int64, error) {
	c.ready = ready
	c.deadline = deadline
	c.onSignal = onSignal
	c.finish = finish
	if c.canResume() {
		return finish(c)
	}
	return 0, errBlocked
}

// hold keeps a file open while the call is blocked, and returns the handler to wait with in place of finish.
func (c *call) hold(f file, finish handler) handler {
	retain(f)
	c.held = f
	return func(c *call) (int64, error) {
		defer release(f)
		c.held = nil
		return finish(c)
	}
}

func (c *call) canResume() bool { return c.deadline <= c.Monotonic() || c.ready() }

// unsupported fails a call that Linux would perform, and reports it. variant, such as an option's name, may be empty.
func (c *call) unsupported(variant string, err linux.Errno) (int64, error) {
	name := linux.CallName(c.number)
	if variant != "" {
		name += "(" + variant + ")"
	}
	c.ReportUnsupported(name)
	return 0, err
}

// int32 and int64 return argument i as a signed number.
func (c *call) int32(i int) int32 { return int32(c.args[i]) }
func (c *call) int64(i int) int64 { return int64(c.args[i]) }

// bytesAt returns memory of the process. Stores to the slice arrive there at the latest when the call has its result.
func (c *call) bytesAt(address, length uint64) []byte {
	if length == 0 {
		return nil
	}
	b, ok := c.memory.Bytes(address, length)
	if !ok || address < linux.PageSize {
		panic(badAddress{})
	}
	return b
}

// bytes returns the memory to which argument i points.
func (c *call) bytes(i int, length uint64) []byte { return c.bytesAt(c.args[i], length) }

// buffer returns the memory to which argument i points, with the next argument as its length.
func (c *call) buffer(i int) []byte { return c.bytesAt(c.args[i], c.args[i+1]) }

// int32At reads the int at an address.
func (c *call) int32At(address uint64) int32 {
	return int32(binary.LittleEndian.Uint32(c.bytesAt(address, 4)))
}

// putUint32 stores a number where argument i points.
func (c *call) putUint32(i int, v uint32) { binary.LittleEndian.PutUint32(c.bytes(i, 4), v) }

// maxPathBytes is PATH_MAX, which counts the final NUL.
const maxPathBytes = 4096

// string returns the NUL-terminated string to which argument i points.
func (c *call) string(i int) (string, error) {
	// The next page is read only if the string reaches it, since it may not be mapped.
	b := c.bytes(i, linux.PageSize-c.args[i]%linux.PageSize)
	if bytes.IndexByte(b, 0) < 0 {
		b = c.bytes(i, maxPathBytes)
	}
	end := bytes.IndexByte(b, 0)
	if end < 0 {
		return "", linux.ENAMETOOLONG
	}
	return string(b[:end]), nil
}

// vectors returns the buffers of an array of struct iovec. Callers join them, and they may overlap, so their total is cut to the limit
// of the memory, as Linux cuts it to 2 GiB.
func (c *call) vectors(address, count uint64) ([][]byte, error) {
	if count > linux.UIO_MAXIOV {
		return nil, linux.EINVAL
	}
	buffers := make([][]byte, 0, count)
	room := min(c.memory.Limit(), math.MaxInt32)
	for entry := range slices.Chunk(c.bytesAt(address, linux.IovecSize*count), linux.IovecSize) {
		vector := linux.DecodeIovec(entry)
		if vector.Length > math.MaxInt64 {
			return nil, linux.EINVAL
		}
		length := min(vector.Length, room)
		buffers = append(buffers, c.bytesAt(vector.Base, length))
		room -= length
	}
	return buffers, nil
}

// scatter copies data into buffers, and returns how much fitted.
func scatter(buffers [][]byte, data []byte) (n int) {
	for _, b := range buffers {
		n += copy(b, data[n:])
	}
	return n
}
