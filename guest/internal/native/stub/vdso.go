//go:build linux && amd64

package stub

import (
	"debug/elf"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// Clock is the state of the vDSO, which answers readings of the clock without a trap.
type Clock struct {
	Monotonic      time.Duration // each reading adds ReadingCost
	RealtimeOffset int64         // nanoseconds
	// Readings counts down. At 0 the vDSO makes system calls, so a loop that waits for the clock lets other threads run.
	Readings int64
}

// ReadingCost is the virtual time of one reading.
const ReadingCost = 40 * time.Nanosecond

var vdsoFunctions = [...]struct {
	name string
	emit func(*assembler)
}{
	{"__vdso_clock_gettime", (*assembler).emitClockGettime},
	{"__vdso_gettimeofday", (*assembler).emitGettimeofday},
	{"__vdso_time", (*assembler).emitTime},
}

// clockField addresses a field of Clock, to which R8 points.
func clockField(offset uintptr) x86.Operand { return x86.Mem(x86.R8, int64(offset)) }

// emitReading leaves the monotonic time in AX, or jumps if no reading is left.
func (a *assembler) emitReading(exhausted x86.Label) {
	var c control
	readings := clockField(unsafe.Offsetof(c.clock.Readings))
	now := clockField(unsafe.Offsetof(c.clock.Monotonic))
	a.Move(x86.Long, x86.R8, x86.Imm(controlAddress+int64(unsafe.Offsetof(c.clock))))
	a.jumpIf(x86.Quad, readings, x86.LessOrEqual, 0, exhausted)
	a.Combine(x86.Quad, x86.Sub, readings, x86.Imm(1))
	a.Combine(x86.Quad, x86.Add, now, x86.Imm(int64(ReadingCost)))
	a.Move(x86.Quad, x86.AX, now)
}

func (a *assembler) emitToRealtime() {
	a.Combine(x86.Quad, x86.Add, x86.Reg(x86.AX), clockField(unsafe.Offsetof(Clock{}.RealtimeOffset)))
}

// emitDivision divides AX, and leaves the remainder in DX.
func (a *assembler) emitDivision(unit time.Duration) {
	a.Move(x86.Long, x86.DX, x86.Imm(0))
	a.Move(x86.Long, x86.CX, x86.Imm(int64(unit)))
	a.Apply(x86.Quad, x86.Divide, x86.Reg(x86.CX))
}

// emitEnd emits a return, and behind it the fallback to a system call with the same arguments.
func (a *assembler) emitEnd(fallback x86.Label, number int64) {
	a.Return()
	a.Bind(fallback)
	a.callHost(number) // trapped, since it is outside the stub's page
	a.Return()
}

func (a *assembler) emitClockGettime() {
	const result = x86.SI
	id := x86.Reg(x86.DI)
	fallback := a.NewLabel()
	realtime := a.NewLabel()
	store := a.NewLabel()
	a.jumpIf(x86.Long, id, x86.Above, unix.CLOCK_BOOTTIME, fallback)
	a.jumpIf(x86.Long, id, x86.Equal, unix.CLOCK_PROCESS_CPUTIME_ID, fallback)
	a.jumpIf(x86.Long, id, x86.Equal, unix.CLOCK_THREAD_CPUTIME_ID, fallback)
	a.emitReading(fallback)
	a.jumpIf(x86.Long, id, x86.Equal, unix.CLOCK_REALTIME, realtime)
	a.jumpIf(x86.Long, id, x86.NotEqual, unix.CLOCK_REALTIME_COARSE, store)
	a.Bind(realtime)
	a.emitToRealtime()
	a.Bind(store)
	a.emitDivision(time.Second)
	a.Store(x86.Quad, x86.Mem(result, 0), x86.Reg(x86.AX))
	a.Store(x86.Quad, x86.Mem(result, 8), x86.Reg(x86.DX))
	a.Combine(x86.Long, x86.Xor, x86.Reg(x86.AX), x86.Reg(x86.AX))
	a.emitEnd(fallback, unix.SYS_CLOCK_GETTIME)
}

func (a *assembler) emitGettimeofday() {
	const result, zone = x86.DI, x86.SI
	fallback := a.NewLabel()
	noZone := a.NewLabel()
	a.jumpIf(x86.Quad, x86.Reg(zone), x86.Equal, 0, noZone)
	a.Store(x86.Quad, x86.Mem(zone, 0), x86.Imm(0))
	a.Bind(noZone)
	a.jumpIf(x86.Quad, x86.Reg(result), x86.Equal, 0, fallback)
	a.emitReading(fallback)
	a.emitToRealtime()
	a.emitDivision(time.Second)
	a.Store(x86.Quad, x86.Mem(result, 0), x86.Reg(x86.AX))
	a.Move(x86.Quad, x86.AX, x86.Reg(x86.DX))
	a.emitDivision(time.Microsecond)
	a.Store(x86.Quad, x86.Mem(result, 8), x86.Reg(x86.AX))
	a.Combine(x86.Long, x86.Xor, x86.Reg(x86.AX), x86.Reg(x86.AX))
	a.emitEnd(fallback, unix.SYS_GETTIMEOFDAY)
}

func (a *assembler) emitTime() {
	const result = x86.DI
	fallback := a.NewLabel()
	done := a.NewLabel()
	a.emitReading(fallback)
	a.emitToRealtime()
	a.emitDivision(time.Second)
	a.jumpIf(x86.Quad, x86.Reg(result), x86.Equal, 0, done)
	a.Store(x86.Quad, x86.Mem(result, 0), x86.Reg(x86.AX))
	a.Bind(done)
	a.emitEnd(fallback, unix.SYS_TIME)
}

// symbolCount includes the null symbol.
const symbolCount = len(vdsoFunctions) + 1

// vdsoTables is the start of the vDSO: the least that glibc, musl and Go need to look up a versioned symbol.
type vdsoTables struct {
	file     elf.Header64
	segments [2]elf.Prog64
	dynamic  [10]elf.Dyn64
	symbols  [symbolCount]elf.Sym64
	hash     struct {
		bucketCount, chainCount, bucket uint32
		chain                           [symbolCount]uint32
	}
	version        versionDefinition
	symbolVersions [symbolCount]uint16
	names          [128]byte
}

// versionDefinition is an Elf64_Verdef with its Elf64_Verdaux, without flags or successors.
type versionDefinition struct {
	revision, _, index, count uint16
	hash, auxiliary, _        uint32
	name, _                   uint32
}

// buildVDSO returns the page of the vDSO.
func buildVDSO() []byte {
	const (
		firstFunction, functionSize = 0x400, 0x100
		versionName, versionHash    = "LINUX_2.6", 0x3ae75f6
		versionIndex                = 2 // 0 and 1 are reserved
	)
	page := make([]byte, linux.PageSize)
	t := &vdsoTables{file: newELFHeader(elf.ET_DYN, 0)}
	names := t.names[:1]
	addName := func(name string) uint32 {
		offset := len(names)
		names = append(names, name+"\x00"...)
		return uint32(offset)
	}
	for i, f := range vdsoFunctions {
		offset := firstFunction + i*functionSize
		link(page, offset, f.emit)
		t.symbols[i+1] = elf.Sym64{Name: addName(f.name), Info: elf.ST_INFO(elf.STB_GLOBAL, elf.STT_FUNC), Shndx: 1, Value: uint64(offset), Size: functionSize}
		t.symbolVersions[i+1] = versionIndex
		t.hash.chain[i+1] = uint32(i) // one chain, from the last symbol to the first
	}
	t.hash.bucketCount = 1
	t.hash.chainCount = uint32(symbolCount)
	t.hash.bucket = uint32(symbolCount - 1)
	t.version = versionDefinition{
		revision: 1, index: versionIndex, count: 1, hash: versionHash, auxiliary: uint32(unsafe.Offsetof(t.version.name)), name: addName(versionName),
	}
	entry := func(tag elf.DynTag, value uintptr) elf.Dyn64 { return elf.Dyn64{Tag: int64(tag), Val: uint64(value)} }
	copy(t.dynamic[:], []elf.Dyn64{
		entry(elf.DT_SONAME, uintptr(addName("linux-vdso.so.1"))),
		entry(elf.DT_HASH, unsafe.Offsetof(t.hash)),
		entry(elf.DT_STRTAB, unsafe.Offsetof(t.names)),
		entry(elf.DT_STRSZ, unsafe.Sizeof(t.names)),
		entry(elf.DT_SYMTAB, unsafe.Offsetof(t.symbols)),
		entry(elf.DT_SYMENT, elf.Sym64Size),
		entry(elf.DT_VERSYM, unsafe.Offsetof(t.symbolVersions)),
		entry(elf.DT_VERDEF, unsafe.Offsetof(t.version)),
		entry(elf.DT_VERDEFNUM, 1),
	})
	dynamic, size := uint64(unsafe.Offsetof(t.dynamic)), uint64(unsafe.Sizeof(t.dynamic))
	t.segments = [...]elf.Prog64{
		{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Filesz: linux.PageSize, Memsz: linux.PageSize, Align: linux.PageSize},
		{Type: uint32(elf.PT_DYNAMIC), Flags: uint32(elf.PF_R), Off: dynamic, Vaddr: dynamic, Filesz: size, Memsz: size, Align: 8},
	}
	copy(page, BytesOf(t))
	return page
}
