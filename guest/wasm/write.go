package wasm

import "encoding/binary"

// variables are a set of a function's first 64.
type variables uint64

const allVariables = ^variables(0)

// block is one that has not ended.
type block struct {
	known variables // wherever its end is reached from
	ifs   bool      // it is an if, and no else has come
}

// write writes the function as it is now.
func (f *function) write() {
	f.out, f.open, f.known = f.out[:0], f.open[:0], 0
	for i := 0; i < len(f.code); i++ {
		in := &f.code[i]
		switch {
		case i+1 == f.table.at:
			f.writeTable()
			i++
		case in.base > 0:
			f.writeAddress(int(in.base)-1, int(in.reach))
			i += int(in.length) - 1
		case f.known.has(stack) && f.pushesReturn(i):
			f.writePush(&f.code[i+6])
			i += pushLength - 1
		default:
			f.follow(i)
			f.out = in.appendTo(f.out)
			if in.code == loopBlock {
				f.writeBreath()
			}
			if in.keeps > 0 {
				f.emit(localTee, f.address(int(in.keeps)))
				f.known.add(int(in.keeps))
			}
		}
	}
}

func (v variables) has(i int) bool { return v&(1<<i) != 0 }
func (v *variables) add(i int)     { *v |= 1 << i }

// follow keeps up which addresses are known.
func (f *function) follow(i int) {
	in := &f.code[i]
	switch in.code {
	case loopBlock:
		f.known = 0
		f.open = append(f.open, block{known: allVariables})
	case plainBlock:
		f.open = append(f.open, block{known: allVariables})
	case ifBlock:
		f.open = append(f.open, block{known: f.known, ifs: true})
	case elseBlock:
		b := &f.open[len(f.open)-1]
		f.known, b.known, b.ifs = b.known, f.known, false
	case endBlock:
		f.end()
	case branch, branchIf:
		if in.operand < len(f.open) {
			f.open[len(f.open)-1-in.operand].known &= f.known
		}
		if in.code == branch {
			f.known = allVariables // nobody comes here
		}
	case branchTable:
		for i := range f.open {
			f.open[i].known = 0
		}
		f.known = allVariables
	case unreachable, returns:
		f.known = allVariables
	case localSet, localTee:
		f.known &^= 1 << in.operand
	}
}

// end ends a block, or the function.
func (f *function) end() {
	if len(f.open) == 0 {
		return
	}
	b := f.open[len(f.open)-1]
	f.open = f.open[:len(f.open)-1]
	if b.ifs {
		f.out = append(f.out, elseBlock) // without it, wazero forgets here what it has checked
	}
	f.known &= b.known
}

// emit writes an instruction with one operand.
func (f *function) emit(code byte, operand int) {
	f.out = append(f.out, code)
	if code == constant32 {
		f.out = appendSigned(f.out, int64(operand))
		return
	}
	f.out = binary.AppendUvarint(f.out, uint64(operand))
}

// address is the variable that has the address of another.
func (f *function) address(variable int) int { return f.variables + variable }

// writeAddress writes the address of a variable, which is then known to be within memory, with so many bytes behind it.
func (f *function) writeAddress(variable, reach int) {
	if !f.known.has(variable) {
		f.known.add(variable)
		switch variable {
		case stack:
			f.emit(localGet, stack)
			f.emit(constant32, belowStack)
			f.out = append(f.out, subtract32)
			f.emit(localSet, f.address(stack))
		case fixed:
		default:
			f.emit(localGet, variable)
			f.out = append(f.out, wrap)
			f.emit(localSet, f.address(variable))
		}
		if variable < len(f.addresses.reach) {
			reach = f.addresses.reach[variable]
		}
	}
	if reach > 0 { // nobody wants this value, so nothing is left of it but the check
		f.emit(localGet, f.address(variable))
		f.out = binary.AppendUvarint(append(f.out, loadByte, 0), uint64(reach-1))
		f.out = append(f.out, drop)
	}
	f.emit(localGet, f.address(variable))
}

const pushLength = 8 // of what pushesReturn looks for, in instructions

// pushesReturn tells whether a call begins here: it puts where it returns to on the stack.
func (f *function) pushesReturn(i int) bool {
	if i+pushLength > len(f.code) || !f.code[i].is(localGet, stack) || !f.code[i+1].is(constant32, belowStack) {
		return false
	}
	c := f.code[i+2 : i+pushLength]
	return c[0].code == subtract32 && c[1].is(localTee, stack) && c[2].is(globalSet, 0) && c[3].is(localGet, stack) && c[4].code == constant64 && c[5].is(store64, 0)
}

func (f *function) writePush(returnsTo *instruction) {
	f.emit(localGet, f.address(stack))
	f.emit(globalSet, 0)
	f.emit(localGet, f.address(stack))
	f.out = append(returnsTo.appendTo(f.out), store64, 3, 0)
}

// writeTable writes the table and what it looks at. Calls come to the beginning, and the processor foresees that best if they do not go
// through the table. Ends that need no table are reached only by code before them, and wazero knows more there.
func (f *function) writeTable() {
	t := &f.table
	f.emit(localGet, number)
	f.out = append(f.out, equalZero, ifBlock, noResult)
	f.emit(branch, t.labels[0]+1)
	f.out = append(f.out, endBlock, plainBlock, noResult)
	f.emit(localGet, number)
	f.emit(branchTable, len(t.labels)-1)
	for _, label := range t.labels {
		if t.entered[label] {
			f.out = binary.AppendUvarint(f.out, uint64(label+1))
		} else {
			f.out = append(f.out, 0)
		}
	}
	f.out = append(f.out, endBlock, unreachable)
	for label, entered := range t.entered {
		if entered {
			f.open[len(f.open)-1-label].known = 0
		}
	}
	f.known = allVariables
}

// writeBreath writes what a loop counts at its beginning. It begins anew after the call, so that the call is no part of it. A
// function that branches enters its loop with each call, so a recursion without end is counted, too.
func (f *function) writeBreath() {
	f.emit(globalGet, f.counter)
	f.out = append(f.out, equalZero, ifBlock, noResult)
	f.emit(callFunction, f.breathe)
	f.emit(branch, 1)
	f.out = append(f.out, endBlock)
	f.emit(globalGet, f.counter)
	f.emit(constant32, -1)
	f.out = append(f.out, add32)
	f.emit(globalSet, f.counter)
}
