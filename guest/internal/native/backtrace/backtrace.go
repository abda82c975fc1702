// Package backtrace unwinds and symbolizes the stack of a stopped native thread. It reads only the process's memory and its
// mapped files, never separate debug files, so its result does not depend on what else the host has installed.
package backtrace

import (
	"encoding/binary"
	"fmt"

	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/guest/internal/native/objfile"
)

const (
	maxFrames = 256
	wordBytes = 8
)

// A Process is the address space of a thread.
type Process interface {
	// Read fills b, and reports whether all of that memory is readable.
	Read(address uint64, b []byte) bool
	// FindModule returns the file that is mapped at an address, or nil.
	FindModule(address uint64) (m *Module, fileOffset uint64)
}

// A Frame is a call in progress. Unknown fields are zero. An inlined call has the Module and Offset of its caller.
type Frame struct {
	Module         string
	Offset         uint64 // of the next instruction in the module's file, or its address if there is no module
	Function, File string
	Line           int
}

// String returns the known parts of "function at file:line (module+offset)".
func (f Frame) String() string {
	place := fmt.Sprintf("%#x", f.Offset)
	if f.Module != "" {
		place = f.Module + "+" + place
	}
	switch {
	case f.Function != "" && f.File != "":
		return fmt.Sprintf("%s at %s:%d (%s)", f.Function, f.File, f.Line, place)
	case f.Function != "":
		return fmt.Sprintf("%s (%s)", f.Function, place)
	case f.File != "":
		return fmt.Sprintf("%s:%d (%s)", f.File, f.Line, place)
	}
	return place
}

// Unwind returns 1 to 256 frames, from the innermost. It stops early where the stack is corrupt or cannot be interpreted.
func Unwind(r cpu.Registers, p Process) []Frame {
	u := unwinder{process: p, registers: toDWARFOrder(r), interrupted: true}
	var frames []Frame
	visited := map[[2]uint64]bool{}
	for len(frames) < maxFrames {
		position := [2]uint64{u.registers[regIP], u.registers[regSP]}
		if visited[position] {
			break
		}
		visited[position] = true
		code := u.findCode()
		frames = append(frames, code.symbolize()...)
		if !u.stepToCaller(code) || (u.registers[regIP] == 0 && !u.interrupted) {
			break
		}
	}
	return frames[:min(len(frames), maxFrames)]
}

// Locate returns the frames of one return address: the calls inlined there, and then its function.
func Locate(address uint64, p Process) []Frame {
	u := unwinder{process: p, registers: registers{regIP: address}}
	return u.findCode().symbolize()
}

// DWARF's numbers of registers.
const (
	regBP         = 6
	regSP         = 7
	regIP         = 16
	registerCount = 17
)

type registers [registerCount]uint64

func toDWARFOrder(r cpu.Registers) registers {
	return registers{r.AX, r.DX, r.CX, r.BX, r.SI, r.DI, r.BP, r.SP, r.R8, r.R9, r.R10, r.R11, r.R12, r.R13, r.R14, r.R15, r.IP}
}

// An unwinder stands at one frame. Its step methods move it to the caller, and report whether there is one.
type unwinder struct {
	process   Process
	registers registers
	// interrupted says that IP is the frame's current instruction. Otherwise IP is a return address, which may belong to the
	// next line, or even to the next function.
	interrupted bool
}

// A codePosition is the current instruction of a frame.
type codePosition struct {
	frame       Frame   // without symbols
	module      *Module // nil unless the instruction is in a segment of an ELF file
	address     uint64  // as the linker saw it
	isSigreturn bool
}

func (u *unwinder) findCode() codePosition {
	ip := u.registers[regIP]
	code := codePosition{frame: Frame{Offset: ip}, isSigreturn: u.isSigreturn(ip)}
	var back uint64
	if !u.interrupted && !code.isSigreturn {
		back = 1
	}
	m, offset := u.process.FindModule(ip - back)
	if m == nil {
		return code
	}
	code.frame = Frame{Module: m.path, Offset: offset + back}
	if m.file() != nil {
		if address, ok := m.file().AddressOf(offset); ok {
			code.module = m
			code.address = address
		}
	}
	return code
}

