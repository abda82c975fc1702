package disk

import (
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// borders count what a log writes about the ends of sectors, pages and segments: a reader that goes by any of them must
// not lose a record there.
type borders struct {
	segment int64 // how long one may be
	full    func()
	units   []border
}

// border is where units of so many bytes end.
type border struct {
	unit                         int64 // a power of two
	across, ends, before, behind func()
}

func watchBorders(r *harness.Run, segment int64) *borders {
	b := &borders{segment: segment, full: r.Situation("a segment is full to the last byte")}
	for _, u := range []struct {
		name string
		unit int64
	}{{"sector", disksim.SectorSize}, {"page", disksim.PageSize}} {
		b.units = append(b.units, border{
			unit:   u.unit,
			across: r.Situation("the head of a record lies across the end of a " + u.name),
			ends:   r.Situation("a record ends with a " + u.name),
			before: r.Situation("a record ends a byte before the end of a " + u.name),
			behind: r.Situation("a record ends a byte behind the end of a " + u.name),
		})
	}
	return b
}

// recordEntry takes in an entry of a segment, from its first byte to the one behind it.
func (b *borders) recordEntry(from, to int64) {
	if to == b.segment {
		b.full()
	}
	for i := range b.units {
		u := &b.units[i]
		if from&(u.unit-1)+walHead > u.unit {
			u.across()
		}
		switch to & (u.unit - 1) {
		case 0:
			u.ends()
		case u.unit - 1:
			u.before()
		case 1:
			u.behind()
		}
	}
}

// borderDisk is a disk that tells borders of what is written.
type borderDisk struct {
	sim.Disk
	*borders
}

func (d borderDisk) Open(name string) sim.File { return borderFile{d.Disk.Open(name), d.borders} }

type borderFile struct {
	sim.File
	*borders
}

func (f borderFile) Append(b []byte) error {
	err := f.File.Append(b)
	if err == nil {
		end := f.Size()
		f.recordEntry(end-int64(len(b)), end)
	}
	return err
}
