// Package unwind reads goroutines and their call stacks from the memory of a Go program that was compiled to WebAssembly. It only
// reads, and needs no help from the program: all that it knows comes from the tables that Go's linker puts into the program's data.
// It does not run programs, and does not format stacks; see package stacks.
package unwind

import (
	"bytes"
	"encoding/binary"
	"errors"
	"sort"
	"sync"
)

// Table has the symbols of a program, and the layout of its runtime. It is safe for concurrent use.
type Table struct {
	data memory // as the program starts with it

	// Addresses of the parts of the pclntab.
	names, units, files, values, functions, index, funcdata uint64

	count       int    // of functions
	text        uint64 // the base of program counters
	bss, bssEnd uint64
	variables   [2]extent // the data and bss segments, which have all globals with pointers
	noptrBSSEnd uint64
	layout      layout
	waitReasons []string

	mu     sync.Mutex
	places map[uint64]place // by program counter

	heapOnce   sync.Once
	heapLayout *heapLayout // nil if the heap cannot be read
}

// place is what the tables say about a program counter.
type place struct {
	frames    []Frame // more than one if calls were inlined; nil if the program counter is invalid
	frameSize uint64  // without the return address
}

// Indexes of words in runtime.moduledata.
const (
	namesWord     = 1
	unitsWord     = 4
	filesWord     = 7
	valuesWord    = 10
	functionsWord = 13
	indexWord     = 16
	textWord      = 22
	dataWord      = 26
	bssWord       = 28
	noptrBSSWord  = 30
	typesWord     = 37
	wordsSearched = 48
)

// Offsets in runtime._func.
const (
	nameField      = 4
	frameSizeField = 16
	fileField      = 20
	lineField      = 24
	pcdataCount    = 28
	unitField      = 32
	funcdataCount  = 43
	pcdataField    = 44
)

// The tables of inlined calls, and offsets in runtime.inlinedCall.
const (
	inlineIndexTable = 2
	inlineTreeData   = 3
	inlinedCallSize  = 16
	inlinedName      = 4
	inlinedParent    = 8
)

// A program counter is the number of a function, followed by 16 bits for a place in it.
const placeBits = 16

// NewTable finds the tables in a program's initial memory, which it keeps.
func NewTable(data []byte) (*Table, error) {
	m := memory(data)
	module := findModule(m)
	if module == 0 {
		return nil, errors.New("the program has no symbol table of a known format")
	}
	word := func(i uint64) uint64 { return m.read64(module + 8*i) }
	t := &Table{
		data: m, names: word(namesWord), units: word(unitsWord), files: word(filesWord), values: word(valuesWord),
		functions: word(functionsWord), index: word(indexWord), count: int(word(indexWord+1)) - 1,
		text: word(textWord), bss: word(bssWord), bssEnd: word(bssWord + 1), places: map[uint64]place{},
	}
	t.variables = [2]extent{{word(dataWord), word(dataWord + 1)}, {t.bss, t.bssEnd}}
	t.noptrBSSEnd = word(noptrBSSWord + 1)
	// The field gofunc moves between releases. It is followed by the end of the pclntab, and by a slice with one text section.
	for i := uint64(typesWord); i < wordsSearched && t.funcdata == 0; i++ {
		if word(i) > t.functions && word(i+1) > word(i) && word(i+3) == 1 && word(i+4) == 1 {
			t.funcdata = word(i)
		}
	}
	t.waitReasons = findWaitReasons(m)
	var err error
	t.layout, err = findLayout(m)
	return t, err
}

// findModule returns the address of runtime.firstmoduledata, which begins with pointers to the pclntab's header and to its names.
func findModule(m memory) uint64 {
	const namesOffset = 32
	for header := range m.findAll([]byte{0xf1, 0xff, 0xff, 0xff, 0, 0, 1, 8}) {
		start := binary.LittleEndian.AppendUint64(nil, header)
		start = binary.LittleEndian.AppendUint64(start, header+m.read64(header+namesOffset))
		if module := bytes.Index(m, start); module > 0 {
			return uint64(module)
		}
	}
	return 0
}

