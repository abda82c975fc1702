//go:build linux && amd64

package native

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// WriteCore writes an ELF core file of a live thread's process, in which that thread comes first. It does not change the run.
func (s *System) WriteCore(tid int, file string) (unwind.Core, error) {
	defer s.runner.Unpin()
	t := s.findThread(tid)
	out, err := os.Create(file)
	if err != nil {
		return unwind.Core{}, err
	}
	if err := errors.Join(t.writeCore(out), out.Close()); err != nil {
		return unwind.Core{}, err
	}
	return t.process.describeCore(file)
}

func (t *thread) writeCore(out *os.File) error {
	space := t.process.space
	areas := slices.DeleteFunc(slices.Clone(space.areas), func(a area) bool {
		const maxReservation = 16 << 30 // a larger one is a sanitizer's shadow, which would take hours to read
		return a.protection&unix.PROT_READ == 0 || a.length() > maxReservation
	})
	header := elf.Header64{
		Type: uint16(elf.ET_CORE), Machine: uint16(elf.EM_X86_64), Version: uint32(elf.EV_CURRENT),
		Ehsize: uint16(binary.Size(elf.Header64{})), Phentsize: uint16(binary.Size(elf.Prog64{})), Phnum: uint16(1 + len(areas)),
	}
	header.Phoff = uint64(header.Ehsize)
	copy(header.Ident[:], append([]byte(elf.ELFMAG), byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)))
	notes := t.formatNotes()
	offset := header.Phoff + uint64(header.Phnum)*uint64(header.Phentsize)
	noteSegment := elf.Prog64{Type: uint32(elf.PT_NOTE), Off: offset, Filesz: uint64(len(notes)), Align: noteAlignment}
	headers := slices.Concat(stub.BytesOf(&header), stub.BytesOf(&noteSegment))
	offset = roundUp(offset + noteSegment.Filesz)
	for _, a := range areas {
		headers = append(headers, stub.BytesOf(&elf.Prog64{
			Type: uint32(elf.PT_LOAD), Flags: uint32(a.segmentFlags()), Off: offset, Vaddr: a.start, Filesz: a.length(), Memsz: a.length(), Align: pageSize,
		})...)
		if err := space.dumpArea(a, out, offset); err != nil {
			return err
		}
		offset += a.length()
	}
	_, err := out.WriteAt(append(headers, notes...), 0)
	return errors.Join(err, out.Truncate(int64(offset)))
}

func (a *area) segmentFlags() elf.ProgFlag {
	flags := elf.PF_R
	if a.protection&unix.PROT_WRITE != 0 {
		flags |= elf.PF_W
	}
	if a.protection&unix.PROT_EXEC != 0 {
		flags |= elf.PF_X
	}
	return flags
}

// dumpArea leaves holes for zeros, and for pages beyond the end of a mapped file.
func (s *space) dumpArea(a area, out *os.File, offset uint64) error {
	const chunkBytes = 64 << 10
	var buffer, zeros [chunkBytes]byte
	for done := uint64(0); done < a.length(); done += chunkBytes {
		chunk := buffer[:min(chunkBytes, a.length()-done)]
		clear(chunk)
		s.host.Read(a.start+done, chunk)
		if bytes.Equal(chunk, zeros[:len(chunk)]) {
			continue
		}
		if _, err := out.WriteAt(chunk, int64(offset+done)); err != nil {
			return err
		}
	}
	return nil
}

// threadNote is Linux's elf_prstatus.
type threadNote struct {
	_                           [32]byte // signals
	tid, parent, group, session int32
	_                           [64]byte // times
	registers                   unix.PtraceRegs
	hasFloats                   int64
}

// processNote is Linux's elf_prpsinfo.
type processNote struct {
	_                           [24]byte // state and credentials
	pid, parent, group, session int32
	name                        [16]byte
	arguments                   [80]byte
}

const (
	noteAlignment           = 4
	noteAuxiliary elf.NType = 6
)

func (t *thread) formatNotes() []byte {
	p := t.process
	info := processNote{pid: int32(p.pid), parent: int32(p.parentPID()), group: int32(p.group), session: int32(p.session)}
	copy(info.name[:len(info.name)-1], p.kernel.Name())
	copy(info.arguments[:len(info.arguments)-1], p.kernel.Name())
	notes := appendNote(nil, elf.NT_PRPSINFO, stub.BytesOf(&info))
	auxiliary, _ := binary.Append(nil, binary.LittleEndian, p.space.auxiliary) // fails only for other types
	notes = appendNote(notes, noteAuxiliary, auxiliary)
	for _, each := range slices.Concat([]*thread{t}, without(slices.Clone(p.threads), t)) {
		const codeSegment, stackSegment, fxsaveBytes = 0x33, 0x2b, 512
		r := &each.registers
		status := threadNote{tid: int32(each.tid), parent: info.parent, group: info.group, session: info.session, hasFloats: 1}
		status.registers = unix.PtraceRegs{
			Rax: r.AX, Rbx: r.BX, Rcx: r.CX, Rdx: r.DX, Rsi: r.SI, Rdi: r.DI, Rbp: r.BP, Rsp: r.SP,
			R8: r.R8, R9: r.R9, R10: r.R10, R11: r.R11, R12: r.R12, R13: r.R13, R14: r.R14, R15: r.R15,
			Rip: r.IP, Eflags: r.Flags, Fs_base: r.FSBase, Gs_base: r.GSBase, Cs: codeSegment, Ss: stackSegment,
		}
		notes = appendNote(notes, elf.NT_PRSTATUS, stub.BytesOf(&status))
		notes = appendNote(notes, elf.NT_FPREGSET, stub.BytesOf(new(each.floatState().Portable()))[:fxsaveBytes])
	}
	return notes
}

// appendNote needs content whose length is a multiple of noteAlignment.
func appendNote(notes []byte, kind elf.NType, content []byte) []byte {
	const owner, padding = "CORE\x00", "\x00\x00\x00"
	header := [...]uint32{uint32(len(owner)), uint32(len(content)), uint32(kind)}
	return slices.Concat(notes, stub.BytesOf(&header), []byte(owner+padding), content)
}

// describeCore finds the files that a debugger needs beside the core. An executable on the simulated disk is copied.
func (p *process) describeCore(file string) (unwind.Core, error) {
	core := unwind.Core{File: file, Process: unwind.FormatProcess(p.kernel.Name(), p.pid)}
	if loader := p.space.findObject(auxLoaderBase); loader != nil {
		if root, found := strings.CutSuffix(loader.hostPath, loader.name); found {
			core.Root = root
		}
	}
	program := p.space.findObject(auxHeaders)
	if program == nil {
		return core, errors.New("the process has unmapped its executable")
	}
	core.Executable = program.hostPath
	if core.Executable != "" {
		return core, nil
	}
	core.Executable = file + ".exe"
	size := program.file.Size()
	return core, os.WriteFile(core.Executable, program.memory.Resize(size)[:size], 0o755)
}

// findObject returns the mapped file to which an entry of the auxiliary vector points, or nil.
func (s *space) findObject(key uint64) *backing {
	for entry := range slices.Chunk(s.auxiliary, 2) {
		if a := s.areaAt(entry[1]); entry[0] == key && a != nil && a.backing.file != nil {
			return a.backing
		}
	}
	return nil
}
