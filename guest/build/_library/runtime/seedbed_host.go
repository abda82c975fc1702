//go:build wasip1

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

// host is shared with the host, which knows its layout: see guest/scheduler.go. With it, the host does the work of sysmon.
var host struct {
	running       uintptr // the address of the pointer to the running goroutine
	preemptOffset uintptr // of fields of a goroutine
	schedOffset   uintptr

	pollDue uintptr // a time slice has ended, so the scheduler polls although goroutines are runnable
	dumpDue uintptr // the program cannot end: it is to print its goroutines and exit
	resumed uintptr // a list of the systemCalls that no longer block
}

// breathe lets the host count the work done. The host adds a call to every loop; the one here links the function.
//
//go:wasmimport seedbed breathe
func breathe()

//go:wasmimport seedbed attach
//go:noescape
func hostAttach(shared unsafe.Pointer) uint32

var (
	joined bool
	wakers []func() // called by joinRun, on the system stack
)

//go:linkname seedbedAtWake
func seedbedAtWake(renew func()) {
	if joined {
		renew()
	} else {
		wakers = append(wakers, renew)
	}
}

// joinRun is called before anything that depends on the run: the wall clock, a system call, waiting, or main. The first call returns
// to the host, which takes a snapshot. Every run continues from there, at its own time and with its own randomness.
//
//go:nosplit
func joinRun() {
	if joined {
		return
	}
	joined = true
	host.running = uintptr(unsafe.Pointer(&m0.curg))
	host.preemptOffset, host.schedOffset = unsafe.Offsetof(g0.preempt), unsafe.Offsetof(g0.sched)
	breathe()
	hostAttach(unsafe.Pointer(&host))
	suspend()
	systemstack(reseed)
}

// suspend unwinds WebAssembly's stack. wasm_pc_f_loop resumes at the return address below the stack pointer.
//
//go:nosplit
//go:noinline
func suspend() { pause(sys.GetCallerSP() - 8) }

func reseed() {
	var seed [32]byte
	readRandom(seed[:])
	globalRand.state.Init(seed)
	mrandinit(getg().m)
	for _, renew := range wakers {
		renew()
	}
}

// findRunnable first does what the host has asked for.
//
//seedbed:instead runtime/proc.go
func findRunnable() (*g, bool, bool) {
	if host.dumpDue != 0 {
		getg().m.traceback = 1
		tracebackothers(getg())
		exit(2)
	}
	if host.pollDue != 0 {
		host.pollDue = 0
		if netpollAnyWaiters() {
			list, delta := pollHost(0)
			injectglist(&list)
			netpollAdjustWaiters(delta)
		}
	}
	return stockFindRunnable()
}

// sbrk skips the memory that the kernel has added for memory maps.
//
//seedbed:instead runtime/mem_wasm.go
func sbrk(n uintptr) unsafe.Pointer {
	skipMappedMemory()
	return stockSbrk(n)
}

//seedbed:instead runtime/mem_sbrk.go
func sysReserveOS(v unsafe.Pointer, n uintptr, name string) unsafe.Pointer {
	skipMappedMemory()
	return stockSysReserveOS(v, n, name)
}

//seedbed:instead runtime/mem_sbrk.go
func sysReserveAlignedSbrk(size, align uintptr) (unsafe.Pointer, uintptr) {
	skipMappedMemory()
	return stockSysReserveAlignedSbrk(size, align)
}

func skipMappedMemory() {
	if end := uintptr(currentMemory()) * physPageSize; end > blocMax {
		bloc, blocMax = end, end
	}
}
