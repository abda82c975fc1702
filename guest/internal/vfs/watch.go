package vfs

import (
	"cmp"
	"errors"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// This file reports operations on the disk to the observer of a run. Callers check Mount.watch first, so other runs pay for no paths
// and no stacks.

func (m *Mount) report(e fileop.Event, err error) {
	if site := m.fs.config.CallSite; site != nil {
		e.Site = site()
	}
	if err != nil {
		e.Err = describeError(err)
		e.Discarded = 0
	}
	m.watch(e)
}

var errorTexts = map[linux.Errno]string{
	linux.EIO: fileop.ErrIO, linux.ENOSPC: fileop.ErrFull, linux.EROFS: fileop.ErrReadOnly,
	linux.ENOENT: "no such file or directory", linux.EEXIST: "file exists", linux.ENOTEMPTY: "directory not empty",
	linux.EISDIR: "is a directory", linux.ENOTDIR: "not a directory", linux.EXDEV: "invalid cross-device link",
	linux.EBUSY: "device or resource busy", linux.EINVAL: "invalid argument", linux.EFBIG: "file too large",
	linux.EPERM: "operation not permitted", linux.EACCES: "permission denied",
}

func describeError(err error) string {
	var errno linux.Errno
	errors.As(err, &errno)
	return cmp.Or(errorTexts[errno], err.Error())
}

func (n *Node) eventPath() string {
	if n.IsDir() {
		return n.Path() + "/"
	}
	return n.Path()
}

// eventPath is the path of the place, as that of a file with this mode.
func (p Place) eventPath(mode uint32) string {
	if mode&linux.S_IFMT == linux.S_IFDIR {
		return p.Dir.pathTo(p.Name) + "/"
	}
	return p.Dir.pathTo(p.Name)
}

func (p Place) mode() uint32 {
	if p.Node == nil {
		return 0
	}
	return p.Node.Mode
}

// lastLinkSize is the number of bytes that go if the place loses its file.
func (p Place) lastLinkSize() int64 {
	if p.Node == nil || p.Node.links > 1 {
		return 0
	}
	return p.Node.Size()
}

func (n *Node) reportRead(err error) {
	if err != nil {
		n.Mount.report(fileop.Event{Op: fileop.Read, Path: n.Path()}, err)
	}
}

func (n *Node) reportWrite(off int64, wanted, written int, whenFull volume.WhenFull, err error) {
	e := fileop.Event{Op: fileop.Write, Path: n.Path(), Deleted: n.IsRemoved(), Offset: off, Bytes: int64(written)}
	if err != nil {
		e.Bytes = int64(wanted)
	}
	if whenFull == volume.Overcommit && err == nil {
		n.Mount.watch(e) // the kernel writes a memory map back: the running goroutine has no part in it
		return
	}
	n.Mount.report(e, err)
}

// The watch functions are called before an operation, and their results deferred with the address of its error.

func (n *Node) watchTruncate(size int64) func(*error) {
	before := n.Size()
	return func(err *error) {
		if size != before || *err != nil {
			e := fileop.Event{Op: fileop.Truncate, Path: n.Path(), Deleted: n.IsRemoved(), Bytes: size, Discarded: max(before-size, 0)}
			n.Mount.report(e, *err)
		}
	}
}

func (n *Node) watchExtent(op fileop.Op, e volume.Extent) func(*error) {
	return func(err *error) {
		n.Mount.report(fileop.Event{Op: op, Path: n.Path(), Deleted: n.IsRemoved(), Offset: e.Off, Bytes: e.End - e.Off}, *err)
	}
}

func (p Place) watchCreate(mode uint32) func(*error) {
	return func(err *error) {
		if !errors.Is(*err, linux.EEXIST) { // which is how programs make sure that a directory exists
			p.Dir.Mount.report(fileop.Event{Op: fileop.Create, Path: p.eventPath(mode)}, *err)
		}
	}
}

func (p Place) watchRemove(directory bool) func(*error) {
	e := fileop.Event{Op: fileop.Remove, Path: p.eventPath(p.mode()), Discarded: p.lastLinkSize()}
	return func(err *error) {
		if directory == (p.mode()&linux.S_IFMT == linux.S_IFDIR) { // os.Remove tries both calls, and only the fitting one counts
			p.Dir.Mount.report(e, *err)
		}
	}
}

func watchRename(from, to Place, mode RenameMode) func(*error) {
	e := fileop.Event{Op: fileop.Rename, Path: from.eventPath(from.mode()), To: to.eventPath(from.mode())}
	if mode == Replace && from.Node != to.Node {
		e.Discarded = to.lastLinkSize()
	}
	return func(err *error) { from.Dir.Mount.report(e, *err) }
}

// ReportRefusedMap reports that the file cannot be mapped, because its disk is full.
func (n *Node) ReportRefusedMap() {
	if n.Mount.watch != nil {
		n.Mount.report(fileop.Event{Op: fileop.Map, Path: n.Path()}, linux.ENOSPC)
	}
}

// ReportSync names the file of the sync that has just been started; nil stands for all files.
func (fs *FS) ReportSync(n *Node) {
	m := fs.Root.Mount
	if m.watch == nil {
		return
	}
	e := fileop.Event{Op: fileop.Sync}
	if n != nil {
		e.Path = n.eventPath()
		e.Deleted = n.IsRemoved()
	}
	m.report(e, nil)
}
