// Package files is a tree of folders and files on a node's disk, as a program on a Unix system sees it.
//
// It has no users, no permissions and no links, and paths start at its root: "etc/hosts". Names hold any bytes but "/" and
// NUL. All errors are of type wasi.Errno.
//
// The disk has a file for each file and for each folder: "a/b" for a file, "a/b/" for a folder, and "a/b//" for a Unix socket. So
// whoever looks at the disk sees the names that the program gave.
package files

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// Tree is what one incarnation of a node sees of its disk.
type Tree struct {
	// Strict has a sync of a file cover its content only. Names that were made, changed and removed then wait for the sync
	// of a folder, which is all that POSIX promises. Otherwise the sync of a file covers them as well: so do ext4 and XFS,
	// which write all names to one journal.
	Strict bool
	// Written, if set, is told each change of a file's content, whoever made it: data is at off now. Without data, the file
	// was cut there, and whatever follows is zeros if the file grows again.
	Written func(f *File, data []byte, off int64)
	// Settle, if set, is asked to write what somebody has changed of a file's content and not written yet: before the file is read,
	// cut or synced.
	Settle func(f *File)

	disk   sim.FileSystem
	root   *node
	last   uint64            // the last inode number
	now    func() clock.Time // nil: it is always 0
	booted clock.Time
	failed []*File // whose sync failed, until one succeeds
}

// New returns the tree that disk has, which must be a sim.FileSystem. Given are files that the host provides, by path; the
// program cannot change them. There is always a folder "tmp".
func New(disk sim.Disk, given map[string]string) *Tree {
	system, ok := disk.(sim.FileSystem)
	if !ok {
		panic(fmt.Sprintf("files: a %T is not a sim.FileSystem", disk))
	}
	t := &Tree{disk: system}
	t.root = t.node(nil, "", true)
	t.root.given = true
	t.addHostFile("tmp", true, "")
	for _, path := range slices.Sorted(maps.Keys(given)) {
		t.addHostFile(path, false, given[path])
	}
	for _, name := range disk.List("") {
		t.addDiskFile(name)
	}
	return t
}

// addHostFile adds a file or folder of the host, with the folders above it.
func (t *Tree) addHostFile(path string, folder bool, text string) {
	at := t.root
	parts := strings.Split(strings.Trim(path, "/"), "/")
	for i, name := range parts {
		next := at.child(name)
		if next == nil {
			next = t.node(at, name, folder || i < len(parts)-1)
			next.given = true
			at.add(next)
		}
		at = next
	}
	at.text = text
}

// addDiskFile adds what the disk has under a name. What lies where the host gives something else stays hidden.
func (t *Tree) addDiskFile(name string) {
	path, socket := strings.CutSuffix(name, socketMark)
	path, folder := strings.CutSuffix(path, "/")
	at := t.root
	for {
		first, rest, more := strings.Cut(path, "/")
		next := at.child(first)
		if next == nil {
			next = t.node(at, first, more || folder)
			next.socket = socket && !more
			at.add(next)
			if more { // the folder is not on the disk: somebody else has put a file there
				_ = t.disk.Change(sim.Move{To: next.diskName()})
			}
		}
		if !more || !next.folder {
			return
		}
		at, path = next, rest
	}
}

// Info describes a file or folder.
type Info struct {
	Name   string // the last part of its path; empty for the root
	Inode  uint64 // no other has the same in this incarnation
	Folder bool
	Socket bool
	Size   int64
	// Modified is when the content, or what a folder has in it, was last changed. The disk does not keep it: what is there at
	// boot has the time of the boot.
	Modified clock.Time
}

// SetClock has the tree note when files are modified, from now on. Call it at boot.
func (t *Tree) SetClock(now func() clock.Time) { t.now, t.booted = now, now() }

// SetModified sets the time that Stat tells.
func (t *Tree) SetModified(path string, at clock.Time) error {
	n, err := t.findNode(path)
	switch {
	case err != nil:
		return err
	case n.given && !n.folder:
		return wasi.EROFS
	}
	n.modified, n.touched = at, true
	return nil
}

// Stat describes what is at path.
func (t *Tree) Stat(path string) (Info, error) {
	n, err := t.findNode(path)
	if err != nil {
		return Info{}, err
	}
	return t.info(n), nil
}

// List describes what is in a folder, sorted by name.
func (t *Tree) List(folder *File) []Info {
	infos := make([]Info, len(folder.node.children))
	for i, n := range folder.node.children {
		infos[i] = t.info(n)
	}
	return infos
}

func (t *Tree) info(n *node) Info {
	info := Info{Name: n.name, Inode: n.inode, Folder: n.folder, Socket: n.socket, Size: t.size(n), Modified: t.booted}
	if n.touched {
		info.Modified = n.modified
	}
	return info
}

