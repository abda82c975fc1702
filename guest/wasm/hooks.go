package wasm

import "encoding/binary"

// Hook describes the entry of one function, for AddHooks.
type Hook struct {
	Mask int // the bits of the gate that enable the hook; 0 for no hook

	// AddHooks sets these for each function that has a hook.
	IsClosure bool // it reads Go's context register
	Callee    int  // the last function that it calls directly
}

// AddHooks returns a section of code whose functions call the host on entry, while the global gate has a bit of their
// mask. The function host gets their index in hooks. If it returns 1, WebAssembly's stack unwinds, and the program
// continues at the address below Go's stack pointer. Hooks neither touch memory nor count as work.
func AddHooks(section []byte, hooks []Hook, gate, host int) []byte {
	r := Reader{section}
	functions := r.Number()
	out := binary.AppendUvarint(make([]byte, 0, len(section)*33/32), uint64(functions))
	for i := range functions {
		body := r.Bytes(r.Number())
		code := Reader{body}
		var hook []byte
		if hooks[i].Mask != 0 {
			for range code.Number() { // declarations of variables
				code.Number()
				code.Byte()
			}
			hooks[i].inspectCode(code)
			hook = encodeHook(i, hooks[i].Mask, gate, host)
		}
		out = binary.AppendUvarint(out, uint64(len(body)+len(hook)))
		out = append(append(append(out, body[:len(body)-len(code.rest)]...), hook...), code.rest...)
	}
	return out
}

func (h *Hook) inspectCode(r Reader) {
	const contextGlobal = 1
	var in instruction
	for len(r.rest) > 0 {
		if r.instruction(&in); in.code == callFunction {
			h.Callee = in.operand
		}
		h.IsClosure = h.IsClosure || in.is(globalGet, contextGlobal)
	}
}

// encodeHook puts the call in an else, which wazero moves out of the hot path.
func encodeHook(index, mask, gate, host int) (code []byte) {
	const and32 = 0x71
	for _, in := range []instruction{
		variable(globalGet, gate), constant(constant32, mask), plain(and32),
		constant(constant32, 0), plain(equal32, ifBlock, noResult, elseBlock),
		variable(localGet, number), plain(branchIf, 0), // the function is being resumed, not entered
		constant(constant32, index), variable(callFunction, host),
		plain(ifBlock, noResult, constant32, 1, returns, endBlock, endBlock),
	} {
		code = in.appendTo(code)
	}
	return code
}
