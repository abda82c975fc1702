//go:build linux && amd64

package stub

import (
	"runtime"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Runner keeps a goroutine and the processes that it runs on one CPU of the host: waking another CPU for each trap would cost several
// times the trap. It pins the goroutine when a process first needs the turn. The zero value is ready.
type Runner struct {
	pinned  bool
	cpu     int
	allowed unix.CPUSet // the thread's affinity before
}

const maxCPUs = 8 * unsafe.Sizeof(unix.CPUSet{})

// runnersOn counts the pinned runners of each CPU. The host cannot move them apart, so they must avoid each other.
var runnersOn [maxCPUs]atomic.Int32

// pin ignores errors: without affinity, runs are only slower.
func (r *Runner) pin() {
	if r.pinned {
		return
	}
	runtime.LockOSThread() // also keeps Go from creating threads that would inherit the affinity
	r.pinned = true
	_ = unix.SchedGetaffinity(0, &r.allowed)
	r.cpu = r.chooseCPU()
	runnersOn[r.cpu].Add(1)
	setCPU(0, r.cpu)
}

// chooseCPU prefers the CPU that the host has chosen.
func (r *Runner) chooseCPU() int {
	var current uint32
	_, _, _ = unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&current)), 0, 0)
	best := int(current) % len(runnersOn)
	for cpu := 0; cpu < len(runnersOn) && runnersOn[best].Load() > 0; cpu++ {
		if r.allowed.IsSet(cpu) && runnersOn[cpu].Load() == 0 {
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
	runnersOn[r.cpu].Add(-1)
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
