package kernel

import (
	"cmp"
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

	id   int           // 0 unless the thread is in process.threads
	name string        // empty if it has the process's name
	cpu  time.Duration // its share of the process's CPU time
}

// NewThread returns a thread that is in no call.
func (p *Process) NewThread(memory Memory) *Thread { return &Thread{process: p, memory: memory} }

// SetID gives the thread a name and a CPU-time clock of its own, until Close. Without an ID it stands for the whole process.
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
