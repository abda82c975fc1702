package guest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/wasm"
)

// image is a program's file in two parts: code, which is compiled once, and data, which goes into the memory of snapshots. Between
// its start and its main function a Go program is nothing but memory and globals, so all globals are exported.
type image struct {
	code    []byte
	data    []segment
	globals int
	imports int    // functions that it imports: their numbers come first
	names   []byte // section of names; functions is made of it when a stack is shown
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
	runs, breathe, memory := false, 0, 0
	for r := wasm.Read(file[header:]); len(r.Rest()) > 0; {
		id := r.Byte()
		body := r.Bytes(r.Number())
		switch id {
		case dataCountSection:
			continue
		case dataSection:
			if i.data, err = readSegments(wasm.Read(body)); err != nil {
				return nil, err
			}
			continue
		case importSection:
			if i.imports, breathe = countImports(wasm.Read(body)); breathe < 0 {
				return nil, fmt.Errorf("it has no function %s", breatheCall)
			}
		case globalSection:
			body = withCounter(wasm.Read(body))
			i.globals = wasm.Read(body).Number()
		case memorySection:
			memory = initialMemory(wasm.Read(body))
		case codeSection:
			body = wasm.Improve(body, memory, breathe, i.globals-1)
		case exportSection:
			runs = slices.Contains(readExports(wasm.Read(body)), entryPoint)
			body = exportGlobals(wasm.Read(body), i.globals)
		case customSection:
			if r := wasm.Read(body); string(r.Bytes(r.Number())) == "name" {
				i.names = body
			}
		}
		i.code = append(i.code, id)
		i.code = binary.AppendUvarint(i.code, uint64(len(body)))
		i.code = append(i.code, body...)
	}
	if !runs {
		return nil, fmt.Errorf("it has no function %s", entryPoint)
	}
	return i, nil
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

// Functions that a program has: one runs what comes before main, the other main.
const (
	initialise = "_initialize"
	entryPoint = "seedbed_main"
)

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

func readExports(r *wasm.Reader) (names []string) {
	for range r.Number() {
		names = append(names, string(r.Bytes(r.Number())))
		r.Byte()
		r.Number()
	}
	return names
}

// countImports counts the functions that a program imports, and returns which of them is to be called by loops; -1 if it is not there. Go
// imports nothing but functions.
func countImports(r *wasm.Reader) (count, breathe int) {
	breathe = -1
	count = r.Number()
	for i := range count {
		module, name := string(r.Bytes(r.Number())), string(r.Bytes(r.Number()))
		r.Byte()
		r.Number()
		if module == breathModule && name == breatheCall {
			breathe = i
		}
	}
	return count, breathe
}

// withCounter adds the global that loops count down.
func withCounter(r *wasm.Reader) []byte {
	const integer32, mutable, constant32, end = 0x7f, 1, 0x41, 0x0b
	section := binary.AppendUvarint(nil, uint64(r.Number()+1))
	section = append(section, r.Rest()...)
	return append(section, integer32, mutable, constant32, 1, end)
}

// initialMemory is how many bytes a program has from its start.
func initialMemory(r *wasm.Reader) int {
	r.Number() // one memory
	r.Byte()   // whether there is a most
	return r.Number() * pageSize
}

// globalName is what a global is exported as.
func globalName(i int) string { return fmt.Sprintf("global%d", i) }

func exportGlobals(r *wasm.Reader, globals int) []byte {
	const global = 3
	section := binary.AppendUvarint(nil, uint64(r.Number()+globals))
	section = append(section, r.Rest()...)
	for i := range globals {
		name := globalName(i)
		section = append(binary.AppendUvarint(section, uint64(len(name))), name...)
		section = binary.AppendUvarint(append(section, global), uint64(i))
	}
	return section
}
