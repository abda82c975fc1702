package guest

import (
	"encoding/binary"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// Offsets in the runtime's systemCall, which begins with the number and six arguments.
const (
	resultOffset  = 56
	canParkOffset = 64
	nextOffset    = 72
)

// Outcomes of a system call, for the runtime.
const (
	callDone = iota
	callBlocked
	callNeedsRun // the snapshot must end before it
)

func performSyscall(c call) uint32 {
	at := c.uint32Arg(0)
	b, _ := c.memory.read(at, nextOffset)
	number := binary.LittleEndian.Uint64(b)
	var args [6]uint64
	for i := range args {
		args[i] = binary.LittleEndian.Uint64(b[8+8*i:])
	}
	if c.kernel == nil {
		result, ok := answerBeforeRun(number, &args)
		if !ok {
			return callNeedsRun
		}
		c.memory.write64(at+resultOffset, uint64(result))
		return callDone
	}
	if c.hooks != nil {
		c.reportOutput(number, &args)
	}
	result, blocked := c.kernel.Syscall(uint64(at), number, &args)
	if blocked && b[canParkOffset] != 0 {
		return callBlocked
	}
	if blocked {
		result = c.waitForCall(at)
	}
	c.memory.write64(at+resultOffset, uint64(result))
	return callDone
}

// answerBeforeRun answers the calls that most programs make during package initialization, and whose result is the same in every run.
func answerBeforeRun(number uint64, args *[6]uint64) (result int64, ok bool) {
	const getTerminal, getWindowSize = 0x5401, 0x5413
	switch isStream := args[0] <= 2; linux.CallName(number) {
	case "getuid", "geteuid", "getgid", "getegid":
		return 0, true
	case "fcntl":
		return int64(min(args[0], linux.O_WRONLY)), isStream && args[1] == linux.F_GETFL
	case "ioctl":
		return -int64(linux.ENOTTY), isStream && (args[1] == getTerminal || args[1] == getWindowSize)
	}
	return 0, false
}

// waitForCall stops the whole program until a call has ended. It is for the runtime's own calls, such as the printing of a panic.
func (g *process) waitForCall(at uint32) (result int64) {
	ended := false
	g.kernel.Wait(kernel.Never, func() bool {
		g.kernel.Resume(func(thread uint64, r int64) {
			if uint32(thread) == at {
				result, ended = r, true
			} else {
				g.resumeCall(thread, r)
			}
		})
		return ended
	})
	return result
}

// resumeCall stores the result of a blocked call, and adds the call to the list from which the runtime wakes goroutines.
func (g *process) resumeCall(thread uint64, result int64) {
	at := uint32(thread)
	g.memory.write64(at+resultOffset, uint64(result))
	g.memory.write32(at+nextOffset, g.memory.read32(g.shared+resumedOffset))
	g.memory.write32(g.shared+resumedOffset, at)
}

// addressSpace is a process's memory, as the kernel sees it.
type addressSpace struct{ *process }

func (a addressSpace) Bytes(address, length uint64) ([]byte, bool) {
	if address|length > MostMemory<<1 {
		return nil, false
	}
	return a.memory.read(uint32(address), uint32(length))
}

func (a addressSpace) Grow(length uint64) (address uint64, ok bool) {
	if length > a.Limit()-a.Size() {
		return 0, false
	}
	pages, ok := a.instance.executor.Grow(uint32((length + pageSize - 1) / pageSize))
	return uint64(pages) * pageSize, ok
}

func (a addressSpace) Size() uint64  { return uint64(len(a.memory)) }
func (a addressSpace) Limit() uint64 { return uint64(a.memoryLimit()) }
