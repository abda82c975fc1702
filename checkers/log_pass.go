package checkers

import (
	"fmt"
	"math"
	"slices"
)

// logPass goes through the history of one log once. What is at each offset is known, or does not matter, so the log's length
// is all there is to its state. A record is appended only when an operation that ends needs it: then the log is as short as it
// can be at any time, and a read that finds it too long has no place.
type logPass struct {
	*search
	records map[uint64]string // by offset, as far as they are known
	appends map[uint64]int    // the call that appended the record at an offset
	reads   map[int]lengths   // by call
	gaps    []int             // unknown outcomes under way, which fill offsets of which nothing is known
	waiting map[uint64][]int  // reads under way, by the length that they need at the least
	begun   []bool
	placed  []bool
	trail   []int // the order so far
	length  uint64
	missing string // why a call has no place
}

// lengths are those that a log may have when a read gives these records.
type lengths struct{ least, most uint64 }

// lengthsFor tells how long a log has to be for a read. It is false if no log gives so many records.
func lengthsFor(o LogRead, records Records) (l lengths, ok bool) {
	n := uint64(len(records))
	end := o.From + n
	switch {
	case n > o.Max || end < n:
		return l, false
	case n == o.Max:
		if n == 0 {
			end = 0
		}
		return lengths{end, math.MaxUint64}, true
	case n == 0:
		return lengths{0, o.From}, true
	}
	return lengths{end, end}, true
}

// checkAsLog judges the calls of one log, as Model.once. It is false if an append may be at one offset or another, or if outputs
// contradict each other.
func (s *search) checkAsLog() (found passage, stuck int, ok bool) {
	p := &logPass{search: s, records: make(map[uint64]string), appends: make(map[uint64]int), reads: make(map[int]lengths), waiting: make(map[uint64][]int),
		begun: make([]bool, len(s.calls)), placed: make([]bool, len(s.calls))}
	note := func(offset uint64, record string) bool {
		was, known := p.records[offset]
		p.records[offset] = record
		return !known || was == record
	}
	for i := range s.calls {
		c := &s.calls[i]
		switch o := c.input.(type) {
		case LogAppend:
			at, known := c.output.(Offset)
			_, twice := p.appends[uint64(at)]
			if !known || twice || !note(uint64(at), o.Record) {
				return nil, 0, false
			}
			p.appends[uint64(at)] = i
		case LogRead:
			read, told := c.output.(Records)
			if !told {
				p.reads[i] = lengths{0, math.MaxUint64}
				continue
			}
			l, possible := lengthsFor(o, read)
			if !possible {
				p.missing = fmt.Sprintf("no state of the log returns %d records", len(read))
				return p, i, true
			}
			p.reads[i] = l
			for j, r := range read {
				if !note(o.From+uint64(j), r) {
					return nil, 0, false
				}
			}
		}
	}
	return p, p.run(), true
}

// run returns the first call without a place, or none.
func (p *logPass) run() (stuck int) {
	for _, id := range p.rankEvents() {
		switch {
		case id >= 0:
			if !p.beginCall(id) {
				return id
			}
		case p.calls[^id].unseen():
			return none // these are last
		case !p.endCall(^id):
			return ^id
		}
	}
	return none
}

// beginCall is false if a read comes too late.
func (p *logPass) beginCall(i int) (ok bool) {
	p.begun[i] = true
	l, reads := p.reads[i]
	switch {
	case !reads:
		if p.calls[i].unseen() {
			p.gaps = append(p.gaps, i)
		}
	case p.length > l.most:
		p.missing = fmt.Sprintf("the log had at least %d records before it began", p.length)
		return false
	case p.length < l.least:
		p.waiting[l.least] = append(p.waiting[l.least], i)
	default:
		p.placeCall(i)
	}
	return true
}

// endCall is false if a call is over before the log can be as long as it needs it.
func (p *logPass) endCall(i int) (ok bool) {
	if p.placed[i] {
		return true
	}
	need := p.reads[i].least
	if at, appends := p.calls[i].output.(Offset); appends {
		need = uint64(at) + 1
	}
	for p.length < need {
		next, known := p.appends[p.length]
		record, read := p.records[p.length]
		switch {
		case known && !p.begun[next]:
			p.missing = fmt.Sprintf("it completed before the invocation of %s, which is at offset %d", told(p.calls[next].op), p.length)
			return false
		case known:
		case read:
			p.missing = fmt.Sprintf("no append of %q can precede its completion, yet the record is at offset %d", record, p.length)
			return false
		case len(p.gaps) == 0:
			p.missing = fmt.Sprintf("no append at offset %d can precede its completion", p.length)
			return false
		default:
			next, p.gaps = p.gaps[0], p.gaps[1:]
		}
		p.placeCall(next)
		p.length++
		for _, read := range p.waiting[p.length] {
			p.placeCall(read)
		}
		delete(p.waiting, p.length)
	}
	return true
}

func (p *logPass) placeCall(i int) {
	p.placed[i] = true
	p.trail = append(p.trail, i)
}

// order is the one that was found, as far as the last known outcome.
func (p *logPass) order() []int { return slices.Clone(p.trail) }

// refuse is the result where a call has no place.
func (p *logPass) refuse(label string, stuck int) Result {
	return notLinearizable(label, &p.calls[stuck], p.missing)
}
