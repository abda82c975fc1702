package wasm

import (
	"encoding/binary"
	"slices"
)

// Hook describes the entry of one function.
type Hook struct {
	Mask      byte // the bits of the gate that enable the hook; 0 for no hook
	IsClosure bool // it reads Go's context register
	Callee    int  // the last function that it calls directly
	// IsPoint lets machine code skip the host unless the caller is in Module.UserCode. It then only counts PointsLeft down.
	IsPoint    bool
	CanObserve bool // the host may answer with Observe
}

// Results of a hook.
const (
	Proceed  = iota // the function runs
	Jumped          // WebAssembly's stack unwinds, and the program continues at the address below Go's stack pointer
	Returned        // the host has done the function's work, and has popped its return address
	// Observe enters the function again, including its hook. If it returns without unwinding, the host gets its index with the
	// bit AfterReturn, and must answer with Jumped or Returned.
	Observe
)

// AfterReturn is above the index of any function.
const AfterReturn = 1 << 30

// AddHooks returns a section of code whose functions call the host on entry, while the global gate has a bit of their
// mask. The import HookHost gets their index. Hooks neither touch memory nor count as work.
func (m *Module) AddHooks(section []byte) []byte {
	r := Reader{section}
	functions := r.Number()
	out := binary.AppendUvarint(make([]byte, 0, len(section)*33/32), uint64(functions))
	for i := range functions {
		body := r.Bytes(r.Number())
		code := Reader{body}
		var hook []byte
		if m.Hooks[i].Mask != 0 {
			code.skipLocals()
			hook = m.encodeHook(i)
		}
		out = binary.AppendUvarint(out, uint64(len(body)+len(hook)))
		out = append(append(append(out, body[:len(body)-len(code.rest)]...), hook...), code.rest...)
	}
	return out
}

func (r *Reader) skipLocals() {
	for range r.Number() {
		r.Number()
		r.Byte()
	}
}

// NewHook describes a function with the given body.
func NewHook(mask byte, body []byte) Hook {
	const contextGlobal = 1
	h, r := Hook{Mask: mask}, Reader{body}
	r.skipLocals()
	var in instruction
	for mask != 0 && len(r.rest) > 0 {
		if r.instruction(&in); in.code == callFunction {
			h.Callee = in.operand
		}
		h.IsClosure = h.IsClosure || in.is(globalGet, contextGlobal)
	}
	return h
}

// encodeHook puts the call in an else, which wazero moves out of the hot path.
func (m *Module) encodeHook(index int) (code []byte) {
	const and32 = 0x71
	call := []instruction{
		variable(globalGet, m.Gate), constant(constant32, int(m.Hooks[index].Mask)), plain(and32),
		constant(constant32, 0), plain(equal32, ifBlock, noResult, elseBlock),
		variable(localGet, number), plain(branchIf, 0), // the function is being resumed, not entered
		constant(constant32, index), variable(callFunction, m.HookHost),
	}
	var observe []instruction
	if m.Hooks[index].CanObserve {
		observe = []instruction{
			plain(localTee, number, constant32, Observe, equal32, ifBlock, noResult),
			constant(constant32, 0), variable(callFunction, len(m.Imports)+index),
			plain(ifBlock, noResult, constant32, 1, returns, endBlock),
			constant(constant32, index|AfterReturn), variable(callFunction, m.HookHost),
			plain(constant32, 1, and32, returns, endBlock, localGet, number),
		}
	}
	leave := plain(localTee, number, ifBlock, noResult, localGet, number, constant32, 1, and32, returns, endBlock, endBlock)
	for _, in := range append(slices.Concat(call, observe), leave) {
		code = in.appendTo(code)
	}
	return code
}
