package disksim

import (
	"encoding/binary"
	"math"

	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// unixDisk is what a disk has in addition once it was mounted.
type unixDisk struct {
	root          *inode
	unordered     bool            // a crash decides about names directory by directory
	ext4Defaults  bool            // Config.Ext4Defaults applies
	overcommitted int64           // bytes written beyond the capacity since it was set; they take no room from other writes
	installed     map[string]bool // names of Install
}

// unixInode is what an inode has in addition once a volume has seen it.
type unixInode struct {
	attributes volume.Attributes
	extents    volume.Extents // cover all data; they take capacity, and the size does not
	allocated  int64          // bytes in extents
	inBlocks   bool           // extents begin and end at multiples of blockSize

	// Sequence numbers of mutations.
	layoutChanged uint64 // the last change of size or blocks, or the creation
	inodeChanged  uint64 // the last change of any kind; >= layoutChanged
	holeFilled    uint64 // the last write that took new space
	entriesSynced uint64 // of a directory: changes of its entries up to here are durable
}

// usage is the part of the capacity that the file takes while it has a name.
func (ino *inode) usage() int64 {
	if ino.unix != nil {
		return ino.unix.allocated
	}
	return ino.size
}

// repairExtents makes the extents agree with content that a crash or a failed sync has changed.
func (ino *inode) repairExtents() {
	if u := ino.unix; u != nil {
		u.extents = u.extents.Remove(volume.Extent{Off: u.roundUp(ino.size), End: math.MaxInt64})
		ino.eachChunk(0, ino.size, func(data []byte, off int64) {
			u.extents = u.extents.Add(u.roundOut(volume.Extent{Off: off, End: off + int64(len(data))}))
		})
		u.allocated = u.extents.Count(volume.Extent{End: math.MaxInt64})
	}
}

// mount implements volume.Volume.
type mount struct{ *view }

// Mount implements volume.Mounter.
func (v *view) Mount(ordered bool) volume.Volume {
	d := v.disk
	if d.unix == nil {
		d.unix = &unixDisk{root: &inode{}, installed: map[string]bool{}}
	}
	d.unix.unordered = !ordered
	return mount{v}
}

func (m mount) Root() volume.File { return m.openInode(m.disk.unix.root) }

func (m mount) Lookup(name string) volume.File {
	if i, ok := m.disk.find(name); ok && m.disk.entries[i].live != nil {
		return m.openInode(m.disk.entries[i].live)
	}
	return nil
}

func (m mount) NewFile() volume.File {
	m.disk.inodes++
	return m.openInode(&inode{id: m.disk.inodes, gone: m.disk.issued + 1})
}

func (m mount) Install(name, text string) volume.File {
	d := m.disk
	d.inodes++
	ino := &inode{id: d.inodes}
	ino.write([]byte(text), 0)
	if m.port != nil {
		e := d.entry(name)
		d.unlink(e.live, d.issued+1)
		d.link(ino)
		e.live, e.durable = ino, ino
		d.unix.installed[name] = true
	}
	return m.openInode(ino)
}

func (m mount) Installed(name string) bool { return m.disk.unix.installed[name] }

func (m mount) Space() (used, capacity int64) {
	return m.disk.used, m.disk.capacity()
}

func (m mount) Refuses(bytes int64) bool { return m.disk.full(bytes) }

// capacity is 0 if there is no limit.
func (d *Disk) capacity() int64 {
	if d.unix == nil {
		return d.config.Capacity
	}
	return d.config.Capacity + d.unix.overcommitted
}

func (m mount) Bind(bindings []volume.Binding) error {
	if err := m.checkWritable(); err != nil {
		return err
	}
	m.scratch = m.scratch[:0]
	for _, b := range bindings {
		m.scratch = append(append(m.scratch, b.Name...), 0)
	}
	if !m.port.Write(m.scratch) {
		return sim.ErrVoid
	}
	d := m.disk
	d.issued++
	d.noteIssueTime()
	for _, b := range bindings {
		e := d.entry(b.Name)
		part := change{seq: d.issued, ordered: true, from: e, ino: e.live, carried: b.Directory == nil}
		if b.File != nil {
			part.from, part.to, part.ino = nil, e, b.File.(*inodeHandle).live
		}
		if !part.carried {
			part.directory = b.Directory.(*inodeHandle).live
			part.ino.noteNameChange(d.issued, b.File != nil)
			e.live.noteNameChange(d.issued, false)
		}
		d.move(part)
	}
	return nil
}

// noteNameChange records that ino, which may be nil, gains or loses a name.
func (ino *inode) noteNameChange(seq uint64, gains bool) {
	if ino == nil || ino.unix == nil {
		return
	}
	ino.unix.inodeChanged = seq
	if gains && !ino.wasNamed {
		ino.unix.layoutChanged = seq
	}
}

func (v *view) checkWritable() error {
	switch {
	case v.port == nil:
		return sim.ErrVoid
	case v.disk.readOnly:
		return sim.ErrReadOnly
	}
	return nil
}

// inodeHandle implements volume.File.
type inodeHandle struct {
	openFile
	own entry // what openFile's entry points to
}

func (v *view) openInode(ino *inode) *inodeHandle {
	if ino.unix == nil {
		// It was made through sim.Disk, at an unknown time.
		ino.unix = &unixInode{allocated: ino.size, layoutChanged: v.disk.issued, inodeChanged: v.disk.issued}
		ino.unix.extents = ino.unix.extents.Add(volume.Extent{End: ino.size})
	}
	if v.disk.hasExt4Defaults() && !ino.unix.inBlocks {
		v.disk.allocateInBlocks(ino)
	}
	h := &inodeHandle{own: entry{live: ino}}
	h.view, h.entry = v, &h.own
	h.bindInode()
	return h
}

func (h *inodeHandle) Reopen() volume.File            { return h.openInode(h.live) }
func (h *inodeHandle) ID() uint64                     { return h.live.id }
func (h *inodeHandle) Attributes() *volume.Attributes { return &h.live.unix.attributes }
func (h *inodeHandle) Extents() volume.Extents        { return h.live.unix.extents }

func (h *inodeHandle) NoteAttributeChange() error {
	h.live.unix.inodeChanged = h.disk.issued
	return h.checkWritable()
}

func (h *inodeHandle) Write(p []byte, off int64, whenFull volume.WhenFull) (int, error) {
	if err := h.checkWritable(); err != nil || len(p) == 0 {
		return 0, err
	}
	d, ino, u := h.disk, h.live, h.live.unix
	target := volume.Extent{Off: off, End: off + int64(len(p))}
	growth := u.countUnallocated(u.roundOut(target))
	if whenFull == volume.Overcommit {
		if d.config.Capacity > 0 && growth > d.capacity()-d.used && ino.gone == 0 {
			d.unix.overcommitted += growth
		}
	} else if d.full(growth) {
		target.End = u.extents.Reach(u.roundDown(off), u.roundDown(max(d.capacity()-d.used, 0)))
		if whenFull == volume.WriteNothing || target.End <= off {
			return 0, sim.ErrDiskFull
		}
		p = p[:target.End-off]
		growth = u.countUnallocated(u.roundOut(target))
	}
	if !h.port.Write(p) {
		return 0, sim.ErrVoid
	}
	u.inodeChanged = d.mutate(ino, 0)
	// The first write to preallocated blocks changes the layout too: they are marked as written.
	if growth > 0 || target.End > ino.size || ino.chunkAt(off) == nil || ino.chunkAt(target.End-1) == nil {
		u.layoutChanged = u.inodeChanged
	}
	if growth > 0 {
		u.holeFilled = u.inodeChanged
	}
	d.allocate(ino, u.roundOut(target), growth)
	ino.put(u.inodeChanged, p, off)
	return len(p), nil
}

func (h *inodeHandle) Resize(size int64) error {
	d, ino := h.disk, h.live
	if err := h.NoteAttributeChange(); err != nil {
		return err
	}
	if size <= ino.size {
		d.deallocate(ino, volume.Extent{Off: size, End: math.MaxInt64})
	}
	if size != ino.size {
		h.scratch = binary.LittleEndian.AppendUint64(h.scratch[:0], uint64(size))
		if !h.port.Write(h.scratch) {
			return sim.ErrVoid
		}
		ino.truncate(d.mutate(ino, 0), size)
		d.addRecord(ino, truncation)
	}
	ino.unix.inodeChanged, ino.unix.layoutChanged = d.issued, d.issued
	return nil
}

func (h *inodeHandle) Allocate(e volume.Extent) error {
	if err := h.NoteAttributeChange(); err != nil {
		return err
	}
	u := h.live.unix
	e = u.roundOut(e)
	growth := u.countUnallocated(e)
	if h.disk.full(growth) {
		return sim.ErrDiskFull
	}
	if growth > 0 {
		u.layoutChanged = u.inodeChanged
	}
	h.disk.allocate(h.live, e, growth)
	return nil
}

func (h *inodeHandle) Deallocate(e volume.Extent) error {
	var data volume.Extents
	h.live.eachChunk(e.Off, min(e.End, h.live.size), func(b []byte, off int64) {
		data = data.Add(volume.Extent{Off: off, End: off + int64(len(b))})
	})
	for _, x := range data {
		if _, err := h.Write(make([]byte, x.End-x.Off), x.Off, volume.Overcommit); err != nil {
			return err
		}
	}
	if err := h.NoteAttributeChange(); err != nil {
		return err
	}
	h.live.unix.layoutChanged = h.disk.issued
	h.disk.deallocate(h.live, e)
	return nil
}

// allocate adds e, of which growth bytes are new, to the extents of ino.
func (d *Disk) allocate(ino *inode, e volume.Extent, growth int64) {
	if growth > 0 {
		ino.unix.extents = ino.unix.extents.Add(e)
		d.charge(ino, growth)
	}
}

func (d *Disk) deallocate(ino *inode, e volume.Extent) {
	e = ino.unix.roundIn(e)
	d.charge(ino, -ino.unix.extents.Count(e))
	ino.unix.extents = ino.unix.extents.Remove(e)
}

func (d *Disk) charge(ino *inode, bytes int64) {
	ino.unix.allocated += bytes
	if ino.gone == 0 {
		d.used += bytes
	}
}

// makeDense has a file of a volume take capacity by its size, after sim.File has changed it.
func (d *Disk) makeDense(ino *inode) {
	if ino.unix != nil {
		d.deallocate(ino, volume.Extent{End: math.MaxInt64})
		space := ino.unix.roundUp(ino.size)
		d.allocate(ino, volume.Extent{End: space}, space)
		ino.unix.inodeChanged, ino.unix.layoutChanged = d.issued, d.issued
	}
}

func (h *inodeHandle) StartSync(scope volume.Scope, done sim.Timer) {
	s := syncing{ino: h.live, by: &h.openFile}
	switch scope {
	case volume.UpToLayout:
		s.namesUpto = h.live.unix.layoutChanged
	case volume.UpToInode:
		s.namesUpto = h.live.unix.inodeChanged
	case volume.OwnEntries:
		s.entries = true
	case volume.AllNames:
		s.names = true
	}
	h.startFileSync(s, done)
}