// findFunction returns the address of the runtime._func that contains a program counter, or 0.
func (t *Table) findFunction(pc uint64) uint64 {
	entry := func(i int) uint64 { return t.text + t.data.read32(t.index+8*uint64(i)) }
	i := sort.Search(t.count, func(i int) bool { return entry(i) >= pc>>placeBits })
	if i == t.count || entry(i) != pc>>placeBits {
		return 0
	}
	return t.functions + t.data.read32(t.index+8*uint64(i)+4)
}

// lookUp describes a return address, or the entry of a function.
func (t *Table) lookUp(pc uint64) place {
	t.mu.Lock()
	defer t.mu.Unlock()
	p, known := t.places[pc]
	if known {
		return p
	}
	f, offset := t.findFunction(pc), int(pc&(1<<placeBits-1))
	if f == 0 {
		return place{}
	}
	if size := t.decodeValue(t.data.read32(f+frameSizeField), offset); size >= 0 {
		p = place{t.expandInlined(f, max(offset-1, 0)), uint64(size)} // the call is just before its return address
	}
	t.places[pc] = p
	return p
}

// expandInlined returns the frames at an offset in a function, innermost first.
func (t *Table) expandInlined(f uint64, offset int) (frames []Frame) {
	m := t.data
	tables := m.read32(f + pcdataCount)
	if tables > inlineIndexTable && m.read8(f+funcdataCount) > inlineTreeData && t.funcdata != 0 {
		tree := t.funcdata + m.read32(f+pcdataField+4*(tables+inlineTreeData))
		for len(frames) < mostFrames {
			i := t.decodeValue(m.read32(f+pcdataField+4*inlineIndexTable), offset)
			if i < 0 {
				break
			}
			call := tree + inlinedCallSize*uint64(i)
			frames = append(frames, t.newFrame(f, m.read32(call+inlinedName), offset, true))
			offset = int(m.read32(call + inlinedParent))
		}
	}
	return append(frames, t.newFrame(f, m.read32(f+nameField), offset, false))
}

func (t *Table) newFrame(f, name uint64, offset int, inlined bool) Frame {
	m := t.data
	frame := Frame{Function: shortenGenerics(m.readCString(t.names + name)), Inlined: inlined}
	if file := t.decodeValue(m.read32(f+fileField), offset); file >= 0 {
		frame.File = m.readCString(t.files + m.read32(t.units+4*(m.read32(f+unitField)+uint64(file))))
		frame.Line = t.decodeValue(m.read32(f+lineField), offset)
	}
	return frame
}

// decodeValue returns the value that a table has at an offset in its function, or -1. A table is a list of pairs of varints: the
// change of the value, and the number of program counters for which the new value holds.
func (t *Table) decodeValue(table uint64, offset int) int {
	if table == 0 {
		return -1
	}
	rest := t.data.from(t.values + table)
	for value, end, first := -1, 0, true; ; first = false {
		change, n := binary.Varint(rest)
		if n <= 0 || change == 0 && !first {
			return -1
		}
		length, k := binary.Uvarint(rest[n:])
		if k <= 0 {
			return -1
		}
		if value, end, rest = value+int(change), end+int(length), rest[n+k:]; offset < end {
			return value
		}
	}
}

// EnterFunction returns a program counter in the body of the function with a number: the first at which its frame is complete.
func (t *Table) EnterFunction(number int) uint64 {
	const longestPrologue = 8
	entry := (t.text + t.data.read32(t.index+8*uint64(number))) << placeBits
	for pc := entry; pc < entry+longestPrologue; pc++ {
		if t.lookUp(pc).frameSize > 0 {
			return pc
		}
	}
	return entry
}
