package cpu

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
	"sort"

	"github.com/seedbed-sim/seedbed/guest/internal/native/objfile"
)

// A Scan locates the instructions of a file that Emulate performs. Its lists are ascending file offsets of 0F bytes.
type Scan struct {
	// Sites are instructions, and can be patched.
	Sites []uint64
	// Undecided are byte patterns that may be instructions or data.
	Undecided []uint64
	// NotELF says that the file is no ELF file for amd64, so that nothing is known about it.
	NotELF bool
}

// ScanCode searches the code of an ELF file for the bytes of the emulated instructions, and decodes only around the matches.
//
// The same bytes occur within other instructions, and in the tables that assembly code keeps among its functions. A patch there
// would corrupt the program, and a missed instruction would make it nondeterministic. So a match stays undecided without one of
// these kinds of evidence:
//
//  1. It lies in a function of Go's pclntab, of .eh_frame or of a symbol table, which decodes consistently.
//  2. Control flows to it from a symbol, or from the target of a call.
//  3. It lies within another instruction of a long run of valid code. This can only dismiss a match.
func ScanCode(elf []byte) Scan {
	file := objfile.Open(elf)
	if file == nil {
		return Scan{NotELF: true}
	}
	s := scanner{file: file, budget: minBudget + budgetPerByte*int64(len(elf))}
	matches := findMatches(file)
	for _, m := range matches {
		m.role = s.findRoleInFunction(m.address)
	}
	s.traceFromEntries(slices.DeleteFunc(slices.Clone(matches), func(m *match) bool { return m.role != unknown }))
	var scan Scan
	for _, m := range matches {
		switch {
		case m.role == emulatedOpcode:
			scan.Sites = append(scan.Sites, m.offset)
		case m.role != unknown || s.guessRole(m.address) == operandByte:
		default:
			scan.Undecided = append(scan.Undecided, m.offset)
		}
	}
	slices.Sort(scan.Sites)
	slices.Sort(scan.Undecided)
	scan.Sites = slices.Compact(scan.Sites)
	scan.Undecided = slices.Compact(scan.Undecided)
	return scan
}

const (
	minBudget     = 1 << 20
	budgetPerByte = 4

	// entryReach is how far control flow is followed from an entry point whose function has no known end.
	entryReach = 4096
	// contextBytes of random data are about 100 instructions, of which one in six is invalid or implausible.
	contextBytes = 256
)

type scanner struct {
	file *objfile.File
	// budget is the number of bytes that may still be listed. It keeps the time linear if functions overlap.
	budget int64

	// The last function is kept, since matches come in order. swept is made on demand.
	function      objfile.Range
	traced, swept *listing
}

// A match is an occurrence of the bytes of an emulated instruction.
type match struct {
	address, offset uint64
	kind            Instruction
	role            role
}

// findMatches returns the matches in the order of their addresses.
func findMatches(file *objfile.File) (matches []*match) {
	for _, code := range file.Code() {
		for i := range indicesOf(code.Bytes, escape) {
			if kind, _ := identify(prefixes{}, code.Bytes[i:]); kind != None {
				matches = append(matches, &match{address: code.Address + uint64(i), offset: code.Offset + uint64(i), kind: kind})
			}
		}
	}
	slices.SortStableFunc(matches, func(a, b *match) int { return cmp.Compare(a.address, b.address) })
	return matches
}

func indicesOf(b []byte, value byte) iter.Seq[int] {
	return func(yield func(int) bool) {
		for from := 0; ; {
			i := bytes.IndexByte(b[from:], value)
			if i < 0 || !yield(from+i) {
				return
			}
			from += i + 1
		}
	}
}

func (s *scanner) findFunction(address uint64) (objfile.Range, bool) {
	if function, ok := s.file.FindGoFunction(address); ok {
		return function.Range, true
	}
	// The FDE of a signal trampoline starts one byte before its code.
	if fde, ok := s.file.FindFDE(address); ok && !fde.SignalFrame {
		return fde.Range, true
	}
	symbol, ok := s.file.FindSymbol(address)
	return symbol.Range, ok
}

// findRoleInFunction decodes the function around an address. Direct branches do not reach the cases of a switch or exception
// handlers, so the rest is decoded in sequence. An instruction found in that way could be data that happens to decode, and is
// believed only if the function has an indirect jump that could lead to it.
func (s *scanner) findRoleInFunction(address uint64) role {
	function, ok := s.findFunction(address)
	if !ok {
		return unknown
	}
	if function != s.function {
		s.function = function
		s.traced = s.newListing(function)
		s.traced.trace()
		s.swept = nil
	}
	if found := s.traced.roleAt(address); found != unknown {
		return found
	}
	if s.swept == nil {
		s.swept = s.traced.sweepGaps()
	}
	found := s.swept.roleAt(address)
	if found == emulatedOpcode && !s.traced.jumpsIndirectly {
		return unknown
	}
	return found
}

// traceFromEntries decides matches in assembly code without unwind data, by the entry points shortly before them.
func (s *scanner) traceFromEntries(matches []*match) {
	if len(matches) == 0 {
		return
	}
	reachableFrom := func(entry uint64) []*match {
		rest := matches[sort.Search(len(matches), func(i int) bool { return matches[i].address >= entry }):]
		return rest[:sort.Search(len(rest), func(i int) bool { return rest[i].address-entry >= entryReach })]
	}
	listings := map[uint64]*listing{}
	traceFrom := func(entry uint64, isGenuine func() bool) {
		for _, m := range reachableFrom(entry) {
			if m.role != unknown || s.budget == 0 {
				continue
			}
			if listings[entry] == nil {
				listings[entry] = s.newListing(objfile.Range{Start: entry, End: entry + entryReach})
				listings[entry].trace()
			}
			if found := listings[entry].roleAt(m.address); found != unknown && isGenuine() {
				m.role = found
			}
		}
	}
	for _, symbol := range s.file.Symbols() {
		traceFrom(symbol.Start, func() bool { return true })
	}
	const opcodeCall, callBytes = 0xe8, 5
	for _, code := range s.file.Code() {
		for i := range indicesOf(code.Bytes[:max(0, len(code.Bytes)-callBytes+1)], opcodeCall) {
			call := code.Address + uint64(i)
			target := call + callBytes + uint64(int32(binary.LittleEndian.Uint32(code.Bytes[i+1:])))
			traceFrom(target, func() bool { return cmp.Or(s.findRoleInFunction(call), s.guessRole(call)) == otherOpcode })
		}
	}
}

// guessRole decodes towards an address from well before it. One of any 15 consecutive bytes of code starts an instruction, so
// the result is right if all starts that decode agree, unless a piece of data lies just before the address and decodes too.
func (s *scanner) guessRole(address uint64) role {
	agreed := unknown
	for shift := range uint64(MaxInstructionBytes) {
		l := s.newListing(objfile.Range{Start: address - contextBytes - shift, End: address + 1})
		if len(l.roles) == 0 {
			return unknown
		}
		l.sweep()
		found := l.roleAt(address)
		if found != unknown && agreed != unknown && found != agreed {
			return unknown
		}
		agreed = cmp.Or(agreed, found)
	}
	return agreed
}

// newListing returns a listing that is empty if the range is outside the file, or the budget is spent.
func (s *scanner) newListing(r objfile.Range) *listing {
	code := s.file.BytesAt(r.Start)
	size := int64(min(r.End-r.Start, uint64(len(code))))
	s.budget = max(0, s.budget-size)
	if s.budget == 0 {
		return &listing{}
	}
	return &listing{start: r.Start, code: code, roles: make([]role, size)}
}
