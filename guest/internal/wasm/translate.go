package wasm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// Go's compiler has already optimized its WebAssembly and allocated registers: a function's locals stand for registers,
// and none outlives a call. So one pass is enough to translate it to good machine code. The most used locals get the
// CPU's registers, and functions need neither frames nor saved registers.

// translator translates one function to x86-64.
type translator struct {
	*x86.Assembler
	module *Module
	linker *jit.Code
	f      function
	index  int
	next   int // in f.code

	// isSteady is as in settleStack. Other functions are mostly assembly, and keep WebAssembly's rules for locals.
	isSteady bool
	locals   []x86.Operand // the zero value for those that are not used
	operands []value
	reserved uint16 // the temporaries that the current instruction uses
	scopes   []scope
	isDead   bool // nothing reaches the next instruction
	dispatch dispatch
	traps    [jit.Traps]x86.Label
}

// The use of the registers that package jit leaves free.
var (
	localRegisters = [...]x86.Register{x86.BX, x86.BP, x86.DI, x86.R8, x86.R9, x86.R10, x86.R11}
	temporaries    = [...]x86.Register{x86.AX, x86.DX, x86.SI}
	stackPointer   = x86.Reg(jit.StackPointer)
)

const scratch = x86.CX // never outlives an instruction

// Translate implements jit.Source.
func (m *Module) Translate(c *jit.Code, a *x86.Assembler, index int) {
	t := &m.translator
	*t = translator{Assembler: a, module: m, linker: c, f: t.f, index: index, operands: t.operands[:0], scopes: t.scopes[:0]}
	t.analyze()
	t.allocateLocals()
	resume := t.NewLabel()
	if m.IsGoFunction(index) {
		t.Op(x86.Long, x86.Test, x86.AX, x86.Reg(x86.AX))
		t.Jump(x86.NotEqual, resume) // jit.FreshEntry follows
		t.emitHook()
	}
	if slices.ContainsFunc(t.f.code, func(in instruction) bool { return in.calls() }) {
		t.Op(x86.Quad, x86.Cmp, x86.SP, jit.StackLimit)
		t.trapIf(x86.Below, jit.StackOverflow)
	}
	t.initializeLocals(x86.Imm(0))
	t.dispatch.first = t.Here()
	t.openScope(t.signature().results != "")
	t.translateUpTo(len(t.f.code))
	t.Return()
	t.Cold(func() {
		t.Bind(resume)
		t.initializeLocals(x86.Reg(x86.AX))
		t.emitDispatch()
		t.emitTraps()
	})
}

func (t *translator) signature() signature { return t.module.signatures[len(t.module.Imports)+t.index] }

// analyze runs the passes of Improve that decide when a function counts a turn or unwinds.
func (t *translator) analyze() {
	f := &t.f
	f.read(Reader{t.module.Bodies[t.index]})
	f.findTable()
	f.aimJumps()
	f.turnConditions()
	if !f.hasStack() {
		return
	}
	code, body := f.withFrameFirst(f.spare[:0])
	code, stands := f.withSteadyStack(code, body)
	f.spare, t.isSteady = code, stands && !f.table.restarts
	if t.isSteady {
		t.dispatch.prologueEnd = body
	} else {
		f.code, f.spare = f.withMovesTold(code[:0]), f.code
	}
}

func (t *translator) allocateLocals() {
	uses := make([]int, len(t.signature().parameters)+2*t.f.variables)
	for i := range t.f.code {
		if in := &t.f.code[i]; localGet <= in.code && in.code <= localTee {
			uses[in.operand]++
		}
	}
	t.locals = make([]x86.Operand, len(uses))
	if t.f.hasStack() {
		t.locals[stack], uses[stack] = stackPointer, 0 // Go keeps the local equal to the global
		uses[number] = min(uses[number], 1)            // jumps do not really set it
	}
	var used []int
	for local, n := range uses {
		if n > 0 {
			used = append(used, local)
		}
	}
	slices.SortStableFunc(used, func(a, b int) int { return cmp.Compare(uses[b], uses[a]) })
	for rank, local := range used {
		if rank < len(localRegisters) {
			t.locals[local] = x86.Reg(localRegisters[rank])
		} else {
			t.locals[local] = jit.Slot(rank - len(localRegisters))
		}
	}
}

// initializeLocals begins the function. A Go function has block as its argument.
func (t *translator) initializeLocals(block x86.Operand) {
	for local, place := range t.locals {
		switch {
		case place == x86.Operand{} || place == stackPointer:
		case local == number && t.module.IsGoFunction(t.index):
			if !t.isSteady || t.f.table.at == 0 || block.Kind != x86.Immediate {
				t.assign(place, value{at: block})
			}
		case local < len(t.signature().parameters):
			t.assign(place, value{at: jit.Argument(local)})
		case t.f.hasStack() && local == t.f.address(stack): // withMovesTold sets it only before the dispatch
			t.assign(place, value{at: stackPointer, plus: belowStack})
		case !t.isSteady:
			t.assign(place, value{at: x86.Imm(0)})
		}
	}
}

func (t *translator) translateUpTo(end int) {
	for t.next < end {
		if t.isDead {
			t.skipDeadCode()
		}
		in := &t.f.code[t.next]
		t.next++
		t.reserved = 0
		t.saveCondition(in)
		t.translateInstruction(in)
	}
}

func (t *translator) translateInstruction(in *instruction) {
	switch op := in.code; {
	case t.next == t.f.table.at:
		t.skipTable()
	case op <= returns:
		t.translateControl(in)
	case op == callFunction:
		t.callDirectly(in.operand)
	case op == callPointer:
		t.callIndirectly()
	case op == drop:
		t.pop()
	case op == choose:
		t.choose()
	case localGet <= op && op <= globalSet:
		t.accessVariable(in)
		t.checkStackSwitch(in)
	case in.loads():
		t.load(in)
	case in.stores():
		t.store(in)
	case op == memorySize || op == memoryGrow:
		t.resizeMemory(op)
	case t.isJump(t.next - 1):
		t.jump(x86.Always, t.next-1)
		t.next, t.isDead = t.next-1+jumpLength, true
	case constant32 <= op && op <= constantFloat64:
		t.pushConstant(in)
	case op == extended:
		t.translateExtended(in.text[1])
	default:
		t.compute(op)
	}
}

func (t *translator) trapIf(c x86.Condition, trap jit.Trap) {
	if t.traps[trap] == 0 {
		t.traps[trap] = t.NewLabel()
	}
	t.Jump(c, t.traps[trap])
}

func (t *translator) emitTraps() {
	for trap, label := range t.traps {
		if label != 0 {
			t.Bind(label)
			jit.EmitExit(t.Assembler, jit.ExitTrap, trap)
		}
	}
}

// seldom runs code out of line if c holds, and then continues.
func (t *translator) seldom(c x86.Condition, emit func()) {
	cold := t.NewLabel()
	t.Jump(c, cold)
	back := t.Here()
	t.Cold(func() {
		t.Bind(cold)
		emit()
		t.Jump(x86.Always, back)
	})
}

func (t *translator) rejectInstruction() {
	panic(fmt.Errorf("function %d has the instruction %x, which Go does not use today", t.index, t.f.code[t.next-1].text))
}
