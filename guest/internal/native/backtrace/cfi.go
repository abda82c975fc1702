package backtrace

import "github.com/seedbed-sim/seedbed/guest/internal/native/objfile"

// The call frame instructions of DWARF 5, section 6.4.2. The first three hold an operand in their low bits.
const (
	cfaAdvanceLoc  = 0x40
	cfaOffset      = 0x80
	cfaRestore     = 0xc0
	cfaOperandMask = 0x3f

	cfaNop              = 0x00
	cfaSetLoc           = 0x01
	cfaAdvanceLoc1      = 0x02
	cfaAdvanceLoc2      = 0x03
	cfaAdvanceLoc4      = 0x04
	cfaOffsetExtended   = 0x05
	cfaRestoreExtended  = 0x06
	cfaUndefined        = 0x07
	cfaSameValue        = 0x08
	cfaRegister         = 0x09
	cfaRememberState    = 0x0a
	cfaRestoreState     = 0x0b
	cfaDefCFA           = 0x0c
	cfaDefCFARegister   = 0x0d
	cfaDefCFAOffset     = 0x0e
	cfaDefCFAExpression = 0x0f
	cfaExpression       = 0x10
	cfaOffsetExtendedSF = 0x11
	cfaDefCFASF         = 0x12
	cfaDefCFAOffsetSF   = 0x13
	cfaValOffset        = 0x14
	cfaValOffsetSF      = 0x15
	cfaValExpression    = 0x16
	cfaGNUArgsSize      = 0x2e
)

const maxRememberedStates = 64

// A rule says how to compute a register of the caller.
type rule struct {
	source           source
	register, offset uint64
	expression       []byte
	indirect         bool // the result is the address at which the register was saved
}

type source uint8

const (
	unchanged source = iota
	undefined
	fromCFA      // plus offset
	fromRegister // plus offset
	fromExpression
)

// frameRules hold at one instruction. The canonical frame address (CFA) is the caller's SP before its call.
type frameRules struct {
	cfa       rule
	registers [registerCount]rule
}

func (u *unwinder) stepByRules(rules frameRules, signalFrame bool) bool {
	cfa, ok := u.applyRule(rules.cfa, 0)
	if !ok || rules.registers[regIP].source == unchanged {
		return false
	}
	caller := u.registers
	caller[regSP] = cfa
	for i, r := range rules.registers {
		if r.source == unchanged {
			continue
		}
		caller[i], ok = u.applyRule(r, cfa)
		if !ok && i == regIP { // as in the first frame of a thread, where it is undefined
			return false
		}
	}
	u.registers = caller
	u.interrupted = signalFrame
	return true
}

func (u *unwinder) applyRule(r rule, cfa uint64) (value uint64, ok bool) {
	switch {
	case r.source == fromCFA:
		value, ok = cfa+r.offset, true
	case r.source == fromRegister && r.register < registerCount:
		value, ok = u.registers[r.register]+r.offset, true
	case r.source == fromExpression:
		value, ok = u.evaluate(r.expression, cfa)
	}
	if ok && r.indirect {
		return u.readWord(value)
	}
	return value, ok
}

// findRules interprets the instructions of an FDE up to an address.
func findRules(fde objfile.FDE, address uint64) (frameRules, bool) {
	c := cfiInterpreter{fde: fde, location: fde.Start}
	for _, r := range []objfile.Reader{fde.Initial, fde.Instructions} {
		c.initial = c.rules
		for len(r.Rest) > 0 && c.location <= address {
			c.execute(&r)
		}
		if r.Failed {
			return frameRules{}, false
		}
	}
	return c.rules, fde.ReturnRegister == regIP
}

type cfiInterpreter struct {
	fde        objfile.FDE
	location   uint64
	rules      frameRules
	initial    frameRules // after the CIE's instructions
	remembered []frameRules
}

// execute interprets one instruction. An error fails the reader.
func (c *cfiInterpreter) execute(r *objfile.Reader) {
	op := r.Byte()
	operand := uint64(op & cfaOperandMask)
	if op > cfaOperandMask {
		op &^= cfaOperandMask
	}
	switch op {
	case cfaNop:
	case cfaGNUArgsSize:
		r.ULEB128()
	case cfaSetLoc:
		c.location = r.Pointer(c.fde.Encoding)
	case cfaAdvanceLoc:
		c.location += operand * c.fde.CodeAlignment
	case cfaAdvanceLoc1, cfaAdvanceLoc2, cfaAdvanceLoc4:
		c.location += r.Unsigned(1<<(op-cfaAdvanceLoc1)) * c.fde.CodeAlignment
	case cfaRememberState:
		if len(c.remembered) == maxRememberedStates {
			r.Fail()
		}
		c.remembered = append(c.remembered, c.rules)
	case cfaRestoreState:
		if len(c.remembered) == 0 {
			r.Fail()
			return
		}
		c.rules = c.remembered[len(c.remembered)-1]
		c.remembered = c.remembered[:len(c.remembered)-1]
	case cfaDefCFA:
		c.rules.cfa = rule{source: fromRegister, register: r.ULEB128(), offset: r.ULEB128()}
	case cfaDefCFASF:
		c.rules.cfa = rule{source: fromRegister, register: r.ULEB128(), offset: r.SLEB128() * c.fde.DataAlignment}
	case cfaDefCFARegister:
		c.rules.cfa.source = fromRegister
		c.rules.cfa.register = r.ULEB128()
	case cfaDefCFAOffset:
		c.rules.cfa.offset = r.ULEB128()
	case cfaDefCFAOffsetSF:
		c.rules.cfa.offset = r.SLEB128() * c.fde.DataAlignment
	case cfaDefCFAExpression:
		c.rules.cfa.source = fromExpression
		c.rules.cfa.expression = r.Bytes(r.ULEB128())
	case cfaOffset, cfaRestore:
		c.setRegisterRule(op, operand, r)
	default:
		c.setRegisterRule(op, r.ULEB128(), r)
	}
}

// setRegisterRule interprets the rest of an instruction about a register. It drops the rules of vector registers.
func (c *cfiInterpreter) setRegisterRule(op byte, register uint64, r *objfile.Reader) {
	var result rule
	switch op {
	case cfaSameValue:
	case cfaUndefined:
		result.source = undefined
	case cfaOffset, cfaOffsetExtended, cfaValOffset:
		result = rule{source: fromCFA, offset: r.ULEB128() * c.fde.DataAlignment, indirect: op != cfaValOffset}
	case cfaOffsetExtendedSF, cfaValOffsetSF:
		result = rule{source: fromCFA, offset: r.SLEB128() * c.fde.DataAlignment, indirect: op != cfaValOffsetSF}
	case cfaRegister:
		result = rule{source: fromRegister, register: r.ULEB128()}
	case cfaExpression, cfaValExpression:
		result = rule{source: fromExpression, expression: r.Bytes(r.ULEB128()), indirect: op != cfaValExpression}
	case cfaRestore, cfaRestoreExtended:
		if register < registerCount {
			result = c.initial.registers[register]
		}
	default:
		r.Fail()
	}
	if register < registerCount {
		c.rules.registers[register] = result
	}
}
