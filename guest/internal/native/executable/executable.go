// Package executable reads and validates what exec needs of a program: its ELF program headers, or its #! line. It maps nothing,
// and never reads sections or symbols.
package executable

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
)

const (
	pageBytes    = 4096
	addressLimit = 1 << 47 // the end of user space
	maxAlignment = 1 << 30

	fileHeaderBytes    = 64
	programHeaderBytes = 56

	// These limits are Linux's.
	maxHeaderCount = 65536 / programHeaderBytes
	maxPathBytes   = 4096
	prefixBytes    = 256 // decide the format, and hold the #! line

	protRead  = 1
	protWrite = 2
	protExec  = 4
)

// A File is a program for linux/amd64. Its addresses are the linker's: the loader of a relocatable file adds a bias to each.
type File struct {
	// Script is the interpreter of a #! line, and its argument if it has one. If Script is set, no other field is.
	Script []string

	Relocatable bool
	Entry       uint64 // lies in an executable segment
	Headers     uint64 // the address of the program headers for AT_PHDR, or 0 if no segment holds them
	HeaderCount uint64
	Start, End  uint64 // the pages that the segments span; Start < End < 1<<47
	Alignment   uint64 // of the bias: a power of two from a page to 1 GiB

	Interpreter     string // the dynamic linker, or "" for a static program
	ExecutableStack bool

	// Segments ascend and do not overlap, but neighbors may share a page. There is at least one.
	Segments []Segment
}

// A Segment is a range of memory that starts with bytes of the file, and continues with zeros.
type Segment struct {
	Address    uint64
	Offset     uint64 // congruent to Address modulo the page size
	FileSize   uint64 // at most MemorySize; these bytes lie within the file
	MemorySize uint64 // never 0
	Protection uint32 // PROT_READ, PROT_WRITE and PROT_EXEC
}

// Parse reads a program of the given size. The message of an error is a predicate, to be printed after the program's path.
func Parse(r io.ReaderAt, size int64) (*File, error) {
	if size <= 0 {
		return nil, errors.New("is empty")
	}
	in := input{r, uint64(size)}
	prefix, err := in.read("the first bytes", 0, min(in.size, prefixBytes))
	switch {
	case err != nil:
		return nil, err
	case bytes.HasPrefix(prefix, []byte("#!")):
		return parseScript(prefix)
	case bytes.HasPrefix(prefix, []byte(elf.ELFMAG)):
		return parseELF(in)
	}
	return nil, describeForeignFormat(prefix)
}

func parseELF(in input) (*File, error) {
	header, err := readFileHeader(in)
	if err != nil {
		return nil, err
	}
	table, err := in.read("the program headers", header.Phoff, uint64(header.Phnum)*programHeaderBytes)
	if err != nil {
		return nil, err
	}
	programs := make([]elf.Prog64, header.Phnum)
	if _, err := binary.Decode(table, binary.LittleEndian, programs); err != nil {
		return nil, malformed("%w", err)
	}
	f := &File{
		Relocatable: elf.Type(header.Type) == elf.ET_DYN,
		Entry:       header.Entry,
		HeaderCount: uint64(header.Phnum),
		Alignment:   pageBytes,
	}
	for _, p := range programs {
		switch elf.ProgType(p.Type) {
		case elf.PT_LOAD:
			err = f.addSegment(in, p)
		case elf.PT_INTERP:
			if f.Interpreter == "" { // Linux takes the first
				f.Interpreter, err = readInterpreter(in, p)
			}
		case elf.PT_GNU_STACK:
			f.ExecutableStack = elf.ProgFlag(p.Flags)&elf.PF_X != 0
		}
		if err != nil {
			return nil, err
		}
	}
	if len(f.Segments) == 0 {
		return nil, malformed("it has no loadable segment")
	}
	last := f.Segments[len(f.Segments)-1]
	f.Start = f.Segments[0].Address &^ (pageBytes - 1)
	f.End = (last.Address + last.MemorySize + pageBytes - 1) &^ (pageBytes - 1)
	for _, s := range f.Segments {
		if header.Phoff-s.Offset < s.FileSize {
			f.Headers = s.Address + header.Phoff - s.Offset
		}
	}
	if err := f.checkEntry(); err != nil {
		return nil, err
	}
	return f, nil
}

