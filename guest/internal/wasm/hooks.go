package wasm

import "encoding/binary"

// Hook describes the entry of one function.
type Hook struct {
	Mask      byte // the bits of the gate that enable the hook; 0 for no hook
	IsClosure bool // it reads Go's context register
	Callee    int  // the last function that it calls directly
}

// Results of a hook.
const (
	Proceed  = iota // the function runs
	Jumped          // WebAssembly's stack unwinds, and the program continues at the address below Go's stack pointer
	Returned        // the host has done the function's work, and has popped its return address
)

// AddHooks returns a section of code whose functions call the host on entry, while the global gate has a bit of their
// mask. The function host gets their index in hooks. Hooks neither touch memory nor count as work.
func AddHooks(section []byte, hooks []Hook, gate, host int) []byte {
	r := Reader{section}
	functions := r.Number()
	out := binary.AppendUvarint(make([]byte, 0, len(section)*33/32), uint64(functions))
	for i := range functions {
		body := r.Bytes(r.Number())
		code := Reader{body}
		var hook []byte
		if hooks[i].Mask != 0 {
			code.skipLocals()
			hook = encodeHook(i, int(hooks[i].Mask), gate, host)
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
func encodeHook(index, mask, gate, host int) (code []byte) {
	const and32 = 0x71
	for _, in := range []instruction{
		variable(globalGet, gate), constant(constant32, mask), plain(and32),
		constant(constant32, 0), plain(equal32, ifBlock, noResult, elseBlock),
		variable(localGet, number), plain(branchIf, 0), // the function is being resumed, not entered
		constant(constant32, index), variable(callFunction, host),
		plain(localTee, number, ifBlock, noResult, localGet, number, constant32, 1, and32, returns, endBlock, endBlock),
	} {
		code = in.appendTo(code)
	}
	return code
}
