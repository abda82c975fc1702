package disksim

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
)

// part is a piece of the unsynced changes that a crash keeps or loses as one: see searchhook.Snapshot.
type part struct {
	seq uint64
	place
}

// place is a piece of a file that reaches the medium at a moment of its own.
type place struct {
	file *inode // nil for a directory operation, and for a mutation that cannot be torn
	draw uint64 // numbered as in settling.draws
}

const (
	sizeDraw = iota
	sizeRuleDraw
	firstUnitDraw
)

// script replaces the draws of a crash.
type script struct {
	lost    map[uint64]bool  // whole mutations, by seq
	moments map[place]uint64 // the first mutation that a place misses
}

func (s *script) moment(p place) uint64 { return cmp.Or(s.moments[p], math.MaxUint64) }

// applyLoss makes c lose exactly these parts, and those that depend on them.
func (d *Disk) applyLoss(c *crash, loss searchhook.Loss) {
	c.script = &script{lost: map[uint64]bool{}, moments: map[place]uint64{}}
	c.mode, c.cut = slices.Max(d.config.Crash), math.MaxUint64
	for i, p := range slices.Backward(d.listParts()) {
		switch {
		case !loss.Has(i + 1):
		case p.file == nil:
			c.script.lost[p.seq], c.cut = true, p.seq
		default:
			c.script.moments[p.place] = p.seq
		}
	}
	if c.mode == LoseAll && len(c.script.lost) == 0 && slices.Contains(d.config.Crash, KeepAll) {
		c.mode = KeepAll
	}
}

// listParts splits the unsynced changes as finely as Config.Crash allows.
func (d *Disk) listParts() (parts []part) {
	for rest := d.journal; len(rest) > 0; rest = rest[len(firstOperation(rest)):] {
		parts = append(parts, part{seq: rest[0].seq})
	}
	for _, ino := range d.dirty {
		switch mode := slices.Max(d.config.Crash); {
		case ino.head == len(ino.log) || !d.maySurvive(ino):
		case mode == Sectors:
			parts = ino.appendParts(parts, SectorSize)
		case mode == Pages:
			parts = ino.appendParts(parts, PageSize)
		default:
			for _, m := range ino.log[ino.head:] {
				parts = append(parts, part{seq: m.seq})
			}
		}
	}
	if d.ext4 != nil {
		parts = d.mergeJournalParts(parts)
	}
	slices.SortStableFunc(parts, func(a, b part) int { return cmp.Compare(a.seq, b.seq) })
	return parts
}

// maySurvive reports whether the file can have a name after a crash.
func (d *Disk) maySurvive(ino *inode) bool {
	return slices.ContainsFunc(d.entries, func(e *entry) bool { return e.durable == ino }) ||
		slices.ContainsFunc(d.journal, func(c change) bool { return c.ino == ino })
}

// sizeRuleSeq sorts the size rules after all changes.
const sizeRuleSeq = math.MaxUint64 - 1

// appendParts omits units that a mutation leaves unchanged: a database rewrites whole pages to change a few bytes.
func (ino *inode) appendParts(parts []part, unit int64) []part {
	s := settling{inode: ino.clone(), log: ino.log[ino.head:]}
	s.rewind()
	shortest, resized, buffer := s.size, false, make([]byte, unit)
	s.replay(func(m *mutation, piece []byte) {
		add := func(draw uint64) { parts = append(parts, part{m.seq, place{ino, draw}}) }
		if shortest = min(shortest, m.after()); m.after() != m.size {
			resized = true
			add(sizeDraw)
		}
		if m.isCut() {
			for off := s.nextData(m.off, s.size); off < s.size; off = s.nextData(off-off%unit+unit, s.size) {
				add(firstUnitDraw + uint64(off/unit))
			}
			s.resize(m.off)
			return
		}
		for off := m.off; off < m.end; off += unit - off%unit {
			end := min(off-off%unit+unit, m.end)
			if s.read(buffer[:end-off], off); end > shortest || !bytes.Equal(buffer[:end-off], piece[off-m.off:end-m.off]) {
				add(firstUnitDraw + uint64(off/unit))
			}
		}
		s.write(piece, m.off)
	})
	if resized && len(s.written) > 0 {
		parts = append(parts, part{sizeRuleSeq, place{ino, sizeRuleDraw}})
	}
	return parts
}

// keepsRecordedSize decides whether the file gets the size of its metadata, or ends with the data that survived.
func (s *settling) keepsRecordedSize() bool {
	if s.script != nil {
		return s.script.moment(place{s.inode, sizeRuleDraw}) != sizeRuleSeq
	}
	return s.draws.At(sizeRuleDraw)>>63 == 1
}
