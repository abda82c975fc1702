// Package jit runs x86-64 code that is generated one function at a time, at its first call. It owns the executable
// memory, the calling convention and the switch to and from Go; package wasm generates the code. It is no sandbox.
package jit

import (
	"unsafe"

	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// Registers with a fixed meaning. A call may overwrite all others, and returns its result in AX.
const (
	Counter      = x86.R12 // the global that loops count down
	stateBase    = x86.R13
	StackPointer = x86.R14 // Go's, as an offset in memory
	MemoryBase   = x86.R15
)

// FreshEntry is the offset of a Go function's second entry point. The first takes the block at which to resume in AX.
const FreshEntry = 8

// Margin is the number of bytes that are in memory after any address up to SafeLimit.
const Margin = 1024

// state is the data that generated code and the host share. Functions have no frames: they all use the same slots, and
// save them around the few calls that need it. Fields in the first 128 bytes have shorter encodings.
type state struct {
	safeLimit, stackLimit, table, memorySize uint64
	globals                                  [16]uint64

	exit, copyMemory, fillMemory uint64 // addresses of routines
	hostStack, hostFrame         uint64
	caller                       uint64
	registers                    [16]uint64 // while the host runs
	arguments                    [16]uint64
	slots                        [1 << 16]uint64 // only those in use take memory
}

var layout *state // for offsets only

// Fields of the state, as operands.
var (
	SafeLimit  = field(unsafe.Offsetof(layout.safeLimit))
	StackLimit = field(unsafe.Offsetof(layout.stackLimit)) // for the native stack
	Table      = field(unsafe.Offsetof(layout.table))      // points to each function's address, or 0 before ExitTable
	MemorySize = field(unsafe.Offsetof(layout.memorySize))
	Caller     = field(unsafe.Offsetof(layout.caller)) // the function that makes an ExitHost

	// CopyMemory and FillMemory take their destination in AX, their source or byte in SI, and their length in DX. They
	// check bounds, and overwrite these registers and CX.
	CopyMemory = field(unsafe.Offsetof(layout.copyMemory))
	FillMemory = field(unsafe.Offsetof(layout.fillMemory))
)

func field(offset uintptr) x86.Operand { return x86.Mem(stateBase, int64(offset)) }

func element(array uintptr, length, i int) x86.Operand {
	if i >= length {
		panic("too many globals, arguments or operands")
	}
	return field(array + 8*uintptr(i))
}

// Global returns the place of a global other than the stack pointer and the counter.
func Global(i int) x86.Operand {
	return element(unsafe.Offsetof(layout.globals), len(layout.globals), i)
}

// Argument returns the place of an argument. The host leaves its result in the first.
func Argument(i int) x86.Operand {
	return element(unsafe.Offsetof(layout.arguments), len(layout.arguments), i)
}

// Slot returns a place for a value that has no register.
func Slot(i int) x86.Operand { return element(unsafe.Offsetof(layout.slots), len(layout.slots), i) }

// Exit is a reason to return to the host. Each comes with a number.
type Exit uint8

// The exits.
const (
	ExitTrap    Exit = iota // with a Trap
	ExitHost                // call this import
	ExitGrow                // add Argument(0) pages of memory
	ExitEmulate             // perform this instruction on the arguments
	ExitTable               // fill the entry DX of the table
	exitLink                // point the current call at this function
	exitLinkFresh
	exitReturn

	exitBits = 3
)

// EmitExit emits a return to the host, after which all registers but CX are as before.
func EmitExit(a *x86.Assembler, e Exit, number int) { emitExit(a, x86.CallIndirect, e, number) }

func emitExit(a *x86.Assembler, by x86.Unary, e Exit, number int) {
	a.Move(x86.Long, x86.CX, x86.Imm(int64(number)<<exitBits|int64(e)))
	a.Apply(x86.Long, by, field(unsafe.Offsetof(layout.exit)))
}

// Trap is a fatal error of the program.
type Trap int

// The traps.
const (
	OutOfBounds Trap = iota // the assembly routines rely on its being 0
	Unreachable
	DivideByZero
	IntegerOverflow
	InvalidConversion
	InvalidTableAccess
	TypeMismatch
	StackOverflow
	Traps // their number
)

// Error returns the same text as wazero, because it becomes part of the run.
func (t Trap) Error() string {
	if t == StackOverflow {
		return "stack overflow"
	}
	return "wasm error: " + [...]string{
		"out of bounds memory access", "unreachable", "integer divide by zero", "integer overflow",
		"invalid conversion to integer", "invalid table access", "indirect call type mismatch",
	}[t]
}