func (c codePosition) symbolize() (frames []Frame) {
	if c.isSigreturn {
		c.frame.Function = "<signal handler called>"
	}
	if c.isSigreturn || c.module == nil {
		return []Frame{c.frame}
	}
	for _, l := range c.module.locate(c.address) {
		frames = append(frames, Frame{c.frame.Module, c.frame.Offset, l.Function, l.File, l.Line})
	}
	return frames
}

func (u *unwinder) stepToCaller(code codePosition) bool {
	if code.isSigreturn {
		return u.stepBySignalContext()
	}
	if code.module != nil {
		if function, ok := code.module.file().FindGoFunction(code.address); ok {
			return u.stepByGoTable(function, code.address)
		}
		if fde, ok := code.module.file().FindFDE(code.address); ok {
			if rules, ok := findRules(fde, code.address); ok {
				return u.stepByRules(rules, fde.SignalFrame)
			}
		}
	}
	if u.interrupted && !u.mayBeCode(u.registers[regIP]) { // a call through a bad pointer
		return u.returnFrom(u.registers[regSP])
	}
	return u.registers[regBP] >= u.registers[regSP] && u.stepByFramePointer()
}

// isSigreturn recognizes the code to which a signal handler returns. Go and musl have no unwind data for it.
func (u *unwinder) isSigreturn(address uint64) bool {
	const trampoline = "\x48\xc7\xc0\x0f\x00\x00\x00\x0f\x05" // mov $SYS_rt_sigreturn, %rax; syscall
	var code [len(trampoline)]byte
	return u.process.Read(address, code[:]) && string(code[:]) == trampoline
}

func (u *unwinder) stepBySignalContext() bool {
	const sigcontextOffset = 40 // in the ucontext at SP
	var saved cpu.Registers
	b := make([]byte, binary.Size(saved))
	if !u.process.Read(u.registers[regSP]+sigcontextOffset, b) {
		return false
	}
	_, err := binary.Decode(b, binary.LittleEndian, &saved)
	u.registers = toDWARFOrder(saved)
	u.interrupted = true
	return err == nil
}

func (u *unwinder) stepByGoTable(function objfile.GoFunction, address uint64) bool {
	name := function.Name()
	// The runtime's own tracebacks end at its signal handler, but a signal frame or a handler in C lies beyond.
	if function.IsOutermost() && name != "runtime.sigtramp" {
		return false
	}
	size, ok := function.FrameSize(address)
	if !ok || function.SwitchesStacks() {
		return u.stepByFramePointer()
	}
	slot := u.registers[regSP] + size
	if size > 0 { // every frame starts with the caller's BP
		u.registers[regBP], _ = u.readWord(slot - wordBytes)
	}
	ok = u.returnFrom(slot)
	// The signal handler injects calls of these functions.
	u.interrupted = name == "runtime.sigpanic" || name == "runtime.asyncPreempt"
	return ok
}

// stepByFramePointer is a guess, since BP may be an ordinary register. It therefore checks the return address.
func (u *unwinder) stepByFramePointer() bool {
	frame := u.registers[regBP]
	saved, ok := u.readWord(frame)
	u.registers[regBP] = saved
	return ok && frame%wordBytes == 0 && u.returnFrom(frame+wordBytes) && u.mayBeCode(u.registers[regIP]-1)
}

// returnFrom pops the return address in a slot of the stack.
func (u *unwinder) returnFrom(slot uint64) (ok bool) {
	u.registers[regIP], ok = u.readWord(slot)
	u.registers[regSP] = slot + wordBytes
	u.interrupted = false
	return ok
}

// mayBeCode reports whether an address is in the code of an ELF file, or in other memory, where code may have been generated.
func (u *unwinder) mayBeCode(address uint64) bool {
	m, offset := u.process.FindModule(address)
	if m == nil || m.file() == nil {
		return u.process.Read(address, make([]byte, 1))
	}
	for _, code := range m.file().Code() {
		if offset-code.Offset < uint64(len(code.Bytes)) {
			return true
		}
	}
	return false
}

func (u *unwinder) readWord(address uint64) (uint64, bool) {
	var b [wordBytes]byte
	if !u.process.Read(address, b[:]) {
		return 0, false
	}
	return binary.LittleEndian.Uint64(b[:]), true
}
