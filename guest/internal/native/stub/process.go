//go:build linux && amd64

package stub

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// Process is an address space in which guest code can run. It is stopped except during a call of its methods.
type Process struct {
	runner  *Runner
	pid     int
	cpu     int // to which it is pinned, or -1
	memory  *Shared
	control *control // in memory
	// dataUsed is the number of bytes in control.data to which queued calls point.
	dataUsed int
}

func newProcess(r *Runner) *Process {
	memory := NewShared(controlSize)
	p := &Process{runner: r, cpu: -1, memory: memory, control: (*control)(unsafe.Pointer(&memory.Resize(controlSize)[0]))}
	p.control.parent = uint64(ownPID)
	return p
}

// Fork returns a copy of the process.
func (p *Process) Fork() *Process {
	child := newProcess(p.runner)
	defer child.memory.closeFile()
	p.flush()
	child.control.context = p.control.context
	copy(child.memory.bytes[zygote.contextOffset:], p.memory.bytes[zygote.contextOffset:])
	p.queue(unix.SYS_OPEN, p.storePath(child.memory.path()), unix.O_RDWR)
	// All stubs are children of the zygote's parent, so seedbed reaps them and its death reaches each.
	clone := p.queue(unix.SYS_CLONE, unix.CLONE_PARENT|uint64(unix.SIGCHLD))
	p.queue(unix.SYS_CLOSE, openedFile)
	p.flush()
	child.pid = int(clone.result)
	child.cpu = p.cpu
	child.awaitTurn()
	return child
}

// Kill ends the process, and frees all its resources.
func (p *Process) Kill() {
	_ = unix.Kill(p.pid, unix.SIGKILL) // it may be dead, but it is not reaped, so the pid is still its own
	for {
		_, err := unix.Wait4(p.pid, nil, 0, nil)
		if !errors.Is(err, unix.EINTR) {
			break
		}
	}
	p.memory.Close()
	p.control = nil
}

// Trap is the reason why guest code has stopped.
type Trap uint8

// The traps.
const (
	SystemCall Trap = iota // AX has its number, and IP is behind the instruction
	Fault                  // Process.Fault describes it
	Stepped                // one instruction was executed
	Tick                   // the guest has run for a while; when this comes depends on the host, so it must change nothing
)

const (
	tickSignal = unix.SIGVTALRM
	// tickPeriod is also the time after which the death of a process is noticed.
	tickPeriod = 10 * time.Millisecond

	trapFlag   = 1 << 8
	resumeFlag = 1 << 16
)

// Run executes guest code from the registers, which it updates, up to the next trap.
func (p *Process) Run(r *cpu.Registers) Trap {
	const traceCode = 2 // TRAP_TRACE
	context := p.context()
	context.SetRegisters(r)
	p.control.fsBase = r.FSBase
	p.control.gsBase = r.GSBase
	check("mapping memory", p.passTurn(true))
	context.CopyRegistersTo(r)
	r.FSBase = p.control.fsBase
	r.GSBase = p.control.gsBase
	r.Flags &^= trapFlag | resumeFlag

	info := p.info()
	switch signal := unix.Signal(info.Signal); {
	case info.Code <= 0: // sent by a process of the host
		return Tick
	case signal == unix.SIGSYS && info.Value>>32 == unix.AUDIT_ARCH_X86_64:
		r.R11 = r.Flags // the instruction has copied them, with the trap flag
		return SystemCall
	case signal == unix.SIGTRAP && info.Code == traceCode:
		return Stepped
	}
	return Fault
}

// Step is Run for one instruction. It never returns Tick.
func (p *Process) Step(r *cpu.Registers) Trap {
	for {
		r.Flags |= trapFlag
		trap := p.Run(r)
		if trap != Tick { // a tick comes before the instruction: Linux delivers its trap first otherwise
			return trap
		}
	}
}

// Fault describes the latest trap.
func (p *Process) Fault() (SignalInfo, *Context) { return *p.info(), p.context() }

// FloatState returns the floating-point registers, in place.
func (p *Process) FloatState() FloatState {
	return p.memory.bytes[zygote.floatOffset:][:len(zygote.floatState)]
}

