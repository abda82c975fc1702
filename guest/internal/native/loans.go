//go:build linux && amd64

package native

import (
	"bytes"
	"hash/crc32"

	"golang.org/x/sys/unix"
)

// loans is a thread's kernel.Memory. The memory is in another process of the host, so the kernel borrows copies, and its changes are
// written back when the call has its result.
type loans struct {
	process *process
	open    []loan
	pool    []byte // backs small loans

	// The call's large buffer is copied in one direction only.
	buffer    uint64
	direction direction
	unit      int64 // bytes of output for each 1 of the result
}

type direction uint8

const (
	bothWays direction = iota
	toKernel
	fromKernel
)

type loan struct {
	address   uint64
	direction direction
	data      []byte
	original  []byte // only for bothWays
}

const (
	poolBytes    = 128 << 10
	maxLoanBytes = 1<<31 - pageSize // Linux's limit for one transfer
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// begin notes the large buffer of a call, if it has one.
func (l *loans) begin(number uint64, args *[6]uint64) {
	const epollEventBytes = 12
	l.buffer = args[1]
	l.unit = 1
	switch number {
	case unix.SYS_WRITE, unix.SYS_PWRITE64, unix.SYS_SENDTO:
		l.direction = toKernel
	case unix.SYS_READ, unix.SYS_PREAD64, unix.SYS_RECVFROM, unix.SYS_GETDENTS64:
		l.direction = fromKernel
	case unix.SYS_EPOLL_WAIT, unix.SYS_EPOLL_PWAIT:
		l.direction = fromKernel
		l.unit = epollEventBytes
	default:
		l.direction = bothWays
	}
	if number == unix.SYS_RECVFROM && args[3]&unix.MSG_TRUNC != 0 { // its result counts bytes that it does not store
		l.direction = bothWays
	}
}

// Bytes implements kernel.Memory.
func (l *loans) Bytes(address, length uint64) ([]byte, bool) {
	space := l.process.space
	next := loan{address: address}
	if address == l.buffer {
		next.direction = l.direction
	}
	// The check comes first, so that a read into a bad buffer consumes nothing, and a bad length allocates nothing.
	access := uint32(unix.PROT_READ | unix.PROT_WRITE)
	if next.direction == fromKernel {
		access = unix.PROT_WRITE
	}
	if length > maxLoanBytes || !space.permits(address, length, access) {
		return nil, false
	}
	for _, earlier := range l.open {
		if earlier.direction == next.direction && earlier.address <= address && address+length <= earlier.address+uint64(len(earlier.data)) {
			return earlier.data[address-earlier.address:][:length:length], true
		}
	}
	next.data = l.allocate(int(length))
	if next.direction != fromKernel && !space.host.Read(address, next.data) {
		return nil, false
	}
	if next.direction == bothWays {
		next.original = l.allocate(int(length))
		copy(next.original, next.data)
	}
	l.open = append(l.open, next)
	return next.data, true
}

func (l *loans) allocate(length int) []byte {
	if length > cap(l.pool)-len(l.pool) {
		l.pool = make([]byte, 0, length+min(2*cap(l.pool), poolBytes))
	}
	start := len(l.pool)
	l.pool = l.pool[:start+length]
	return l.pool[start:][:length:length]
}

// settle ends all loans. It returns the result, or EFAULT if that cannot be stored, and a checksum of the large buffer. The others have
// padding, which holds leftovers of the stack.
func (l *loans) settle(result int64) (settled int64, checksum uint32) {
	const maxKeptBytes = 8 * poolBytes
	settled = result
	for _, loan := range l.open {
		if loan.direction != bothWays {
			loan.data = loan.data[:min(max(result, 0)*l.unit, int64(len(loan.data)))]
		}
		if loan.direction != bothWays && l.unit == 1 {
			checksum = crc32.Update(checksum, castagnoli, loan.data)
		}
		if loan.direction != toKernel && !l.process.space.host.Write(loan.changes()) {
			settled = -int64(unix.EFAULT)
		}
	}
	clear(l.open)
	l.open = l.open[:0]
	l.pool = l.pool[:0]
	if cap(l.pool) > maxKeptBytes {
		l.pool = nil
	}
	return settled, checksum
}

// changes returns the part that the kernel has written. Other threads may have changed the rest meanwhile.
func (l loan) changes() (address uint64, data []byte) {
	if l.direction == fromKernel {
		return l.address, l.data
	}
	if bytes.Equal(l.data, l.original) {
		return l.address, nil
	}
	start, end := 0, len(l.data)
	for l.data[start] == l.original[start] {
		start++
	}
	for l.data[end-1] == l.original[end-1] {
		end--
	}
	return l.address + uint64(start), l.data[start:end]
}

// Grow is never called, since this package answers mmap.
func (*loans) Grow(uint64) (uint64, bool) { return 0, false }
func (l *loans) Size() uint64             { return min(l.process.space.committed, l.Limit()) }
func (l *loans) Limit() uint64            { return l.process.program.command.MemoryLimit }
