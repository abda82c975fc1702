package jit

import (
	"encoding/binary"
	"fmt"
	"unsafe"

	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// Host answers the requests of a machine.
type Host interface {
	// CallImport leaves any result in arguments[0]. A panic ends the run with an error.
	CallImport(index int, arguments []uint64)
	// Grow adds pages of memory with SetMemory, and returns their previous number.
	Grow(pages uint32) (previous uint32, ok bool)
}

const (
	stateSize = unsafe.Sizeof(*layout)
	// stackSize allows four million nested calls. A function may push all slots after its check.
	stackSize = 32<<20 + stateSize
)

// Machine is one thread of a program: its registers, globals and native stack.
type Machine struct {
	code   *Code
	mapped []byte // the state, and then the stack
	state  *state
}

// NewMachine returns a machine without memory, whose globals are 0.
func (c *Code) NewMachine() (*Machine, error) {
	mapped, err := mapData(int(stateSize + stackSize))
	if err != nil {
		return nil, err
	}
	s := (*state)(unsafe.Pointer(&mapped[0]))
	s.stackLimit, s.table = addressOf(mapped[2*stateSize:]), addressOf(c.table)
	findRoutines(s)
	return &Machine{code: c, mapped: mapped, state: s}, nil
}

// Close frees the machine.
func (m *Machine) Close() {
	unmap(m.mapped)
	m.mapped, m.state = nil, nil
}

// SetMemory sets the program's memory, which the caller must keep alive. It has at least Margin bytes.
func (m *Machine) SetMemory(memory []byte) {
	s := m.state
	s.registers[MemoryBase], s.memorySize, s.safeLimit = addressOf(memory), uint64(len(memory)), uint64(len(memory)-Margin)
}

// Word is a register or a global while the machine is not running.
type Word uint64

// Get returns the value.
func (w *Word) Get() uint64 { return uint64(*w) }

// Set sets the value.
func (w *Word) Set(value uint64) { *w = Word(value) }

// Word returns the content of a register, or of a field of the state.
func (m *Machine) Word(place x86.Operand) *Word {
	if place.Kind == x86.InRegister {
		return (*Word)(&m.state.registers[place.Base])
	}
	return (*Word)(unsafe.Pointer(&m.mapped[place.Value]))
}

// Run calls a function. The error is a Trap, or the panic of an import.
func (m *Machine) Run(function int, host Host) (err error) {
	s, isInImport := m.state, false
	defer func() {
		if !isInImport { // a panic of the translator must not pass for a crash of the program
			return
		}
		r := recover()
		if err, _ = r.(error); err == nil {
			err = fmt.Errorf("%v", r)
		}
	}()
	s.registers[x86.SP] = addressOf(m.mapped) + uint64(len(m.mapped))
	m.push(addressOf(m.code.memory))
	m.push(m.code.findEntry(function))
	for err == nil {
		enter(s)
		exit, number := Exit(s.registers[x86.CX]&(1<<exitBits-1)), int(s.registers[x86.CX]>>exitBits)
		switch exit {
		case ExitHost:
			isInImport = true
			host.CallImport(number, s.arguments[:])
			isInImport = false
		case ExitGrow:
			previous, ok := host.Grow(uint32(s.arguments[0]))
			if s.arguments[0] = uint64(previous); !ok {
				s.arguments[0] = 1<<32 - 1
			}
		case ExitEmulate:
			s.arguments[0], err = m.code.source.Emulate(number, s.arguments[0], s.arguments[1])
		case ExitTable:
			err = m.fillTable(int(s.registers[x86.DX]))
		case exitLink:
			m.linkCall(m.code.findEntry(number))
		case exitLinkFresh:
			m.linkCall(m.code.findEntry(number) + FreshEntry)
		case ExitTrap:
			return Trap(number)
		case exitReturn:
			return nil
		}
	}
	return err
}

// FindTrapped returns the function that was executing when Run returned a Trap. Generated code reaches every trap by a
// call, so its return address is on top of the native stack.
func (m *Machine) FindTrapped() int {
	return m.code.findCaller(binary.LittleEndian.Uint64(m.stackTop()))
}

func (m *Machine) fillTable(function int) error {
	if !m.code.source.IsGoFunction(function) {
		return TypeMismatch
	}
	m.code.table[function].Store(m.code.findEntry(function))
	return nil
}

func (m *Machine) linkCall(target uint64) {
	m.code.patchCall(binary.LittleEndian.Uint64(m.stackTop()), target)
	m.push(target)
}

// push makes the machine continue at an address.
func (m *Machine) push(address uint64) {
	m.state.registers[x86.SP] -= 8
	binary.LittleEndian.PutUint64(m.stackTop(), address)
}

func (m *Machine) stackTop() []byte { return m.mapped[m.state.registers[x86.SP]-addressOf(m.mapped):] }
