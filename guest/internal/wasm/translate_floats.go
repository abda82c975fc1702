package wasm

import (
	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// Floats live in general registers, and visit the XMM registers for each operation. Servers compute little with them.

// The operators on floats.
const (
	absolute      = 0
	negated       = 1
	firstRounding = 2
	squareRoot    = 6
	firstBinary   = 7
	minimum       = 11
	maximum       = 12
	copySign      = 13
)

// Conversions. Each group of four is from 32 bits with a sign, without one, and then the same from 64 bits.
const (
	toInteger32   = 0xa8
	toInteger64   = 0xae
	toFloat32     = 0xb2
	demote        = 0xb6
	toFloat64     = 0xb7
	promote       = 0xbb
	reinterpreted = 0xbc
)

// describeConversion takes a position in such a group.
func describeConversion(kind byte) (from x86.Size, signed bool) {
	return x86.Long << (kind >> 1 & 1), kind&1 == 0
}

func (t *translator) popFloat(r x86.Register) {
	t.Op(x86.Quad, x86.LoadFloat, r, t.asPlace(t.pop()))
	t.reserved = 0
}

// pushFloat pushes X0.
func (t *translator) pushFloat(size x86.Size) {
	r := t.chooseDestination(value{}, value{})
	t.Op(size, x86.StoreFloat, x86.X0, x86.Reg(r))
	t.pushRegister(size, r)
}

func (t *translator) compareFloats(size x86.Size, kind byte) {
	const equal, less, atMost, unequal = 0, 1, 2, 4 // the CPU's predicates
	x, y := x86.X0, x86.X1
	t.popFloat(y)
	t.popFloat(x)
	if kind&1 != 0 { // ≠ > ≥
		x, y = y, x
	}
	t.Op(x86.Long, x86.CompareFloat.Scalar(size), x, x86.Reg(y))
	t.Emit([...]byte{equal, unequal, less, less, atMost, atMost}[kind])
	t.Op(x86.Long, x86.StoreFloat, x, x86.Reg(scratch))
	t.Op(x86.Long, x86.Test, scratch, x86.Reg(scratch))
	t.pushCondition(x86.NotEqual)
}

func (t *translator) computeFloat(op byte) {
	size, operator := splitOpcode(op, floatOperators32, floatOperators64)
	switch sign := int64(-1) << (8*size - 1); {
	case operator == absolute:
		t.push(value{at: x86.Imm(^sign)})
		t.applyBinary(size, x86.And)
	case operator == negated:
		t.push(value{at: x86.Imm(sign)})
		t.applyBinary(size, x86.Xor)
	case operator < squareRoot:
		const nearest, down, up, towardZero = 0, 1, 2, 3
		t.popFloat(x86.X0)
		t.Op(x86.Long, [...]x86.Opcode{x86.Long: x86.RoundSingle, x86.Quad: x86.RoundDouble}[size], x86.X0, x86.Reg(x86.X0))
		t.Emit([...]byte{up, down, towardZero, nearest}[operator-firstRounding])
		t.pushFloat(size)
	case operator == squareRoot:
		t.applyToFloat(x86.SquareRoot.Scalar(size), x86.X0, size)
	case operator < minimum:
		t.popFloat(x86.X1)
		opcodes := [...]x86.Opcode{x86.AddFloat, x86.SubFloat, x86.MultiplyFloat, x86.DivideFloat}
		t.applyToFloat(opcodes[operator-firstBinary].Scalar(size), x86.X1, size)
	default:
		t.askHost(jit.ExitEmulate, int(op), 2)
	}
}

func (t *translator) applyToFloat(op x86.Opcode, source x86.Register, result x86.Size) {
	t.popFloat(x86.X0)
	t.Op(x86.Long, op, x86.X0, x86.Reg(source))
	t.pushFloat(result)
}

func (t *translator) convertFloat(op byte) {
	switch {
	case op >= reinterpreted:
	case op == promote:
		t.applyToFloat(x86.ChangePrecision.Scalar(x86.Long), x86.X0, x86.Quad)
	case op == demote:
		t.applyToFloat(x86.ChangePrecision.Scalar(x86.Quad), x86.X0, x86.Long)
	case op >= toFloat32:
		t.convertInteger(op)
	default: // Go's compiler uses the saturating truncations instead
		t.askHost(jit.ExitEmulate, int(op), 1)
	}
}

func (t *translator) convertInteger(op byte) {
	to, kind := splitOpcode(op, toFloat32, toFloat64)
	from, signed := describeConversion(kind)
	t.moveTo(from, scratch, t.pop())
	if !signed {
		from = x86.Quad
	}
	t.Op(from, x86.FromInteger.Scalar(to), x86.X0, x86.Reg(scratch))
	if !signed {
		t.Op(x86.Quad, x86.Test, scratch, x86.Reg(scratch))
		t.seldom(x86.Less, func() {
			t.Store(x86.Quad, jit.Argument(0), x86.Reg(scratch))
			jit.EmitExit(t.Assembler, jit.ExitEmulate, int(op))
			t.Op(x86.Quad, x86.LoadFloat, x86.X0, jit.Argument(0))
		})
	}
	t.pushFloat(to)
}

// truncateSaturating leaves it to the host if the CPU's result is negative, as it is for values out of range.
func (t *translator) truncateSaturating(op byte) {
	to, kind := splitOpcode(op, 0, 4)
	from, _ := describeConversion(kind)
	t.popFloat(x86.X0)
	r := t.newTemporary()
	t.Op(to, x86.ToInteger.Scalar(from), r, x86.Reg(x86.X0))
	t.Op(to, x86.Test, r, x86.Reg(r))
	t.seldom(x86.Less, func() {
		t.Op(x86.Quad, x86.StoreFloat, x86.X0, jit.Argument(0))
		jit.EmitExit(t.Assembler, jit.ExitEmulate, int(op))
		t.Move(to, r, jit.Argument(0))
	})
	t.pushRegister(to, r)
}
