package build

import (
	"bytes"
	"debug/elf"
	"debug/gosym"
	"fmt"
	"os"
	"regexp"

	"github.com/seedbed-sim/seedbed/guest/internal/wasm"
)

// linkedProgram tells which source lines and strings survived the compiler's and the linker's removal of dead code.
type linkedProgram struct {
	data  []byte            // the program's initial memory, or its ELF file
	table *gosym.Table      // from which stack traces are printed
	files map[string]string // names in the table, by import path and file name
}

// lineTableHeader is the table's magic number since Go 1.20, padding, and the sizes of an instruction and a pointer.
const lineTableHeader = "\xf1\xff\xff\xff\x00\x00\x01\x08"

// moduleVersion is what -trimpath puts after a module's path.
var moduleVersion = regexp.MustCompile(`@[^/]*`)

func readLinked(file string) (*linkedProgram, error) {
	module, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	p := &linkedProgram{data: module, files: map[string]string{}}
	if !bytes.HasPrefix(module, []byte(elf.ELFMAG)) {
		p.data = initialMemory(module)
	}
	// A program may contain the header by itself, or embed another program; the linker puts the real table behind those.
	for end := len(p.data); p.table == nil || p.table.LookupFunc("runtime.main") == nil; {
		if end = bytes.LastIndex(p.data[:end], []byte(lineTableHeader)); end < 0 {
			return nil, fmt.Errorf("%s: cannot read the line table to find the program's assertions", file)
		}
		p.table, _ = gosym.NewTable(nil, gosym.NewLineTable(p.data[end:], 0)) // a false match gives no table, or an empty one
	}
	for name := range p.table.Files {
		p.files[moduleVersion.ReplaceAllString(name, "")] = name
	}
	return p, nil
}

// hasLine reports whether the program has code from a line of a file, inlined or not.
func (p *linkedProgram) hasLine(file string, line int) bool {
	_, _, err := p.table.LineToPC(p.files[file], line)
	return err == nil
}

func (p *linkedProgram) hasString(text string) bool { return bytes.Contains(p.data, []byte(text)) }

// initialMemory joins the data segments of a module that Go's linker wrote. The linker omits runs of zeros.
func initialMemory(module []byte) (memory []byte) {
	const header, dataSection = 8, 11
	for sections := wasm.Read(module[header:]); len(sections.Rest()) > 0; {
		id := sections.Byte()
		r := wasm.Read(sections.Bytes(sections.Number()))
		if id != dataSection {
			continue
		}
		for range r.Number() {
			r.Bytes(2) // memory 0, i32.const
			offset := int(r.Signed())
			r.Byte() // end
			segment := r.Bytes(r.Number())
			memory = append(memory, make([]byte, max(0, offset+len(segment)-len(memory)))...)
			copy(memory[offset:], segment)
		}
	}
	return memory
}
