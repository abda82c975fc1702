package cpu

import (
	"math"

	"golang.org/x/arch/x86/x86asm"
)

// MemoryOperands returns the start of each range of memory that the instruction at the start of code may read or write, given
// the registers before it. A range has at most 64 bytes. If ok is false, the instruction may access any memory.
func MemoryOperands(code []byte, r *Registers) (addresses []uint64, ok bool) {
	d, ok := decode(code)
	if !ok || !d.hasKnownAccesses() {
		return nil, false
	}
	const slotBytes = 8
	state := *r // as the computation of an address sees it
	state.IP += uint64(d.Len)
	switch d.Op {
	case 0:
		if d.introducer == escape && d.opcodeMap == map0F && isHint(d.opcode) {
			return nil, true
		}
	case x86asm.LEA, x86asm.NOP, x86asm.PREFETCHNTA, x86asm.PREFETCHT0, x86asm.PREFETCHT1, x86asm.PREFETCHT2, x86asm.PREFETCHW:
		return nil, true
	case x86asm.PUSH, x86asm.PUSHF, x86asm.PUSHFD, x86asm.PUSHFQ, x86asm.CALL:
		addresses = append(addresses, r.SP-slotBytes)
	case x86asm.POP, x86asm.POPF, x86asm.POPFD, x86asm.POPFQ, x86asm.RET:
		addresses = append(addresses, r.SP)
		state.SP += slotBytes
	case x86asm.LEAVE:
		addresses = append(addresses, r.BP)
	}
	if usesStack := len(addresses) > 0; usesStack && d.prefixes.operand16 && d.prefixes.rex&rexW == 0 {
		return nil, false // vendors disagree on the size of some such slots
	}
	for _, arg := range d.Args {
		if m, isMemory := arg.(x86asm.Mem); isMemory {
			addresses = append(addresses, d.computeAddress(m, &state))
		}
	}
	return addresses, true
}

// hasKnownAccesses reports whether an instruction accesses only the top of the stack and at most 64 bytes at its operand.
func (d *decoded) hasKnownAccesses() bool {
	switch d.Op {
	case 0:
		return d.hasKnownAccessesByOpcode()
	case x86asm.MOVSB, x86asm.MOVSW, x86asm.MOVSD, x86asm.MOVSQ, x86asm.CMPSB, x86asm.CMPSW, x86asm.CMPSD, x86asm.CMPSQ,
		x86asm.STOSB, x86asm.STOSW, x86asm.STOSD, x86asm.STOSQ, x86asm.LODSB, x86asm.LODSW, x86asm.LODSD, x86asm.LODSQ,
		x86asm.SCASB, x86asm.SCASW, x86asm.SCASD, x86asm.SCASQ,
		x86asm.XLATB, x86asm.MASKMOVQ, x86asm.MASKMOVDQU, x86asm.MONITOR, x86asm.ENTER: // implicit operands
		return false
	case x86asm.XSAVE, x86asm.XSAVE64, x86asm.XSAVEC, x86asm.XSAVEC64, x86asm.XSAVEOPT, x86asm.XSAVEOPT64,
		x86asm.XSAVES, x86asm.XSAVES64, x86asm.XRSTOR, x86asm.XRSTOR64, x86asm.XRSTORS, x86asm.XRSTORS64,
		x86asm.FXSAVE, x86asm.FXSAVE64, x86asm.FXRSTOR, x86asm.FXRSTOR64, x86asm.FNSAVE, x86asm.FRSTOR: // large operands
		return false
	case x86asm.SYSCALL, x86asm.SYSENTER, x86asm.INT, x86asm.HLT, x86asm.UD0, x86asm.UD1, x86asm.UD2: // enter the kernel
		return false
	}
	return !isSystemInstruction(d.Op)
}

// hasKnownAccessesByOpcode is hasKnownAccesses for an instruction that was only measured.
func (d *decoded) hasKnownAccessesByOpcode() bool {
	switch d.introducer {
	case escape:
		if d.opcodeMap == map0F {
			return isHint(d.opcode)
		}
		return d.opcode != 0xf8 // movdir64b
	case prefixVEX2, prefixVEX3:
		switch d.opcodeMap {
		case map0F:
			return d.opcode != 0xf7 // vmaskmovdqu
		case map0F38:
			isGather := d.opcode >= 0x90 && d.opcode <= 0x93
			isTile := d.opcode >= 0x49 && d.opcode <= 0x4b
			return !isGather && !isTile
		case map0F3A:
			return true
		}
	}
	return false // the fixed CPU has no XOP, and no EVEX with its scaled displacements
}

// isSystemInstruction reports whether an instruction concerns ports, interrupts or segments, which applications do not use.
func isSystemInstruction(op x86asm.Op) bool {
	switch op {
	case x86asm.IN, x86asm.INSB, x86asm.INSW, x86asm.INSD, x86asm.OUT, x86asm.OUTSB, x86asm.OUTSW, x86asm.OUTSD,
		x86asm.CLI, x86asm.STI, x86asm.ICEBP, x86asm.IRET, x86asm.IRETD, x86asm.IRETQ, x86asm.LCALL, x86asm.LJMP, x86asm.LRET:
		return true
	}
	return false
}

func (d *decoded) computeAddress(m x86asm.Mem, r *Registers) uint64 {
	// x86asm does not extend the sign of a 32-bit displacement. Only the moves A0 to A3 have a wider one.
	address := uint64(int32(m.Disp))
	if opcode := d.Opcode >> 24; opcode >= 0xa0 && opcode <= 0xa3 {
		address = uint64(m.Disp)
	}
	address += r.readSigned(m.Base) + r.readSigned(m.Index)*uint64(m.Scale)
	switch d.Op {
	case x86asm.BT, x86asm.BTC, x86asm.BTR, x86asm.BTS:
		// A bit number in a register reaches beyond the operand.
		if bit, ok := d.Args[1].(x86asm.Reg); ok {
			address += uint64(int64(r.readSigned(bit))>>3) &^ uint64(d.MemBytes-1)
		}
	}
	if d.prefixes.address32 {
		address &= math.MaxUint32
	}
	switch d.prefixes.segment {
	case x86asm.PrefixFS:
		address += r.FSBase
	case x86asm.PrefixGS:
		address += r.GSBase
	}
	return address
}

// readSigned returns a register with its sign extended, and 0 for an absent one.
func (r *Registers) readSigned(name x86asm.Reg) uint64 {
	switch {
	case name >= x86asm.RAX && name <= x86asm.R15:
		return *r.byNumber(byte(name - x86asm.RAX))
	case name >= x86asm.EAX && name <= x86asm.R15L:
		return uint64(int32(*r.byNumber(byte(name - x86asm.EAX))))
	case name >= x86asm.AX && name <= x86asm.R15W:
		return uint64(int16(*r.byNumber(byte(name - x86asm.AX))))
	case name == x86asm.RIP || name == x86asm.EIP:
		return r.IP
	}
	return 0
}
