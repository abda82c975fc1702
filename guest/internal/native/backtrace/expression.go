package backtrace

import "github.com/seedbed-sim/seedbed/guest/internal/native/objfile"

// The operations of DWARF expressions that describe PLT stubs, signal frames and realigned stacks. There are no branches among
// them, so every expression ends.
const (
	opDeref      = 0x06
	opConst1U    = 0x08 // then signed and unsigned constants of 1, 2, 4 and 8 bytes in turn
	opConst8S    = 0x0f
	opConstU     = 0x10
	opConstS     = 0x11
	opDup        = 0x12
	opDrop       = 0x13
	opAnd        = 0x1a
	opMinus      = 0x1c
	opMul        = 0x1e
	opOr         = 0x21
	opPlus       = 0x22
	opPlusUConst = 0x23
	opShl        = 0x24
	opShr        = 0x25
	opGE         = 0x2a
	opLit0       = 0x30
	opLit31      = 0x4f
	opBReg0      = 0x70
)

// evaluate computes an expression on a stack that starts with the CFA.
func (u *unwinder) evaluate(expression []byte, cfa uint64) (uint64, bool) {
	r := objfile.Reader{Rest: expression}
	stack := []uint64{cfa}
	pop := func() uint64 {
		if len(stack) == 0 {
			r.Fail()
			return 0
		}
		top := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		return top
	}
	for len(r.Rest) > 0 {
		var value uint64
		ok := true
		switch op := r.Byte(); {
		case op >= opLit0 && op <= opLit31:
			value = uint64(op - opLit0)
		case op >= opBReg0 && op < opBReg0+registerCount:
			value = u.registers[op-opBReg0] + r.SLEB128()
		case op >= opConst1U && op <= opConst8S:
			if size := uint64(1) << ((op - opConst1U) / 2); op%2 == 0 {
				value = r.Unsigned(size)
			} else {
				value = r.Signed(size)
			}
		case op == opConstU:
			value = r.ULEB128()
		case op == opConstS:
			value = r.SLEB128()
		case op == opPlusUConst:
			value = pop() + r.ULEB128()
		case op == opDeref:
			value, ok = u.readWord(pop())
		case op == opDup:
			value = pop()
			stack = append(stack, value)
		case op == opDrop:
			pop()
			continue
		default:
			right := pop()
			value, ok = applyOperator(op, pop(), right)
		}
		if !ok {
			return 0, false
		}
		stack = append(stack, value)
	}
	result := pop()
	return result, !r.Failed
}

func applyOperator(op byte, left, right uint64) (uint64, bool) {
	switch op {
	case opAnd:
		return left & right, true
	case opOr:
		return left | right, true
	case opPlus:
		return left + right, true
	case opMinus:
		return left - right, true
	case opMul:
		return left * right, true
	case opShl:
		return left << right, true
	case opShr:
		return left >> right, true
	case opGE:
		if int64(left) >= int64(right) {
			return 1, true
		}
		return 0, true
	}
	return 0, false
}