// Clock returns the state of the vDSO, in place.
func (p *Process) Clock() *Clock { return &p.control.clock }

func (p *Process) context() *Context {
	return (*Context)(unsafe.Pointer(&p.memory.bytes[zygote.contextOffset]))
}

func (p *Process) info() *SignalInfo {
	return (*SignalInfo)(unsafe.Pointer(&p.memory.bytes[zygote.infoOffset]))
}

// CPUTime returns the time that the host has spent on the process.
func (p *Process) CPUTime() time.Duration {
	const schedulerClock = 2 // see clock_getcpuclockid
	var t unix.Timespec
	_ = unix.ClockGettime(int32(^p.pid<<3|schedulerClock), &t) // the next turn notices a dead process
	return time.Duration(t.Nano())
}

// passTurn has the stub make the queued calls and, if they succeed and resumes is set, run the guest.
func (p *Process) passTurn(resumes bool) error {
	p.runner.pin()
	if p.cpu != p.runner.cpu {
		p.cpu = p.runner.cpu
		setCPU(p.pid, p.cpu)
	}
	c := p.control
	count := c.callCount
	c.remaining = count
	c.callCount = 0
	p.dataUsed = 0
	c.resumes = 0
	if resumes {
		c.resumes = 1
	}
	p.handOver()
	switch {
	case c.remaining == 0 && c.callCount == 0:
		return nil
	case c.remaining > count || c.callCount != 0:
		return errors.New("the program has overwritten seedbed's memory in its process")
	}
	failed := &c.calls[count-c.remaining]
	return fmt.Errorf("the host refuses %s (%w)", linux.CallName(failed.number), unix.Errno(-failed.result))
}

// handOver lets the stub run until it passes the turn back.
func (p *Process) handOver() {
	c := p.control
	host := &hostCPUs[p.cpu]
	yields := host.grantYields()
	atomic.StoreInt32(&c.yields, min(yields, 1)) // once, so that it sleeps if the next turn is another stub's
	atomic.StoreUint32(&c.turn, stubsTurn)
	if atomic.LoadUint32(&c.stubSleeps) != 0 {
		p.callFutex(futexWake, 1, nil)
	}
	for ; yields > 0 && atomic.LoadUint32(&c.turn) == stubsTurn; yields-- {
		if !host.yield() {
			break
		}
	}
	p.awaitTurn()
}

// awaitTurn waits for the stub, and interrupts a guest that runs for long.
func (p *Process) awaitTurn() {
	timeout := unix.NsecToTimespec(int64(tickPeriod))
	for atomic.LoadUint32(&p.control.turn) == stubsTurn {
		// Go's own preemption interrupts the wait about as often as it would time out, so that counts too.
		atomic.StoreUint32(&p.control.seedbedSleeps, 1)
		errno := p.callFutex(futexWait, stubsTurn, &timeout)
		atomic.StoreUint32(&p.control.seedbedSleeps, 0)
		if errno != unix.ETIMEDOUT && errno != unix.EINTR {
			continue
		}
		p.checkAlive(unix.WNOHANG)
		if p.control.resumes != 0 {
			_ = unix.Kill(p.pid, tickSignal)
		}
	}
}

// callFutex keeps the goroutine's P, since the stub computes in its place on the same CPU.
func (p *Process) callFutex(operation, value uintptr, timeout *unix.Timespec) unix.Errno {
	_, _, errno := unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&p.control.turn)), operation, value, uintptr(unsafe.Pointer(timeout)), 0, 0)
	return errno
}

// checkAlive ends seedbed if the process has died.
func (p *Process) checkAlive(waitOptions int) {
	var status unix.WaitStatus
	pid, err := unix.Wait4(p.pid, &status, waitOptions, nil)
	if pid != p.pid && !errors.Is(err, unix.ECHILD) {
		return
	}
	cause := "ended"
	if status.Signaled() {
		cause = "was killed by " + unix.SignalName(status.Signal())
	}
	shortage.Exit(fmt.Errorf("process %d of the host, which ran a native program, %s; if the host is short of memory, run fewer seeds at once", p.pid, cause))
}
