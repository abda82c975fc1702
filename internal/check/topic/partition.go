// Package topic is the core of the checkers for partitioned logs such as Kafka's. A [Partition] indexes what is known of one
// log. checkers.Topic fills it while a run happens, and [Check] fills it from a finished history of typed operations.
//
// The anomalies are those of Jepsen's workload for Kafka and Redpanda (namespace jepsen.tests.kafka of
// github.com/jepsen-io/jepsen). The package parses no files and generates no operations.
package topic

import (
	"cmp"
	"iter"
	"math"
	"math/bits"
	"slices"
)

// The anomalies. docs/reference/histories.md and workloads.md define them.
const (
	UnexpectedRecord    = "unexpected record"
	InconsistentOffsets = "inconsistent offsets"
	Duplicate           = "duplicate"
	AbortedRead         = "aborted read (G1a)"
	PrecommittedRead    = "precommitted read"
	WriteCycle          = "G0" // or G0-process, G0-realtime
	FlowCycle           = "G1c"
	LostWrite           = "lost write"
	UnseenRecord        = "unseen record"
	StaleRead           = "stale read"
	InternalPollBack    = "internal nonmonotonic poll"
	InternalPollSkip    = "internal poll skip"
	PollBack            = "nonmonotonic poll"
	PollSkip            = "poll skip"
	InternalSendBack    = "internal nonmonotonic send"
	SendBack            = "nonmonotonic send"
	UncommittedOffset   = "uncommitted offset"
	LostCommit          = "lost commit"
)

// Partition maps offsets to records and back. Offsets may have gaps. The zero value is empty.
type Partition[R comparable] struct {
	Low uint64 // no record below this offset has to be visible

	pages    []*page[R]     // sorted by number
	first    map[R]uint64   // the lowest offset of each record
	repeated map[R][]uint64 // all offsets of the records that have several
}

// page describes 64 offsets, with a bit for each.
type page[R comparable] struct {
	number                        uint64 // of the first offset, in 64s
	known, acked, polled, removed uint64
	records                       []R // at the known offsets, in order
}

// Slot is one offset of a partition.
type Slot[R comparable] struct {
	page *page[R]
	bit  uint64
}

func (s Slot[R]) Offset() uint64 { return s.page.number*64 + uint64(bits.TrailingZeros64(s.bit)) }
func (s Slot[R]) Record() R      { return s.page.records[s.rank()] }
func (s Slot[R]) IsPolled() bool { return s.page.polled&s.bit != 0 }
func (s Slot[R]) MarkPolled()    { s.page.polled |= s.bit }
func (s Slot[R]) MarkAcked()     { s.page.acked |= s.bit }
func (s Slot[R]) MarkRemoved()   { s.page.removed |= s.bit } // so that consumers may skip it
func (s Slot[R]) rank() int      { return bits.OnesCount64(s.page.known & (s.bit - 1)) }

// Placement is how a record at an offset relates to what was known.
type Placement uint8

const (
	Known    Placement = iota
	Added              // neither the record nor the offset was known
	Repeated           // the record has another offset as well
	Conflict           // the offset has another record, which stays
)

// Place records that r is at an offset.
func (p *Partition[R]) Place(offset uint64, r R) (Slot[R], Placement) {
	s := p.Slot(offset)
	if s.page.known&s.bit != 0 {
		if s.Record() != r {
			return s, Conflict
		}
		return s, Known
	}
	if p.first == nil {
		p.first, p.repeated = make(map[R]uint64), make(map[R][]uint64)
	}
	s.page.records = slices.Insert(s.page.records, s.rank(), r)
	s.page.known |= s.bit
	first, again := p.first[r]
	if !again {
		p.first[r] = offset
		return s, Added
	}
	p.repeated[r] = append(p.Offsets(r), offset)
	p.first[r] = min(first, offset)
	return s, Repeated
}

// Offsets returns those of a record, in the order in which they were placed.
func (p *Partition[R]) Offsets(r R) []uint64 {
	if list, ok := p.repeated[r]; ok {
		return list
	}
	if first, ok := p.first[r]; ok {
		return []uint64{first}
	}
	return nil
}

// FirstVisible returns the first record in [from, end) that a consumer must not skip.
func (p *Partition[R]) FirstVisible(from, end uint64) (Slot[R], bool) {
	if from = max(from, p.Low); from < end {
		for i, _ := p.find(from / 64); i < len(p.pages) && p.pages[i].number <= (end-1)/64; i++ {
			g := p.pages[i]
			if live := g.known &^ g.removed & g.span(from, end); live != 0 {
				return Slot[R]{g, live & -live}, true
			}
		}
	}
	return Slot[R]{}, false
}

// HasDue reports whether an acknowledged record below an offset must be polled.
func (p *Partition[R]) HasDue(end uint64) bool {
	return slices.ContainsFunc(p.pages, func(g *page[R]) bool { return g.acked&^g.removed&g.span(p.Low, end) != 0 })
}

// Unpolled yields the acknowledged records that must be polled and were not, at any of their offsets.
func (p *Partition[R]) Unpolled() iter.Seq[Slot[R]] {
	isPolled := func(offset uint64) bool { return p.Slot(offset).IsPolled() }
	return func(yield func(Slot[R]) bool) {
		for _, g := range p.pages {
			for due := g.acked &^ g.removed &^ g.polled & g.span(p.Low, math.MaxUint64); due != 0; due &= due - 1 {
				if s := (Slot[R]{g, due & -due}); !slices.ContainsFunc(p.repeated[s.Record()], isPolled) && !yield(s) {
					return
				}
			}
		}
	}
}

// Slot returns that of an offset, whether or not its record is known.
func (p *Partition[R]) Slot(offset uint64) Slot[R] {
	i, ok := p.find(offset / 64)
	if !ok {
		p.pages = slices.Insert(p.pages, i, &page[R]{number: offset / 64})
	}
	return Slot[R]{p.pages[i], 1 << (offset % 64)}
}

// find returns the index of a page. It takes a binary search only if earlier pages are missing.
func (p *Partition[R]) find(number uint64) (int, bool) {
	if n := len(p.pages); n > 0 && number >= p.pages[0].number {
		if i := number - p.pages[0].number; i < uint64(n) && p.pages[i].number == number {
			return int(i), true
		}
		if last := p.pages[n-1].number; number >= last { // where a log with gaps mostly grows
			return n - 1 + min(1, int(number-last)), number == last
		}
	}
	return slices.BinarySearchFunc(p.pages, number, func(g *page[R], n uint64) int { return cmp.Compare(g.number, n) })
}

// span returns the bits of the offsets in [from, end).
func (g *page[R]) span(from, end uint64) uint64 {
	base, mask := g.number*64, ^uint64(0)
	if from > base {
		mask &= ^uint64(0) << min(from-base, 64)
	}
	if end < base+64 {
		mask &= 1<<(max(end, base)-base) - 1
	}
	return mask
}
