package unwind

import "encoding/binary"

// Constants of Go's allocator.
const (
	heapPageBits = 13
	spanInUse    = 1
	noscanBit    = 1    // of a span's class
	minSpanList  = 8192 // the first capacity of mheap.allspans

	// A special is a record outside the heap that is attached to an object. It begins with a link to the span's next one.
	specialOffset  = 8
	specialKind    = 16
	specialPayload = 24
	specialEnd     = 48 // of the pointers of a finalizer or cleanup
	specialProfile = 4  // the kind that the memory profiler adds
)

// extent is a range of addresses.
type extent struct{ start, end uint64 }

// heapLayout says how to read the heap of any process of a program.
type heapLayout struct {
	// Offsets in mspan.
	start, pages, freeIndex, count, allocated, class, state, size, specials uint64
	// Offsets in p, of two adjacent buffers of the collector.
	markQueue, barrierBuffer uint64

	spanLists []uint64 // the addresses of mheap.allspans, and of stale copies of it on the system stack
}

// findHeapLayout returns nil for an unknown allocator. known is the address of any object.
func (p *Process) findHeapLayout(known uint64) *heapLayout {
	fields, complete := findFields(p.Table.data, "gcmarkBits", "elemsize"), true
	offset := func(name string) uint64 {
		complete = complete && fields[name] != 0
		return fields[name]
	}
	l := &heapLayout{
		start: offset("startAddr"), pages: offset("npages"), freeIndex: offset("freeindex"), count: offset("nelems"),
		allocated: offset("allocBits"), class: offset("spanclass"), state: offset("state"), size: offset("elemsize"),
		specials: offset("specials"),
	}
	if !complete {
		return nil
	}
	fields = findFields(p.Table.data, "wbBuf", "gcw")
	l.markQueue, l.barrierBuffer = fields["gcw"], fields["wbBuf"]
	for at := p.Table.bss &^ 7; at < p.Table.noptrBSSEnd; at += 8 {
		if l.measureSpanList(p.Memory, at, known) > 0 {
			l.spanLists = append(l.spanLists, at)
		}
	}
	return l
}

// measureSpanList returns the length of a slice if it has the span of a known object, and otherwise 0.
func (l *heapLayout) measureSpanList(m memory, slice, known uint64) uint64 {
	array, length, capacity := m.read64(slice), m.read64(slice+8), m.read64(slice+16)
	if capacity < minSpanList || length > capacity || capacity > max(minSpanList, 2*length) {
		return 0
	}
	for i := range length {
		record := m.read64(array + 8*i)
		start := m.read64(record + l.start)
		if record == 0 || record >= uint64(len(m)) || start%(1<<heapPageBits) != 0 {
			break
		}
		if m.read8(record+l.state) == spanInUse && start <= known && (known-start)>>heapPageBits < m.read64(record+l.pages) {
			return length
		}
	}
	return 0
}

// span is a run of pages with objects of one size.
type span struct {
	start, size, count uint32
	freeIndex          uint32 // all objects below it are allocated
	allocated          uint64 // the address of a bitmap for the others
	specials           uint64
	firstMark          uint32
	hasPointers        bool
}

// marker finds reachable objects, as a conservative garbage collector does: any word that could be a pointer counts as one. So it may
// mark garbage, but never misses an object that Go's collector would keep. It does not write to the program's memory.
type marker struct {
	layout  *heapLayout
	memory  memory
	spans   []span   // the first has no objects
	byPage  []int32  // indexes of spans
	marks   []byte   // a bit for each object
	pending []extent // marked, and not yet scanned
}

