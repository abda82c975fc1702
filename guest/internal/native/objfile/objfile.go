// Package objfile finds the functions of an amd64 ELF file, by its symbols, its .eh_frame and Go's pclntab.
//
// Unlike debug/elf and debug/gosym, it copies no tables and needs no section headers, and it treats a damaged table as absent:
// Linux runs a program whatever the state of these parts. All addresses are the linker's, without a load bias.
package objfile

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"slices"
	"sync"
)

const (
	wordBytes          = 8
	programHeaderBytes = 56
	sectionHeaderBytes = 64
	relocationBytes    = 24
	maxProgramHeaders  = 65536 / programHeaderBytes // as in Linux
)

var le = binary.LittleEndian

// A File is a view of an ELF file. It reads each table on first use, and is safe for concurrent use.
type File struct {
	data         []byte
	programs     []elf.Prog64
	sections     []elf.Section64
	sectionNames []byte

	symbols    func() []Symbol
	frameIndex func() frameIndex
	goTable    func() *goTable
}

// A Range is the addresses from Start up to, but without, End.
type Range struct{ Start, End uint64 }

func (r Range) Contains(address uint64) bool { return r.Start <= address && address < r.End }

// Open returns nil unless data is an ELF file for amd64 with whole program headers. The data must not change afterwards.
func Open(data []byte) *File {
	const magic = elf.ELFMAG + "\x02\x01" // 64-bit, little-endian
	var h elf.Header64
	if _, err := binary.Decode(data, le, &h); err != nil || !bytes.HasPrefix(data, []byte(magic)) {
		return nil
	}
	if elf.Machine(h.Machine) != elf.EM_X86_64 || h.Phentsize != programHeaderBytes || h.Phnum > maxProgramHeaders {
		return nil
	}
	f := &File{data: data, programs: make([]elf.Prog64, h.Phnum)}
	if _, err := binary.Decode(skip(data, h.Phoff), le, f.programs); err != nil {
		return nil
	}
	if h.Shoff != 0 && h.Shentsize == sectionHeaderBytes && h.Shstrndx < h.Shnum {
		sections := make([]elf.Section64, h.Shnum)
		if _, err := binary.Decode(skip(data, h.Shoff), le, sections); err == nil {
			f.sections = sections
			f.sectionNames = f.sectionBytes(sections[h.Shstrndx])
		}
	}
	f.symbols = sync.OnceValue(f.readSymbols)
	f.frameIndex = sync.OnceValue(f.readFrameIndex)
	f.goTable = sync.OnceValue(f.findGoTable)
	return f
}

// BytesAt returns the file's bytes from an address to the end of its segment.
func (f *File) BytesAt(address uint64) []byte {
	for i := range f.programs {
		if p := &f.programs[i]; elf.ProgType(p.Type) == elf.PT_LOAD && address-p.Vaddr < p.Filesz {
			return skip(cut(f.data, p.Off, p.Filesz), address-p.Vaddr)
		}
	}
	return nil
}

// AddressOf returns the address at which a file offset is loaded.
func (f *File) AddressOf(offset uint64) (uint64, bool) {
	for _, p := range f.programs {
		if elf.ProgType(p.Type) == elf.PT_LOAD && offset-p.Off < p.Filesz {
			return p.Vaddr + offset - p.Off, true
		}
	}
	return 0, false
}

// A Region is a part of the file that is loaded.
type Region struct {
	Address, Offset uint64
	Bytes           []byte
}

// Code returns the regions that may hold instructions. It prefers sections, because some linkers put read-only data into the
// executable segment.
func (f *File) Code() []Region {
	const flags = elf.SHF_ALLOC | elf.SHF_EXECINSTR
	var code []Region
	for _, s := range f.sections {
		if elf.SectionFlag(s.Flags)&flags != flags || elf.SectionType(s.Type) == elf.SHT_NOBITS || s.Size == 0 {
			continue
		}
		if address, ok := f.AddressOf(s.Off); !ok || address != s.Addr {
			return f.segments(elf.PF_X) // the section headers are wrong
		}
		code = append(code, Region{s.Addr, s.Off, f.sectionBytes(s)})
	}
	if len(code) == 0 {
		return f.segments(elf.PF_X)
	}
	return code
}

func (f *File) segments(flag elf.ProgFlag) (regions []Region) {
	for _, p := range f.programs {
		if elf.ProgType(p.Type) == elf.PT_LOAD && elf.ProgFlag(p.Flags)&flag != 0 {
			regions = append(regions, Region{p.Vaddr, p.Off, cut(f.data, p.Off, p.Filesz)})
		}
	}
	return regions
}

func (f *File) findProgramHeader(kind elf.ProgType) Region {
	for _, p := range f.programs {
		if elf.ProgType(p.Type) == kind {
			return Region{p.Vaddr, p.Off, cut(f.data, p.Off, p.Filesz)}
		}
	}
	return Region{}
}

func (f *File) findSection(names ...string) (Region, bool) {
	for _, s := range f.sections {
		if slices.Contains(names, stringAt(f.sectionNames, s.Name)) {
			return Region{s.Addr, s.Off, f.sectionBytes(s)}, true
		}
	}
	return Region{}, false
}

func (f *File) sectionBytes(s elf.Section64) []byte { return cut(f.data, s.Off, s.Size) }

// dynamicValue returns the value of a tag of the dynamic segment, or 0.
func (f *File) dynamicValue(tag elf.DynTag) uint64 {
	r := Reader{Rest: f.findProgramHeader(elf.PT_DYNAMIC).Bytes}
	for key := r.Uint64(); key != uint64(elf.DT_NULL); key = r.Uint64() {
		value := r.Uint64()
		if key == uint64(tag) {
			return value
		}
	}
	return 0
}

// dynamicTable returns the bytes to which a tag of the dynamic segment points.
func (f *File) dynamicTable(tag elf.DynTag) []byte {
	if address := f.dynamicValue(tag); address != 0 {
		return f.BytesAt(address)
	}
	return nil
}

// relativePointers yields the address and the value of each pointer that the dynamic linker sets to a place in this file.
func (f *File) relativePointers(yield func(address, value uint64) bool) {
	table := cut(f.dynamicTable(elf.DT_RELA), 0, f.dynamicValue(elf.DT_RELASZ))
	for ; len(table) >= relocationBytes; table = table[relocationBytes:] {
		address, kind, addend := wordAt(table, 0), wordAt(table, 1), wordAt(table, 2)
		if kind == uint64(elf.R_X86_64_RELATIVE) && !yield(address, addend) {
			return
		}
	}
}

// readPointer returns the pointer at an address. Some linkers store it only in a relocation.
func (f *File) readPointer(address uint64) uint64 {
	if value := wordAt(f.BytesAt(address), 0); value != 0 {
		return value
	}
	for at, value := range f.relativePointers {
		if at == address {
			return value
		}
	}
	return 0
}
