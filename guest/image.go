package guest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/wasm"
)

// image is a program's file in two parts: code, which is compiled once, and data, which goes into the memory of snapshots. Whenever
// it has returned to the host, a Go program is nothing but memory and globals, so all globals are exported.
type image struct {
	code    []byte
	data    []segment
	globals int
	imports int    // functions that it imports: their numbers come first
	names   []byte // section of names; see functionNames
	symbols symbols

	hookTable hookTable

	timeZones string // the zip archive that package guest/build has appended; may be empty
}

// segment is data that a program has in its memory from the start.
type segment struct {
	at   uint32
	data []byte
}

// Numbers of WebAssembly's sections.
const (
	customSection    = 0
	importSection    = 2
	memorySection    = 5
	globalSection    = 6
	exportSection    = 7
	codeSection      = 10
	dataSection      = 11
	dataCountSection = 12
)

// firstFunction is the address that Go's linker gives the first function.
const firstFunction = 0x1000

var errShort = errors.New("the file is truncated")

// newImage takes a WebAssembly module apart.
func newImage(file []byte) (i *image, err error) {
	defer func() {
		if r := recover(); r != nil {
			i, err = nil, errShort // a reader has met the end
		}
	}()
	const header = 8
	if len(file) < header || string(file[:4]) != "\x00asm" {
		return nil, errors.New("it is not a WebAssembly module")
	}
	i = &image{code: slices.Clone(file[:header])}
	breathe, attach, memory := 0, 0, 0
	if i.data, err = findSegments(wasm.Read(file[header:])); err != nil {
		return nil, err
	}
	i.names = findNames(wasm.Read(file[header:]))
	for r := wasm.Read(file[header:]); len(r.Rest()) > 0; {
		id := r.Byte()
		body := r.Bytes(r.Number())
		switch id {
		case customSection:
			if section := wasm.Read(body); string(section.Bytes(section.Number())) == "seedbed.zoneinfo" {
				i.timeZones = string(section.Rest())
				continue
			}
		case dataCountSection, dataSection:
			continue
		case importSection:
			imports := readImports(wasm.Read(body))
			if attach = slices.Index(imports, hostModule+"."+attachCall); attach < 0 {
				return nil, errors.New("this version of seedbed has not built it")
			}
			i.imports, breathe = len(imports), slices.Index(imports, hostModule+"."+breatheCall)
		case globalSection:
			body = withGateAndCounter(wasm.Read(body))
			i.globals = wasm.Read(body).Number()
		case memorySection:
			memory = initialMemory(wasm.Read(body))
		case codeSection:
			if caller := findUnresolvedCall(wasm.Read(body), i.imports); caller >= 0 {
				return nil, &unresolvedError{i.functionNames()[caller]}
			}
			if body, err = i.addHooks(wasm.Improve(body, memory, breathe, i.globals-1), attach); err != nil {
				return nil, err
			}
		case exportSection:
			resume := slices.Index(i.functionNames(), resumePoint)
			if resume < 0 {
				return nil, errors.New("its functions have no names")
			}
			body = extendExports(wasm.Read(body), i.globals, i.imports+resume)
		}
		i.code = append(i.code, id)
		i.code = binary.AppendUvarint(i.code, uint64(len(body)))
		i.code = append(i.code, body...)
	}
	if i.imports == 0 {
		return nil, errors.New("it is not a Go program")
	}
	return i, nil
}

// unresolvedError names a function that calls one without a body.
type unresolvedError struct{ caller string }

func (e *unresolvedError) Error() string {
	return e.caller + " calls a function that is not in the program, probably through a //go:linkname to a symbol that only Go's runtime " +
		"for Linux has; replace that code in a file with the build tag seedbed"
}

// findUnresolvedCall returns the number of the first function in a code section that calls an undefined symbol, or -1. Go's linker gives
// such a symbol the address 0, and so writes a negative index. Read without its sign, that is another function in a large program.
func findUnresolvedCall(r *wasm.Reader, imports int) int {
	const constant32, callFunction = 0x41, 0x10
	index := imports - firstFunction
	call := []byte{constant32, 0, callFunction, byte(index) | 0x80, byte(index>>7) & 0x7f}
	for function := range r.Number() {
		if bytes.Contains(r.Bytes(r.Number()), call) {
			return function
		}
	}
	return -1
}

