//go:build linux && amd64

package stub

import (
	"runtime"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Runner keeps a goroutine and the processes that it runs on one CPU of the host: waking another CPU for each trap would cost several
// times the trap. It pins the goroutine when a process first needs the turn. The zero value is ready.
type Runner struct {
	pinned  bool
	cpu     int
	allowed unix.CPUSet // the affinity of seedbed's threads; empty until the first pin
}

const maxCPUs = 8 * unsafe.Sizeof(unix.CPUSet{})

// hostCPU is the state that the runners on one CPU share. It affects only speed.
type hostCPU struct {
	// runners are pinned to it. The host cannot move them apart, so they must avoid each other.
	runners atomic.Int32
	// Passing the turn by sched_yield costs half as much as by a futex, but a whole time slice if another task wants the CPU. So
	// after a slow yield, sleeps counts down the turns that use the futex. Their number, backoff, grows while yields stay slow.
	sleeps, backoff atomic.Int32
	_               [52]byte // fills the cache line
}

var hostCPUs [maxCPUs]hostCPU

// grantYields returns how often seedbed may yield in the next turn.
func (c *hostCPU) grantYields() int32 {
	const maxYields = 3
	if c.sleeps.Load() > 0 {
		c.sleeps.Add(-1)
		return 0
	}
	return maxYields
}

// yield reports whether the CPU came back quickly.
func (c *hostCPU) yield() bool {
	const slow, minBackoff, maxBackoff = 500 * time.Microsecond, 16, 16 << 10
	began := time.Now()
	_, _, _ = unix.RawSyscall(unix.SYS_SCHED_YIELD, 0, 0, 0)
	backoff := c.backoff.Load()
	if time.Since(began) < slow {
		c.backoff.Store(backoff - backoff>>6)
		return true
	}
	backoff = min(max(2*backoff, minBackoff), maxBackoff)
	c.backoff.Store(backoff)
	c.sleeps.Store(backoff)
	return false
}

// pin ignores errors: without affinity, runs are only slower.
func (r *Runner) pin() {
	if r.pinned {
		return
	}
	runtime.LockOSThread() // also keeps Go from creating threads that would inherit the affinity
	r.pinned = true
	if r.allowed == (unix.CPUSet{}) {
		_ = unix.SchedGetaffinity(0, &r.allowed)
	}
	r.cpu = r.chooseCPU()
	hostCPUs[r.cpu].runners.Add(1)
	setCPU(0, r.cpu)
}

// chooseCPU prefers the CPU that the host has chosen.
func (r *Runner) chooseCPU() int {
	var current uint32
	_, _, _ = unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&current)), 0, 0)
	best := int(current) % len(hostCPUs)
	for cpu := 0; cpu < len(hostCPUs) && hostCPUs[best].runners.Load() > 0; cpu++ {
		if r.allowed.IsSet(cpu) && hostCPUs[cpu].runners.Load() == 0 {
			best = cpu
		}
	}
	return best
}

func setCPU(pid, cpu int) {
	var set unix.CPUSet
	set.Set(cpu)
	_ = unix.SchedSetaffinity(pid, &set)
}

// Unpin must follow any use of the runner's processes before the goroutine switches to another coroutine or ends.
func (r *Runner) Unpin() {
	if !r.pinned {
		return
	}
	_ = unix.SchedSetaffinity(0, &r.allowed)
	hostCPUs[r.cpu].runners.Add(-1)
	r.pinned = false
	runtime.UnlockOSThread()
}

// NewProcess returns a process without memory.
func (r *Runner) NewProcess() *Process {
	zygote.Lock()
	defer zygote.Unlock()
	zygote.process.runner = r
	return zygote.process.Fork()
}
