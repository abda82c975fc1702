package executable

import (
	"bytes"
	"debug/elf"
	"math"
	"math/bits"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/native/elftest"
)

type program struct {
	elf.Header64
	Linker, Text, Data, Stack elf.Prog64
}

func build(edit func(*program)) string {
	const load = uint32(elf.PT_LOAD)
	p := program{
		Header64: elftest.Header(4),
		Linker:   elf.Prog64{Type: uint32(elf.PT_INTERP), Off: 0x180, Filesz: 7},
		Text:     elf.Prog64{Type: load, Flags: uint32(elf.PF_R | elf.PF_X), Vaddr: 0x400000, Filesz: 0x1f0, Memsz: 0x1f0, Align: 1 << 21},
		Data:     elf.Prog64{Type: load, Flags: uint32(elf.PF_R | elf.PF_W), Vaddr: 0x4011f0, Off: 0x1f0, Filesz: 0x10, Memsz: 0x1000},
		Stack:    elf.Prog64{Type: uint32(elf.PT_GNU_STACK), Flags: uint32(elf.PF_X)},
	}
	edit(&p)
	file := make([]byte, 0x200)
	copy(file, elftest.Encode(p))
	copy(file[0x180:], "/ld.so")
	return string(file)
}

func parse(file string) (*File, error) { return Parse(strings.NewReader(file), int64(len(file))) }

var valid = build(func(p *program) { p.Type = uint16(elf.ET_DYN) })

func TestProgramIsParsed(t *testing.T) {
	f, err := parse(valid)
	require.NoError(t, err)
	assert.Equal(t, &File{
		Relocatable: true, Entry: 0x400100, Headers: 0x400040, HeaderCount: 4, Start: 0x400000, End: 0x403000, Alignment: 1 << 21,
		Interpreter: "/ld.so", ExecutableStack: true,
		Segments: []Segment{{0x400000, 0, 0x1f0, 0x1f0, protRead | protExec}, {0x4011f0, 0x1f0, 0x10, 0x1000, protRead | protWrite}},
	}, f)
}

func TestOdditiesThatLinuxAcceptsAreParsed(t *testing.T) {
	for name, edit := range map[string]func(*program){
		"shared page":          func(p *program) { p.Data.Vaddr = 0x4001f0 },
		"zeros at any offset":  func(p *program) { p.Data.Filesz, p.Data.Off = 0, 1<<40 },
		"empty segment":        func(p *program) { p.Data = elf.Prog64{Type: p.Data.Type} },
		"odd alignment":        func(p *program) { p.Text.Align = 12345 },
		"lost section headers": func(p *program) { p.Shoff, p.Shnum = 1<<40, 9 },
	} {
		f, err := parse(build(edit))
		require.NoError(t, err, name)
		checkInvariants(t, f, uint64(len(valid)))
	}
}

func TestEveryTruncationIsNamed(t *testing.T) {
	for n := 1; n < len(valid); n++ {
		_, err := parse(valid[:n])
		require.ErrorContains(t, err, "is truncated: ", "%d bytes", n)
	}
	_, err := Parse(strings.NewReader(valid[:300]), int64(len(valid)))
	assert.EqualError(t, err, "cannot be read: unexpected EOF")
}

