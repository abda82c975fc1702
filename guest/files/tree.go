// Package files is a tree of folders and files on a node's disk, as a program on a Unix system sees it.
//
// It has no users, no permissions and no links, and paths start at its root: "etc/hosts". Names hold any bytes but "/" and
// NUL. All errors are of type wasi.Errno.
//
// The disk has a file for each file and for each folder: "a/b" for a file, "a/b/" for a folder, and "a/b//" for a Unix socket. So
// whoever looks at the disk sees the names that the program gave.
//
// Deprecated: Real programs get their files from package guest. In a model, use [sim.Disk].
package files

import (
	"cmp"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/guest/internal/wasierr"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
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

	disk   sim.Disk
	fs     *vfs.FS
	given  map[*vfs.Node]bool // by the host, with the directories above
	now    func() clock.Time  // nil: it is always 0
	booted clock.Time
	failed []*File // whose sync failed, until one succeeds
}

// New returns the tree that disk has, which must be a sim.FileSystem. Given are files that the host provides, by path; the
// program cannot change them. There is always a folder "tmp".
func New(disk sim.Disk, given map[string]string) *Tree {
	t := &Tree{disk: disk, given: map[*vfs.Node]bool{}}
	t.fs = vfs.New(disk, vfs.Config{Now: t.readClock})
	t.markGiven(t.fs.Provide("tmp", linux.S_IFDIR|linux.S_ISVTX|0o777, ""))
	for _, path := range slices.Sorted(maps.Keys(given)) {
		t.markGiven(t.fs.Provide(path, linux.S_IFREG|0o644, given[path]))
	}
	return t
}

func (t *Tree) markGiven(n *vfs.Node) {
	for ; n != nil; n = n.Parent() {
		t.given[n] = true
	}
}

func (t *Tree) readClock() int64 {
	if t.now == nil {
		return 0
	}
	return int64(t.now())
}

// Info describes a file or folder.
type Info struct {
	Name   string // the last part of its path; empty for the root
	Inode  uint64 // no other has the same in this incarnation
	Folder bool
	Socket bool
	Size   int64
	// Modified is when the content, or what a folder has in it, was last changed. What was changed without a clock has the
	// time of the boot.
	Modified clock.Time
}

// SetClock has the tree note when files are modified, from now on. Call it at boot.
func (t *Tree) SetClock(now func() clock.Time) { t.now, t.booted = now, now() }

// SetModified sets the time that Stat tells.
func (t *Tree) SetModified(path string, at clock.Time) error {
	n, err := t.lookUp(path)
	switch {
	case err != nil:
		return err
	case t.given[n] && !n.IsDir():
		return wasi.EROFS
	}
	return wasierr.Translate(n.ChangeAttributes(func(a *volume.Attributes) { a.Modified = int64(at) }))
}

// Stat describes what is at path.
func (t *Tree) Stat(path string) (Info, error) {
	n, err := t.lookUp(path)
	if err != nil {
		return Info{}, err
	}
	return t.info(n), nil
}

// List describes what is in a folder, sorted by name.
func (t *Tree) List(folder *File) []Info {
	entries := folder.handle.Entries()
	infos := make([]Info, len(entries))
	for i, e := range entries {
		infos[i] = t.info(e.Node)
		infos[i].Name = e.Name
	}
	return infos
}

func (t *Tree) info(n *vfs.Node) Info {
	return Info{
		Name: n.Name(), Inode: n.Number, Folder: n.IsDir(), Socket: n.Type() == linux.S_IFSOCK, Size: n.Size(),
		Modified: cmp.Or(clock.Time(n.Modified), t.booted),
	}
}

func (t *Tree) lookUp(path string) (*vfs.Node, error) {
	n, err := t.fs.Lookup(t.fs.Root, "/"+path, vfs.Follow)
	return n, wasierr.Translate(err)
}

func (t *Tree) resolve(path string) (vfs.Place, error) {
	p, err := t.fs.Resolve(t.fs.Root, "/"+path, vfs.NoFollow)
	return p, wasierr.Translate(err)
}

// Mkdir makes a folder.
func (t *Tree) Mkdir(path string) error {
	p, err := t.resolve(path)
	if err == nil {
		_, err = p.Create(volume.Attributes{Mode: linux.S_IFDIR | 0o755})
	}
	return wasierr.Translate(err)
}

// MakeSocket makes the file of a Unix socket. It is there until somebody removes it, also after a crash.
func (t *Tree) MakeSocket(path string) (Info, error) {
	p, err := t.resolve(path)
	switch {
	case err != nil:
		return Info{}, err
	case p.Node == nil && p.Slash:
		return Info{}, wasi.EISDIR
	}
	n, err := p.Create(volume.Attributes{Mode: linux.S_IFSOCK | 0o755})
	if err != nil {
		return Info{}, wasierr.Translate(err)
	}
	return t.info(n), nil
}

// Rmdir removes an empty folder.
func (t *Tree) Rmdir(path string) error {
	p, err := t.resolve(path)
	switch {
	case err != nil:
		return err
	case t.given[p.Node] && p.Node != t.fs.Root && p.Node.IsDir() && len(p.Node.Entries()) == 0:
		return wasi.EROFS
	}
	return wasierr.Translate(p.Rmdir())
}

// Unlink removes a file. Whoever has it open can go on using it.
func (t *Tree) Unlink(path string) error {
	p, err := t.resolve(path)
	switch {
	case err != nil:
		return err
	case t.given[p.Node] && !p.Node.IsDir():
		return wasi.EROFS
	}
	return wasierr.Translate(p.Unlink())
}

// Rename moves a file, or a folder with all that is below it. It replaces a file by a file, and an empty folder by a folder.
func (t *Tree) Rename(from, to string) error {
	source, err := t.resolve(from)
	if err != nil {
		return err
	}
	target, err := t.resolve(to)
	switch n, old := source.Node, target.Node; {
	case err != nil:
		return err
	case n == t.fs.Root || n != nil && old == t.fs.Root:
		return wasi.EINVAL
	case n != nil && old != nil && !n.IsDir() && old.IsDir() && !source.Slash && !target.Slash:
		return wasi.EISDIR
	case n != nil && n != old && (t.given[n] || t.given[old]):
		return wasi.EROFS
	}
	return wasierr.Translate(vfs.Rename(source, target, vfs.Replace))
}

// Link is not supported.
func (t *Tree) Link(_, _ string) error { return wasi.ENOTSUP }

// Symlink is not supported.
func (t *Tree) Symlink(_, _ string) error { return wasi.ENOTSUP }
