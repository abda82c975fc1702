//go:build linux && amd64

package native

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// thread is a set of registers. The host knows nothing of it.
type thread struct {
	system  *System
	process *process
	kernel  *kernel.Thread
	tid     int
	name    string // set by prctl; empty for that of the process
	ended   bool

	registers cpu.Registers
	// savedFloats is stale while the thread is the resident of its address space. Use floatState.
	savedFloats stub.FloatState

	// The latest system call.
	number    uint64
	args      [6]uint64
	loans     loans
	blocked   blockedCall // nil once it has a result
	blockedAt time.Duration

	stalledUntil time.Duration
	idlePolls    int  // in a row
	spun         bool // its latest stop was a spin; this only saves the wait for a tick

	// readings is the number of clock readings that the vDSO may still answer. Other calls do not reset it, or threads would never
	// switch at the readings between them: a goroutine that only allocates makes all its calls where Go cannot preempt it.
	readings int64

	mask signalSet
	// savedMask is the mask to return to, while a call such as ppoll has replaced it. Otherwise it is nil.
	savedMask   *signalSet
	pending     signalQueue
	lastHandled unix.Signal      // the latest whose handler it has entered
	signalStack stub.SignalStack // disabled if its size is 0

	// Addresses that matter when the thread ends; 0 if unset.
	clearedTID, robustList uint64
}

func (p *process) addThread(tid int) *thread {
	t := &thread{system: p.system, process: p, tid: tid, loans: loans{process: p}}
	t.kernel = p.kernel.NewThread(&t.loans)
	t.kernel.SetID(tid)
	p.threads = append(p.threads, t)
	p.system.threads = append(p.system.threads, t)
	return t
}

// step runs the thread up to its next trap, and handles that. It reports whether the thread may go on in the same slice.
func (t *thread) step() bool {
	if t.blocked != nil && t.blocked.CanResume() {
		result, blocked := t.blocked.Resume()
		if !blocked {
			t.finishCall(result)
		}
	}
	t.deliverSignals()
	if !t.canRun() {
		return false
	}
	switch t.serveRuntime() {
	case atCall:
		t.chargeComputing()
		t.beginCall()
		return t.canRun() && t.number != unix.SYS_SCHED_YIELD
	case atTimestamp:
		t.idlePolls++
		t.chargeComputing()
	case atFault:
		t.chargeComputing()
		t.deliverFault()
	case atRequest:
		return false
	case atSpin:
		t.chargeUpTo(maxPollingCost)
		return false
	}
	return t.canRun()
}

func (t *thread) canRun() bool { return !t.ended && t.blocked == nil && !t.process.stopped }

// floatState returns the thread's floating-point registers, in place.
func (t *thread) floatState() stub.FloatState {
	if space := t.process.space; space.resident == t {
		return space.host.FloatState()
	}
	return t.savedFloats
}

// becomeResident gives the host process the thread's floating-point registers.
func (t *thread) becomeResident() {
	space := t.process.space
	if space.resident == t {
		return
	}
	if space.resident != nil {
		copy(space.resident.savedFloats, space.host.FloatState())
	}
	copy(space.host.FloatState(), t.savedFloats)
	space.resident = t
}

// leaveSpace does what Linux does when a thread stops using an address space, by its end or by exec.
func (t *thread) leaveSpace() {
	space := t.process.space
	if space.resident == t {
		space.resident = nil
	}
	if !t.system.machine.Over() {
		t.releaseRobustFutexes()
		if t.clearedTID != 0 && space.host.Write(t.clearedTID, stub.BytesOf(new(uint32))) {
			t.system.wakeFutex(space.sharedFutexKey(t.clearedTID), 1, anyWaiter)
		}
	}
	t.robustList = 0
	t.clearedTID = 0
}

// end removes the thread. The caller ends the process with its last one.
func (t *thread) end() {
	if t.blocked != nil {
		t.blocked.Cancel()
		t.blocked = nil
	}
	t.leaveSpace()
	t.kernel.Close()
	t.ended = true
	t.process.threads = without(t.process.threads, t)
	t.system.threads = without(t.system.threads, t)
}
