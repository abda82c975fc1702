// Package x86 encodes the few x86-64 instructions that translated WebAssembly needs. It does not check that an
// instruction accepts its operands.
package x86

import "encoding/binary"

// Register is a general register or, for SSE instructions, the XMM register with the same number.
type Register uint8

// The registers, in the order of their encoding.
const (
	AX Register = iota
	CX
	DX
	BX
	SP
	BP
	SI
	DI
	R8
	R9
	R10
	R11
	R12
	R13
	R14
	R15

	X0      = AX
	X1      = CX
	noIndex = SP
)

// Size is the size of an operation in bytes.
type Size uint8

// The sizes.
const (
	Byte Size = 1 << iota
	Word
	Long
	Quad
)

// Kind is the kind of an operand.
type Kind uint8

// The kinds.
const (
	InRegister Kind = iota + 1
	InMemory
	Immediate
)

// Operand is a register, a memory location or a constant. Equal operands compare equal.
type Operand struct {
	Kind        Kind
	Base, index Register
	Value       int64 // the constant, or the displacement
}

// Reg returns a register operand.
func Reg(r Register) Operand { return Operand{Kind: InRegister, Base: r} }

// Imm returns a constant operand.
func Imm(value int64) Operand { return Operand{Kind: Immediate, Value: value} }

// Mem returns the memory at base+offset.
func Mem(base Register, offset int64) Operand { return Indexed(base, noIndex, offset) }

// Indexed returns the memory at base+index+offset.
func Indexed(base, index Register, offset int64) Operand {
	return Operand{Kind: InMemory, Base: base, index: index, Value: offset}
}

// FitsLong reports whether value can be an immediate or a displacement.
func FitsLong(value int64) bool { return value == int64(int32(value)) }
func fitsByte(value int64) bool { return value == int64(int8(value)) }

// Opcode has a mandatory prefix in its top byte, and up to three bytes of opcode below.
type Opcode uint32

// Instructions with a register and another operand. The register is the destination, unless the name says Store.
const (
	Add Opcode = 0x03
	Or  Opcode = 0x0b
	And Opcode = 0x23
	Sub Opcode = 0x2b
	Xor Opcode = 0x33
	Cmp Opcode = 0x3b

	Test           Opcode = 0x85
	Load           Opcode = 0x8b
	LoadAddress    Opcode = 0x8d
	ZeroExtendByte Opcode = 0x0fb6
	ZeroExtendWord Opcode = 0x0fb7
	SignExtendByte Opcode = 0x0fbe
	SignExtendWord Opcode = 0x0fbf
	SignExtendLong Opcode = 0x63
	Multiply       Opcode = 0x0faf
	CountOnes      Opcode = 0xf3_000fb8
	TrailingZeros  Opcode = 0xf3_000fbc
	LeadingZeros   Opcode = 0xf3_000fbd
	LoadFloat      Opcode = 0x66_000f6e
	StoreFloat     Opcode = 0x66_000f7e
	RoundSingle    Opcode = 0x66_0f3a0a // followed by the mode
	RoundDouble    Opcode = 0x66_0f3a0b
)

// Floating-point instructions, which Scalar completes.
const (
	FromInteger     Opcode = 0x0f2a
	ToInteger       Opcode = 0x0f2c
	SquareRoot      Opcode = 0x0f51
	AddFloat        Opcode = 0x0f58
	MultiplyFloat   Opcode = 0x0f59
	ChangePrecision Opcode = 0x0f5a
	SubFloat        Opcode = 0x0f5c
	DivideFloat     Opcode = 0x0f5e
	CompareFloat    Opcode = 0x0fc2 // followed by the predicate
)

// Scalar returns the instruction for floats of the given size.
func (op Opcode) Scalar(size Size) Opcode {
	if size == Quad {
		return op | 0xf2<<24
	}
	return op | 0xf3<<24
}

// Unary is an instruction with one operand: its opcode, and the extension that takes the place of the register.
type Unary uint16

// The unary instructions. Shifts and rotations take their count from CX.
const (
	RotateLeft       Unary = 0xd3_0
	RotateRight      Unary = 0xd3_1
	ShiftLeft        Unary = 0xd3_4
	ShiftRight       Unary = 0xd3_5
	ShiftRightSigned Unary = 0xd3_7
	Negate           Unary = 0xf7_3
	Divide           Unary = 0xf7_6
	DivideSigned     Unary = 0xf7_7
	CallIndirect     Unary = 0xff_2
	JumpIndirect     Unary = 0xff_4
	Push             Unary = 0xff_6
	Pop              Unary = 0x8f_0
)

// Condition is a state of the flags.
type Condition uint8

// The conditions. Below and above are unsigned.
const (
	Overflow       Condition = 0x0
	Below          Condition = 0x2
	AboveOrEqual   Condition = 0x3
	Equal          Condition = 0x4
	NotEqual       Condition = 0x5
	BelowOrEqual   Condition = 0x6
	Above          Condition = 0x7
	Less           Condition = 0xc
	GreaterOrEqual Condition = 0xd
	LessOrEqual    Condition = 0xe
	Greater        Condition = 0xf
	Always         Condition = 0x10 // for jumps only
)

