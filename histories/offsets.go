package histories

import (
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// withoutGaps has a log's offsets from 0 on and without gaps, as the model of a log wants them. Some systems begin with 1, or
// use offsets for other things as well. It is false if no log has gaps.
//
// Where a record is that did not tell its offset, nobody can say what is before an offset. Then offsets of that log count no
// more, nor do reads from one; the note says so.
func withoutGaps(ops []*sim.Op) (dense []*sim.Op, note string, ok bool) {
	logs := make(map[string]*offsets)
	of := func(log string) *offsets {
		if logs[log] == nil {
			logs[log] = &offsets{read: make(map[string]bool)}
		}
		return logs[log]
	}
	for _, op := range ops {
		if o, isRead := op.Input.(checkers.LogRead); isRead {
			records, _ := op.Output.(checkers.Records)
			for _, r := range records {
				of(o.Log).read[r] = true
			}
		}
	}
	for _, op := range ops {
		o, isAppend := op.Input.(checkers.LogAppend)
		if !isAppend || op.Outcome == sim.Fail {
			continue
		}
		l := of(o.Log)
		if at, told := op.Output.(checkers.Offset); told {
			l.known = append(l.known, uint64(at))
		} else if op.Outcome == sim.OK || l.read[o.Record] {
			l.vague = true
		}
	}
	for _, l := range logs {
		slices.Sort(l.known)
		l.gaps = len(l.known) > 0 && l.known[len(l.known)-1] >= uint64(len(l.known))
		ok = ok || l.gaps
	}
	if !ok {
		return nil, "", false
	}
	note = "offsets have gaps, and are shown renumbered without them"
	for _, op := range ops {
		c := *op
		switch o := op.Input.(type) {
		case checkers.LogAppend:
			l := of(o.Log)
			if !l.gaps {
				break
			}
			at, told := op.Output.(checkers.Offset)
			switch {
			case told && l.vague:
				c.Output = nil
			case told:
				c.Output = checkers.Offset(l.rank(uint64(at)))
			case !l.vague:
				continue // nobody has read it, so it may as well not be there
			}
		case checkers.LogRead:
			l := of(o.Log)
			if !l.gaps || o.From == 0 {
				break
			}
			if l.vague {
				note = "offsets have gaps, and some records have none; reads that begin at an offset were not checked"
				continue
			}
			o.From = l.rank(o.From)
			c.Input = o
		}
		dense = append(dense, &c)
	}
	return dense, note, true
}

// offsets are those that a log tells.
type offsets struct {
	known []uint64 // in order
	read  map[string]bool
	vague bool // a record is there that does not tell its offset
	gaps  bool
}

// rank is how many are before an offset.
func (l *offsets) rank(offset uint64) uint64 {
	i, _ := slices.BinarySearch(l.known, offset)
	return uint64(i)
}
