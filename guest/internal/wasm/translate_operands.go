package wasm

import (
	"encoding/binary"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// value is an entry of WebAssembly's operand stack. It is loaded as late as possible, so most become operands of the
// instruction that uses them. A float is kept as its bits.
type value struct {
	at   x86.Operand // a constant, a variable, a temporary, or the slot for its depth
	plus int64       // is yet to be added to the register

	// The upper half of a 32-bit value is arbitrary, unless isNarrow says that it is zero.
	isNarrow bool

	isCondition bool // it is in the flags; only the top value can be
	condition   x86.Condition
}

func (v value) isConstant() bool { return v.at.Kind == x86.Immediate }
func (v value) isRegister() bool { return v.at.Kind == x86.InRegister && v.plus == 0 }

func (v value) isTemporary() bool {
	return v.at.Kind == x86.InRegister && slices.Contains(temporaries[:], v.at.Base)
}

func (t *translator) push(v value) { t.operands = append(t.operands, v) }

// pushRegister pushes the result of an operation of the given size.
func (t *translator) pushRegister(size x86.Size, r x86.Register) {
	t.push(value{at: x86.Reg(r), isNarrow: size < x86.Quad})
}

func (t *translator) pushCondition(c x86.Condition) {
	t.push(value{isCondition: true, condition: c, isNarrow: true})
}

func (t *translator) pushConstant(in *instruction) {
	bits := int64(in.operand)
	switch in.code {
	case constantFloat32:
		bits = int64(int32(binary.LittleEndian.Uint32(in.text[1:])))
	case constantFloat64:
		bits = int64(binary.LittleEndian.Uint64(in.text[1:]))
	}
	t.push(value{at: x86.Imm(bits)})
}

func (t *translator) top() *value { return &t.operands[len(t.operands)-1] }

// pop returns a value that stays valid until the end of the instruction.
func (t *translator) pop() value {
	v := *t.top()
	t.operands = t.operands[:len(t.operands)-1]
	if v.isTemporary() {
		t.reserved |= 1 << v.at.Base
	}
	return v
}

func (t *translator) popTwo() (x, y value) {
	y = t.pop()
	return t.pop(), y
}

// popCondition leaves the flags so that the result holds if the top value is not zero. Moving values keeps the flags.
func (t *translator) popCondition(size x86.Size) x86.Condition {
	v := t.pop()
	if v.isCondition {
		return v.condition
	}
	r := t.inRegister(v)
	t.Op(size, x86.Test, r, x86.Reg(r))
	t.reserved = 0
	return x86.NotEqual
}

// saveCondition moves a condition to a register, unless the instruction can use it from the flags.
func (t *translator) saveCondition(in *instruction) {
	if len(t.operands) == 0 || !t.top().isCondition {
		return
	}
	switch in.code {
	case ifBlock, branchIf, choose, equalZero, equalZero64, wrap, extend:
	default:
		c, r := t.pop().condition, t.newTemporary()
		t.SetIf(c, r)
		t.pushRegister(x86.Long, r)
		t.reserved = 0
	}
}

func (t *translator) findOperand(place x86.Operand) int {
	return slices.IndexFunc(t.operands, func(v value) bool { return v.at == place })
}

// newTemporary reserves a register, for which it may have to spill the deepest operand.
func (t *translator) newTemporary() x86.Register {
	for {
		for _, r := range temporaries {
			if t.reserved&(1<<r) == 0 && t.findOperand(x86.Reg(r)) < 0 {
				t.reserved |= 1 << r
				return r
			}
		}
		t.spill(slices.IndexFunc(t.operands, value.isTemporary))
	}
}

// chooseDestination returns a register for a result: that of the local to which it goes next, if possible. It may be
// the register of x, but is not that of keep.
func (t *translator) chooseDestination(x, keep value) x86.Register {
	if next := &t.f.code[t.next]; next.code == localSet || next.code == localTee {
		place := t.locals[next.operand]
		if place.Kind == x86.InRegister && place != stackPointer && place != keep.at && t.findOperand(place) < 0 {
			return place.Base
		}
	}
	if x.isTemporary() {
		return x.at.Base
	}
	return t.newTemporary()
}

// spill moves an operand to its slot.
func (t *translator) spill(depth int) {
	if v := &t.operands[depth]; !v.isConstant() {
		slot := jit.Slot(len(t.locals) + depth)
		t.assign(slot, *v)
		v.at, v.plus = slot, 0
	}
}

// spillAll frees all temporaries, and detaches the operands from the variables that they were read from.
func (t *translator) spillAll() {
	for depth := range t.operands {
		t.spill(depth)
	}
}

// moveTo loads a value. The size Long clears the upper half.
func (t *translator) moveTo(size x86.Size, r x86.Register, v value) {
	if v.plus != 0 {
		t.Op(size, x86.LoadAddress, r, x86.Mem(v.at.Base, v.plus))
	} else {
		t.Move(size, r, v.at)
	}
}

// assign copies a value, if necessary through the scratch register.
func (t *translator) assign(place x86.Operand, v value) {
	switch {
	case place == v.at && v.plus == 0:
	case place.Kind == x86.InRegister:
		t.moveTo(x86.Quad, place.Base, v)
	case v.at.Kind == x86.InMemory:
		t.Store(x86.Quad, place, t.inScratch(v))
	default:
		t.Store(x86.Quad, place, t.asSource(v))
	}
}

func (t *translator) inScratch(v value) x86.Operand {
	t.moveTo(x86.Quad, scratch, v)
	return x86.Reg(scratch)
}

// asSource returns a register, memory or a constant of 32 bits. It may use the scratch register.
func (t *translator) asSource(v value) x86.Operand {
	if v.plus != 0 || !x86.FitsLong(v.at.Value) {
		return t.inScratch(v)
	}
	return v.at
}

// asPlace is like asSource, but returns no constant.
func (t *translator) asPlace(v value) x86.Operand {
	if v.isConstant() {
		return t.inScratch(v)
	}
	return t.asSource(v)
}

// inRegister returns a register that has the value, and must not be changed.
func (t *translator) inRegister(v value) x86.Register {
	r := v.at.Base
	if !v.isRegister() && !v.isTemporary() {
		r = t.newTemporary()
	}
	t.moveTo(x86.Quad, r, v)
	return r
}

func (t *translator) accessVariable(in *instruction) {
	var place x86.Operand
	if in.code >= globalGet {
		place = t.module.GlobalPlace(in.operand)
	} else {
		place = t.locals[in.operand]
	}
	if in.code != localGet && in.code != globalGet {
		t.setVariable(place, t.pop())
	}
	if in.code != localSet && in.code != globalSet {
		t.push(value{at: place, isNarrow: place == stackPointer})
	}
}

func (t *translator) setVariable(place x86.Operand, v value) {
	if v.at == place && v.plus == 0 {
		return
	}
	for depth := range t.operands {
		if t.operands[depth].at == place {
			t.spill(depth)
		}
	}
	if place != stackPointer {
		t.assign(place, v)
		return
	}
	t.moveTo(x86.Long, jit.StackPointer, v)
	if v.at != stackPointer { // a switch of stacks; the accesses to a frame are not checked
		t.Op(x86.Quad, x86.Cmp, jit.StackPointer, jit.MemorySize)
		t.trapIf(x86.Above, jit.OutOfBounds)
	}
}

func (t *translator) choose() {
	c := t.popCondition(x86.Long)
	x, y := t.popTwo()
	r := t.chooseDestination(x, y)
	t.moveTo(x86.Quad, r, x)
	t.MoveIf(c.Not(), r, t.asPlace(y))
	t.pushRegister(x86.Quad, r)
}
