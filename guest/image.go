package guest

import (
	"bytes"
	"errors"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/wasm"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// image is a program's file in two parts: code, which an engine runs, and data, which goes into the memory of snapshots.
// Whenever it has returned to the host, a Go program is nothing but memory and globals.
type image struct {
	sections []section // without the data
	module   wasm.Module
	entries  map[string]int // the functions of entryPoints
	data     []byte         // the memory that it starts with, and a page of zeros
	names    []byte         // section of names; see functionNames
	symbols  *unwind.Table

	hookTable hookTable

	release   string // of Go
	timeZones string // the zip archive that package guest/build has appended; may be empty
}

type section struct {
	id   byte
	body []byte
}

const wasmHeader = "\x00asm\x01\x00\x00\x00"

// firstFunction is the address that Go's linker gives the first function.
const firstFunction = 0x1000

var errShort = errors.New("the file is truncated")

// parseModule takes a WebAssembly module apart, and destroys the sections of file that it has copied.
func (i *image) parseModule(file []byte) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = errShort // a reader has met the end
		}
	}()
	file, ok := bytes.CutPrefix(file, []byte(wasmHeader))
	if !ok {
		return errors.New("it is not a WebAssembly module")
	}
	i.entries = map[string]int{}
	for r := wasm.Read(slices.Clip(file)); len(r.Rest()) > 0 && err == nil; {
		err = i.addSection(section{r.Byte(), r.Bytes(r.Number())})
	}
	if err == nil {
		err = i.findFunctions()
	}
	if err == nil {
		err = i.findHooks()
	}
	return err
}

func (i *image) addSection(s section) (err error) {
	r := wasm.Read(s.body)
	switch s.id {
	case wasm.DataCountSection:
		return nil
	case wasm.DataSection:
		i.data, err = i.layOutData(r)
		discardPages(s.body)
		return err
	case wasm.CustomSection:
		switch string(r.Bytes(r.Number())) {
		case "name":
			i.names = s.body
		case "producers":
			_, language, _ := bytes.Cut(r.Rest(), []byte("\x02Go"))
			if len(language) > 0 {
				i.release = string(language[1:][:language[0]])
			}
		case "seedbed.zoneinfo":
			i.timeZones = string(r.Rest())
			discardPages(s.body)
			return nil
		}
	}
	i.module.AddSection(s.id, r)
	i.sections = append(i.sections, s)
	return nil
}

// findFunctions finds those that connect the program to the host.
func (i *image) findFunctions() error {
	m := &i.module
	m.Gate, m.Counter = m.Globals, m.Globals+1
	m.HookHost, m.Breathe = slices.Index(m.Imports, hostModule+"."+attachCall), slices.Index(m.Imports, hostModule+"."+breatheCall)
	if len(m.Imports) == 0 {
		return errors.New("it is not a Go program")
	}
	if m.HookHost < 0 {
		return errors.New("this version of seedbed has not built it")
	}
	names := i.functionNames()
	for _, name := range entryPoints {
		if i.entries[name] = slices.Index(names, name); i.entries[name] < 0 {
			return errors.New("its functions have no names")
		}
	}
	if caller := findUnresolvedCall(m); caller >= 0 {
		return &unresolvedError{names[caller]}
	}
	return nil
}

// countGlobals includes the gate and the counter.
func (i *image) countGlobals() int { return i.module.Counter + 1 }

// unresolvedError names a function that calls one without a body.
type unresolvedError struct{ caller string }

func (e *unresolvedError) Error() string {
	return e.caller + " calls a function that is not in the program, probably through a //go:linkname to a symbol that only Go's runtime " +
		"for Linux has; replace that code in a file with the build tag seedbed"
}

// findUnresolvedCall returns the number of the first function that calls an undefined symbol, or -1. Go's linker gives
// such a symbol the address 0, and so writes a negative index. Read without its sign, that is another function in a large program.
func findUnresolvedCall(m *wasm.Module) int {
	const constant32, callFunction = 0x41, 0x10
	index := len(m.Imports) - firstFunction
	call := []byte{constant32, 0, callFunction, byte(index) | 0x80, byte(index>>7) & 0x7f}
	return slices.IndexFunc(m.Bodies, func(body []byte) bool { return bytes.Contains(body, call) })
}

// Functions that a program has: one starts it, and the other resumes it after it has returned to the host.
const (
	entryPoint  = "_rt0_wasm_wasip1"
	resumePoint = "wasm_pc_f_loop"
)

var entryPoints = []string{entryPoint, resumePoint}

// layOutData reads the data section, which follows that of the memory.
func (i *image) layOutData(r *wasm.Reader) ([]byte, error) {
	const active, constant = 0, 0x41
	data, end := i.allocateBuffer(min(i.module.Memory, MostMemory)+pageSize), 0 // the part that stays zero takes no memory
	for range r.Number() {
		if r.Byte() != active || r.Byte() != constant {
			return nil, errors.New("a data segment has no constant address")
		}
		at := int(uint32(r.Signed()))
		r.Byte() // the end of the address
		end = max(end, at+copy(data[at:], r.Bytes(r.Number())))
	}
	return data[:end+pageSize], nil // the linker omits zeros at the end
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
			if index >= len(i.module.Imports) {
				names = append(names, name)
			}
		}
	}
	return names
}
