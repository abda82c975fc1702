//go:build linux && amd64

package stub

import (
	"debug/elf"
	"encoding/binary"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// The address space of every process.
const (
	codeAddress = 0x100000 // one page, the only one from which system calls reach the host
	// VDSOAddress is where the ELF image of the vDSO lies. It has one page.
	VDSOAddress    = codeAddress + linux.PageSize
	controlAddress = 0x110000
	// LowestAddress and HighestAddress bound the guest's memory.
	LowestAddress  = 0x200000
	HighestAddress = 0x7ffffffff000

	// Offsets in the page of code, behind the ELF headers.
	entryOffset   = 0x100
	handlerOffset = 0x800
)

// control is the memory that a process shares with seedbed. Apart from the fields that pass the turn, only the side
// whose turn it is may touch it.
type control struct {
	turn uint32 // a futex
	// Each side sets its flag before it waits for the futex, and reads the other's after it has passed the turn, so no wakeup is lost.
	stubSleeps, seedbedSleeps uint32
	yields                    int32 // how often the stub may yield the CPU before it sleeps

	resumes   uint32 // whether the guest runs after the calls
	parent    uint64 // seedbed's pid
	callCount uint64
	// remaining is the number of calls that did not succeed: the stub stops at the first error.
	remaining      uint64
	info, context  uint64 // the handler's arguments
	fsBase, gsBase uint64 // not part of a signal frame
	clock          Clock

	calls [32]hostCall
	data  [2 * linux.PageSize]byte // to which the calls' arguments point
	stack [6 * linux.PageSize]byte // a frame with all of AVX-512 and AMX has three pages
}

const controlSize = (int64(unsafe.Sizeof(control{})) + linux.PageSize - 1) &^ (linux.PageSize - 1)

// Values of control.turn.
const (
	stubsTurn = iota
	seedbedsTurn
)

// hostCall is a real system call that the stub makes on seedbed's order.
type hostCall struct {
	number uint64
	args   [6]uint64
	result int64
}

const (
	futexWait = 0
	futexWake = 1
	maxErrno  = 4095
	// openedFile is the result of any open, since a stub keeps no descriptor.
	openedFile = 0
)

// Instructions that package x86 lacks. The last four use AX.
var (
	systemCall  = []byte{0x0f, 0x05}
	memoryFence = []byte{0x0f, 0xae, 0xf0}
	readFSBase  = []byte{0xf3, 0x48, 0x0f, 0xae, 0xc0}
	readGSBase  = []byte{0xf3, 0x48, 0x0f, 0xae, 0xc8}
	writeFSBase = []byte{0xf3, 0x48, 0x0f, 0xae, 0xd0}
	writeGSBase = []byte{0xf3, 0x48, 0x0f, 0xae, 0xd8}
)

var argumentRegisters = [...]x86.Register{x86.DI, x86.SI, x86.DX, x86.R10, x86.R8, x86.R9}

type assembler struct{ x86.Assembler }

func newAssembler() *assembler {
	a := new(assembler)
	a.Reset()
	return a
}

func (a *assembler) callHost(number int64, args ...int64) {
	for i, value := range args {
		a.Move(x86.Quad, argumentRegisters[i], x86.Imm(value))
	}
	a.Move(x86.Long, x86.AX, x86.Imm(number))
	a.Emit(systemCall...)
}

func (a *assembler) jumpIf(size x86.Size, left x86.Operand, c x86.Condition, right int64, to x86.Label) {
	a.Combine(size, x86.Cmp, left, x86.Imm(right))
	a.Jump(c, to)
}

// controlField addresses a field of control, to which BX points.
func controlField(offset uintptr) x86.Operand { return x86.Mem(x86.BX, int64(offset)) }

// emitEntry emits the start of the first process and of each fork: it maps its own control memory, which is the open file. A fork
// still shares its parent's until then, and with it the stack, so the stub's code never uses one.
func (a *assembler) emitEntry() {
	var c control
	serve := a.NewLabel()
	fail := a.NewLabel()
	a.Move(x86.Long, x86.BX, x86.Imm(controlAddress))
	a.callHost(unix.SYS_MMAP, controlAddress, controlSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_FIXED, openedFile, 0)
	a.jumpIf(x86.Quad, x86.Reg(x86.AX), x86.NotEqual, controlAddress, fail)
	a.callHost(unix.SYS_CLOSE, openedFile)

	// The death signal is not inherited, and does not come if seedbed has died before it is set.
	a.callHost(unix.SYS_PRCTL, unix.PR_SET_PDEATHSIG, int64(unix.SIGKILL))
	a.callHost(unix.SYS_GETPPID)
	a.Combine(x86.Quad, x86.Cmp, x86.Reg(x86.AX), controlField(unsafe.Offsetof(c.parent)))
	a.Jump(x86.Equal, serve)
	a.Bind(fail)
	a.callHost(unix.SYS_EXIT_GROUP, 1)
	a.Bind(serve)
	a.emitServer()
}

// emitHandler emits the handler of all signals.
func (a *assembler) emitHandler() {
	var c control
	a.Move(x86.Long, x86.BX, x86.Imm(controlAddress))
	a.Store(x86.Quad, controlField(unsafe.Offsetof(c.info)), x86.Reg(x86.SI))
	a.Store(x86.Quad, controlField(unsafe.Offsetof(c.context)), x86.Reg(x86.DX))
	a.Emit(readFSBase...)
	a.Store(x86.Quad, controlField(unsafe.Offsetof(c.fsBase)), x86.Reg(x86.AX))
	a.Emit(readGSBase...)
	a.Store(x86.Quad, controlField(unsafe.Offsetof(c.gsBase)), x86.Reg(x86.AX))
	a.emitServer()
}

// emitHandover emits code that passes the turn to seedbed, and waits to get it back.
func (a *assembler) emitHandover() {
	var c control
	turn := controlField(unsafe.Offsetof(c.turn))
	yields := controlField(unsafe.Offsetof(c.yields))
	sleeps := controlField(unsafe.Offsetof(c.stubSleeps))
	wait := a.NewLabel()
	sleep := a.NewLabel()
	done := a.NewLabel()

	a.Store(x86.Long, turn, x86.Imm(seedbedsTurn))
	a.Emit(memoryFence...)
	a.jumpIf(x86.Long, controlField(unsafe.Offsetof(c.seedbedSleeps)), x86.Equal, 0, wait)
	a.callHost(unix.SYS_FUTEX, controlAddress, futexWake, 1)

	a.Bind(wait)
	a.jumpIf(x86.Long, turn, x86.NotEqual, seedbedsTurn, done)
	a.jumpIf(x86.Long, yields, x86.LessOrEqual, 0, sleep)
	a.Combine(x86.Long, x86.Sub, yields, x86.Imm(1))
	a.callHost(unix.SYS_SCHED_YIELD)
	a.Jump(x86.Always, wait)

	a.Bind(sleep)
	a.Store(x86.Long, sleeps, x86.Imm(1))
	a.callHost(unix.SYS_FUTEX, controlAddress, futexWait, seedbedsTurn, 0)
	a.Store(x86.Long, sleeps, x86.Imm(0))
	a.Jump(x86.Always, wait)
	a.Bind(done)
}

// emitServer emits the loop that makes seedbed's calls until it resumes the guest.
func (a *assembler) emitServer() {
	var c control
	report := a.Here()
	a.emitHandover()
	a.emitCalls(report)
	a.jumpIf(x86.Long, controlField(unsafe.Offsetof(c.resumes)), x86.Equal, 0, report)
	a.Move(x86.Quad, x86.AX, controlField(unsafe.Offsetof(c.fsBase)))
	a.Emit(writeFSBase...)
	a.Move(x86.Quad, x86.AX, controlField(unsafe.Offsetof(c.gsBase)))
	a.Emit(writeGSBase...)
	a.Move(x86.Quad, x86.SP, controlField(unsafe.Offsetof(c.context)))
	a.callHost(unix.SYS_RT_SIGRETURN)
}

// emitCalls emits the loop over control.calls.
func (a *assembler) emitCalls(failed x86.Label) {
	const current, number = x86.BP, x86.R12
	var c control
	var call hostCall
	remaining := controlField(unsafe.Offsetof(c.remaining))
	done := a.NewLabel()
	noChild := a.NewLabel()

	a.Op(x86.Quad, x86.LoadAddress, current, controlField(unsafe.Offsetof(c.calls)))
	next := a.Here()
	a.jumpIf(x86.Quad, remaining, x86.Equal, 0, done)
	for i, r := range argumentRegisters {
		a.Move(x86.Quad, r, x86.Mem(current, int64(unsafe.Offsetof(call.args))+8*int64(i)))
	}
	a.Move(x86.Quad, number, x86.Mem(current, int64(unsafe.Offsetof(call.number))))
	a.Move(x86.Quad, x86.AX, x86.Reg(number))
	a.Emit(systemCall...)
	a.jumpIf(x86.Quad, x86.Reg(number), x86.NotEqual, unix.SYS_CLONE, noChild)
	a.jumpIf(x86.Quad, x86.Reg(x86.AX), x86.Equal, 0, a.At(entryOffset))
	a.Bind(noChild)
	a.Store(x86.Quad, x86.Mem(current, int64(unsafe.Offsetof(call.result))), x86.Reg(x86.AX))
	a.jumpIf(x86.Quad, x86.Reg(x86.AX), x86.AboveOrEqual, -maxErrno, failed)
	a.Combine(x86.Quad, x86.Add, x86.Reg(current), x86.Imm(int64(unsafe.Sizeof(call))))
	a.Combine(x86.Quad, x86.Sub, remaining, x86.Imm(1))
	a.Jump(x86.Always, next)
	a.Bind(done)
}

// link places the code that emit writes at an offset of a page.
func link(page []byte, offset int, emit func(*assembler)) {
	a := newAssembler()
	emit(a)
	a.Link(page, offset, len(page))
}

// buildExecutable returns the ELF file of the first process: the page of code, and the vDSO.
func buildExecutable() []byte {
	const size = 2 * linux.PageSize
	headers := struct {
		file     elf.Header64
		segments [2]elf.Prog64
	}{
		file: newELFHeader(elf.ET_EXEC, codeAddress+entryOffset),
		segments: [...]elf.Prog64{
			{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Vaddr: codeAddress, Filesz: size, Memsz: size, Align: linux.PageSize},
			{Type: uint32(elf.PT_GNU_STACK), Flags: uint32(elf.PF_R | elf.PF_W)},
		},
	}
	page := make([]byte, linux.PageSize)
	copy(page, BytesOf(&headers))
	link(page, entryOffset, (*assembler).emitEntry)
	link(page, handlerOffset, (*assembler).emitHandler)
	return append(page, buildVDSO()...)
}

// newELFHeader returns a header that two program headers follow.
func newELFHeader(kind elf.Type, entry uint64) elf.Header64 {
	size := binary.Size(elf.Header64{})
	return elf.Header64{
		Ident: [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:  uint16(kind), Machine: uint16(elf.EM_X86_64), Version: uint32(elf.EV_CURRENT), Entry: entry,
		Ehsize: uint16(size), Phoff: uint64(size), Phentsize: uint16(binary.Size(elf.Prog64{})), Phnum: 2,
	}
}

// BytesOf returns the memory of a value that has no pointers and no implicit padding. Host and guest have the same ABI.
func BytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}
