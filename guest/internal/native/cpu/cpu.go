// Package cpu presents one fixed x86-64 processor to native programs. It finds and emulates the few instructions that reveal the
// host's processor, time or randomness. It is no general emulator: all other instructions run on the host.
package cpu

import "math"

const (
	// Patch is hlt, which faults in user mode. It replaces the 0F byte of an instruction, whose other bytes still identify it.
	Patch = 0xf4

	MaxInstructionBytes = 15
)

// Registers are the general registers of a thread. Up to Flags, they have the order of Linux's sigcontext.
type Registers struct {
	R8, R9, R10, R11, R12, R13, R14, R15 uint64
	DI, SI, BP, BX, DX, AX, CX, SP       uint64
	IP, Flags, FSBase, GSBase            uint64
}

// byNumber returns a register by its number in machine code.
func (r *Registers) byNumber(n byte) *uint64 {
	return [...]*uint64{
		&r.AX, &r.CX, &r.DX, &r.BX, &r.SP, &r.BP, &r.SI, &r.DI,
		&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15,
	}[n]
}

const (
	carryFlag       = 0x001
	arithmeticFlags = 0x8d5 // CF, PF, AF, ZF, SF and OF
)

// An Instruction is a kind of emulated instruction.
type Instruction uint8

const (
	None        Instruction = iota
	ReadsTSC                // rdtsc and rdtscp
	ReadsCPUID              // cpuid
	ReadsXCR                // xgetbv
	ReadsRandom             // rdrand and rdseed
	ReadsCore               // rdpid
)

func (i Instruction) String() string {
	return [...]string{"none", "rdtsc", "cpuid", "xgetbv", "rdrand", "rdpid"}[i]
}

// Emulate performs the instruction at the start of code, patched or not, and advances IP. It calls random only for ReadsRandom.
// For any other instruction, and for one that would fault, it changes nothing and returns None.
//
// A program's own hlt can look like a patch: F4 31 is also hlt before xor. Only the sites of a Scan tell them apart.
func Emulate(code []byte, r *Registers, random func() uint64, cycles uint64) Instruction {
	code = code[:min(len(code), MaxInstructionBytes)]
	p := readPrefixes(code)
	opcode := code[p.length:]
	if len(opcode) == 0 || (opcode[0] != escape && opcode[0] != Patch) {
		return None
	}
	kind, length := identify(p, opcode)
	switch kind {
	case None:
		return None
	case ReadsTSC:
		r.AX, r.DX = cycles&math.MaxUint32, cycles>>32
		if opcode[1] != opcodeRDTSC {
			r.CX = 0 // rdtscp adds the core's number
		}
	case ReadsCPUID:
		l := queryCPUID(uint32(r.AX), uint32(r.CX))
		r.AX, r.BX, r.CX, r.DX = uint64(l.ax), uint64(l.bx), uint64(l.cx), uint64(l.dx)
	case ReadsXCR:
		// Register 1, the state in use, is not announced, but the host might answer it. All others fault.
		if uint32(r.CX) > 1 {
			return None
		}
		r.AX, r.DX = enabledState, 0
	case ReadsCore:
		*r.byNumber(p.extend(opcode[2], rexB)) = 0
	case ReadsRandom:
		p.store(r.byNumber(p.extend(opcode[2], rexB)), random())
		r.Flags = r.Flags&^arithmeticFlags | carryFlag
	}
	r.IP += uint64(p.length + length)
	return kind
}

// The bytes that follow 0F in the emulated instructions.
const (
	opcodeRDTSC  = 0x31
	opcodeCPUID  = 0xa2
	opcodeGroup7 = 0x01
	opcodeGroup9 = 0xc7

	modRMXGETBV = 0xd0 // in group 7
	modRMRDTSCP = 0xf9
	modRMRDRAND = 0xf0 // in group 9, plus a register
	modRMRDSEED = 0xf8 // rdpid after a rep prefix
)

// identify returns the kind of an instruction and its length without prefixes. It takes opcode[0] to be 0F.
func identify(p prefixes, opcode []byte) (Instruction, int) {
	switch {
	case len(opcode) < 2 || p.lock:
		return None, 0
	case opcode[1] == opcodeRDTSC:
		return ReadsTSC, 2
	case opcode[1] == opcodeCPUID:
		return ReadsCPUID, 2
	case len(opcode) < 3:
		return None, 0
	case opcode[1] == opcodeGroup7 && opcode[2] == modRMRDTSCP:
		return ReadsTSC, 3
	case opcode[1] == opcodeGroup7 && opcode[2] == modRMXGETBV:
		return ReadsXCR, 3
	case opcode[1] == opcodeGroup9 && opcode[2] >= modRMRDSEED && p.repeat == prefixRep:
		return ReadsCore, 3
	case opcode[1] == opcodeGroup9 && opcode[2] >= modRMRDRAND && p.repeat == 0:
		return ReadsRandom, 3
	}
	return None, 0
}

// store writes a register at the instruction's operand size.
func (p prefixes) store(register *uint64, value uint64) {
	switch {
	case p.rex&rexW != 0:
		*register = value
	case p.operand16:
		*register = *register&^math.MaxUint16 | value&math.MaxUint16
	default:
		*register = value & math.MaxUint32
	}
}
