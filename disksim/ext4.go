package disksim

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// This file has what ext4 makes durable without a sync: see Config.Ext4Defaults.
//
// Nothing runs in the background. Durability shows only at a crash or a failed sync, so the disk notes when mutations were issued,
// and catches up then. Each mutation stays at risk for as long as Linux may leave it so. A crash can keep it earlier anyway.

const (
	commitAge    = 5 * time.Second  // the mount option commit
	writeBackAge = 35 * time.Second // vm.dirty_expire_centisecs plus vm.dirty_writeback_centisecs
	batchTime    = 100 * time.Millisecond
)

// timedPort is the engine's port. It still answers while its node crashes.
type timedPort interface {
	Progress() (now clock.Time, departed uint64)
}

// ext4Journal is the state of a volume with ext4's default options. The changes of names are in Disk.journal.
type ext4Journal struct {
	port    timedPort // nil: no time passes
	batches []batch   // not yet written back, oldest first
	records []record  // not yet committed, oldest first
}

// batch is the mutations of one batchTime, which age together.
type batch struct {
	began clock.Time
	last  uint64
}

// record is an operation of the journal that concerns the content of a file. It commits in order with the changes of names.
type record struct {
	seq  uint64
	ino  *inode
	kind recordKind
}

type recordKind uint8

const (
	truncation recordKind = iota
	allocation            // of delayed blocks, which data=ordered writes before the commit
)

// horizon has the last mutations that are old enough to be durable; writtenBack <= committed.
type horizon struct{ committed, writtenBack uint64 }

// UseDefaults implements volume.Ext4.
func (m mount) UseDefaults(lyingSync bool) bool {
	d := m.disk
	if !d.config.Ext4Defaults || d.unix.unordered {
		return false
	}
	d.unix.ext4Defaults = true
	if !lyingSync {
		d.ext4 = cmp.Or(d.ext4, &ext4Journal{})
		d.ext4.port, _ = m.port.(timedPort)
	}
	return true
}

func (d *Disk) hasExt4Defaults() bool { return d.unix != nil && d.unix.ext4Defaults }

// Duplicate implements volume.Ext4.
func (m mount) Duplicate(f volume.File) volume.File {
	original := f.(*inodeHandle)
	h := m.openInode(original.live)
	h.told = original.told
	return h
}

// NoteReplacement implements volume.Ext4.
func (m mount) NoteReplacement(f volume.File) {
	if ino := f.(*inodeHandle).live; ino.hasDelayedBlocks() {
		m.disk.addRecord(ino, allocation)
	}
}

// AllocateDelayed implements volume.Ext4. It is a mutation, so that a crash can fall between it and the last write.
func (m mount) AllocateDelayed(f volume.File) {
	d, ino := m.disk, f.(*inodeHandle).live
	if d.ext4 == nil || !ino.hasDelayedBlocks() || m.checkWritable() != nil || !m.port.Write(nil) {
		return
	}
	d.issued++
	d.noteIssueTime()
	d.addRecord(ino, allocation)
}

// hasDelayedBlocks reports whether an unsynced write went to a hole. auto_da_alloc ignores a file without one, such as a
// preallocated file, or one that was overwritten in place.
func (ino *inode) hasDelayedBlocks() bool {
	return ino.head < len(ino.log) && ino.log[ino.head].seq <= ino.unix.holeFilled
}

// addRecord journals the latest mutation.
func (d *Disk) addRecord(ino *inode, kind recordKind) {
	if d.ext4 != nil {
		d.ext4.records = append(d.ext4.records, record{d.issued, ino, kind})
	}
}

// noteIssueTime starts the aging of the latest mutation.
func (d *Disk) noteIssueTime() {
	j := d.ext4
	if j == nil || j.port == nil {
		return
	}
	now, _ := j.port.Progress()
	if n := len(j.batches); n > 0 && now.Sub(j.batches[n-1].began) < batchTime {
		j.batches[n-1].last = d.issued
		return
	}
	j.batches = append(j.batches, batch{now, d.issued})
	if now.Sub(j.batches[0].began) > writeBackAge+commitAge {
		d.persistAged() // only to free memory
	}
}

// findHorizon changes nothing, so that searches can call it.
func (d *Disk) findHorizon() horizon {
	j := d.ext4
	if j == nil || j.port == nil || d.aborted {
		return horizon{}
	}
	now, departed := j.port.Progress()
	lastOfAge := func(age time.Duration) uint64 {
		n := sort.Search(len(j.batches), func(i int) bool { return now.Sub(j.batches[i].began) < age })
		if n == 0 {
			return 0
		}
		return min(j.batches[n-1].last, departed)
	}
	return horizon{committed: lastOfAge(commitAge), writtenBack: lastOfAge(writeBackAge)}
}

// persistAged catches up with the periodic commits and write-backs.
func (d *Disk) persistAged() { d.persistUpTo(d.findHorizon()) }

