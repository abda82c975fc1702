package disksim

import (
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// failure is what goes wrong in a sync.
type failure uint8

const (
	none      failure = iota
	ofData            // some of it was not written
	ofJournal         // the data was written, the journal of the file system was not
)

// drawSyncOutcome draws how the k-th sync of this incarnation ends. Where the data fails, the journal is not written at all.
func (d *Disk) drawSyncOutcome(k uint64) failure {
	switch {
	case d.aborted:
		return ofJournal
	case d.syncError > 0 && sim.Chance(d.latency.At(2*k+1), d.syncError):
		return ofData
	case d.journalError > 0 && sim.Chance(sim.NewStream(d.seed, "disk.journal", uint64(d.id), d.boots).At(k), d.journalError):
		return ofJournal
	}
	return none
}

// errorOf is what a node is told of a failure.
func (d *Disk) errorOf(f failure) error {
	switch {
	case f == none:
		return nil
	case d.readOnly:
		return sim.ErrReadOnly
	}
	return sim.ErrIO
}

// applySyncFailure is what a failed sync does when it ends. Without its journal the file system is read-only: what is unsynced stays
// so, and the crash that must come decides about it.
func (d *Disk) applySyncFailure(s *syncing) {
	switch {
	case s.failure == ofJournal:
		if !d.readOnly {
			d.aborted, d.readOnly = true, true
			d.stats.ReadOnly++
		}
	case s.ino != nil:
		d.abandonMutations(s.ino, s.upto)
		if s.by != nil {
			s.by.markFailuresReported()
		}
	case s.all:
		for _, ino := range d.dirty {
			d.abandonMutations(ino, s.upto)
		}
	}
}

// abandonMutations gives up the mutations of a file that a failed sync covered. What another one under way will write is not its loss.
func (d *Disk) abandonMutations(ino *inode, upto uint64) {
	if !ino.abandon(d.lastSyncingMutation(ino), upto) || !d.reportsToEachHandle() {
		return
	}
	ino.failures++
	ino.noticed = false
	if d.config.Aftermath == RevertFiles {
		d.rereadFromMedium(ino, false)
	} else if d.evictsAtOnce(ino) {
		d.evictFile(ino)
	}
}

func (d *Disk) reportsToEachHandle() bool {
	return d.config.Aftermath != KeepPages || d.hasExt4Defaults()
}

// evictsAtOnce draws whether the pages that a sync has just given up are evicted before the program can read them again.
func (d *Disk) evictsAtOnce(ino *inode) bool {
	return d.config.Aftermath == EvictPages && d.config.Ext4Defaults && d.unix != nil &&
		sim.Chance(sim.NewStream(d.seed, "disk.evict", uint64(d.id), d.boots, ino.id).At(ino.failures), sim.Million/2)
}

func (d *Disk) evictFile(ino *inode) {
	if d.watcher != nil {
		d.watcher.reportEviction(ino)
	}
	d.rereadFromMedium(ino, true)
}

// lastSyncingMutation is the last mutation that the syncs under way will make durable in a file.
func (d *Disk) lastSyncingMutation(ino *inode) (upto uint64) {
	for _, s := range d.syncing {
		if s.failure == none && (s.all || s.ino == ino) {
			upto = max(upto, s.upto)
		}
	}
	return upto
}

// evictPages drops from the page cache what is in it alone, though it counts as written.
func (d *Disk) evictPages() {
	for _, ino := range d.dirty {
		if ino.abandoned {
			d.evictFile(ino)
		}
	}
}

// rereadFromMedium has the node see what the medium has in place of what was given up.
func (d *Disk) rereadFromMedium(ino *inode, sized bool) {
	before := ino.usage()
	ino.undoAbandoned(sized)
	ino.repairExtents()
	if ino.gone == 0 {
		d.used += ino.usage() - before
	}
}

// undoAbandoned undoes the mutations that were given up, below those that were not. sized keeps sizes, which are no data: the
// journal has them, or will.
func (ino *inode) undoAbandoned(sized bool) {
	s := settling{inode: ino, log: slices.Clone(ino.log[ino.head:])}
	s.rewind()
	ino.forget()
	s.replay(func(m *mutation, piece []byte) {
		switch {
		case m.fate != abandoned && !m.isCut():
			ino.put(m.seq, piece, m.off)
		case m.isCut() && (m.fate != abandoned || sized):
			ino.truncate(m.seq, m.off)
		case sized && m.end > ino.size:
			ino.truncate(m.seq, m.end)
		default:
			return
		}
		if m.fate == kept {
			ino.log[len(ino.log)-1].fate = kept
		}
	})
}

// bindInode has a handle know the file that its name stands for now: it tells of what fails from here on, and of the last
// failure if nobody has been told.
func (f *file) bindInode() {
	if f.met == f.live {
		return
	}
	f.met, f.told = f.live, 0
	if f.live != nil && f.live.noticed {
		f.told = f.live.failures
	}
}

// hasUnreportedFailure reports whether the next sync through f tells of an earlier failure, once, and does nothing else.
func (f *file) hasUnreportedFailure() bool {
	return f.disk.reportsToEachHandle() && f.told < f.live.failures
}

// markFailuresReported says that the node has been told, through f, of all failures so far.
func (f *file) markFailuresReported() { f.told, f.live.noticed = f.live.failures, true }

func (f *file) reportFailure() error {
	d := f.disk
	d.token++
	if !f.port.Sync(0, d.token, sim.ErrIO) {
		return sim.ErrVoid
	}
	d.stats.SyncErrors++
	f.markFailuresReported()
	return sim.ErrIO
}
