package wasm

// wazero checks at each access that it is within memory, unless it has seen one from the same value that reaches as far. But Go makes
// the value anew each time, of a pointer or of the stack pointer and an offset. So each variable gets a second one with its address, which
// is made when it is first needed, and used until the variable changes.

// addresses are what a function's code has of them.
type addresses struct {
	reach   [2]int  // of all accesses to fixed places, and to the stack
	first   [64]int // of each variable, where its address begins for the first time since the last branch, call or change; 0: nowhere
	changed [64]int // where that was
	pending []int   // where the values begin that are on the stack; less than 0 if that is not known
}

// The variable that the table looks at is no pointer: its address stays 0, for all places that are fixed.
const fixed = number

// findAddresses looks at the values that loads and stores get as addresses.
func (f *function) findAddresses() {
	a := &f.addresses
	*a = addresses{pending: a.pending[:0]}
	if f.steady == 0 || f.keepsAddresses {
		return
	}
	for i := f.steady; i < len(f.code); i++ {
		in := &f.code[i]
		takes, leaves, known := in.effect()
		if !known {
			a.pending, a.first = a.pending[:0], [64]int{}
			continue
		}
		begin, end := i, i // of the value that was pushed first
		for range takes {
			begin, end = a.pop(), begin
		}
		if (in.loads() || in.stores()) && begin >= 0 && end >= 0 {
			f.addAddress(begin, end, in)
		}
		if leaves {
			a.pending = append(a.pending, begin)
		}
		if (in.code == localSet || in.code == localTee) && in.operand < len(a.first) {
			a.first[in.operand], a.changed[in.operand] = 0, i
		}
	}
}

func (a *addresses) pop() int {
	last := len(a.pending) - 1
	if last < 0 {
		return -1
	}
	begin := a.pending[last]
	a.pending = a.pending[:last]
	return begin
}

// addAddress notes what an address is made of, if that is the address of a variable and an offset.
func (f *function) addAddress(begin, end int, access *instruction) {
	a, made, n := &f.addresses, f.code[begin:end], end-begin
	if n > 2 && made[n-2].code == localTee && made[n-1].code == wrap && made[n-2].operand < len(a.first) {
		made[n-1].keeps = uint8(made[n-2].operand)
		return
	}
	base, offset := f.baseOf(made)
	if base < 0 || base >= len(a.first) {
		return
	}
	access.operand, access.text = access.operand+offset, nil
	made[0].base, made[0].length = uint8(base+1), uint8(n)
	switch reach := access.operand + access.size(); {
	case base < len(a.reach):
		a.reach[base] = max(a.reach[base], reach)
	case begin < a.changed[base]: // by what is stored
	case a.first[base] == 0:
		a.first[base] = begin
	default: // whoever comes to the first comes here, too
		first := &f.code[a.first[base]]
		first.reach = max(first.reach, int32(reach))
	}
}

// baseOf returns the variable whose address is meant, and the offset from there; less than 0 if it is none.
func (f *function) baseOf(made []instruction) (base, offset int) {
	first := &made[0]
	isFixed := 0 <= first.operand && first.operand < f.memory
	switch len(made) {
	case 1:
		if first.is(localGet, stack) {
			return stack, 0
		}
		if first.code == constant32 && isFixed {
			return fixed, first.operand
		}
	case 2:
		if first.code == localGet && made[1].code == wrap {
			return first.operand, 0
		}
		if first.code == constant64 && made[1].code == wrap && isFixed {
			return fixed, first.operand
		}
	case 3:
		if first.is(localGet, stack) && made[1].is(constant32, belowStack) && made[2].code == add32 {
			return stack, belowStack
		}
	case 5:
		add := made[2].operand
		if first.is(localGet, stack) && made[1].code == extend && made[2].code == constant64 && made[3].code == add64 && made[4].code == wrap && 0 <= add && add < 1<<30 {
			return stack, add
		}
	}
	return -1, 0
}
