package objfile

import (
	"bytes"
	"debug/elf"
	"iter"
	"math"
	"sort"
)

// The first byte of a pclntab gives its format. The rest of its first word is the same in all tables for amd64.
const (
	formatGo118   = 0xf0
	formatGo120   = 0xf1
	goMagicSuffix = "\xff\xff\xff\x00\x00\x01\x08"
)

// Indices of the words of runtime.pcHeader.
const (
	headerFunctionCount = 1
	headerNames         = 4
	headerUnits         = 5
	headerFiles         = 6
	headerValues        = 7
	headerFunctions     = 8
)

// Offsets in runtime.moduledata.
const (
	moduleNames    = 1 * wordBytes
	moduleText     = 22 * wordBytes
	moduleFuncData = 40 * wordBytes // since Go 1.20
)

// Indices of the 32-bit fields of runtime._func.
const (
	funcName        = 1
	funcFrameSizes  = 4
	funcFiles       = 5
	funcLines       = 6
	funcPCDataCount = 7
	funcUnit        = 8
	funcFlagsGo118  = 9
	funcFlags       = 10 // four bytes: an ID, the flags, padding, and the number of funcdata
	funcPCData      = 11 // followed by the funcdata

	pcDataInlineIndex  = 2
	funcDataInlineTree = 3

	flagTopFrame = 1 << 8
	flagSPWrite  = 2 << 8
)

// The size of runtime.inlinedCall, and the indices of its 32-bit fields.
const (
	inlinedCallBytes = 16
	inlinedName      = 1
	inlinedParentPC  = 2
)

// A goTable is the pclntab of Go 1.18 or later. The runtime needs it, so stripping keeps it.
type goTable struct {
	format byte
	text   uint64 // the address to which entry points are relative
	count  int

	// functions starts with count pairs of an entry point and the offset of a runtime._func, and then the end of the text.
	functions                             []byte
	names, units, files, values, funcData []byte
}

// A GoFunction is a function of Go's pclntab. Its range includes the padding that follows it.
type GoFunction struct {
	Range
	table  *goTable
	fields []byte
}

// A Location is a place in the source code. Unknown parts are zero.
type Location struct {
	Function, File string
	Line           int
}

// FindGoFunction returns the Go function that covers an address.
func (f *File) FindGoFunction(address uint64) (GoFunction, bool) {
	t := f.goTable()
	if t == nil {
		return GoFunction{}, false
	}
	entry := func(i int) uint64 { return t.text + uint64(uint32At(t.functions, uint64(2*i))) }
	i := sort.Search(t.count+1, func(i int) bool { return entry(i) > address }) - 1
	if i < 0 || i == t.count {
		return GoFunction{}, false
	}
	fields := skip(t.functions, uint64(uint32At(t.functions, uint64(2*i+1))))
	// Go's linker also lists the C code that it links, but knows nothing about it.
	return GoFunction{Range{entry(i), entry(i + 1)}, t, fields}, uint32At(fields, funcFrameSizes) != 0
}

func (g GoFunction) Name() string { return stringAt(g.table.names, uint32At(g.fields, funcName)) }

// IsOutermost reports whether the function is the first of its stack, as runtime.goexit is.
func (g GoFunction) IsOutermost() bool { return g.flags()&flagTopFrame != 0 }

// SwitchesStacks reports whether the function changes SP in ways that FrameSize does not reflect.
func (g GoFunction) SwitchesStacks() bool { return g.flags()&flagSPWrite != 0 }

func (g GoFunction) flags() uint32 {
	if g.table.format == formatGo118 {
		return uint32At(g.fields, funcFlagsGo118)
	}
	return uint32At(g.fields, funcFlags)
}

// FrameSize returns the distance from SP to the return address, before the instruction at an address.
func (g GoFunction) FrameSize(address uint64) (uint64, bool) {
	return g.findValue(funcFrameSizes, address)
}

// Locate returns the source of an address: first the calls that were inlined there, from the innermost, and last g itself.
func (g GoFunction) Locate(address uint64) (locations []Location) {
	const maxInlineDepth = 64
	tree := g.inlineTree()
	for len(tree) > 0 && len(locations) < maxInlineDepth {
		index, ok := g.findValue(funcPCData+pcDataInlineIndex, address)
		if !ok {
			break
		}
		call := skip(tree, index*inlinedCallBytes)
		parent := g.Start + uint64(uint32At(call, inlinedParentPC))
		if parent == address || !g.Contains(parent) {
			break
		}
		locations = append(locations, g.locateLine(stringAt(g.table.names, uint32At(call, inlinedName)), address))
		address = parent
	}
	return append(locations, g.locateLine(g.Name(), address))
}

