package cpu

import (
	"encoding/binary"

	"golang.org/x/arch/x86/x86asm"
)

const (
	escape     = 0x0f // starts an opcode of two or three bytes
	prefixRep  = 0xf3
	prefixVEX2 = 0xc5
	prefixVEX3 = 0xc4
	prefixEVEX = 0x62
	prefixXOP  = 0x8f // also pop

	rexB = 1
	rexX = 2
	rexW = 8
)

// Opcode maps, by their numbers in VEX, EVEX and XOP prefixes.
const (
	map0F       = 1
	map0F38     = 2
	map0F3A     = 3
	mapFP16     = 5 // and the next
	mapXOPImm8  = 8
	mapXOP      = 9
	mapXOPImm32 = 10
)

// prefixes are the legacy and REX prefixes of an instruction.
type prefixes struct {
	length                     int
	rex, repeat                byte
	segment                    x86asm.Prefix // FS, GS or 0: the others have no effect
	lock, operand16, address32 bool
}

func readPrefixes(code []byte) (p prefixes) {
	for _, b := range code {
		var rex byte // counts only directly before the opcode
		switch prefix := x86asm.Prefix(b); prefix {
		case x86asm.PrefixCS, x86asm.PrefixDS, x86asm.PrefixES, x86asm.PrefixSS:
		case x86asm.PrefixFS, x86asm.PrefixGS:
			p.segment = prefix
		case x86asm.PrefixREP, x86asm.PrefixREPN:
			p.repeat = b
		case x86asm.PrefixLOCK:
			p.lock = true
		case x86asm.PrefixDataSize:
			p.operand16 = true
		case x86asm.PrefixAddrSize:
			p.address32 = true
		default:
			if !prefix.IsREX() {
				return p
			}
			rex = b
		}
		p.rex = rex
		p.length++
	}
	return p
}

// extend makes a register's number from the low three bits of a field and a bit of REX.
func (p prefixes) extend(field, rexBit byte) byte {
	if p.rex&rexBit != 0 {
		return field&7 | 8
	}
	return field & 7
}

// A decoded instruction has no Op if x86asm did not decode it. It is then no branch, and Args has only its memory operand.
type decoded struct {
	x86asm.Inst
	prefixes prefixes

	// These are set if Op is not.
	introducer        byte // escape, or the first byte of a VEX, EVEX or XOP prefix
	opcodeMap, opcode byte
}

// decode decodes the instruction at the start of code.
//
// Vector prefixes bypass x86asm, which lacks BMI and XOP, gives vzeroupper a ModRM byte, and drops the base of a RIP-relative
// operand. Their format is regular enough to be measured without a table of instructions.
func decode(code []byte) (d decoded, ok bool) {
	var padded [2 * MaxInstructionBytes]byte // so that only the final length needs a check
	available := copy(padded[:MaxInstructionBytes], code)
	d.prefixes = readPrefixes(padded[:])
	b := padded[d.prefixes.length:]
	switch {
	case b[0] == prefixVEX2:
		ok = d.measure(b, 2, map0F)
	case b[0] == prefixVEX3 || (b[0] == prefixXOP && b[1]&0x1f >= mapXOPImm8):
		d.prefixes.rex = ^b[1] >> 5
		ok = d.measure(b, 3, b[1]&0x1f)
	case b[0] == prefixEVEX:
		d.prefixes.rex = ^b[1] >> 5
		ok = d.measure(b, 4, b[1]&0x0f)
	default:
		// For an unknown opcode, x86asm may return the first prefix as an instruction without an Op.
		if inst, err := x86asm.Decode(code[:available], 64); err == nil && inst.Op != 0 {
			d.Inst = inst
			return d, true
		}
		ok = b[0] == escape && d.measureEscaped(b)
	}
	return d, ok && d.Len <= available
}

// measureEscaped measures the instructions with 0F that are newer than x86asm's tables.
func (d *decoded) measureEscaped(b []byte) bool {
	switch b[1] {
	case 0x38: // SHA, ADX and GFNI
		return d.measure(b, 2, map0F38)
	case 0x3a:
		return d.measure(b, 2, map0F3A)
	case opcodeGroup7, opcodeGroup9, 0xae: // rdpkru, rdseed, clwb, shadow stacks and others
		return d.measure(b, 1, map0F)
	case 0xa6, 0xa7: // VIA PadLock
		return d.measure(b, 1, map0F)
	}
	return isHint(b[1]) && d.measure(b, 1, map0F)
}

// isHint reports whether 0F and this byte start a prefetch or a reserved nop, such as endbr64.
func isHint(opcode byte) bool { return opcode == 0x0d || (opcode >= 0x18 && opcode <= 0x1f) }

// measure finds the length and the memory operand of an instruction whose opcode is b[at].
func (d *decoded) measure(b []byte, at int, opcodeMap byte) bool {
	d.introducer = b[0]
	d.opcodeMap = opcodeMap
	d.opcode = b[at]
	d.Len = d.prefixes.length + at + 1
	switch opcodeMap {
	case map0F:
		switch d.opcode {
		case 0x77: // vzeroupper and vzeroall have no ModRM byte
			return true
		case 0x70, 0x71, 0x72, 0x73, 0xc2, 0xc4, 0xc5, 0xc6: // shuffles, shifts, comparisons, vpinsrw and vpextrw
			d.Len++
		}
	case map0F38, mapFP16, mapFP16 + 1, mapXOP:
	case map0F3A, mapXOPImm8:
		d.Len++
	case mapXOPImm32:
		d.Len += 4
	default:
		return false
	}
	operand, length := d.prefixes.decodeModRM(b[at+1:])
	d.Args[0] = operand
	d.Len += length
	return true
}

// decodeModRM returns the memory operand, if any, and the length of a ModRM byte with its SIB byte and displacement.
func (p prefixes) decodeModRM(b []byte) (x86asm.Arg, int) {
	const (
		modeNoDisplacement, modeDisplacement8, modeDisplacement32, modeRegister = 0, 1, 2, 3

		baseInSIB, noBase, noIndex = 4, 5, 4
	)
	mode, base := b[0]>>6, b[0]&7
	length := 1
	if mode == modeRegister {
		return nil, length
	}
	m := x86asm.Mem{Base: x86asm.RIP}
	if base == baseInSIB {
		sib := b[1]
		length++
		base = sib & 7
		m = x86asm.Mem{Scale: 1 << (sib >> 6)}
		if index := p.extend(sib>>3, rexX); index != noIndex {
			m.Index = x86asm.RAX + x86asm.Reg(index)
		}
	}
	if mode == modeNoDisplacement && base == noBase {
		mode = modeDisplacement32
	} else {
		m.Base = x86asm.RAX + x86asm.Reg(p.extend(base, rexB))
	}
	switch mode {
	case modeDisplacement8:
		m.Disp = int64(int8(b[length]))
		length++
	case modeDisplacement32:
		m.Disp = int64(int32(binary.LittleEndian.Uint32(b[length:])))
		length += 4
	}
	return m, length
}
