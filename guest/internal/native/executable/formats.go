package executable

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"math/bits"
	"strings"
)

// parseScript splits a #! line as Linux does. All that follows the interpreter is one argument, and a carriage return is an
// ordinary character. The argument of a long line is cut short, but the interpreter must be whole.
func parseScript(prefix []byte) (*File, error) {
	const blanks = " \t"
	var padded [prefixBytes]byte
	copy(padded[:], prefix)
	line, _, complete := strings.Cut(string(padded[len("#!"):]), "\n")
	if !complete {
		if !strings.ContainsAny(strings.TrimLeft(line, blanks), blanks+"\x00") {
			return nil, fmt.Errorf("has a #! line whose interpreter does not end within %d bytes", prefixBytes)
		}
		line = line[:len(line)-1]
	}
	line, _, _ = strings.Cut(strings.Trim(line, blanks), "\x00")
	if line == "" {
		return nil, errors.New("has a #! line without an interpreter; name one, as in #!/bin/sh")
	}
	if i := strings.IndexAny(line, blanks); i >= 0 {
		return &File{Script: []string{line[:i], strings.TrimLeft(line[i:], blanks)}}, nil
	}
	return &File{Script: []string{line}}, nil
}

// describeForeignFormat returns the error for a file that is neither ELF nor a script.
func describeForeignFormat(prefix []byte) error {
	startsWith := func(magic string) bool { return bytes.HasPrefix(prefix, []byte(magic)) }
	isBinary := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\v\f\r\x1b", r) }
	switch {
	case strings.HasPrefix(elf.ELFMAG, string(prefix)): //nolint:gocritic // the file may end within the magic number
		return errors.New("is truncated: it ends within the ELF header")
	case startsWith("\xcf\xfa\xed\xfe"), startsWith("\xce\xfa\xed\xfe"):
		return wrongPlatform("a Mach-O file for macOS")
	case startsWith("\xca\xfe\xba\xbe"):
		return wrongPlatform("a universal Mach-O file for macOS, or a Java class")
	case startsWith("\x00asm"):
		return wrongPlatform("a WebAssembly module")
	case startsWith("PK\x03\x04"):
		return errors.New("is a ZIP or JAR archive, not a program; unpack it, or run it with java -jar")
	case startsWith("\xef\xbb\xbf#!"):
		return errors.New("has a byte order mark before its #! line; remove the mark")
	case !bytes.ContainsFunc(prefix, isBinary):
		return errors.New("is a text file without a #! line; a script must start with one, such as #!/bin/sh")
	case startsWith("MZ"):
		return wrongPlatform("a PE file for Windows")
	}
	return fmt.Errorf("is neither an ELF file nor a #! script: it starts with the bytes % x", prefix[:min(len(prefix), 4)])
}

var architectures = map[elf.Machine]string{
	elf.EM_386:       "32-bit x86",
	elf.EM_ARM:       "32-bit ARM",
	elf.EM_AARCH64:   "arm64",
	elf.EM_LOONGARCH: "loong64",
	elf.EM_MIPS:      "MIPS",
	elf.EM_PPC64:     "ppc64",
	elf.EM_RISCV:     "RISC-V",
	elf.EM_S390:      "s390x",
}

// Linux ignores the OS ABI, and other values occur in its programs. A program for one of these systems would crash obscurely.
var foreignSystems = map[elf.OSABI]string{
	elf.ELFOSABI_FREEBSD: "FreeBSD",
	elf.ELFOSABI_NETBSD:  "NetBSD",
	elf.ELFOSABI_OPENBSD: "OpenBSD",
	elf.ELFOSABI_SOLARIS: "Solaris",
}

// checkPlatform reads only those fields of the header that have the same place in 32-bit files.
func checkPlatform(h elf.Header64) error {
	class := elf.Class(h.Ident[elf.EI_CLASS])
	order := elf.Data(h.Ident[elf.EI_DATA])
	system := foreignSystems[elf.OSABI(h.Ident[elf.EI_OSABI])]
	machine := elf.Machine(h.Machine)
	if order == elf.ELFDATA2MSB {
		machine = elf.Machine(bits.ReverseBytes16(h.Machine))
	}
	switch {
	case architectures[machine] != "":
		return wrongPlatform("for " + architectures[machine])
	case machine != elf.EM_X86_64:
		return wrongPlatform("for the architecture " + machine.String())
	case class == elf.ELFCLASS32:
		return wrongPlatform("for the 32-bit x32 ABI")
	case class != elf.ELFCLASS64 || order != elf.ELFDATA2LSB:
		return malformed("it is for amd64, but is not marked as 64-bit and little-endian")
	case system != "":
		return wrongPlatform("for " + system)
	}
	return nil
}

func wrongPlatform(description string) error {
	return fmt.Errorf("is %s; native programs must be for linux/amd64", description)
}
