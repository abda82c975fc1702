package wasm

import (
	"slices"
	"unsafe"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

func (t *translator) callDirectly(callee int) {
	s, function := t.module.signatures[callee], callee-len(t.module.Imports)
	switch {
	case function < 0:
		t.passArguments(len(s.parameters))
		t.callHost(callee)
		t.Move(x86.Quad, x86.AX, jit.Argument(0))
	case s == goSignature:
		block := t.pop()
		t.spillAll()
		fresh := block.at == x86.Imm(0)
		if !fresh {
			t.moveTo(x86.Long, x86.AX, block)
		}
		t.preserveAround(!t.isSteady, func() { t.linker.EmitCall(function, fresh) })
	default: // one of the runtime's helpers, across which Go does keep its registers
		t.passArguments(len(s.parameters))
		call := func() { t.preserveAround(true, func() { t.linker.EmitCall(function, false) }) }
		if isWriteBarrier := t.isSteady && s.parameters == ""; isWriteBarrier {
			t.seldom(x86.Always, call)
		} else {
			call()
		}
	}
	if s.results != "" {
		t.pushRegister(x86.Quad, x86.AX)
	}
}

func (t *translator) callIndirectly() {
	block, index := t.popTwo()
	t.spillAll()
	t.moveTo(x86.Long, scratch, index)
	t.moveTo(x86.Long, x86.AX, block)
	t.Op(x86.Long, x86.LoadAddress, x86.DX, x86.Mem(scratch, int64(-t.module.tableStart)))
	t.Combine(x86.Long, x86.Cmp, x86.Reg(x86.DX), x86.Imm(int64(len(t.module.Bodies))))
	t.trapIf(x86.AboveOrEqual, jit.InvalidTableAccess)
	t.Move(x86.Long, x86.SI, x86.Reg(x86.DX))
	t.ShiftBy(x86.Long, x86.ShiftLeft, x86.SI, 3)
	t.Op(x86.Quad, x86.Add, x86.SI, jit.Table)
	entry := x86.Mem(x86.SI, 0)
	t.Combine(x86.Quad, x86.Cmp, entry, x86.Imm(0))
	t.seldom(x86.Equal, func() { jit.EmitExit(t.Assembler, jit.ExitTable, 0) })
	t.preserveAround(!t.isSteady, func() { t.Apply(x86.Long, x86.CallIndirect, entry) })
	t.pushRegister(x86.Quad, x86.AX)
}

// passArguments pops the arguments of a call, and spills the other operands.
func (t *translator) passArguments(n int) {
	for i := n - 1; i >= 0; i-- {
		t.assign(jit.Argument(i), t.pop())
	}
	t.spillAll()
}

// preserveAround saves the spilled operands, and optionally the locals, on the native stack during a call.
func (t *translator) preserveAround(locals bool, call func()) {
	var saved []x86.Operand
	for _, v := range t.operands {
		if !v.isConstant() {
			saved = append(saved, v.at)
		}
	}
	for _, place := range t.locals {
		if locals && place != (x86.Operand{}) && place != stackPointer {
			saved = append(saved, place)
		}
	}
	for _, place := range saved {
		t.Apply(x86.Long, x86.Push, place)
	}
	call()
	for _, place := range slices.Backward(saved) {
		t.Apply(x86.Long, x86.Pop, place)
	}
}

func (t *translator) callHost(index int) {
	t.Store(x86.Quad, jit.Caller, x86.Imm(int64(t.index)))
	jit.EmitExit(t.Assembler, jit.ExitHost, index)
}

// emitHook is encodeHook in machine code.
func (t *translator) emitHook() {
	hook := t.module.Hooks[t.index]
	if hook.Mask == 0 {
		return
	}
	entry, body := t.Here(), t.NewLabel()
	t.TestByte(t.module.GlobalPlace(t.module.Gate), hook.Mask)
	t.seldom(x86.NotEqual, func() {
		if hook.IsPoint {
			t.filterPoint(body)
		}
		t.callHook(t.index)
		t.Op(x86.Long, x86.Test, x86.AX, x86.Reg(x86.AX))
		t.Jump(x86.Equal, body)
		if hook.CanObserve {
			t.Combine(x86.Long, x86.Cmp, x86.Reg(x86.AX), x86.Imm(Observe))
			t.when(x86.Equal, func() {
				t.Call(entry)
				t.Op(x86.Long, x86.Test, x86.AX, x86.Reg(x86.AX))
				t.when(x86.Equal, func() { t.callHook(t.index | AfterReturn) })
			})
		}
		t.Combine(x86.Long, x86.And, x86.Reg(x86.AX), x86.Imm(1))
		t.Return()
	})
	t.Bind(body)
}

// callHook leaves the host's answer in AX.
func (t *translator) callHook(argument int) {
	t.Store(x86.Quad, jit.Argument(0), x86.Imm(int64(argument)))
	t.callHost(t.module.HookHost)
	t.Move(x86.Long, x86.AX, jit.Argument(0))
}

// filterPoint jumps to body if the host would only count the call. Most synchronization is the standard library's own.
func (t *translator) filterPoint(body x86.Label) {
	const functionOffset = 2 // in a return address
	userCode, host := t.module.UserCode, t.NewLabel()
	t.Combine(x86.Quad, x86.Cmp, t.module.PointsLeft(), x86.Imm(1))
	t.Jump(x86.Equal, host)
	t.Move(x86.Long, x86.AX, x86.Indexed(jit.MemoryBase, jit.StackPointer, functionOffset))
	t.Combine(x86.Long, x86.Cmp, x86.Reg(x86.AX), x86.Imm(int64(len(userCode))))
	t.Jump(x86.AboveOrEqual, host)
	t.Move(x86.Quad, scratch, x86.Imm(int64(uintptr(unsafe.Pointer(unsafe.SliceData(userCode))))))
	t.TestByte(x86.Indexed(scratch, x86.AX, 0), 1)
	t.Jump(x86.NotEqual, host)
	t.Combine(x86.Quad, x86.Add, t.module.PointsLeft(), x86.Imm(-1))
	t.Jump(x86.Always, body)
	t.Bind(host)
}
