//go:build linux && amd64

package stub

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// Changes of the address space are queued, and made with the next turn of the stub, so most cost no context switch of their own. The
// caller has validated them: the host may refuse one only for lack of resources.

// queue adds a call. The caller must have made room.
func (p *Process) queue(number uint64, args ...uint64) *hostCall {
	call := &p.control.calls[p.control.callCount]
	p.control.callCount++
	*call = hostCall{number: number}
	copy(call.args[:], args)
	return call
}

// store copies an argument of a queued call to the process, and returns its address.
func (p *Process) store(data []byte) uint64 {
	address := controlAddress + uint64(unsafe.Offsetof(p.control.data)) + uint64(p.dataUsed)
	p.dataUsed += copy(p.control.data[p.dataUsed:], data)
	return address
}

func (p *Process) storePath(path string) uint64 { return p.store([]byte(path + "\x00")) }

// makeRoom ensures that a path and three calls can be queued.
func (p *Process) makeRoom() {
	if int(p.control.callCount)+3 > len(p.control.calls) || p.dataUsed+unix.PathMax > len(p.control.data) {
		p.flush()
	}
}

func (p *Process) flush() {
	if p.control.callCount > 0 {
		check("mapping memory or forking", p.passTurn(false))
	}
}

func (p *Process) change(number uint64, args ...uint64) {
	p.makeRoom()
	p.queue(number, args...)
}

const fixed = unix.MAP_FIXED | unix.MAP_NORESERVE

// MapAnonymous replaces a range by private zeros.
func (p *Process) MapAnonymous(address, length uint64, protection uint32) {
	p.change(unix.SYS_MMAP, address, length, uint64(protection), fixed|unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
}

// MapFile replaces a range by a private map of a file of the host, which is opened for reading only.
func (p *Process) MapFile(address, length uint64, protection uint32, path string, offset uint64) {
	p.makeRoom()
	p.queue(unix.SYS_OPEN, p.storePath(path), unix.O_RDONLY)
	p.queue(unix.SYS_MMAP, address, length, uint64(protection), fixed|unix.MAP_PRIVATE, openedFile, offset)
	p.queue(unix.SYS_CLOSE, openedFile)
}

// MapShared replaces a range by a map of shared memory. sharing is MAP_SHARED or MAP_PRIVATE.
func (p *Process) MapShared(address, length uint64, protection uint32, sharing uint64, memory *Shared, offset uint64) {
	p.makeRoom()
	p.queue(unix.SYS_OPEN, p.storePath(memory.path()), unix.O_RDWR)
	p.queue(unix.SYS_MMAP, address, length, uint64(protection), fixed|sharing, openedFile, offset)
	p.queue(unix.SYS_CLOSE, openedFile)
	p.flush() // the path names a descriptor, whose number may be reused once memory is closed
}

// Unmap removes a range, which may have holes.
func (p *Process) Unmap(address, length uint64) { p.change(unix.SYS_MUNMAP, address, length) }

// Protect changes the protection of a range without holes.
func (p *Process) Protect(address, length uint64, protection uint32) {
	p.change(unix.SYS_MPROTECT, address, length, uint64(protection))
}

// Discard drops the private pages of a range without holes.
func (p *Process) Discard(address, length uint64) {
	p.change(unix.SYS_MADVISE, address, length, unix.MADV_DONTNEED)
}

// Remap moves or extends a part of one map.
func (p *Process) Remap(from, length, to, newLength uint64) {
	var flags uint64
	if to != from {
		flags = unix.MREMAP_MAYMOVE | unix.MREMAP_FIXED
	}
	p.change(unix.SYS_MREMAP, from, length, newLength, flags, to)
}

const archSetCPUID = 0x1012

// TrapCPUQueries makes rdtsc fault, and cpuid if the host can, also in later forks. It makes each context switch much slower in a
// virtual machine.
func (p *Process) TrapCPUQueries() {
	p.change(unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_SIGSEGV)
	if zygote.trapsCPUID {
		p.change(unix.SYS_ARCH_PRCTL, archSetCPUID, 0)
	}
}

// Read copies guest memory to b, and reports whether all of it is readable. If not, b has the part before the first page that is not.
func (p *Process) Read(address uint64, b []byte) bool {
	return p.transfer(unix.SYS_PROCESS_VM_READV, address, b)
}

// Write copies b to guest memory, and reports whether all of it is writable.
func (p *Process) Write(address uint64, b []byte) bool {
	return p.transfer(unix.SYS_PROCESS_VM_WRITEV, address, b)
}

func (p *Process) transfer(number uintptr, address uint64, b []byte) bool {
	if len(b) == 0 {
		return true
	}
	if address < LowestAddress { // the control memory differs between hosts
		return false
	}
	p.flush()
	errno := p.copyMemory(number, address, b)
	if errno == unix.ESRCH {
		p.checkAlive(0)
	}
	if errno != 0 && errno != unix.EFAULT {
		check("copying memory", errno)
	}
	return errno == 0
}

func (p *Process) copyMemory(number uintptr, address uint64, b []byte) unix.Errno {
	local := unix.Iovec{Base: &b[0], Len: uint64(len(b))}
	remote := unix.RemoteIovec{Base: uintptr(address), Len: len(b)}
	n, _, errno := unix.RawSyscall6(number, uintptr(p.pid), uintptr(unsafe.Pointer(&local)), 1, uintptr(unsafe.Pointer(&remote)), 1, 0)
	if errno == 0 && int(n) < len(b) {
		return unix.EFAULT
	}
	return errno
}