// touch says that n is modified now.
func (t *Tree) touch(n *node) {
	if t.now != nil {
		n.modified, n.touched = t.now(), true
	}
}

// Mkdir makes a folder.
func (t *Tree) Mkdir(path string) error {
	p, err := t.resolveParent(path)
	switch {
	case err != nil:
		return err
	case p.node != nil:
		return wasi.EEXIST
	}
	_, err = t.create(p, t.node(p.folder, p.name, true))
	return err
}

// MakeSocket makes the file of a Unix socket. It is there until somebody removes it, also after a crash.
func (t *Tree) MakeSocket(path string) (Info, error) {
	p, err := t.resolveParent(path)
	switch {
	case err != nil:
		return Info{}, err
	case p.node != nil:
		return Info{}, wasi.EEXIST
	case p.slash:
		return Info{}, wasi.EISDIR
	}
	n := t.node(p.folder, p.name, false)
	n.socket = true
	_, err = t.create(p, n)
	return t.info(n), err
}

// Rmdir removes an empty folder.
func (t *Tree) Rmdir(path string) error {
	p, err := t.resolveParent(path)
	switch n := p.node; {
	case err != nil:
		return err
	case n == nil:
		return wasi.ENOENT
	case !n.folder:
		return wasi.ENOTDIR
	case p.folder == nil:
		return wasi.EINVAL
	case len(n.children) > 0:
		return wasi.ENOTEMPTY
	}
	return t.remove(p.node)
}

// Unlink removes a file. Whoever has it open can go on using it.
func (t *Tree) Unlink(path string) error {
	p, err := t.resolveParent(path)
	switch n := p.node; {
	case err != nil:
		return err
	case n == nil:
		return wasi.ENOENT
	case n.folder:
		return wasi.EISDIR
	case p.slash:
		return wasi.ENOTDIR
	}
	return t.remove(p.node)
}

// Rename moves a file, or a folder with all that is below it. It replaces a file by a file, and an empty folder by a folder.
func (t *Tree) Rename(from, to string) error {
	source, err := t.resolveParent(from)
	if err != nil {
		return err
	}
	target, err := t.resolveParent(to)
	if err != nil {
		return err
	}
	n, old := source.node, target.node
	switch {
	case n == nil:
		return wasi.ENOENT
	case source.folder == nil || target.folder == nil:
		return wasi.EINVAL
	case !n.folder && (source.slash || target.slash):
		return wasi.ENOTDIR
	case n == old:
		return nil
	case target.folder.isBelow(n):
		return wasi.EINVAL
	case old != nil && n.folder && !old.folder:
		return wasi.ENOTDIR
	case old != nil && !n.folder && old.folder:
		return wasi.EISDIR
	case old != nil && len(old.children) > 0:
		return wasi.ENOTEMPTY
	case n.hasGiven() || old != nil && old.given:
		return wasi.EROFS
	}
	name := target.folder.pathTo(target.name) + n.mark()
	if err := t.disk.Change(n.appendRenames(nil, n.diskName(), name)...); err != nil {
		return errno(err)
	}
	if old != nil {
		old.detachFromParent()
	}
	t.touch(n.parent)
	n.detachFromParent()
	n.name, n.parent = target.name, target.folder
	n.parent.add(n)
	t.touch(n.parent)
	return nil
}

// Link is not supported: a file of a sim.Disk has one name.
func (t *Tree) Link(_, _ string) error { return wasi.ENOTSUP }

// Symlink is not supported.
func (t *Tree) Symlink(_, _ string) error { return wasi.ENOTSUP }

func (t *Tree) create(p place, n *node) (*node, error) {
	if err := t.disk.Change(sim.Move{To: n.diskName()}); err != nil {
		return nil, errno(err)
	}
	p.folder.add(n)
	t.touch(p.folder)
	t.touch(n)
	return n, nil
}

func (t *Tree) remove(n *node) error {
	if n.given {
		return wasi.EROFS
	}
	if err := t.disk.Change(sim.Move{From: n.diskName()}); err != nil {
		return errno(err)
	}
	t.touch(n.parent)
	n.detachFromParent()
	return nil
}

// errno is an error of the disk as a program gets it.
func errno(err error) error {
	var known wasi.Errno
	switch {
	case err == nil, err == io.EOF:
		return nil
	case errors.As(err, &known):
		return known
	case errors.Is(err, sim.ErrNotExist):
		return wasi.ENOENT
	case errors.Is(err, sim.ErrDiskFull):
		return wasi.ENOSPC
	case errors.Is(err, sim.ErrReadOnly):
		return wasi.EROFS
	}
	return wasi.EIO
}
