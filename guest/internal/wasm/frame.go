package wasm

// Go reads the stack pointer anew after each call, as the stack may have moved. So wazero checks anew that the stack is within memory. But a
// stack moves only below functions that switch stacks, and those are written in assembly. They can tell their callers as a goroutine does that
// stops: all functions return, and are called again where they were.
//
// So all other functions are steady: once they have their frame, the stack pointer stands still. One check is enough for such a function.

// belowStack is how far below the stack pointer the variable of a steady function is: there a call puts where it returns to.
const belowStack = 8

// Lengths of what Go writes, in instructions.
const (
	moveLength = 5              // the stack pointer goes up or down
	pushLength = moveLength + 3 // and a call puts there where it returns to
)

// settleStack lets the stack pointer of a function stand still, if it can. If not, the function tells its caller when the stack has moved.
func (f *function) settleStack() {
	f.steady = 0
	if !f.hasStack() {
		return
	}
	code, body := f.withFrameFirst(f.spare[:0])
	steady := len(code)
	if code, stands := f.withSteadyStack(code, body); stands && !f.table.restarts {
		if f.table.at > 0 {
			f.table.at = steady - 2
		}
		f.code, f.spare, f.steady = code, f.code, steady
		return
	}
	f.code, f.spare = f.withMovesTold(code[:0]), f.code
}

// withFrameFirst returns the code up to the beginning of the first block, and where the rest is. What makes the frame now comes before the
// loop and the table, so the stack pointer is the same wherever the table leads.
func (f *function) withFrameFirst(code []instruction) (_ []instruction, body int) {
	t := &f.table
	if t.at == 0 {
		body = f.behindPrologue(2)
		return lowered(append(code, f.code[:body]...)), body
	}
	outside, first := t.at-1-t.blocks, t.at+2
	if t.looped {
		outside--
	}
	code = append(code, f.code[:outside]...)
	if body = f.behindPrologue(first); body > first {
		code = append(code, f.code[t.at-1], plain(ifBlock, noResult), plain(elseBlock))
		for _, in := range f.code[first:body] {
			if in.code == branch { // out of the function, for a larger stack
				code, in = append(code, constant(constant32, 1)), plain(returns)
			}
			code = append(code, in)
		}
		code = append(code, plain(endBlock))
	}
	return append(lowered(code), f.code[outside:first]...), body
}

// behindPrologue returns where a function goes on that has checked for room on its stack, and made its frame. It may do without both.
func (f *function) behindPrologue(i int) int {
	const longestCheck = 9 // before its else
	if f.code[i].is(localGet, stack) && f.code[i+1].code == globalGet {
		for k := i + 2; k <= i+longestCheck && k < len(f.code); k++ {
			if f.code[k].code == elseBlock && f.pushesReturn(k+1) {
				i = k + 1 + callLength // as turnConditions has left it
				break
			}
		}
	}
	if f.movesStack(i, subtract32) && !f.pushesReturn(i) {
		i += moveLength
	}
	return i
}

func lowered(code []instruction) []instruction {
	return append(code, variable(localGet, stack), constant(constant32, belowStack), plain(subtract32), variable(localSet, stack))
}

// withSteadyStack adds the code from a place on, for a variable that is below the stack pointer and never changes. It tells whether that can be done.
func (f *function) withSteadyStack(code []instruction, from int) (_ []instruction, stands bool) {
	get, set := variable(localGet, stack), variable(globalSet, 0)
	for i := from; i < len(f.code); {
		c := f.code[i:]
		switch {
		case c[0].code == globalGet && c[0].operand == 0 && f.code[i-1].calls() && c[1].is(localSet, stack):
			i += 2
		case c[0].is(localSet, stack) || c[0].is(localTee, stack) || c[0].is(globalSet, 0):
			return code, false
		case !c[0].is(localGet, stack):
			code = append(code, c[0])
			i++
		case f.pushesReturn(i):
			code = append(append(code, get, set), c[moveLength:pushLength]...)
			i += pushLength
		case f.movesStack(i, add32):
			up := belowStack
			for ; f.movesStack(i, add32); i += moveLength {
				up += f.code[i+1].operand
			}
			if !f.leaves(i) {
				return code, false
			}
			code = append(code, get, constant(constant32, up), plain(add32), set)
		case len(c) > 3 && c[1].code == extend && c[2].code == constant64 && c[3].code == add64:
			code = append(code, get, c[1], constant(constant64, c[2].operand+belowStack), c[3])
			i += 4
		default:
			code = append(code, get, constant(constant32, belowStack), plain(add32))
			i++
		}
	}
	return code, true
}

// withMovesTold returns the code of a function that says that its goroutine stops, wherever it returns on another stack.
func (f *function) withMovesTold(code []instruction) []instruction {
	expected := f.address(stack)
	code = append(code, f.code[:2]...)
	code = append(code, variable(localGet, stack), constant(constant32, belowStack), plain(add32), variable(localSet, expected))
	if f.table.at > 0 {
		f.table.at += len(code) - 2
	}
	for _, in := range f.code[2:] {
		if in.code == returns {
			code = append(code, variable(globalGet, 0), variable(localGet, expected), plain(unequal32), plain(or32))
		}
		code = append(code, in)
	}
	return code
}

// movesStack tells whether the stack pointer goes up or down here, by a fixed number.
func (f *function) movesStack(i int, by byte) bool {
	if i+moveLength > len(f.code) {
		return false
	}
	c := f.code[i:]
	return c[0].is(localGet, stack) && c[1].code == constant32 && c[2].code == by && c[3].is(localTee, stack) && c[4].is(globalSet, 0)
}

// pushesReturn tells whether a call begins here: it puts where it returns to on the stack.
func (f *function) pushesReturn(i int) bool {
	if i+pushLength+2 > len(f.code) || !f.movesStack(i, subtract32) || f.code[i+1].operand != belowStack {
		return false
	}
	c := f.code[i+moveLength:]
	direct := c[3].is(constant32, 0) && c[4].code == callFunction
	byPointer := c[3].code == constant64 && c[4].code == shiftRight64
	return c[0].is(localGet, stack) && c[1].code == constant64 && c[2].is(store64, 0) && (direct || byPointer)
}

// leaves tells whether the function returns here: a number, or what another function returns.
func (f *function) leaves(i int) bool {
	c := f.code[i:]
	return len(c) > 1 && c[0].code == constant32 && (c[1].code == returns || len(c) > 4 && c[1].code == callFunction && c[4].code == returns)
}