// Not returns the opposite condition.
func (c Condition) Not() Condition { return c ^ 1 }

const rex, rexWide = 0x40, 0x48

// Op emits an instruction whose second operand is a register or memory. Byte registers need the size Byte or Quad.
func (a *Assembler) Op(size Size, op Opcode, r Register, other Operand) {
	if size == Word {
		a.Emit(0x66)
	}
	if op>>24 != 0 {
		a.Emit(byte(op >> 24))
	}
	prefix := rex | byte(r>>3<<2|other.index>>3<<1|other.Base>>3)
	if size == Quad {
		prefix |= rexWide
	}
	if prefix != rex || size == Byte {
		a.Emit(prefix)
	}
	for shift := 16; shift >= 0; shift -= 8 {
		if b := byte(op >> shift); b != 0 {
			a.Emit(b)
		}
	}
	a.emitOperands(byte(r&7<<3), other)
}

// emitOperands emits the ModRM byte, and the SIB byte and displacement that follow it.
func (a *Assembler) emitOperands(modRM byte, other Operand) {
	base, displacement := other.Base&7, Size(0)
	switch {
	case other.Kind == InRegister:
		a.Emit(0xc0 | modRM | byte(base))
		return
	case other.Kind != InMemory || !FitsLong(other.Value):
		panic("x86: the operand is neither a register nor memory")
	case !fitsByte(other.Value):
		modRM, displacement = modRM|0x80, Long
	case other.Value != 0 || base == BP:
		modRM, displacement = modRM|0x40, Byte
	}
	if other.index != noIndex || base == SP {
		a.Emit(modRM|byte(SP), byte(other.index&7<<3|base))
	} else {
		a.Emit(modRM | byte(base))
	}
	a.emitConstant(displacement, other.Value)
}

func (a *Assembler) emitConstant(size Size, value int64) {
	var b [8]byte
	binary.LittleEndian.PutUint64(b[:], uint64(value))
	a.Emit(b[:size]...)
}

// Apply emits a unary instruction. Calls, jumps, Push and Pop move 64 bits with the size Long.
func (a *Assembler) Apply(size Size, op Unary, to Operand) {
	a.Op(size, Opcode(op>>4), Register(op&7), to)
}

// ShiftBy emits a shift or rotation by a constant.
func (a *Assembler) ShiftBy(size Size, op Unary, r Register, count byte) {
	a.Op(size, 0xc1, Register(op&7), Reg(r))
	a.Emit(count)
}

// Combine emits one of Add to Cmp. Either from is a constant of 32 bits, or to is a register.
func (a *Assembler) Combine(size Size, op Opcode, to, from Operand) {
	switch {
	case from.Kind != Immediate:
		a.Op(size, op, to.Base, from)
	case fitsByte(from.Value):
		a.Op(size, 0x83, Register(op>>3), to)
		a.emitConstant(Byte, from.Value)
	default:
		a.Op(size, 0x81, Register(op>>3), to)
		a.emitConstant(Long, from.Value)
	}
}

// TestByte sets the flags from some bits of a byte.
func (a *Assembler) TestByte(at Operand, mask byte) {
	a.Op(Byte, 0xf6, 0, at)
	a.Emit(mask)
}

// Move copies any operand to a register, and keeps the flags. The size Long clears the upper half.
func (a *Assembler) Move(size Size, to Register, from Operand) {
	switch {
	case from == Reg(to) && size == Quad:
	case from.Kind != Immediate:
		a.Op(size, Load, to, from)
	case size == Long || from.Value>>32 == 0:
		if to >= R8 {
			a.Emit(rex | 1)
		}
		a.Emit(0xb8 | byte(to&7))
		a.emitConstant(Long, from.Value)
	case FitsLong(from.Value):
		a.Store(Quad, Reg(to), from)
	default:
		a.Emit(rexWide|byte(to>>3), 0xb8|byte(to&7))
		a.emitConstant(Quad, from.Value)
	}
}

// Store writes a register or a constant of 32 bits.
func (a *Assembler) Store(size Size, to, from Operand) {
	wide := Opcode(min(size-Byte, 1))
	if from.Kind == InRegister {
		a.Op(size, 0x88|wide, from.Base, to)
		return
	}
	a.Op(size, 0xc6|wide, 0, to)
	a.emitConstant(min(size, Long), from.Value)
}

// MoveIf copies a register or memory if c holds.
func (a *Assembler) MoveIf(c Condition, to Register, from Operand) {
	a.Op(Quad, 0x0f40|Opcode(c), to, from)
}

// SetIf sets a register to 1 if c holds, and to 0 otherwise.
func (a *Assembler) SetIf(c Condition, to Register) {
	a.Op(Byte, 0x0f90|Opcode(c), 0, Reg(to))
	a.Op(Byte, ZeroExtendByte, to, Reg(to))
}

// SpreadSign fills DX with the sign of AX.
func (a *Assembler) SpreadSign(size Size) {
	if size == Quad {
		a.Emit(rexWide)
	}
	a.Emit(0x99)
}

// Return emits a return.
func (a *Assembler) Return() { a.Emit(0xc3) }
