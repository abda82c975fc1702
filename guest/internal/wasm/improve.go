// Package wasm prepares the WebAssembly of Go programs for either engine. Improve optimizes it for wazero, whose own
// compiler improves little, and Module translates it to x86-64 for package jit. Both count work in the same places, so
// a program's run is the same. It handles only the output of Go's compiler and assembler.
package wasm

import "encoding/binary"

// Improve returns a section of code that does the same in less time, for a program that has so many bytes of memory at its start. Its loops
// count a global down, and call a function whenever that is 0: counter and breathe are their numbers.
func Improve(section []byte, memory, breathe, counter int) []byte {
	f := function{memory: memory, breathe: breathe, counter: counter}
	return f.rewriteSection(section)
}

// CountWork is Improve with every bounds check left in place. The other passes remain: they define where work is counted.
func CountWork(section []byte, breathe, counter int) []byte {
	f := function{breathe: breathe, counter: counter, keepsAddresses: true}
	return f.rewriteSection(section)
}

func (f *function) rewriteSection(section []byte) []byte {
	r := Reader{section}
	functions := r.Number()
	out := binary.AppendUvarint(make([]byte, 0, len(section)*5/4), uint64(functions))
	for range functions {
		f.improve(Reader{r.Bytes(r.Number())})
		out = binary.AppendUvarint(out, uint64(len(f.declared)+len(f.out)))
		out = append(append(out, f.declared...), f.out...)
	}
	return out
}

// function is the one that is being improved.
type function struct {
	memory, breathe, counter int
	keepsAddresses           bool

	declared  []byte // variables, as they are written
	variables int    // with the argument
	code      []instruction
	spare     []instruction // room for other code
	table     table
	steady    int // from this place in the code on, the stack pointer stands still; 0 if it does not
	addresses addresses

	out   []byte
	known variables // whose addresses are up to date
	open  []block
}

// Variables that each function of Go's has. Others, of assembly, are not like that, and hasStack is false.
const (
	number = 0 // what the table looks at
	stack  = 1 // the stack pointer, as global 0 has it
)

func (f *function) improve(r Reader) {
	f.read(r)
	f.findTable()
	f.aimJumps()
	f.turnConditions()
	f.settleStack()
	f.findAddresses()
	f.write()
}

func (f *function) read(r Reader) {
	groups := r.Number()
	from := r.rest
	f.variables = 1
	for range groups {
		f.variables += r.Number()
		r.Byte() // the type
	}
	from = from[:len(from)-len(r.rest)]
	f.code = f.code[:0]
	for len(r.rest) > 0 {
		f.code = append(f.code, instruction{})
		r.instruction(&f.code[len(f.code)-1])
	}
	f.declared = f.declared[:0]
	if !f.hasStack() {
		f.declared = append(binary.AppendUvarint(f.declared, uint64(groups)), from...)
		return
	}
	f.declared = append(binary.AppendUvarint(f.declared, uint64(groups+1)), from...)
	f.declared = append(binary.AppendUvarint(f.declared, uint64(f.variables)), integer32) // their addresses
}

func (f *function) hasStack() bool {
	return len(f.code) > 1 && f.code[0].is(globalGet, 0) && f.code[1].is(localSet, stack)
}
