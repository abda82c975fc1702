//go:build wasip1

package runtime

import "unsafe"

// systemCall is shared with the host, which knows its layout: see guest/syscall.go.
type systemCall struct {
	number   uintptr
	args     [6]uintptr
	result   int64   // a negated errno on failure
	canPark  uintptr // if not, the host lets the whole program wait
	next     uintptr // in the list host.resumed
	parkedOn guintptr
}

// Outcomes of hostSyscall.
const (
	callDone = iota
	callBlocked
	callNeedsRun
)

//go:wasmimport seedbed syscall
//go:noescape
func hostSyscall(call unsafe.Pointer) uint32

// parkedCalls counts the goroutines that are blocked in a system call.
var parkedCalls int32

// callKernel makes a system call. The arguments may be addresses on the caller's stack, so the stack must not move until it returns.
//
//go:linkname callKernel
//go:nosplit
func callKernel(number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	call := systemCall{number: number, args: [6]uintptr{a1, a2, a3, a4, a5, a6}}
	gp := getg()
	if gp == gp.m.curg && gp.m.locks == 0 && gp.m.dying == 0 && gp.m.preemptoff == "" {
		call.canPark = 1
	}
	outcome := hostSyscall(unsafe.Pointer(&call))
	if outcome == callNeedsRun {
		joinRun()
		outcome = hostSyscall(unsafe.Pointer(&call))
	}
	if outcome == callBlocked {
		call.parkedOn.set(gp)
		parkInCall(gp)
	}
	if call.result < 0 {
		return ^uintptr(0), 0, uintptr(-call.result)
	}
	return uintptr(call.result), a3, 0 // on amd64, r2 is the register of the third argument, and ristretto relies on that
}

// parkInCall is gopark without a stack check. netpoll makes the goroutine runnable again.
//
//go:nosplit
func parkInCall(gp *g) {
	parkedCalls++
	netpollWaiters.Add(1)
	gp.parkingOnChan.Store(true) // keeps the collector from shrinking the stack
	gp.waitreason = waitReasonIOWait
	gp.m.waitTraceBlockReason, gp.m.waitTraceSkip = traceBlockNet, 1
	mcall(park_m)
	gp.parkingOnChan.Store(false)
}

// takeResumed adds the goroutines whose calls the host has finished to a list, and returns their number.
func takeResumed(list *gList) (n int32) {
	for ; host.resumed != 0; n++ {
		call := (*systemCall)(unsafe.Pointer(host.resumed))
		host.resumed = call.next
		list.push(call.parkedOn.ptr())
	}
	parkedCalls -= n
	return n
}

// Numbers of the system calls that the runtime itself makes.
const (
	sysWrite        = 1
	sysFcntl        = 72
	sysGettimeofday = 96
)

// write1 prints a panic wherever the program has redirected its standard error.
//
//seedbed:instead runtime/os_wasip1.go
//go:nosplit
func write1(fd uintptr, p unsafe.Pointer, n int32) int32 {
	written, _, errno := callKernel(sysWrite, fd, uintptr(p), uintptr(n), 0, 0, 0)
	if errno != 0 {
		return -int32(errno)
	}
	return int32(written)
}

// The following are what packages syscall and os expect of assembly, or of the runtime for Linux.

//go:linkname fcntl
//go:nosplit
func fcntl(fd, command, arg int32) (result, errno int32) {
	r, _, e := callKernel(sysFcntl, uintptr(fd), uintptr(command), uintptr(arg), 0, 0, 0)
	return int32(r), int32(e)
}

//go:linkname syscall_rawSyscallNoError syscall.rawSyscallNoError
//go:nosplit
func syscall_rawSyscallNoError(number, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	r1, r2, _ = callKernel(number, a1, a2, a3, 0, 0, 0)
	return r1, r2
}

//go:linkname syscall_rawVforkSyscall syscall.rawVforkSyscall
//go:nosplit
func syscall_rawVforkSyscall(number, a1, a2, a3 uintptr) (r1, errno uintptr) {
	r1, _, errno = callKernel(number, a1, a2, a3, 0, 0, 0)
	return r1, errno
}

//go:linkname syscall_gettimeofday syscall.gettimeofday
//go:nosplit
func syscall_gettimeofday(to unsafe.Pointer) (errno uintptr) {
	_, _, errno = callKernel(sysGettimeofday, uintptr(to), 0, 0, 0, 0, 0)
	return errno
}

//go:linkname syscall_doAllThreadsSyscall syscall.runtime_doAllThreadsSyscall
//go:nosplit
func syscall_doAllThreadsSyscall(number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	return callKernel(number, a1, a2, a3, a4, a5, a6)
}

//go:linkname os_ignoreSIGSYS os.ignoreSIGSYS
func os_ignoreSIGSYS() {}

//go:linkname os_restoreSIGSYS os.restoreSIGSYS
func os_restoreSIGSYS() {}
