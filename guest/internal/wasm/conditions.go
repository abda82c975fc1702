package wasm

// Go turns a condition round by asking whether its result is zero. wazero then puts that result into a register, and tests the register. It
// branches at once only on the very comparison, so that is replaced by its opposite.

// Comparisons of integers: those of 32 bits, and in the same order those of 64.
const (
	equal32     = 0x46
	unequal32   = 0x47
	equalZero64 = 0x50
	equal64     = 0x51
	unequal64   = 0x52
)

// opposites has, in the order of the comparisons, the place of each one's opposite: = ≠ < < > > ≤ ≤ ≥ ≥, with a sign and without.
var opposites = [...]byte{1, 0, 8, 9, 6, 7, 4, 5, 2, 3}

// turnConditions replaces each comparison whose result is compared with zero. And it moves calls that never return to an else: wazero puts
// that behind all the rest, so the code that runs lies close together.
func (f *function) turnConditions() {
	code := f.spare[:0]
	for i := 0; i < len(f.code); i++ {
		last := len(code) - 1
		switch in := f.code[i]; {
		case i <= f.table.at || last < 0:
			code = append(code, in)
		case in.code == equalZero:
			code = turned(code)
		case in.code == equalZero64 && code[last].code == extend: // 32 bits tell that, too
			code = turned(code[:last])
		case in.code == ifBlock && f.callsForGood(i+1):
			call := f.code[i+1 : i+1+callLength]
			code = append(append(turned(code), in, plain(elseBlock)), call[:pushLength+2]...)
			code = append(code, plain(drop), instruction{code: branch, operand: call[callLength-1].operand})
			i += callLength
		default:
			code = append(code, in)
		}
	}
	f.code, f.spare = code, f.code
}

// turned returns code that leaves the opposite of the condition that this code leaves.
func turned(code []instruction) []instruction {
	last := len(code) - 1
	switch op := code[last].code; {
	case op == equalZero:
		return append(code[:last], plain(constant32, 0), plain(unequal32))
	case op == equalZero64:
		return append(code[:last], plain(constant64, 0), plain(unequal64))
	case op >= equal32 && op < equalZero64:
		return append(code[:last], plain(equal32+opposites[op-equal32]))
	case op >= equal64 && int(op) < equal64+len(opposites):
		return append(code[:last], plain(equal64+opposites[op-equal64]))
	}
	return append(code, plain(equalZero))
}

const callLength = pushLength + 5 // of what callsForGood looks for, in instructions

// callsForGood tells whether a call is all that an if has from here on. Go has such a call only where a pointer is nil, or the stack is full.
// It never returns: on a larger stack the function begins anew.
func (f *function) callsForGood(i int) bool {
	if i+callLength >= len(f.code) || !f.pushesReturn(i) {
		return false
	}
	c := f.code[i+pushLength:]
	return c[0].code == constant32 && c[1].code == callFunction && c[2].is(globalGet, 0) && c[3].is(localSet, stack) && c[4].code == branchIf &&
		c[5].code == endBlock
}
