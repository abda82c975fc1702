package cpu

import (
	"slices"

	"golang.org/x/arch/x86/x86asm"
)

// A role is the part that a byte plays in its instruction.
type role uint8

const (
	unknown role = iota
	prefixByte
	emulatedOpcode // the 0F of an instruction that Emulate performs
	otherOpcode    // the first byte after the prefixes of another instruction
	operandByte    // any later byte
)

// A listing is the disassembly of a range of code.
type listing struct {
	start uint64
	code  []byte // from start to the end of the segment
	// roles has an element for each byte of the range. An invalid instruction or two that overlap discredit the whole listing,
	// and roles is then nil.
	roles           []role
	jumpsIndirectly bool
	overruns        bool // an instruction crosses the end of the range
}

func (l *listing) roleAt(address uint64) role {
	if address-l.start >= uint64(len(l.roles)) {
		return unknown
	}
	return l.roles[address-l.start]
}

// trace lists the instructions that direct branches reach from the start, without leaving the range.
func (l *listing) trace() {
	for pending := []int64{0}; len(pending) > 0; {
		at := pending[len(pending)-1]
		pending = pending[:len(pending)-1]
		if at < 0 || at >= int64(len(l.roles)) {
			continue
		}
		// A branch may skip a prefix, as glibc's do with lock. One into an operand fails in add.
		if known := l.roles[at]; known != unknown && known != operandByte {
			continue
		}
		d, ok := l.add(int(at))
		if !ok {
			return
		}
		next := at + int64(d.Len)
		distance, isDirect := d.Args[0].(x86asm.Rel)
		if isDirect {
			pending = append(pending, next+int64(distance))
		}
		switch d.Op {
		case x86asm.JMP:
			l.jumpsIndirectly = l.jumpsIndirectly || !isDirect
		case x86asm.RET, x86asm.HLT, x86asm.INT, x86asm.UD0, x86asm.UD1, x86asm.UD2:
		default:
			pending = append(pending, next)
		}
	}
}

// sweep lists all remaining bytes as consecutive instructions.
func (l *listing) sweep() {
	for at := 0; at < len(l.roles); at++ {
		if l.roles[at] == unknown {
			l.add(at)
		}
	}
}

// sweepGaps returns a completed copy of a function's listing, which is valid only if instructions fill each gap exactly.
func (l *listing) sweepGaps() *listing {
	swept := *l
	swept.roles = slices.Clone(l.roles)
	swept.sweep()
	if swept.overruns {
		swept.roles = nil
	}
	return &swept
}

// add lists one instruction, or discredits the listing.
func (l *listing) add(at int) (decoded, bool) {
	code := l.code[at:]
	d, ok := decode(code)
	// Zeros and system instructions decode, but are far more likely to be data.
	if !ok || isSystemInstruction(d.Op) || (code[0] == 0 && code[1] == 0) {
		l.roles = nil
		return d, false
	}
	opcodeRole := otherOpcode
	if opcode := code[d.prefixes.length:]; opcode[0] == escape {
		if kind, _ := identify(d.prefixes, opcode); kind != None {
			opcodeRole = emulatedOpcode
		}
	}
	roles := l.roles[at:min(at+d.Len, len(l.roles))]
	l.overruns = l.overruns || len(roles) < d.Len
	for i, previous := range roles {
		switch {
		case i < d.prefixes.length:
			roles[i] = prefixByte
		case i == d.prefixes.length:
			roles[i] = opcodeRole
		default:
			roles[i] = operandByte
		}
		if previous != unknown && previous != roles[i] {
			l.roles = nil
			return d, false
		}
	}
	return d, true
}
