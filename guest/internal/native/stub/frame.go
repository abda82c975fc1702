//go:build linux && amd64

package stub

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
)

// The structures of Linux's signal frames, which the host writes for a stub, and seedbed for a guest.

// SignalSetSize is the size of the kernel's sigset_t.
const SignalSetSize = 8

// SignalAction is the kernel's struct sigaction.
type SignalAction struct{ Handler, Flags, Restorer, Mask uint64 }

// Flags of a SignalAction.
const (
	NoChildStop  = 0x1        // SA_NOCLDSTOP
	NoChildWait  = 0x2        // SA_NOCLDWAIT
	WithInfo     = 0x4        // SA_SIGINFO
	HasRestorer  = 0x4000000  // SA_RESTORER
	OnStack      = 0x8000000  // SA_ONSTACK
	Restart      = 0x10000000 // SA_RESTART
	NoDefer      = 0x40000000 // SA_NODEFER
	ResetHandler = 0x80000000 // SA_RESETHAND
)

// SignalStack is a stack_t.
type SignalStack struct {
	Base     uint64
	Flags, _ uint32
	Size     uint64
}

// SignalInfo is a siginfo_t.
type SignalInfo struct {
	Signal, Errno, Code, _ int32
	// PID and UID are the sender's. A timer has its ID and overruns here, and a fault its address.
	PID, UID uint32
	// Value is that of sigqueue or a timer, or the status of a child. SIGSYS has the call's architecture in the upper half.
	Value uint64
	_     [96]byte
}

// FaultAddress returns si_addr.
func (i *SignalInfo) FaultAddress() uint64 { return uint64(i.PID) | uint64(i.UID)<<32 }

// generalRegisters are those that cpu.Registers begins with, in the same order.
type generalRegisters [unsafe.Offsetof(cpu.Registers{}.FSBase) / 8]uint64

// Context is the kernel's struct ucontext.
type Context struct {
	Flags, Link                                  uint64
	Stack                                        SignalStack
	registers                                    generalRegisters
	CS, GS, FS, SS                               uint16
	ErrorCode, TrapNumber, OldMask, FaultAddress uint64
	FloatState                                   uint64 // an address
	_                                            [8]uint64
	Mask                                         uint64
}

// SetRegisters stores all registers but the segment bases.
func (c *Context) SetRegisters(r *cpu.Registers) {
	c.registers = *(*generalRegisters)(unsafe.Pointer(r))
}

// CopyRegistersTo is the reverse of SetRegisters.
func (c *Context) CopyRegistersTo(r *cpu.Registers) {
	*(*generalRegisters)(unsafe.Pointer(r)) = c.registers
}

// FloatState is an XSAVE area in the host's format.
type FloatState []byte

// PortableFloatState is the part of an XSAVE area that the simulated CPU has. Its size and content do not depend on the host.
type PortableFloatState struct {
	control, status, tags uint16
	lastInstruction       [18]byte // vendors differ in when they store it
	mxcsr, mxcsrMask      uint32
	registers             [8*16 + 16*16]byte // x87 and SSE
	_                     [96]byte
	features              uint64 // a part whose bit is clear is in its initial state
	_                     [56]byte
	upperHalves           [16 * 16]byte // AVX
}

const (
	avxFeature       = 1 << 2
	portableFeatures = 1<<3 - 1
	mxcsrMask        = 0xffff
)

// NewFloatState returns the state of a new process.
func NewFloatState() FloatState { return slices.Clone(zygote.floatState) }

// trimFloatState cuts memory that begins with an XSAVE area to the size that Linux has noted in it.
func trimFloatState(memory []byte) FloatState {
	const sizeOffset = 480
	return memory[:binary.LittleEndian.Uint32(memory[sizeOffset:])]
}

func (f FloatState) prefix() *PortableFloatState { return (*PortableFloatState)(unsafe.Pointer(&f[0])) }

// Portable returns the registers of the simulated CPU.
func (f FloatState) Portable() PortableFloatState {
	from := f.prefix()
	state := PortableFloatState{
		control: from.control, status: from.status, tags: from.tags, mxcsr: from.mxcsr, mxcsrMask: mxcsrMask,
		registers: from.registers, features: portableFeatures,
	}
	if from.features&avxFeature != 0 {
		state.upperHalves = from.upperHalves
	}
	return state
}

// SetPortable sets the registers of the simulated CPU, or resets them if from is nil. The host accepts the result, whatever from is.
func (f FloatState) SetPortable(from *PortableFloatState) {
	if from == nil {
		from = new(zygote.floatState.Portable())
	}
	to := f.prefix()
	to.control = from.control
	to.status = from.status
	to.tags = from.tags
	clear(to.lastInstruction[:])
	to.mxcsr = from.mxcsr & mxcsrMask
	to.registers = from.registers
	to.upperHalves = from.upperHalves
	to.features |= portableFeatures
}
