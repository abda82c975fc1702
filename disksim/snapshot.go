package disksim

import (
	"encoding/binary"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/sim"
)

// Control is the interface of seedbed's exhaustive searches, and of no use to models and tests.
//
// Deprecated: For seedbed's own use. Search crash states with the crashes command.
func (d *Disk) Control() searchhook.Disk { return controller{d} }

type controller struct{ disk *Disk }

func (c controller) SetLoss(loss searchhook.Loss) { c.disk.nextLoss = &loss }

func (c controller) Spare(s searchhook.Spared) { c.disk.spared = s }

func (c controller) OrderAppends() { c.disk.ordersAppends = true }

func (c controller) Version() any {
	type version struct {
		stats         Stats
		inodes, syncs uint64 // Install adds a file, and the start of a sync may evict pages
		aged          horizon
	}
	aged := c.disk.findHorizon()
	if aged.committed > 0 {
		// Time changes the disk only while the horizon passes unsynced mutations.
		oldest, newest := c.disk.span()
		if newest == 0 || aged.committed < oldest {
			aged = horizon{}
		}
	}
	return version{c.disk.stats, c.disk.inodes, c.disk.token, aged}
}

func (c controller) Snapshot(departed uint64) searchhook.Snapshot {
	s := &snapshot{departed: departed, clean: map[uint64]uint64{}}
	s.disk = c.disk.clone(func(ino *inode) *inode {
		if ino.head < len(ino.log) || c.disk.config.Stale {
			return ino.clone()
		}
		s.clean[ino.id] = ino.digest()
		bare := inode{id: ino.id, unix: ino.unix}
		return bare.clone()
	})
	s.disk.persistUpTo(c.disk.findHorizon())
	s.disk.ext4.retract(departed)
	for _, ino := range s.disk.dirty {
		ino.retract(departed)
	}
	s.disk.journal = slices.DeleteFunc(s.disk.journal, func(c change) bool { return c.seq > departed })
	return s
}

// snapshot implements searchhook.Snapshot. It crashes copies of the disk, so it cannot disagree with a real crash.
type snapshot struct {
	disk     *Disk
	departed uint64
	clean    map[uint64]uint64 // by id: the digests of files that no crash changes, in place of their content
}

func (s *snapshot) Parts() (changes, sizeRules int) {
	for _, p := range s.disk.listParts() {
		if p.seq == sizeRuleSeq {
			sizeRules++
		} else {
			changes++
		}
	}
	return changes, sizeRules
}

func (s *snapshot) Digest(loss searchhook.Loss) (hash uint64) {
	d := s.disk.clone((*inode).clone)
	d.nextLoss = &loss
	d.Crash(s.departed)
	for _, e := range d.entries {
		ino := e.live
		if ino == nil {
			continue
		}
		content, ok := s.clean[ino.id]
		if !ok {
			content = ino.digest()
		}
		hash = sim.NewStream(hash, e.name, content, uint64(ino.links)).At(0)
		if u := ino.unix; u != nil && u.attributes.Target != "" {
			hash = sim.NewStream(hash, u.attributes.Target).At(0)
		}
	}
	return hash
}

// digest does not distinguish holes from zeros.
func (c *content) digest() uint64 {
	hash := sim.Mix(uint64(c.size))
	for _, g := range c.groups {
		for k, data := range g.chunks {
			if data == nil || *data == (chunk{}) {
				continue
			}
			hash = sim.Mix(hash + uint64(g.off) + uint64(k))
			for i := 0; i < chunkSize; i += 8 {
				hash = sim.Mix(hash ^ binary.LittleEndian.Uint64(data[i:]))
			}
		}
	}
	return hash
}

// clone copies the state that Crash reads or writes.
func (d *Disk) clone(cloneFile func(*inode) *inode) *Disk {
	file := memoize(cloneFile)
	name := memoize(func(e *entry) *entry { return &entry{name: e.name, live: file(e.live), durable: file(e.durable)} })
	c := &Disk{config: d.config, seed: d.seed, id: d.id, issued: d.issued, crashes: d.crashes, ordersAppends: d.ordersAppends}
	for _, e := range d.entries {
		c.entries = append(c.entries, name(e))
	}
	for _, ch := range d.journal {
		ch.from, ch.to, ch.ino, ch.directory = name(ch.from), name(ch.to), file(ch.ino), file(ch.directory)
		c.journal = append(c.journal, ch)
	}
	for _, ino := range d.dirty {
		c.dirty = append(c.dirty, file(ino))
	}
	for _, ino := range d.removed {
		c.removed = append(c.removed, file(ino))
	}
	if d.ext4 != nil {
		c.ext4 = &ext4Journal{}
		for _, r := range d.ext4.records {
			c.ext4.records = append(c.ext4.records, record{r.seq, file(r.ino), r.kind})
		}
	}
	if d.unix != nil {
		c.unix = &unixDisk{root: file(d.unix.root), unordered: d.unix.unordered}
	}
	return c
}

// memoize returns a function that clones each value once, so that the clones share what the originals share.
func memoize[T any](clone func(*T) *T) func(*T) *T {
	clones := map[*T]*T{}
	return func(original *T) *T {
		if original != nil && clones[original] == nil {
			clones[original] = clone(original)
		}
		return clones[original]
	}
}

func (ino *inode) clone() *inode {
	c := *ino
	c.log, c.undo, c.groups = slices.Clone(ino.log), slices.Clone(ino.undo), nil
	ino.eachChunk(0, ino.size, c.write)
	if ino.unix != nil {
		u := *ino.unix
		u.extents = slices.Clone(u.extents)
		c.unix = &u
	}
	return &c
}
