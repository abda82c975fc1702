package disksim

import (
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// openFile is a handle that stays with its file: its entry is none of the directory.
type openFile struct{ file }

// Follow implements sim.FileSystem.
func (v *view) Follow(name string) (sim.OpenFile, error) {
	if v.port == nil {
		return nil, sim.ErrVoid
	}
	i, ok := v.disk.find(name)
	if !ok || v.disk.entries[i].live == nil {
		return nil, sim.ErrNotExist
	}
	f := &openFile{file{view: v, entry: &entry{name: name, live: v.disk.entries[i].live}}}
	f.bindInode()
	return f, nil
}

// Change implements sim.FileSystem.
func (v *view) Change(moves ...sim.Move) error {
	switch {
	case v.port == nil:
		return sim.ErrVoid
	case v.disk.readOnly:
		return sim.ErrReadOnly
	case len(moves) == 0:
		return nil
	}
	parts, ok := v.disk.resolveMoves(moves)
	if !ok {
		return sim.ErrNotExist
	}
	v.scratch = v.scratch[:0]
	for _, m := range moves {
		v.scratch = append(append(append(append(v.scratch, m.From...), 0), m.To...), 0)
	}
	if !v.port.Write(v.scratch) {
		return sim.ErrVoid
	}
	d := v.disk
	d.issued++
	for _, part := range parts {
		if part.ino == nil {
			d.inodes++
			part.ino = &inode{id: d.inodes}
		}
		part.seq = d.issued
		for _, e := range [...]*entry{part.from, part.to} {
			if e != nil && e.changed == part.seq {
				panic("disksim: Change names " + e.name + " twice")
			}
		}
		d.move(part)
	}
	return nil
}

// resolveMoves looks up the names of moves. It is false if a file to be moved does not exist.
func (d *Disk) resolveMoves(moves []sim.Move) ([]change, bool) {
	parts := make([]change, len(moves))
	for i, m := range moves {
		if m.From == "" && m.To == "" {
			panic("disksim: Change with a Move of nothing")
		}
		part := &parts[i]
		part.ordered = true
		if m.From != "" {
			at, ok := d.find(m.From)
			if !ok || d.entries[at].live == nil {
				return nil, false
			}
			part.from = d.entries[at]
			part.ino = part.from.live
		}
		if m.To != "" {
			part.to = d.entry(m.To)
		}
	}
	return parts, true
}

// StartSyncNames implements sim.FileSystem.
func (v *view) StartSyncNames(done sim.Timer) { v.startSync(syncing{names: true}, done) }

// StartSync implements sim.OpenFile.
func (f *openFile) StartSync(names bool, done sim.Timer) {
	f.startFileSync(syncing{ino: f.live, names: names, by: f}, done)
}

func (f *openFile) startFileSync(s syncing, done sim.Timer) {
	switch {
	case f.port == nil:
	case !f.hasUnreportedFailure():
		f.startSync(s, done)
	default:
		f.disk.token++
		if f.port.StartSync(0, f.disk.token, sim.ErrIO, done) {
			f.disk.stats.SyncErrors++
			f.markFailuresReported()
		}
	}
}

// forgetCleanFiles forgets files that are clean, or removed for good, and names that nothing has. A sync of all files, or a boot, does so
// as well; but a program may wait for neither. It costs little in the long run: there are twice as many as last time.
func (d *Disk) forgetCleanFiles() {
	if len(d.dirty)+len(d.entries) < 2*d.tidied+8 {
		return
	}
	durable := d.issued + 1 // changes below are
	if len(d.journal) > 0 {
		durable = d.journal[0].seq
	}
	d.dirty = slices.DeleteFunc(d.dirty, func(ino *inode) bool {
		if ino.gone != 0 && ino.gone < durable {
			ino.forget()
		}
		ino.dirty = len(ino.log) > 0
		return !ino.dirty
	})
	d.entries = slices.DeleteFunc(d.entries, func(e *entry) bool {
		return e.live == nil && e.durable == nil && e.changed < durable && !e.opened
	})
	d.tidied = len(d.dirty) + len(d.entries)
}