func (g GoFunction) inlineTree() []byte {
	pcDataCount := uint64(uint32At(g.fields, funcPCDataCount))
	funcDataCount := g.flags() >> 24
	if pcDataCount <= pcDataInlineIndex || funcDataCount <= funcDataInlineTree {
		return nil
	}
	return skip(g.table.funcData, uint64(uint32At(g.fields, funcPCData+pcDataCount+funcDataInlineTree)))
}

func (g GoFunction) locateLine(function string, address uint64) Location {
	file, hasFile := g.findValue(funcFiles, address)
	line, hasLine := g.findValue(funcLines, address)
	if !hasFile || !hasLine {
		return Location{Function: function}
	}
	name := uint32At(g.table.units, uint64(uint32At(g.fields, funcUnit))+file)
	return Location{function, stringAt(g.table.files, name), int(line)}
}

// findValue looks up an address in the table to which a field refers. A table is a list of pairs: a change of the value, in
// zigzag encoding, and the number of bytes for which the new value holds. A negative value stands for none.
func (g GoFunction) findValue(field, address uint64) (uint64, bool) {
	offset := uint32At(g.fields, field)
	if offset == 0 {
		return 0, false
	}
	r := Reader{Rest: skip(g.table.values, uint64(offset))}
	value := uint32(math.MaxUint32)
	for end := g.Start; end <= address; {
		change := uint32(r.ULEB128())
		length := r.ULEB128()
		if r.Failed || (change == 0 && end != g.Start) {
			return 0, false
		}
		value += change>>1 ^ -(change & 1)
		end += length
	}
	return uint64(value), value <= math.MaxInt32
}

// findGoTable returns nil for a file without Go code. External linkers merge the table into other sections, so it may have to
// be found by its magic number.
func (f *File) findGoTable() *goTable {
	if section, ok := f.findSection(".gopclntab", ".data.rel.ro.gopclntab"); ok {
		return f.readGoTable(section.Address)
	}
	if _, isGo := f.findSection(".go.buildinfo", ".note.go.buildid", ".noptrdata"); !isGo && len(f.sections) > 0 {
		return nil
	}
	for suffix := range f.search(elf.PF_R, []byte(goMagicSuffix)) {
		if t := f.readGoTable(suffix - 1); t != nil {
			return t
		}
	}
	return nil
}

func (f *File) readGoTable(address uint64) *goTable {
	b := f.BytesAt(address)
	if !bytes.HasPrefix(skip(b, 1), []byte(goMagicSuffix)) || (b[0] != formatGo118 && b[0] != formatGo120) {
		return nil
	}
	part := func(field uint64) []byte { return skip(b, wordAt(b, field)) }
	count := wordAt(b, headerFunctionCount)
	if count >= uint64(len(part(headerFunctions))/wordBytes) {
		return nil
	}
	module, ok := f.findGoModule(address, address+wordAt(b, headerNames))
	if !ok {
		return nil
	}
	t := &goTable{
		format:    b[0],
		text:      f.readPointer(module + moduleText),
		count:     int(count),
		functions: part(headerFunctions),
		names:     part(headerNames),
		units:     part(headerUnits),
		files:     part(headerFiles),
		values:    part(headerValues),
	}
	if t.format == formatGo120 {
		t.funcData = f.BytesAt(f.readPointer(module + moduleFuncData))
	}
	return t
}

// findGoModule returns the address of the runtime.moduledata, which starts with pointers to the table and to its names. The
// table of an embedded program has none.
func (f *File) findGoModule(table, names uint64) (uint64, bool) {
	for address := range f.search(elf.PF_W, le.AppendUint64(le.AppendUint64(nil, table), names)) {
		return address, true
	}
	for address, value := range f.relativePointers {
		if value == table {
			return address, f.readPointer(address+moduleNames) == names
		}
	}
	return 0, false
}

// search yields the addresses of the first few occurrences of a pattern in the segments with a flag.
func (f *File) search(flag elf.ProgFlag, pattern []byte) iter.Seq[uint64] {
	const maxMatches = 64 // in each segment
	return func(yield func(uint64) bool) {
		for _, segment := range f.segments(flag) {
			from := 0
			for range maxMatches {
				i := bytes.Index(segment.Bytes[from:], pattern)
				if i < 0 {
					break
				}
				if !yield(segment.Address + uint64(from+i)) {
					return
				}
				from += i + 1
			}
		}
	}
}