var refused = []struct{ file, message string }{
	{"", "is empty"},
	{"echo héllo\n", "is a text file without a #! line"},
	{"\xef\xbb\xbf#!/bin/sh\n", "byte order mark"},
	{"#! \n/bin/sh", "without an interpreter"},
	{"#!/" + strings.Repeat("a", 300), "does not end within 256 bytes"},
	{"\xcf\xfa\xed\xfe\x07", "Mach-O"},
	{"MZ\x90\x00", "PE file"},
	{"\x00asm\x01", "WebAssembly"},
	{"PK\x03\x04", "java -jar"},
	{"\x1f\x8b", "starts with the bytes 1f 8b"},
	{build(func(p *program) { p.Machine = uint16(elf.EM_AARCH64) }), "is for arm64; native programs must be for linux/amd64"},
	{build(func(p *program) { p.Machine = uint16(elf.EM_386) }), "32-bit x86"},
	{build(func(p *program) { p.Machine, p.Ident[elf.EI_DATA] = uint16(elf.EM_S390)<<8, byte(elf.ELFDATA2MSB) }), "s390x"},
	{build(func(p *program) { p.Ident[elf.EI_CLASS] = byte(elf.ELFCLASS32) }), "x32"},
	{build(func(p *program) { p.Ident[elf.EI_OSABI] = byte(elf.ELFOSABI_FREEBSD) }), "FreeBSD"},
	{build(func(p *program) { p.Type = uint16(elf.ET_REL) }), "object file"},
	{build(func(p *program) { p.Type, p.Entry = uint16(elf.ET_DYN), 0 }), "shared library"},
	{build(func(p *program) { p.Entry = p.Data.Vaddr }), "not in an executable segment"},
	{build(func(p *program) { p.Phnum = 1 }), "no loadable segment"},
	{build(func(p *program) { p.Phnum = math.MaxUint16 }), "65535 program headers"},
	{build(func(p *program) { p.Phentsize = 32 }), "32 bytes each"},
	{build(func(p *program) { p.Phoff = math.MaxUint64 }), "is truncated"},
	{build(func(p *program) { p.Data.Memsz = 1 }), "only 1 in memory"},
	{build(func(p *program) { p.Data.Memsz = math.MaxUint64 }), "outside the user address space"},
	{build(func(p *program) { p.Data.Vaddr += 1 << 47 }), "outside the user address space"},
	{build(func(p *program) { p.Data.Vaddr++ }), "modulo the page size"},
	{build(func(p *program) { p.Text.Memsz = 0x2000 }), "the end of the previous segment"},
	{build(func(p *program) { p.Text.Align = 1 << 31 }), "above 1 GiB"},
	{build(func(p *program) { p.Linker.Filesz-- }), "not terminated"},
	{build(func(p *program) { p.Linker.Filesz = 1 << 40 }), "not 2 to 4096"},
}

func TestBadFilesAreRefused(t *testing.T) {
	for _, c := range refused {
		_, err := parse(c.file)
		assert.ErrorContains(t, err, c.message)
	}
}

func TestScriptLineIsSplitAsOnLinux(t *testing.T) {
	long := strings.Repeat("a", 300)
	for line, want := range map[string][]string{
		"#!/bin/sh":                  {"/bin/sh"},
		"#! \t/bin/sh \necho":        {"/bin/sh"},
		"#!/bin/sh\r\n":              {"/bin/sh\r"},
		"#!/bin/sh\x00 -e\n":         {"/bin/sh"},
		"#!/bin/env \t python -u \n": {"/bin/env", "python -u"},
		"#!/x " + long:               {"/x", long[:250]},
		"#!" + long[:253] + "\n":     {long[:253]},
	} {
		f, err := parse(line)
		require.NoError(t, err, line)
		assert.Equal(t, &File{Script: want}, f)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(valid))
	for _, c := range refused {
		f.Add([]byte(c.file))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := Parse(bytes.NewReader(data), int64(len(data)))
		switch {
		case err != nil:
			verb, _, _ := strings.Cut(err.Error(), " ")
			require.Contains(t, []string{"is", "has"}, verb)
		case file.Script != nil:
			require.Equal(t, &File{Script: file.Script}, file)
			require.NotEmpty(t, file.Script[0])
			require.False(t, strings.ContainsAny(strings.Join(file.Script, ""), "\x00\n"))
		default:
			checkInvariants(t, file, uint64(len(data)))
		}
	})
}

func checkInvariants(t *testing.T, f *File, size uint64) {
	require.True(t, f.Start < f.End && f.End < 1<<47 && (f.Start|f.End)%4096 == 0, "span")
	require.True(t, bits.OnesCount64(f.Alignment) == 1 && f.Alignment >= 4096 && f.Alignment <= 1<<30, "alignment")
	end := f.Start
	for _, s := range f.Segments {
		require.True(t, end <= s.Address && s.Address < f.End && s.MemorySize <= f.End-s.Address, "order")
		require.True(t, s.MemorySize > 0 && s.FileSize <= s.MemorySize, "sizes")
		require.True(t, s.FileSize == 0 || (s.Offset < size && s.FileSize <= size-s.Offset), "within the file")
		require.Equal(t, s.Address%4096, s.Offset%4096)
		end = s.Address + s.MemorySize
	}
	isMapped := func(address uint64) bool {
		return slices.ContainsFunc(f.Segments, func(s Segment) bool { return address-s.Address < s.MemorySize })
	}
	require.True(t, isMapped(f.Entry) && (f.Headers == 0 || isMapped(f.Headers)))
	require.NotContains(t, f.Interpreter, "\x00")
}
