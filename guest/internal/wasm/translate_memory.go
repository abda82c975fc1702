package wasm

import (
	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

const (
	memoryGrow = 0x40
	// After the prefix extended:
	lastSaturating = 7
	memoryCopy     = 10
	memoryFill     = 11
)

// trustedReach is how far accesses from the stack pointer go unchecked. Go has checked that the frame fits its stack.
const trustedReach = 1 << 12

const goroutineGlobal = 2

// loadForms are in the order of WebAssembly's loads.
var loadForms = [...]struct {
	size x86.Size
	op   x86.Opcode
}{
	{x86.Long, x86.Load}, {x86.Quad, x86.Load}, {x86.Long, x86.Load}, {x86.Quad, x86.Load},
	{x86.Long, x86.SignExtendByte}, {x86.Long, x86.ZeroExtendByte}, {x86.Long, x86.SignExtendWord}, {x86.Long, x86.ZeroExtendWord},
	{x86.Quad, x86.SignExtendByte}, {x86.Long, x86.ZeroExtendByte}, {x86.Quad, x86.SignExtendWord}, {x86.Long, x86.ZeroExtendWord},
	{x86.Quad, x86.SignExtendLong}, {x86.Long, x86.Load},
}

func (t *translator) load(in *instruction) {
	address, form := t.pop(), loadForms[in.code-firstLoad]
	r := t.chooseDestination(address, value{})
	t.Op(form.size, form.op, r, t.locate(address, in))
	t.pushRegister(form.size, r)
}

func (t *translator) store(in *instruction) {
	address, v := t.popTwo()
	from := v.at
	if !v.isConstant() || !x86.FitsLong(from.Value) {
		from = x86.Reg(t.inRegister(v))
	}
	t.Store(x86.Size(in.size()), t.locate(address, in), from)
}

// locate checks the bounds of an access, and returns its operand, which may use the scratch register.
func (t *translator) locate(address value, in *instruction) x86.Operand {
	offset := int64(in.operand)
	reach, fixed := offset+int64(in.size()), int64(uint32(address.at.Value))
	switch {
	case !x86.FitsLong(reach): // no memory is that large
		t.trapIf(x86.Always, jit.OutOfBounds)
		return x86.Mem(jit.MemoryBase, 0)
	case address.isConstant() && fixed+reach <= int64(t.module.Memory):
		return x86.Mem(jit.MemoryBase, fixed+offset)
	case address.at == stackPointer && address.plus >= 0 && address.plus+reach <= trustedReach:
		return x86.Indexed(jit.MemoryBase, jit.StackPointer, address.plus+offset)
	}
	t.moveTo(x86.Long, scratch, address)
	switch {
	case reach > jit.Margin:
		t.checkReach(reach)
	case address.at != jit.Global(goroutineGlobal): // the runtime accesses each goroutine before it switches to it
		t.Op(x86.Long, x86.Cmp, scratch, jit.SafeLimit)
		t.seldom(x86.Above, func() { t.checkReach(reach) })
	}
	return x86.Indexed(jit.MemoryBase, scratch, offset)
}

// checkReach traps unless so many bytes after the address in the scratch register are in memory.
func (t *translator) checkReach(reach int64) {
	t.Combine(x86.Quad, x86.Add, x86.Reg(scratch), x86.Imm(reach))
	t.Op(x86.Quad, x86.Cmp, scratch, jit.MemorySize)
	t.trapIf(x86.Above, jit.OutOfBounds)
	t.Combine(x86.Quad, x86.Sub, x86.Reg(scratch), x86.Imm(reach))
}

// checkStackSwitch traps if the instruction has switched to a stack outside memory, as it does for a goroutine whose
// descriptor was overwritten. Later accesses to that stack are unchecked, and a fault in the guard region ends the host.
func (t *translator) checkStackSwitch(in *instruction) {
	if !in.is(globalSet, 0) || t.isSteady || !t.f.hasStack() {
		return
	}
	start := max(t.next-moveLength, 0)
	if t.f.movesStack(start, add32) || t.f.movesStack(start, subtract32) {
		return
	}
	t.Op(x86.Long, x86.LoadAddress, scratch, x86.Mem(jit.StackPointer, -belowStack))
	t.checkReach(belowStack)
}

func (t *translator) resizeMemory(op byte) {
	if op == memoryGrow {
		t.askHost(jit.ExitGrow, 0, 1)
		return
	}
	r := t.newTemporary()
	t.Move(x86.Quad, r, jit.MemorySize)
	t.ShiftBy(x86.Quad, x86.ShiftRight, r, pageBits)
	t.pushRegister(x86.Long, r)
}

// askHost replaces some operands with the result of an exit.
func (t *translator) askHost(e jit.Exit, number, operands int) {
	t.passArguments(operands)
	jit.EmitExit(t.Assembler, e, number)
	t.Move(x86.Quad, x86.AX, jit.Argument(0))
	t.pushRegister(x86.Quad, x86.AX)
}

func (t *translator) translateExtended(op byte) {
	switch {
	case op <= lastSaturating:
		t.truncateSaturating(op)
	case op == memoryCopy:
		t.callRoutine(jit.CopyMemory)
	case op == memoryFill:
		t.callRoutine(jit.FillMemory)
	default:
		t.rejectInstruction()
	}
}

func (t *translator) callRoutine(routine x86.Operand) {
	for depth, v := range t.operands {
		if v.isTemporary() {
			t.spill(depth)
		}
	}
	for _, r := range []x86.Register{x86.DX, x86.SI, x86.AX} {
		t.moveTo(x86.Long, r, t.pop())
	}
	t.Apply(x86.Long, x86.CallIndirect, routine)
}
