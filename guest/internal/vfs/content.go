package vfs

import (
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// MaxSize is the size of the largest file, as in ext4 with blocks of 4 KiB.
const MaxSize = 1<<44 - linux.PageSize

// Size returns the number of bytes in a regular file.
func (n *Node) Size() int64 {
	switch {
	case n.file != nil:
		return n.file.Size()
	case n.lower != nil:
		return n.lower.Info().Size
	}
	return int64(len(n.text))
}

// Extents returns the allocated ranges, which cover all data. The result is valid until the file changes.
func (n *Node) Extents() volume.Extents {
	if n.file == nil {
		return volume.Extents(nil).Add(volume.Extent{End: n.Size()})
	}
	return n.file.Extents()
}

// ReadAt reads from an offset that is not negative. At the end of the file it returns fewer bytes, without an error.
func (n *Node) ReadAt(b []byte, off int64) (int, error) {
	if n.lower != nil {
		return n.readLower(b, off)
	}
	if n.file == nil {
		return copy(b, n.text[min(off, int64(len(n.text))):]), nil
	}
	count, err := n.file.ReadAt(b, off)
	if n.Mount.watch != nil {
		n.reportRead(Errno(err))
	}
	return count, Errno(err)
}

// WriteAt writes at an offset that is not negative.
func (n *Node) WriteAt(b []byte, off int64, whenFull volume.WhenFull) (int, error) {
	switch {
	case len(b) == 0:
		return 0, nil
	case off >= MaxSize:
		return 0, linux.EFBIG
	}
	if err := n.prepareChange(); err != nil {
		return 0, err
	}
	count, err := n.file.Write(b[:min(int64(len(b)), MaxSize-off)], off, whenFull)
	n.Mount.fs.growth[n.Mount.Kind] += int64(count)
	if err == nil {
		n.noteModified()
	}
	if n.Mount.watch != nil {
		n.reportWrite(off, len(b), count, whenFull, Errno(err))
	}
	return count, Errno(err)
}

// Truncate cuts the file, or extends it with a hole.
func (n *Node) Truncate(size int64) (err error) {
	if n.Mount.watch != nil {
		defer n.watchTruncate(size)(&err)
	}
	err = n.modify(size, func() error { return n.file.Resize(size) })
	if err == nil && size == 0 {
		n.emptied = n.Mount.HasExt4Defaults()
	}
	return err
}

// Allocate reserves space without changing the size.
func (n *Node) Allocate(e volume.Extent) (err error) {
	if n.Mount.watch != nil {
		defer n.watchExtent(fileop.Allocate, e)(&err)
	}
	return n.modify(e.End, func() error { return n.file.Allocate(e) })
}

// Deallocate turns a range into a hole without changing the size.
func (n *Node) Deallocate(e volume.Extent) (err error) {
	if n.Mount.watch != nil {
		defer n.watchExtent(fileop.Deallocate, e)(&err)
	}
	return n.modify(e.End, func() error { return n.file.Deallocate(e) })
}

// modify runs a change of the content that reaches up to end.
func (n *Node) modify(end int64, change func() error) error {
	if end > MaxSize {
		return linux.EFBIG
	}
	if err := n.prepareChange(); err != nil {
		return err
	}
	if err := change(); err != nil {
		return Errno(err)
	}
	n.noteModified()
	return nil
}

// Handle is an open file. Each reports a failed sync once.
type Handle struct {
	*Node
	own volume.File // nil while only the host provides the file
}

// Open returns a handle on the file.
func (n *Node) Open() Handle {
	if n.file == nil {
		return Handle{Node: n}
	}
	return Handle{n, n.file.Reopen()}
}

// SyncScope returns the changes of names that an fsync of the file makes durable, or an fdatasync if dataOnly.
func (n *Node) SyncScope(dataOnly bool) volume.Scope {
	posix := n.Mount.fs.config.Rules == POSIX
	switch {
	case n.IsDir() && posix:
		return volume.OwnEntries
	case n.IsDir():
		return volume.AllNames
	case posix:
		return volume.NoNames
	case dataOnly:
		return volume.UpToLayout
	}
	return volume.UpToInode
}

// StartSync begins to make a file of the disk durable, and the names in scope. It ends as sim.Disk.StartSync does.
func (h *Handle) StartSync(scope volume.Scope, done sim.Timer) {
	if h.own == nil && h.file != nil { // the file was copied to the disk after it was opened
		if ext4 := h.Mount.ext4; ext4 != nil {
			h.own = ext4.Duplicate(h.file) // which is as old as the copy, and has reported no failure
		} else {
			h.own = h.file.Reopen()
		}
	}
	if h.own != nil {
		h.own.StartSync(scope, done)
		return
	}
	if scope != volume.AllNames {
		scope = volume.NoNames // the file has never changed
	}
	h.Mount.fs.Root.file.StartSync(scope, done)
}
