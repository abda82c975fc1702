package files

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// Flags say how a file is opened.
type Flags uint8

const (
	Create    Flags = 1 << iota // if there is none
	Exclusive                   // with Create: only if there is none
	Truncate                    // it is empty then
	Directory                   // only a folder
	Append                      // each write goes to the end, whatever its offset
	Write                       // it can be written
)

// File is an open file or folder. It stays usable when it is renamed, replaced or removed.
type File struct {
	tree  *Tree
	node  *node
	flags Flags
	file  sim.OpenFile // nil for a folder, and for a given file
}

// Open opens what is at path.
func (t *Tree) Open(path string, flags Flags) (*File, error) {
	n, err := t.openNode(path, flags)
	changes := flags&(Write|Truncate) != 0
	switch {
	case err != nil:
		return nil, err
	case !n.folder && flags&Directory != 0:
		return nil, wasi.ENOTDIR
	case n.socket:
		return nil, wasi.ENXIO
	case n.folder && changes:
		return nil, wasi.EISDIR
	case n.given && !n.folder && changes:
		return nil, wasi.EROFS
	}
	f := &File{tree: t, node: n, flags: flags}
	if !n.folder && !n.given {
		if f.file, err = t.disk.Follow(n.diskName()); err != nil {
			return nil, errno(err)
		}
		n.file = f.file // it has no name to be found by when it is removed
	}
	if flags&Truncate != 0 {
		if err := f.truncate(0); err != nil {
			return nil, err
		}
	}
	return f, nil
}

func (t *Tree) openNode(path string, flags Flags) (*node, error) {
	switch {
	case flags&Create == 0:
		return t.findNode(path)
	case flags&Directory != 0:
		return nil, wasi.EINVAL
	}
	p, err := t.resolveParent(path)
	switch {
	case err != nil:
		return nil, err
	case p.node != nil && flags&Exclusive != 0:
		return nil, wasi.EEXIST
	case p.slash, p.node != nil && p.node.folder:
		return nil, wasi.EISDIR
	case p.node != nil:
		return p.node, nil
	}
	return t.create(p, t.node(p.folder, p.name, false))
}

func (t *Tree) size(n *node) int64 {
	switch {
	case n.folder:
		return 0
	case n.given:
		return int64(len(n.text))
	case n.file == nil:
		var err error
		if n.file, err = t.disk.Follow(n.diskName()); err != nil {
			return 0
		}
	}
	return n.file.Size()
}

// Info describes the file, with the last name that it had.
func (f *File) Info() Info { return f.tree.info(f.node) }

// Path is where the file is now, for paths that start at an open folder. ENOENT if it was removed.
func (f *File) Path() (string, error) {
	switch {
	case f.node.gone:
		return "", wasi.ENOENT
	case f.node.parent == nil:
		return "", nil
	}
	return f.node.parent.pathTo(f.node.name), nil
}

// Is reports whether both are the same file, however each was opened.
func (f *File) Is(other *File) bool { return f.node == other.node }

// Writable reports whether the file was opened for writing.
func (f *File) Writable() bool { return f.flags&Write != 0 }

// Size is the number of bytes in the file.
func (f *File) Size() int64 {
	if f.file != nil {
		return f.file.Size()
	}
	return f.tree.size(f.node)
}

// ReadAt fills b from off on, and returns how many bytes there were: fewer, without an error, at the end of the file.
func (f *File) ReadAt(b []byte, off int64) (int, error) {
	switch {
	case f.node.folder:
		return 0, wasi.EISDIR
	case off < 0:
		return 0, wasi.EINVAL
	case f.node.given:
		return copy(b, f.node.text[min(off, int64(len(f.node.text))):]), nil
	}
	f.settle()
	n, err := f.file.ReadAt(b, off)
	return n, errno(err)
}

func (f *File) settle() {
	if f.file != nil && f.tree.Settle != nil {
		f.tree.Settle(f)
	}
}

