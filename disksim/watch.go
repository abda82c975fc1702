package disksim

import (
	"errors"
	"math"
	"slices"
	"sort"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// watcher tells the observer of a run about the operations on a volume, and about their loss. It only reads the disk.
type watcher struct {
	disk     *Disk
	view     *view
	observer fileop.Observer
	lying    bool // the program's syncs never reach the disk

	origins []origin                // of the mutations that may be unsynced, oldest first
	pruned  int                     // how many of them the last pruning left
	syncs   map[uint64]fileop.Event // under way, by token
	failed  []syncing

	// During a crash, by mutation: the bytes that did not reach the medium. A cut or a change of names has an empty entry.
	missed map[uint64]volume.Extents
}

// origin is the operation that issued the mutations up to seq, since the previous origin.
type origin struct {
	seq   uint64
	event fileop.Event
}

// observedPort is the engine's port. Its observer is nil if there is none, or if the node's effects no longer count.
type observedPort interface{ Observer() sim.Observer }

// Watch implements volume.Watchable.
func (v *view) Watch(lyingSync bool) func(fileop.Event) {
	port, ok := v.port.(observedPort)
	if !ok {
		return nil
	}
	observer, ok := port.Observer().(fileop.Observer)
	if !ok {
		return nil
	}
	w := v.disk.watcher
	if w == nil || w.view != v { // after a remount, a crash can still lose the earlier operations
		w = &watcher{disk: v.disk, view: v, observer: observer, lying: lyingSync, syncs: map[uint64]fileop.Event{}}
		v.disk.watcher = w
	}
	return func(e fileop.Event) {
		if port.Observer() != nil {
			w.recordOperation(e)
		}
	}
}

func (w *watcher) recordOperation(e fileop.Event) {
	d := w.disk
	switch {
	case e.Op == fileop.Sync && w.lying:
		e.Why = fileop.SyncIgnored
	case e.Op == fileop.Sync:
		w.syncs[d.token] = e
		return
	case e.Err == "" && (len(w.origins) == 0 || w.origins[len(w.origins)-1].seq < d.issued):
		if len(w.origins) > 2*w.pruned+1024 {
			oldest, _ := d.span()
			w.origins = slices.Delete(w.origins, 0, w.findOrigin(oldest))
			w.pruned = len(w.origins)
		}
		w.origins = append(w.origins, origin{d.issued, e})
	}
	w.observer.ObserveFile(d.id, e)
}

func (w *watcher) findOrigin(seq uint64) int {
	return sort.Search(len(w.origins), func(i int) bool { return w.origins[i].seq >= seq })
}

func (w *watcher) operationOf(seq uint64) fileop.Event {
	if i := w.findOrigin(seq); i < len(w.origins) {
		return w.origins[i].event
	}
	return fileop.Event{}
}

func (w *watcher) reportSync(token uint64, err error) {
	e, ok := w.syncs[token]
	if !ok {
		return
	}
	delete(w.syncs, token)
	if i := slices.IndexFunc(w.disk.syncing, func(s syncing) bool { return s.token == token }); i >= 0 && err != nil {
		w.failed = append(w.failed, w.disk.syncing[i])
	}
	if errors.Is(err, sim.ErrReadOnly) {
		e.Err = fileop.ErrReadOnly
	} else if err != nil {
		e.Err = fileop.ErrIO
	}
	w.observer.ObserveFile(w.disk.id, e)
}

// reportEviction reports the writes that a failed sync gave up, before they leave the page cache.
func (w *watcher) reportEviction(ino *inode) {
	var evicted volume.Extents
	for _, m := range ino.log[ino.head:] {
		written := volume.Extent{Off: m.off, End: m.end}
		if m.fate == abandoned && !m.isCut() {
			evicted = evicted.Add(written)
		} else {
			evicted = evicted.Remove(written)
		}
	}
	i := slices.IndexFunc(w.disk.entries, func(e *entry) bool { return e.live == ino })
	if i >= 0 && len(evicted) > 0 {
		w.observer.ObserveFile(w.disk.id, fileop.Event{
			Op: fileop.Evict, Path: w.disk.entries[i].name, Offset: evicted[0].Off, Bytes: evicted.Count(volume.Extent{End: math.MaxInt64}),
		})
	}
}

// noteMissed records that the crash lost the bytes [off, end) of a mutation. w may be nil.
func (w *watcher) noteMissed(seq uint64, off, end int64) {
	if w != nil {
		w.missed[seq] = w.missed[seq].Add(volume.Extent{Off: off, End: end})
	}
}

// unsynced is what was at risk when a crash began.
type unsynced struct {
	*watcher
	departed uint64
	syncing  []syncing
	journal  []change
	logs     map[*inode][]mutation
	sizes    map[*inode]int64
}

// beginCrash returns the function that reports the losses, once the crash has been applied.
func (w *watcher) beginCrash(departed uint64) (report func()) {
	d := w.disk
	w.missed = map[uint64]volume.Extents{}
	u := &unsynced{w, departed, slices.Clone(d.syncing), slices.Clone(d.journal), map[*inode][]mutation{}, map[*inode]int64{}}
	for _, ino := range d.dirty {
		u.logs[ino], u.sizes[ino] = slices.Clone(ino.log[ino.head:]), ino.size
	}
	for _, c := range d.journal {
		if c.to != nil {
			u.sizes[c.ino] = c.ino.size
		}
	}
	return func() {
		u.reportContent()
		u.reportNames()
		d.watcher = nil
	}
}

func (u *unsynced) wasMissed(seq uint64) bool {
	_, missed := u.missed[seq]
	return missed || seq > u.departed
}

func (u *unsynced) reportLoss(e fileop.Event) {
	if e.Lost = true; u.lying {
		e.Why = fileop.SyncIgnored
	}
	u.observer.ObserveFile(u.disk.id, e)
}

// reportContent reports on the files that survived, under the names that the next boot finds.
func (u *unsynced) reportContent() {
	for _, e := range u.disk.entries {
		ino := e.live
		log := u.logs[ino]
		delete(u.logs, ino) // it may have another name
		for i := range log {
			if m := &log[i]; m.isCut() && u.wasMissed(m.seq) && ino.size != u.sizes[ino] {
				u.reportLoss(fileop.Event{Op: fileop.Truncate, Path: e.name, Bytes: m.off, Site: u.operationOf(m.seq).Site, Why: u.whyUnsynced(ino, m)})
				break
			}
		}
		if loss := u.sumLostWrites(ino, log); loss.Bytes > 0 {
			loss.Path = e.name
			u.reportLoss(loss)
		}
	}
}

// sumLostWrites counts each byte once, however often it was written. The first lost write gives the site.
func (u *unsynced) sumLostWrites(ino *inode, log []mutation) fileop.Event {
	loss := fileop.Event{Op: fileop.Write}
	var written, lost volume.Extents
	for i := range log {
		m := &log[i]
		if m.isCut() {
			continue
		}
		whole := volume.Extent{Off: m.off, End: min(m.end, u.sizes[ino])} // the program itself may have cut the rest
		missed := u.missed[m.seq].Add(volume.Extent{Off: max(m.off, ino.size), End: whole.End})
		if m.seq > u.departed {
			missed = missed.Add(whole)
		}
		missed = missed.Remove(volume.Extent{Off: whole.End, End: math.MaxInt64})
		if written = written.Add(whole); len(missed) == 0 {
			continue
		}
		if len(lost) == 0 {
			loss.Site, loss.Why = u.operationOf(m.seq).Site, u.whyUnsynced(ino, m)
		}
		loss.Torn = loss.Torn || missed.Count(whole) < whole.End-whole.Off
		for _, x := range missed {
			lost = lost.Add(x)
		}
	}
	if all := (volume.Extent{End: math.MaxInt64}); len(lost) > 0 {
		loss.Offset, loss.Bytes, loss.Survived = lost[0].Off, lost.Count(all), written.Count(all)-lost.Count(all)
	}
	return loss
}

func (u *unsynced) whyUnsynced(ino *inode, m *mutation) string {
	covers := func(s syncing) bool { return (s.all || s.ino == ino) && s.upto >= m.seq }
	switch {
	case slices.ContainsFunc(u.failed, covers):
		return fileop.SyncFailed
	case slices.ContainsFunc(u.syncing, covers):
		return fileop.SyncUnfinished
	}
	return fileop.NeverSynced
}

func (u *unsynced) reportNames() {
	var losses []fileop.Event
	for rest := u.journal; len(rest) > 0; {
		parts := firstOperation(rest)
		rest = rest[len(parts):]
		e := u.operationOf(parts[0].seq)
		if e.Op == "" || !u.wasMissed(parts[0].seq) {
			continue
		}
		if e.Discarded, e.Why = 0, u.whyNamesUnsynced(parts); e.Op == fileop.Create {
			e.Bytes = u.sizes[parts[0].ino]
		}
		losses = appendNameLoss(losses, e)
	}
	for _, e := range losses {
		u.reportLoss(e)
	}
}

// appendNameLoss cancels a lost removal against the lost creation of the same file: the program did not expect to find it anyway.
func appendNameLoss(losses []fileop.Event, e fileop.Event) []fileop.Event {
	if e.Op != fileop.Remove {
		return append(losses, e)
	}
	for i, earlier := range slices.Backward(losses) {
		if earlier.Op == fileop.Create && earlier.Path == e.Path {
			return slices.Delete(losses, i, i+1)
		}
		if earlier.Op == fileop.Rename { // the path may have come to mean another file
			break
		}
	}
	return append(losses, e)
}

func (u *unsynced) whyNamesUnsynced(parts []change) string {
	seq := parts[0].seq
	covers := func(s syncing) bool {
		ownEntries := s.entries && slices.ContainsFunc(parts, func(c change) bool { return c.directory == s.ino })
		return s.upto >= seq && (s.names || s.namesUpto >= seq || ownEntries)
	}
	switch {
	case slices.ContainsFunc(u.failed, covers):
		return fileop.EntrySyncFailed
	case slices.ContainsFunc(u.syncing, covers):
		return fileop.EntrySyncUnfinished
	}
	return fileop.DirectoryUnsynced // the file itself may have been synced: on ext4, fdatasync need not commit a rename
}
