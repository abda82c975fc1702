// Package elftest builds small ELF files in memory, for tests of the code that reads them.
package elftest

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"slices"
)

const (
	Base       = 0x400000 // the address of the file's first byte
	CodeOffset = 0x100
)

// A Function is a piece of the text section.
type Function struct {
	Code   string
	Name   string // gives it a symbol
	HasFDE bool
	CFI    string // the FDE's instructions; initially the return address is on top of the stack
}

// Encode returns the little-endian form of a value of fixed size.
func Encode[T any](value T) []byte {
	b, err := binary.Append(nil, binary.LittleEndian, value)
	if err != nil {
		panic(err)
	}
	return b
}

// Header returns the header of a static program whose program headers follow it.
func Header(programHeaders int) elf.Header64 {
	return elf.Header64{
		Ident:     [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:      uint16(elf.ET_EXEC),
		Machine:   uint16(elf.EM_X86_64),
		Version:   uint32(elf.EV_CURRENT),
		Entry:     Base + CodeOffset,
		Phoff:     uint64(binary.Size(elf.Header64{})),
		Phentsize: uint16(binary.Size(elf.Prog64{})),
		Phnum:     uint16(programHeaders),
		Shentsize: uint16(binary.Size(elf.Section64{})),
	}
}

// Build returns a program of one segment, whose functions follow one another from CodeOffset.
func Build(functions ...Function) []byte {
	// Version 1, no augmentation, alignments 1 and -8, CFA = SP+8, and the return address in register 16 at CFA-8.
	const cie = "\x00\x00\x00\x00\x01\x00\x01\x78\x10\x0c\x07\x08\x90\x01"
	var text []byte
	frames := append(Encode(uint32(len(cie))), cie...)
	names := []byte("\x00.text\x00.eh_frame\x00.symtab\x00.strtab\x00")
	symbols := []elf.Sym64{{}}
	for _, f := range functions {
		address, size := uint64(Base+CodeOffset+len(text)), uint64(len(f.Code))
		text = append(text, f.Code...)
		if f.Name != "" {
			symbols = append(symbols, elf.Sym64{Name: uint32(len(names)), Info: byte(elf.STT_FUNC), Shndx: 1, Value: address, Size: size})
			names = append(names, f.Name+"\x00"...)
		}
		if f.HasFDE {
			fde := slices.Concat(Encode(uint32(len(frames)+4)), Encode(address), Encode(size), []byte(f.CFI))
			frames = slices.Concat(frames, Encode(uint32(len(fde))), fde)
		}
	}
	const namesSection = 4
	file := make([]byte, CodeOffset)
	sections := []elf.Section64{{}}
	addSection := func(name string, kind elf.SectionType, flags elf.SectionFlag, content []byte) {
		sections = append(sections, elf.Section64{
			Name: uint32(bytes.Index(names, []byte(name))), Type: uint32(kind), Flags: uint64(flags), Link: namesSection,
			Addr: Base + uint64(len(file)), Off: uint64(len(file)), Size: uint64(len(content)),
		})
		file = append(file, content...)
	}
	addSection(".text", elf.SHT_PROGBITS, elf.SHF_ALLOC|elf.SHF_EXECINSTR, text)
	addSection(".eh_frame", elf.SHT_PROGBITS, elf.SHF_ALLOC, frames)
	addSection(".symtab", elf.SHT_SYMTAB, 0, Encode(symbols))
	addSection(".strtab", elf.SHT_STRTAB, 0, names)
	size := uint64(len(file))
	header := Header(1)
	header.Shoff = size
	header.Shnum = uint16(len(sections))
	header.Shstrndx = namesSection
	segment := elf.Prog64{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Vaddr: Base, Filesz: size, Memsz: size}
	copy(file, slices.Concat(Encode(header), Encode(segment)))
	return append(file, Encode(sections)...)
}

// WithoutSections returns a copy of a file that has no section headers, and hence no .symtab and no DWARF.
func WithoutSections(file []byte) []byte {
	var header elf.Header64
	n, err := binary.Decode(file, binary.LittleEndian, &header)
	if err != nil {
		panic(err)
	}
	header.Shoff, header.Shnum, header.Shstrndx = 0, 0, 0
	return append(Encode(header), file[n:]...)
}