// unchangedBytes is how much of a program's memory is as in its file, from the beginning on. Go puts what never changes before all variables:
// tables of functions, types and texts, which are more than half of what a program has when it starts.
func (i *image) unchangedBytes(memory []byte) int {
	first := make([]byte, len(memory))
	for _, part := range i.data {
		copy(first[part.at:], part.data)
	}
	n := 0
	for n < len(memory) && bytes.Equal(first[n:n+pageSize], memory[n:n+pageSize]) {
		n += pageSize
	}
	return n
}

// Functions that a program has: one starts it, and the other resumes it after it has returned to the host.
const (
	entryPoint  = "_start"
	resumePoint = "wasm_pc_f_loop"
)

// findSegments reads the data ahead of the code, whose hooks depend on the symbols in it.
func findSegments(sections *wasm.Reader) ([]segment, error) {
	for len(sections.Rest()) > 0 {
		if id, body := sections.Byte(), sections.Bytes(sections.Number()); id == dataSection {
			return readSegments(wasm.Read(body))
		}
	}
	return nil, nil
}

func readSegments(r *wasm.Reader) ([]segment, error) {
	const active, constant = 0, 0x41
	list := make([]segment, r.Number())
	for i := range list {
		if r.Byte() != active || r.Byte() != constant {
			return nil, errors.New("a data segment has no constant address")
		}
		list[i].at = uint32(r.Signed())
		r.Byte() // the end of the place
		list[i].data = r.Bytes(r.Number())
	}
	return list, nil
}

// findNames returns the section with the names of functions, or nil.
func findNames(sections *wasm.Reader) []byte {
	for len(sections.Rest()) > 0 {
		id, body := sections.Byte(), sections.Bytes(sections.Number())
		if r := wasm.Read(body); id == customSection && string(r.Bytes(r.Number())) == "name" {
			return body
		}
	}
	return nil
}

// readImports lists a program's imports as module.name. Go imports nothing but functions.
func readImports(r *wasm.Reader) (names []string) {
	for range r.Number() {
		names = append(names, string(r.Bytes(r.Number()))+"."+string(r.Bytes(r.Number())))
		r.Byte()
		r.Number()
	}
	return names
}

// withGateAndCounter adds the global that enables hooks, and the one that loops count down.
func withGateAndCounter(r *wasm.Reader) []byte {
	const integer32, mutable, constant32, end = 0x7f, 1, 0x41, 0x0b
	section := binary.AppendUvarint(nil, uint64(r.Number()+2))
	section = append(section, r.Rest()...)
	return append(section, integer32, mutable, constant32, 0, end, integer32, mutable, constant32, 1, end)
}

// initialMemory is how many bytes a program has from its start.
func initialMemory(r *wasm.Reader) int {
	r.Number() // one memory
	r.Byte()   // whether there is a most
	return r.Number() * pageSize
}

// globalName is what a global is exported as.
func globalName(i int) string { return fmt.Sprintf("global%d", i) }

// extendExports adds all globals, and the function that resumes the program.
func extendExports(r *wasm.Reader, globals, resume int) []byte {
	const function, global = 0, 3
	section := binary.AppendUvarint(nil, uint64(r.Number()+globals+1))
	section = append(section, r.Rest()...)
	export := func(name string, kind byte, index int) {
		section = append(binary.AppendUvarint(section, uint64(len(name))), name...)
		section = binary.AppendUvarint(append(section, kind), uint64(index))
	}
	for i := range globals {
		export(globalName(i), global, i)
	}
	export(resumePoint, function, resume)
	return section
}

// functionNames are the names of the program's functions, in order, without those that it imports.
func (i *image) functionNames() (names []string) {
	const ofFunctions = 1
	defer func() { _ = recover() }() // names that are cut are no reason to fail
	r := wasm.Read(i.names)
	r.Bytes(r.Number())
	for len(r.Rest()) > 0 {
		kind := r.Byte()
		part := wasm.Read(r.Bytes(r.Number()))
		if kind != ofFunctions {
			continue
		}
		for range part.Number() {
			index := part.Number()
			name := string(part.Bytes(part.Number()))
			if index >= i.imports {
				names = append(names, name)
			}
		}
	}
	return names
}