func (d *Disk) persistUpTo(h horizon) {
	if h.committed == 0 {
		return
	}
	d.syncedNames(h.committed)
	for _, ino := range d.dirty {
		ino.synced(h.writtenBack, 0)
	}
	d.ext4.batches = slices.DeleteFunc(d.ext4.batches, func(b batch) bool { return b.last <= h.writtenBack })
}

// commit applies the records up to a mutation. j may be nil.
func (j *ext4Journal) commit(upto uint64) {
	if j == nil {
		return
	}
	n := 0
	for ; n < len(j.records) && j.records[n].seq <= upto; n++ {
		if r := j.records[n]; r.kind == allocation {
			r.ino.synced(r.seq, 0)
		} else {
			r.ino.commitTruncation(r.seq)
		}
	}
	j.records = slices.Delete(j.records, 0, n)
}

// commitTruncation makes a cut durable. Earlier writes below the new size stay at risk.
func (ino *inode) commitTruncation(seq uint64) {
	log := ino.log[ino.head:]
	i, found := slices.BinarySearchFunc(log, seq, func(m mutation, seq uint64) int { return cmp.Compare(m.seq, seq) })
	if !found {
		return
	}
	log[i].fate = kept
	if i == 0 || log[i].off == 0 {
		ino.synced(seq, 0)
	}
}

// retract drops the records that never left the node. j may be nil.
func (j *ext4Journal) retract(departed uint64) {
	if j != nil {
		j.records = slices.DeleteFunc(j.records, func(r record) bool { return r.seq > departed })
	}
}

// listUncommitted returns the operations of the journal in order.
func (d *Disk) listUncommitted() (operations []uint64) {
	for _, c := range d.journal {
		operations = append(operations, c.seq)
	}
	for _, r := range d.ext4.records {
		operations = append(operations, r.seq)
	}
	slices.Sort(operations)
	return slices.Compact(operations)
}

// decideJournal commits the prefix of the journal that a crash keeps, and takes from the files what depends on the rest.
func (d *Disk) decideJournal(c *crash, draw uint64) {
	operations := d.listUncommitted()
	n := c.countCommitted(operations, draw)
	if n > 0 {
		d.syncedNames(operations[n-1])
	}
	if n == len(operations) {
		return
	}
	c.orderLost = true
	for _, ino := range d.dirty {
		d.stats.BytesLost += ino.dropUncommitted(operations[n], c.watcher)
	}
}

// countCommitted decides how many operations of the journal the crash keeps.
func (c *crash) countCommitted(operations []uint64, draw uint64) int {
	if c.script == nil && c.mode > Prefix {
		// Each gap is as likely as any other, however many writes it has. A quarter of the crashes keep all, since only
		// then can the latest appends be torn.
		if draw>>62 == 0 {
			return len(operations)
		}
		return int(sim.Scale(draw<<2, uint64(len(operations))+1))
	}
	for i, seq := range operations {
		if !c.keeps(&change{seq: seq, ordered: true}) {
			return i
		}
	}
	return len(operations)
}

// dropUncommitted undoes the changes of size from the mutation firstLost on, and returns how many written bytes that loses.
// Overwrites need no commit, so they stay for the crash to decide. But data behind a lost cut went to other blocks, because
// ext4 reuses none before the commit that frees it.
func (ino *inode) dropUncommitted(firstLost uint64, w *watcher) (lost int64) {
	log := ino.log[ino.head:]
	if len(log) == 0 || log[len(log)-1].seq < firstLost {
		return 0
	}
	s := settling{inode: ino, log: slices.Clone(log)}
	s.rewind()
	ino.forget()
	lowestCut := int64(math.MaxInt64)
	s.replay(func(m *mutation, piece []byte) {
		committed := m.seq < firstLost || m.fate == kept
		switch {
		case committed && m.isCut():
			ino.truncate(m.seq, m.off)
		case committed:
			ino.put(m.seq, piece, m.off)
		case m.isCut():
			lowestCut = min(lowestCut, m.off)
			w.noteMissed(m.seq, 0, 0)
			return
		default:
			end := max(min(m.end, ino.size, lowestCut), m.off)
			lost += m.end - end
			w.noteMissed(m.seq, end, m.end)
			if end == m.off {
				return
			}
			ino.put(m.seq, piece[:end-m.off], m.off)
		}
		ino.log[len(ino.log)-1].fate = m.fate
	})
	return lost
}

// mergeJournalParts gives each operation of the journal exactly one part, and durable mutations none.
func (d *Disk) mergeJournalParts(parts []part) []part {
	operations := d.listUncommitted()
	merged := map[uint64]bool{}
	for _, ino := range d.dirty {
		for _, m := range ino.log[ino.head:] {
			merged[m.seq] = m.fate == kept
		}
	}
	for _, seq := range operations {
		merged[seq] = true
	}
	parts = slices.DeleteFunc(parts, func(p part) bool { return merged[p.seq] })
	for _, seq := range operations {
		parts = append(parts, part{seq: seq})
	}
	return parts
}
