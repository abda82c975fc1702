package wasm

import (
	"math"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// The groups of numeric instructions, after the comparisons of integers. Each has the same order for both sizes.
const (
	floatComparisons32 = 0x5b
	floatComparisons64 = 0x61
	integerOperators32 = 0x67
	integerOperators64 = 0x79
	floatOperators32   = 0x8b
	floatOperators64   = 0x99
	signExtensions     = 0xc0
	lastNumeric        = 0xc4

	extendSigned = 0xac
)

// The operators on integers.
const (
	leadingZeros = iota
	trailingZeros
	countOnes
	plus
	minus
	times
	quotientSigned
	quotient
	remainderSigned
	remainder
	bitAnd
	bitOr
	bitXor
	firstShift
)

var (
	integerOpcodes = [...]x86.Opcode{
		leadingZeros: x86.LeadingZeros, trailingZeros: x86.TrailingZeros, countOnes: x86.CountOnes,
		plus: x86.Add, minus: x86.Sub, times: x86.Multiply, bitAnd: x86.And, bitOr: x86.Or, bitXor: x86.Xor,
	}
	shifts     = [...]x86.Unary{x86.ShiftLeft, x86.ShiftRightSigned, x86.ShiftRight, x86.RotateLeft, x86.RotateRight}
	conditions = [...]x86.Condition{
		x86.Equal, x86.NotEqual, x86.Less, x86.Below, x86.Greater, x86.Above,
		x86.LessOrEqual, x86.BelowOrEqual, x86.GreaterOrEqual, x86.AboveOrEqual,
	}
	extensions = [...]x86.Opcode{x86.SignExtendByte, x86.SignExtendWord, x86.SignExtendByte, x86.SignExtendWord, x86.SignExtendLong}
)

func (t *translator) compute(op byte) {
	switch {
	case op < equalZero || op > lastNumeric:
		t.rejectInstruction()
	case op < floatComparisons32:
		t.compareIntegers(splitOpcode(op, equalZero, equalZero64))
	case op < integerOperators32:
		t.compareFloats(splitOpcode(op, floatComparisons32, floatComparisons64))
	case op < floatOperators32:
		t.computeInteger(splitOpcode(op, integerOperators32, integerOperators64))
	case op < wrap:
		t.computeFloat(op)
	case op == wrap:
		if v := t.top(); v.isConstant() {
			v.at.Value = int64(int32(v.at.Value))
		}
	case op == extend:
		t.clearUpperHalf()
	case op == extendSigned:
		t.applyUnary(x86.Quad, x86.SignExtendLong)
	case op >= signExtensions:
		t.applyUnary(x86.Quad, extensions[op-signExtensions])
	default:
		t.convertFloat(op)
	}
}

// splitOpcode returns the size of an instruction, and its position in its group.
func splitOpcode(op, first32, first64 byte) (x86.Size, byte) {
	if op < first64 {
		return x86.Long, op - first32
	}
	return x86.Quad, op - first64
}

func (t *translator) compareIntegers(size x86.Size, kind byte) {
	if kind == 0 { // with zero
		t.pushCondition(t.popCondition(size).Not())
		return
	}
	x, y := t.popTwo()
	if r := t.inRegister(x); y.at == x86.Imm(0) {
		t.Op(size, x86.Test, r, x86.Reg(r))
	} else {
		t.Combine(size, x86.Cmp, x86.Reg(r), t.asSource(y))
	}
	t.pushCondition(conditions[kind-1])
}

func (t *translator) computeInteger(size x86.Size, operator byte) {
	switch {
	case operator <= countOnes:
		t.applyUnary(size, integerOpcodes[operator])
	case operator >= firstShift:
		t.shift(size, shifts[operator-firstShift])
	case quotientSigned <= operator && operator <= remainder:
		t.divide(size, operator)
	case operator == bitAnd && t.top().at == x86.Imm(math.MaxUint32): // Go computes with 64 bits
		t.pop()
		t.clearUpperHalf()
	default:
		t.applyBinary(size, integerOpcodes[operator])
	}
}

func (t *translator) clearUpperHalf() {
	switch v := t.top(); {
	case v.isConstant():
		v.at.Value = int64(uint32(v.at.Value))
	case !v.isNarrow:
		x := t.pop()
		r := t.chooseDestination(x, value{})
		t.moveTo(x86.Long, r, x)
		t.pushRegister(x86.Long, r)
	}
}

func (t *translator) applyUnary(size x86.Size, op x86.Opcode) {
	x := t.pop()
	r := t.chooseDestination(x, value{})
	t.Op(size, op, r, t.asPlace(x))
	t.pushRegister(size, r)
}

func (t *translator) applyBinary(size x86.Size, op x86.Opcode) {
	x, y := t.popTwo()
	if op != x86.Sub && (x.isConstant() || y.isTemporary() && !x.isTemporary()) {
		x, y = y, x
	}
	if (op == x86.Add || op == x86.Sub) && x.at.Kind == x86.InRegister && y.isConstant() {
		sum := x.plus + y.at.Value
		if op == x86.Sub {
			sum = x.plus - y.at.Value
		}
		if x86.FitsLong(sum) {
			t.push(value{at: x.at, plus: sum})
			return
		}
	}
	r := t.chooseDestination(x, y)
	switch {
	case op == x86.Add && x.isRegister() && y.isRegister() && x.at.Base != r:
		t.Op(size, x86.LoadAddress, r, x86.Indexed(x.at.Base, y.at.Base, 0))
	case op == x86.Multiply:
		t.moveTo(x86.Quad, r, x)
		t.Op(size, op, r, t.asPlace(y))
	default:
		t.moveTo(x86.Quad, r, x)
		t.Combine(size, op, x86.Reg(r), t.asSource(y))
	}
	t.pushRegister(size, r)
}

func (t *translator) shift(size x86.Size, op x86.Unary) {
	x, count := t.popTwo()
	r := t.chooseDestination(x, count)
	t.moveTo(x86.Quad, r, x)
	if count.isConstant() {
		t.ShiftBy(size, op, r, byte(count.at.Value))
	} else {
		t.inScratch(count)
		t.Apply(size, op, x86.Reg(r))
	}
	t.pushRegister(size, r)
}

func (t *translator) divide(size x86.Size, operator byte) {
	x, y := t.popTwo()
	t.spillAll()
	divisor, done := t.inScratch(y), t.NewLabel()
	t.moveTo(x86.Quad, x86.AX, x)
	t.Op(size, x86.Test, scratch, divisor)
	t.trapIf(x86.Equal, jit.DivideByZero)
	t.Move(x86.Long, x86.DX, x86.Imm(0))
	if operator == quotient || operator == remainder {
		t.Apply(size, x86.Divide, divisor)
	} else {
		t.Combine(size, x86.Cmp, divisor, x86.Imm(-1))
		t.seldom(x86.Equal, func() { // the CPU would fault on the smallest dividend
			if t.Apply(size, x86.Negate, x86.Reg(x86.AX)); operator == quotientSigned {
				t.trapIf(x86.Overflow, jit.IntegerOverflow)
			}
			t.Jump(x86.Always, done)
		})
		t.SpreadSign(size)
		t.Apply(size, x86.DivideSigned, divisor)
	}
	t.Bind(done)
	if operator >= remainderSigned {
		t.pushRegister(size, x86.DX)
	} else {
		t.pushRegister(size, x86.AX)
	}
}
