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
		if i == f.steady && f.table.at == 0 {
			f.maybeCheck(stack, f.addresses.reach[stack])
		}
		switch {
		case i+1 == f.table.at:
			f.writeTable()
			i++
		case in.base > 0:
			f.writeAddress(int(in.base)-1, int(in.reach))
			i += int(in.length) - 1
		default:
			f.follow(i)
			f.out = in.appendTo(f.out)
			if in.code == loopBlock {
				f.writeBreath()
			}
			if in.code == endBlock && f.steady > 0 && i >= f.steady-1 && len(f.code) > i+1 {
				f.keepChecks()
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
	case branchTable: // one that is not Go's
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
	in := instruction{code: code, operand: operand}
	f.out = in.appendTo(f.out)
}

// address is the variable that has the address of another.
func (f *function) address(variable int) int { return f.variables + variable }

// writeAddress writes the address of a variable, which is then known to be within memory, with so many bytes behind it.
func (f *function) writeAddress(variable, reach int) {
	if variable == stack {
		f.emit(localGet, stack)
		return
	}
	if !f.known.has(variable) {
		f.known.add(variable)
		if variable == fixed {
			reach = f.addresses.reach[fixed]
			f.emit(constant32, 0)
		} else {
			f.emit(localGet, variable)
			f.out = append(f.out, wrap)
		}
		f.emit(localSet, f.address(variable))
	}
	f.maybeCheck(f.address(variable), reach)
	f.emit(localGet, f.address(variable))
}

// maybeCheck has wazero check so many bytes behind an address. Nobody wants the value, so nothing is left of it but the check.
func (f *function) maybeCheck(address, reach int) {
	if reach > 0 {
		f.emit(localGet, address)
		f.out = binary.AppendUvarint(append(f.out, loadByte, 0), uint64(reach-1))
		f.out = append(f.out, drop)
	}
}

// keepChecks has wazero remember what it has checked of the stack and of fixed places. Where two ways meet, it knows a variable's value again
// only the first time that it is read. So that value is put back into the variable.
func (f *function) keepChecks() {
	f.emit(localGet, stack)
	f.emit(localSet, stack)
	if f.known.has(fixed) {
		f.emit(localGet, f.address(fixed))
		f.emit(localSet, f.address(fixed))
	}
}

// writeTable writes comparisons in the place of the table, since wazero forgets behind a table what it has checked. Calls come to the
// beginning, and pass all of them with one branch. Ends that need no table are reached only by code before them, and wazero knows more there.
func (f *function) writeTable() {
	t := &f.table
	f.maybeCheck(stack, f.addresses.reach[stack])
	for _, n := range t.findEntries() {
		f.open[len(f.open)-1-t.labels[n]].known &= f.known
	}
	if len(t.entries) > 0 {
		f.writeIfFrom(t.entries[0])
		f.writeSearch(t.entries, 1)
		f.out = append(f.out, elseBlock, endBlock)
	}
}

// writeSearch branches to the end that the table has for the last of these numbers that is reached. So many blocks have begun since.
func (f *function) writeSearch(entries []int, depth int) {
	half := len(entries) / 2
	if half == 0 {
		f.emit(branch, depth+f.table.labels[entries[0]])
		return
	}
	f.writeIfFrom(entries[half])
	f.writeSearch(entries[half:], depth+1)
	f.out = append(f.out, elseBlock)
	f.writeSearch(entries[:half], depth+1)
	f.out = append(f.out, endBlock, unreachable)
}

// writeIfFrom begins an if for the numbers from this one on.
func (f *function) writeIfFrom(least int) {
	f.emit(localGet, number)
	f.emit(constant32, least)
	f.out = append(f.out, atLeast32, ifBlock, noResult)
}

// writeBreath writes what a loop counts at its beginning. It begins anew after the call, so that the call is no part of it. A
// function that branches enters its loop with each call, so a recursion without end is counted, too.
func (f *function) writeBreath() {
	f.emit(globalGet, f.counter)
	f.out = append(f.out, ifBlock, noResult, elseBlock)
	f.emit(callFunction, f.breathe)
	f.emit(branch, 1)
	f.out = append(f.out, endBlock)
	f.emit(globalGet, f.counter)
	f.emit(constant32, -1)
	f.out = append(f.out, add32)
	f.emit(globalSet, f.counter)
}