// newMarker returns nil if the heap cannot be read. known is the address of any object.
func (p *Process) newMarker(known uint64) *marker {
	p.Table.heapOnce.Do(func() { p.Table.heapLayout = p.findHeapLayout(known) })
	m, l := memory(p.Memory), p.Table.heapLayout
	if l == nil {
		return nil
	}
	var array, length uint64
	for _, slice := range l.spanLists { // the list only grows, so the longest copy is current
		if n := l.measureSpanList(m, slice, known); n > length {
			array, length = m.read64(slice), n
		}
	}
	if length == 0 {
		return nil
	}
	k := &marker{layout: l, memory: m, spans: make([]span, 1, length+1), byPage: make([]int32, len(m)>>heapPageBits)}
	objects := uint32(0)
	for i := range length {
		record := m.read64(array + 8*i)
		if m.read8(record+l.state) != spanInUse {
			continue
		}
		s := span{
			start: uint32(m.read64(record + l.start)), size: uint32(m.read64(record + l.size)),
			count: uint32(uint16(m.read32(record + l.count))), freeIndex: uint32(uint16(m.read32(record + l.freeIndex))),
			allocated: m.read64(record + l.allocated), specials: m.read64(record + l.specials),
			firstMark: objects, hasPointers: m.read8(record+l.class)&noscanBit == 0,
		}
		end := uint64(s.start) + uint64(s.size)*uint64(s.count)
		if s.size == 0 || end > uint64(len(m)) {
			return nil
		}
		for page := uint64(s.start) >> heapPageBits; page<<heapPageBits < end; page++ {
			k.byPage[page] = int32(len(k.spans))
		}
		k.spans = append(k.spans, s)
		objects += s.count
	}
	k.marks = make([]byte, objects/8+1)
	return k
}

// findObject returns a nil span unless the address is within an allocated object.
func (k *marker) findObject(address uint64) (s *span, index uint32) {
	page := address >> heapPageBits
	if page >= uint64(len(k.byPage)) || k.byPage[page] == 0 {
		return nil, 0
	}
	s = &k.spans[k.byPage[page]]
	index = (uint32(address) - s.start) / s.size
	if index >= s.count || index >= s.freeIndex && k.memory.read8(s.allocated+uint64(index/8))>>(index%8)&1 == 0 {
		return nil, 0
	}
	return s, index
}

// isReachable is also true of any address outside the heap.
func (k *marker) isReachable(address uint64) bool {
	s, index := k.findObject(address)
	return s == nil || k.isMarked(s.firstMark+index)
}

func (k *marker) isMarked(bit uint32) bool { return k.marks[bit/8]>>(bit%8)&1 != 0 }

// mark returns the memory that is left to scan: none, unless the address is in an unmarked object with pointers.
func (k *marker) mark(address uint64) extent {
	s, index := k.findObject(address)
	if s == nil || k.isMarked(s.firstMark+index) {
		return extent{}
	}
	bit := s.firstMark + index
	k.marks[bit/8] |= 1 << (bit % 8)
	if !s.hasPointers {
		return extent{}
	}
	start := uint64(s.start + index*s.size)
	return k.skipCollectorBuffers(extent{start, start + uint64(s.size)})
}

// skipCollectorBuffers trims the object if it is the runtime's processor, whose buffers are full of stale pointers after a
// collection. The write barrier's buffer identifies it, by a pointer to its own end.
func (k *marker) skipCollectorBuffers(object extent) extent {
	const mallocHeader, endField, bufferSize = 8, 8, 16 + 512*8
	l, processor := k.layout, object.start+mallocHeader
	end := processor + l.barrierBuffer + bufferSize
	if l.markQueue == 0 || end > object.end || k.memory.read64(processor+l.barrierBuffer+endField) != end {
		return object
	}
	k.addRoots(extent{end, object.end})
	return extent{object.start, processor + l.markQueue}
}

func (k *marker) addRoots(roots ...extent) { k.pending = append(k.pending, roots...) }

// addSpecials adds all that a finalizer, a cleanup or a weak pointer could bring back into use.
func (k *marker) addSpecials() {
	for _, s := range k.spans {
		for at, n := s.specials, 0; at != 0 && n < mostLinks; at, n = k.memory.read64(at), n+1 {
			if k.memory.read8(at+specialKind) != specialProfile {
				object := uint64(s.start) + k.memory.read64(at+specialOffset)
				k.addRoots(k.mark(object), extent{at + specialPayload, at + specialEnd})
			}
		}
	}
}

// scanLevel marks the objects that the pending ones point to. Searching breadth first lets a caller stop before it reaches the bulk
// of a program's data.
func (k *marker) scanLevel() {
	level := k.pending
	k.pending = nil
	for _, e := range level {
		end := min(e.end, uint64(len(k.memory)))
		for at := e.start &^ 7; at < end&^7; at += 8 {
			word := binary.LittleEndian.Uint64(k.memory[at:])
			if page := word >> heapPageBits; page >= uint64(len(k.byPage)) || k.byPage[page] == 0 {
				continue
			}
			if object := k.mark(word); object.end != 0 {
				k.pending = append(k.pending, object)
			}
		}
	}
}