// WriteAt writes all of b, or nothing. A gap before off reads as zeros.
func (f *File) WriteAt(b []byte, off int64) (int, error) {
	switch {
	case f.flags&Write == 0:
		return 0, wasi.EBADF
	case off < 0:
		return 0, wasi.EINVAL
	case len(b) == 0:
		return 0, nil
	}
	if f.flags&Append != 0 {
		off = f.file.Size()
	}
	if err := f.file.WriteAt(b, off); err != nil {
		return 0, errno(err)
	}
	f.tree.touch(f.node)
	if f.tree.Written != nil {
		f.tree.Written(f, b, off)
	}
	return len(b), nil
}

// Truncate cuts the file, or lets it grow with zeros.
func (f *File) Truncate(size int64) error {
	if f.flags&Write == 0 || size < 0 {
		return wasi.EINVAL
	}
	return f.truncate(size)
}

func (f *File) truncate(size int64) error {
	f.settle()
	old := f.file.Size()
	if err := f.file.Truncate(size); err != nil {
		return errno(err)
	}
	f.tree.touch(f.node)
	if size < old && f.tree.Written != nil {
		f.tree.Written(f, nil, size)
	}
	return nil
}

// StartSync begins to make the file durable: its content, and unless Tree.Strict is set, all names. Of a folder, it makes all
// names durable and no content. The timer done fires at the end, and SyncResult tells the outcome from then on.
func (f *File) StartSync(done sim.Timer) {
	f.settle()
	for _, failed := range f.tree.failed {
		failed.settle() // what it shows may change now
	}
	if f.file == nil {
		f.tree.disk.StartSyncNames(done)
	} else {
		f.file.StartSync(!f.tree.Strict, done)
	}
	for _, failed := range f.tree.failed {
		failed.tellAll()
	}
}

// SyncResult returns the outcome of the sync that ended with done.
func (f *File) SyncResult(done sim.Timer) error {
	f.settle()
	err := f.tree.disk.SyncResult(done)
	switch {
	case err == nil:
		f.tree.failed = nil
	case f.file != nil && !slices.Contains(f.tree.failed, f):
		// The file may be what it was before: from now on, or as soon as another sync begins.
		f.tree.failed = append(f.tree.failed, f)
		f.tellAll()
	}
	return errno(err)
}

// tellAll tells Tree.Written the whole content.
func (f *File) tellAll() {
	if f.tree.Written == nil {
		return
	}
	b := make([]byte, f.file.Size())
	n, _ := f.file.ReadAt(b, 0)
	f.tree.Written(f, b[:n], 0)
	f.tree.Written(f, nil, int64(n))
}

// Close ends the file's lock, if it has one.
func (f *File) Close() { f.unlock() }

// Lock is how an open file locks what it has open. The numbers are those of flock.
type Lock uint8

const (
	LockShared    Lock = 1 // others may have it as well
	LockExclusive Lock = 2 // nobody else may
	Unlock        Lock = 8 // nothing any more
)

// Lock takes, changes or gives up the file's lock. It does not wait: EAGAIN says that another open file is in the way.
func (f *File) Lock(how Lock) error {
	n := f.node
	if how == Unlock {
		f.unlock()
		return nil
	}
	if how != LockShared && how != LockExclusive {
		return wasi.EINVAL
	}
	mine := slices.Contains(n.locks, f)
	others := len(n.locks) > 1 || len(n.locks) == 1 && !mine
	if others && (n.exclude || how == LockExclusive) {
		return wasi.EAGAIN
	}
	if !mine {
		n.locks = append(n.locks, f)
	}
	n.exclude = how == LockExclusive
	return nil
}

func (f *File) unlock() {
	n := f.node
	if i := slices.Index(n.locks, f); i >= 0 {
		n.locks = slices.Delete(n.locks, i, i+1)
		n.exclude = false
	}
}
