package wasm

import (
	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// Module is a program of Go's linker, as a jit.Source. Its machine code has the same effects on memory and globals, and
// makes the same host calls, as the result of Improve and AddHooks, except as Hook.IsPoint allows. It is not validated.
type Module struct {
	Counter, Gate     int // globals
	Breathe, HookHost int // imports
	Hooks             []Hook
	// UserCode is indexed by the high part of a return address. Machine code refers to it, so it must never be replaced.
	UserCode []bool

	Imports []string // as module.name
	Bodies  [][]byte
	Globals int
	Memory  int // its initial size in bytes

	types      []signature
	signatures []signature // of the imports, and then of the functions
	tableStart int         // the table has all functions in order, from here on
	translator translator
}

// signature has a byte for the type of each parameter and result.
type signature struct{ parameters, results string }

// goSignature takes the block at which to resume, and returns 1 if the goroutine has stopped.
var goSignature = signature{"\x7f", "\x7f"}

// The IDs of sections.
const (
	CustomSection    = 0
	typeSection      = 1
	importSection    = 2
	functionSection  = 3
	memorySection    = 5
	GlobalSection    = 6
	ExportSection    = 7
	elementSection   = 9
	CodeSection      = 10
	DataSection      = 11
	DataCountSection = 12
)

const pageBits = 16

// AddSection reads a section, and keeps references to it. It panics if the section is truncated.
func (m *Module) AddSection(id byte, r *Reader) {
	readString := func() string { return string(r.Bytes(r.Number())) }
	switch id {
	case typeSection:
		for range r.Number() {
			r.Byte() // a function
			m.types = append(m.types, signature{readString(), readString()})
		}
	case importSection:
		for range r.Number() {
			m.Imports = append(m.Imports, readString()+"."+readString())
			r.Byte() // Go imports only functions
			m.signatures = append(m.signatures, m.types[r.Number()])
		}
	case functionSection:
		for range r.Number() {
			m.signatures = append(m.signatures, m.types[r.Number()])
		}
	case memorySection:
		r.Bytes(2) // one memory, and whether it has a maximum
		m.Memory = r.Number() << pageBits
	case GlobalSection:
		m.Globals = r.Number()
	case elementSection:
		r.Bytes(3) // one segment, for table 0, at a constant
		m.tableStart = int(r.Signed())
	case CodeSection:
		for range r.Number() {
			m.Bodies = append(m.Bodies, r.Bytes(r.Number()))
		}
	}
}

// IsGoFunction implements jit.Source.
func (m *Module) IsGoFunction(function int) bool {
	return m.signatures[len(m.Imports)+function] == goSignature
}

// GlobalPlace returns where machine code keeps a global.
func (m *Module) GlobalPlace(index int) x86.Operand {
	switch index {
	case 0:
		return stackPointer
	case m.Counter:
		return x86.Reg(jit.Counter)
	}
	return jit.Global(index)
}

// PointsLeft returns the place of the counter of Hook.IsPoint. The call that would take it to 0 always goes to the host.
func (m *Module) PointsLeft() x86.Operand { return jit.Global(m.Counter + 1) }