func readFileHeader(in input) (elf.Header64, error) {
	var h elf.Header64
	b, err := in.read("the ELF header", 0, fileHeaderBytes)
	if err != nil {
		return h, err
	}
	if _, err := binary.Decode(b, binary.LittleEndian, &h); err != nil {
		return h, malformed("%w", err)
	}
	if err := checkPlatform(h); err != nil {
		return h, err
	}
	switch kind := elf.Type(h.Type); {
	case kind == elf.ET_REL:
		return h, errors.New("is an object file, which must be linked before it can run")
	case kind == elf.ET_CORE:
		return h, errors.New("is a core dump, not a program")
	case kind != elf.ET_EXEC && kind != elf.ET_DYN:
		return h, malformed("its type is %d, not ET_EXEC or ET_DYN", h.Type)
	case h.Phnum == 0 || h.Phnum > maxHeaderCount:
		return h, malformed("it has %d program headers, not 1 to %d", h.Phnum, maxHeaderCount)
	case h.Phentsize != programHeaderBytes:
		return h, malformed("its program headers have %d bytes each, not %d", h.Phentsize, programHeaderBytes)
	}
	return h, nil
}

// addSegment validates a PT_LOAD header against the file and the earlier segments.
func (f *File) addSegment(in input, p elf.Prog64) error {
	const limit = addressLimit - pageBytes // Linux never maps the last page
	name := fmt.Sprintf("the segment at %#x", p.Vaddr)
	switch {
	case p.Filesz > p.Memsz:
		return malformed("%s has %d bytes in the file, but only %d in memory", name, p.Filesz, p.Memsz)
	case p.Memsz == 0:
		return nil
	case p.Vaddr > limit || p.Memsz > limit-p.Vaddr:
		return malformed("%s, of %d bytes, ends outside the user address space", name, p.Memsz)
	case p.Filesz == 0:
		p.Off = p.Vaddr % pageBytes // linkers leave any offset in a segment of zeros
	case p.Off%pageBytes != p.Vaddr%pageBytes:
		return malformed("%s has the file offset %#x, which differs modulo the page size", name, p.Off)
	default:
		if err := in.checkRange(name, p.Off, p.Filesz); err != nil {
			return err
		}
	}
	if len(f.Segments) > 0 {
		previous := f.Segments[len(f.Segments)-1]
		if end := previous.Address + previous.MemorySize; p.Vaddr < end {
			return malformed("%s starts before %#x, the end of the previous segment", name, end)
		}
	}
	if bits.OnesCount64(p.Align) == 1 { // Linux ignores other values
		if p.Align > maxAlignment {
			return malformed("%s has the alignment %#x, which is above 1 GiB", name, p.Align)
		}
		f.Alignment = max(f.Alignment, p.Align)
	}
	f.Segments = append(f.Segments, Segment{
		Address:    p.Vaddr,
		Offset:     p.Off,
		FileSize:   p.Filesz,
		MemorySize: p.Memsz,
		Protection: convertProtection(elf.ProgFlag(p.Flags)),
	})
	return nil
}

func convertProtection(flags elf.ProgFlag) (protection uint32) {
	if flags&elf.PF_R != 0 {
		protection |= protRead
	}
	if flags&elf.PF_W != 0 {
		protection |= protWrite
	}
	if flags&elf.PF_X != 0 {
		protection |= protExec
	}
	return protection
}

func (f *File) checkEntry() error {
	if f.Relocatable && f.Entry == 0 {
		return errors.New("is a shared library without an entry point, not a program")
	}
	for _, s := range f.Segments {
		if f.Entry-s.Address < s.MemorySize && s.Protection&protExec != 0 {
			return nil
		}
	}
	return malformed("its entry point %#x is not in an executable segment", f.Entry)
}

func readInterpreter(in input, p elf.Prog64) (string, error) {
	const name = "the path of its dynamic linker"
	if p.Filesz < 2 || p.Filesz > maxPathBytes {
		return "", malformed("%s has %d bytes, not 2 to %d", name, p.Filesz, maxPathBytes)
	}
	b, err := in.read(name, p.Off, p.Filesz)
	if err != nil {
		return "", err
	}
	if b[0] == 0 || b[len(b)-1] != 0 {
		return "", malformed("%s is empty or not terminated", name)
	}
	path, _, _ := bytes.Cut(b, []byte{0})
	return string(path), nil
}

func malformed(format string, args ...any) error {
	return fmt.Errorf("is a malformed ELF file: "+format, args...)
}

type input struct {
	reader io.ReaderAt
	size   uint64
}

func (in input) checkRange(part string, offset, length uint64) error {
	if offset > in.size || length > in.size-offset {
		return fmt.Errorf("is truncated: it has %d bytes, but needs %d at offset %d for %s", in.size, length, offset, part)
	}
	return nil
}

func (in input) read(part string, offset, length uint64) ([]byte, error) {
	if err := in.checkRange(part, offset, length); err != nil {
		return nil, err
	}
	b := make([]byte, length)
	if n, err := in.reader.ReadAt(b, int64(offset)); n < len(b) {
		if err == nil || errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return nil, fmt.Errorf("cannot be read: %w", err)
	}
	return b, nil
}
