package wasm

import (
	"encoding/binary"
	"fmt"
)

// instruction is one of a function.
type instruction struct {
	code    byte
	align   byte   // of a load or a store
	operand int    // the first that is a number; of a load or a store, the offset
	text    []byte // as it was read; nil if it has changed since

	// Of the first instruction of an address, see findAddresses:
	base   uint8 // the variable that the address is made of, and 1; 0 if it is not known
	length uint8 // in instructions
	reach  int32 // bytes behind the address, up to where it is surely used
	// Of the last one:
	keeps uint8 // the variable that has just got its value; 0: none
}

// WebAssembly's instructions, as far as they matter here.
const (
	unreachable     = 0x00
	plainBlock      = 0x02
	loopBlock       = 0x03
	ifBlock         = 0x04
	elseBlock       = 0x05
	endBlock        = 0x0b
	branch          = 0x0c
	branchIf        = 0x0d
	branchTable     = 0x0e
	returns         = 0x0f
	callFunction    = 0x10
	callPointer     = 0x11
	drop            = 0x1a
	choose          = 0x1b
	localGet        = 0x20
	localSet        = 0x21
	localTee        = 0x22
	globalGet       = 0x23
	globalSet       = 0x24
	firstLoad       = 0x28
	loadByte        = 0x2d
	lastLoad        = 0x35
	firstStore      = 0x36
	store64         = 0x37
	lastStore       = 0x3e
	memorySize      = 0x3f
	constant32      = 0x41
	constant64      = 0x42
	constantFloat32 = 0x43
	constantFloat64 = 0x44
	equalZero       = 0x45
	atLeast32       = 0x4f // without a sign
	add32           = 0x6a
	subtract32      = 0x6b
	or32            = 0x72
	add64           = 0x7c
	shiftRight64    = 0x88
	wrap            = 0xa7 // 64 bits to the lower 32
	extend          = 0xad // and back, without a sign
	extended        = 0xfc

	noResult  = 0x40
	integer32 = 0x7f
)

func (i *instruction) loads() bool  { return firstLoad <= i.code && i.code <= lastLoad }
func (i *instruction) stores() bool { return firstStore <= i.code && i.code <= lastStore }
func (i *instruction) calls() bool  { return i.code == callFunction || i.code == callPointer }

// plain is an instruction as it is written. An operand must be 0.
func plain(text ...byte) instruction { return instruction{code: text[0], text: text} }

// variable is an instruction that reads or writes one.
func variable(code byte, number int) instruction { return instruction{code: code, operand: number} }

// constant is an instruction that leaves a number.
func constant(code byte, value int) instruction { return instruction{code: code, operand: value} }

// is tells whether this is an instruction with this operand.
func (i *instruction) is(code byte, operand int) bool { return i.code == code && i.operand == operand }

// size is how many bytes a load or a store moves.
func (i *instruction) size() int {
	const sizes = "\x04\x08\x04\x08" + "\x01\x01\x02\x02" + "\x01\x01\x02\x02\x04\x04" + "\x04\x08\x04\x08" + "\x01\x02" + "\x01\x02\x04"
	return int(sizes[i.code-firstLoad])
}

// instruction reads one.
func (r *Reader) instruction(i *instruction) {
	from := r.rest
	*i = instruction{code: r.Byte()}
	switch op := i.code; {
	case op == plainBlock || op == loopBlock || op == ifBlock: // blocks have a type
		r.Signed()
	case op == branch || op == branchIf || op == callFunction || op >= localGet && op <= 0x26 || op == 0xd2:
		i.operand = r.Number()
	case op == branchTable: // labels, and the default
		for range r.Number() + 1 {
			r.Number()
		}
	case op == callPointer:
		r.Number()
		r.Number()
	case i.loads() || i.stores():
		i.align, i.operand = r.Byte(), r.Number()
	case op == 0x1c:
		r.Bytes(r.Number())
	case op == memorySize || op == 0x40 || op == 0xd0:
		r.Byte()
	case op == constant32 || op == constant64:
		i.operand = int(r.Signed())
	case op == constantFloat32:
		r.Bytes(4)
	case op == constantFloat64:
		r.Bytes(8)
	case op == extended:
		r.extended()
	case op > 0xd2:
		panic(fmt.Errorf("instruction %#x, which Go does not use today", op))
	}
	i.text = from[:len(from)-len(r.rest)]
}

// extended reads the rest of an instruction that begins with 0xfc: of conversions, and of those that fill and copy memory.
func (r *Reader) extended() {
	switch op := r.Number(); {
	case op == 8 || op == 10: // initialise, copy
		r.Number()
		r.Number()
	case op == 9 || op == 11: // drop, fill
		r.Number()
	case op > 7:
		panic(fmt.Errorf("instruction 0xfc %d, which Go does not use today", op))
	}
}

// appendTo writes the instruction.
func (i *instruction) appendTo(b []byte) []byte {
	switch {
	case i.text != nil:
		return append(b, i.text...)
	case i.code == constant32 || i.code == constant64:
		return appendSigned(append(b, i.code), int64(i.operand))
	case i.loads() || i.stores():
		return binary.AppendUvarint(append(b, i.code, i.align), uint64(i.operand))
	}
	return binary.AppendUvarint(append(b, i.code), uint64(i.operand))
}

// effect is how many values an instruction takes from the stack, and whether it leaves one there. If known is false, that depends on
// more than the instruction.
func (i *instruction) effect() (takes int, leaves, known bool) {
	switch op := i.code; {
	case op == localGet || op == globalGet || memorySize == op || op >= constant32 && op <= constantFloat64:
		return 0, true, true
	case op == localSet || op == globalSet || op == drop:
		return 1, false, true
	case op == localTee || i.loads():
		return 1, true, true
	case i.stores():
		return 2, false, true
	case op == choose:
		return 3, true, true
	case op == equalZero || op == 0x50, // also of 64 bits
		op >= 0x67 && op <= 0x69 || op >= 0x79 && op <= 0x7b, // count bits
		op >= 0x8b && op <= 0x91 || op >= 0x99 && op <= 0x9f, // such as absolute values
		op >= wrap && op <= 0xc4:                             // convert
		return 1, true, true
	case op > equalZero && op < wrap: // compare and compute
		return 2, true, true
	}
	return 0, false, false
}
