package files

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/guest/internal/wasierr"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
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
	tree   *Tree
	handle vfs.Handle
	flags  Flags
}

// Open opens what is at path.
func (t *Tree) Open(path string, flags Flags) (*File, error) {
	n, err := t.openNode(path, flags)
	changes := flags&(Write|Truncate) != 0
	switch {
	case err != nil:
		return nil, err
	case !n.IsDir() && flags&Directory != 0:
		return nil, wasi.ENOTDIR
	case n.Type() == linux.S_IFSOCK:
		return nil, wasi.ENXIO
	case n.IsDir() && changes:
		return nil, wasi.EISDIR
	case t.given[n] && changes:
		return nil, wasi.EROFS
	}
	f := &File{tree: t, handle: n.Open(), flags: flags}
	if flags&Truncate != 0 {
		if err := f.truncate(0); err != nil {
			return nil, err
		}
	}
	return f, nil
}

func (t *Tree) openNode(path string, flags Flags) (*vfs.Node, error) {
	switch {
	case flags&Create == 0:
		return t.lookUp(path)
	case flags&Directory != 0:
		return nil, wasi.EINVAL
	}
	p, err := t.resolve(path)
	switch {
	case err != nil:
		return nil, err
	case p.Node != nil && flags&Exclusive != 0:
		return nil, wasi.EEXIST
	case p.Slash, p.Node != nil && p.Node.IsDir():
		return nil, wasi.EISDIR
	case p.Node != nil:
		return p.Node, nil
	}
	n, err := p.Create(volume.Attributes{Mode: linux.S_IFREG | 0o644})
	return n, wasierr.Translate(err)
}

// Info describes the file, with the last name that it had.
func (f *File) Info() Info { return f.tree.info(f.handle.Node) }

// Path is where the file is now, for paths that start at an open folder. ENOENT if it was removed.
func (f *File) Path() (string, error) {
	if f.handle.IsRemoved() {
		return "", wasi.ENOENT
	}
	return f.handle.Path(), nil
}

// Is reports whether both are the same file, however each was opened.
func (f *File) Is(other *File) bool { return f.handle.Node == other.handle.Node }

// Writable reports whether the file was opened for writing.
func (f *File) Writable() bool { return f.flags&Write != 0 }

// Size is the number of bytes in the file.
func (f *File) Size() int64 { return f.handle.Size() }

// ReadAt fills b from off on, and returns how many bytes there were: fewer, without an error, at the end of the file.
func (f *File) ReadAt(b []byte, off int64) (int, error) {
	switch {
	case f.handle.IsDir():
		return 0, wasi.EISDIR
	case off < 0:
		return 0, wasi.EINVAL
	}
	f.settle()
	n, err := f.handle.ReadAt(b, off)
	return n, wasierr.Translate(err)
}

func (f *File) isOnDisk() bool { return !f.handle.IsDir() && !f.handle.IsProvided() }

func (f *File) settle() {
	if f.isOnDisk() && f.tree.Settle != nil {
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
		off = f.handle.Size()
	}
	if _, err := f.handle.WriteAt(b, off, volume.WriteNothing); err != nil {
		return 0, wasierr.Translate(err)
	}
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
	old := f.handle.Size()
	if size > old { // files of this package have no holes that are free of charge
		if err := f.handle.Allocate(volume.Extent{Off: old, End: size}); err != nil {
			return wasierr.Translate(err)
		}
	}
	if err := f.handle.Truncate(size); err != nil {
		return wasierr.Translate(err)
	}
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
	scope := volume.AllNames
	if f.tree.Strict && !f.handle.IsDir() {
		scope = volume.NoNames
	}
	f.handle.StartSync(scope, done)
	for _, failed := range f.tree.failed {
		failed.tellAll()
	}
}

// SyncResult returns the outcome of the sync that ended with done.
func (f *File) SyncResult(done sim.Timer) error {
	f.settle()
	err := vfs.Errno(f.tree.disk.SyncResult(done))
	switch {
	case err == nil:
		f.tree.failed = nil
	case f.isOnDisk() && !slices.Contains(f.tree.failed, f):
		// The file may be what it was before: from now on, or as soon as another sync begins.
		f.tree.failed = append(f.tree.failed, f)
		f.tellAll()
	}
	return wasierr.Translate(err)
}

// tellAll tells Tree.Written the whole content.
func (f *File) tellAll() {
	if f.tree.Written == nil {
		return
	}
	b := make([]byte, f.handle.Size())
	n, _ := f.handle.ReadAt(b, 0)
	f.tree.Written(f, b[:n], 0)
	f.tree.Written(f, nil, int64(n))
}

// Close ends the file's lock, if it has one.
func (f *File) Close() { f.handle.ReleaseLocks(&f.handle) }

// Lock is how an open file locks what it has open. The numbers are those of flock.
type Lock uint8

const (
	LockShared    Lock = 1 // others may have it as well
	LockExclusive Lock = 2 // nobody else may
	Unlock        Lock = 8 // nothing any more
)

// Lock takes, changes or gives up the file's lock. It does not wait: EAGAIN says that another open file is in the way.
func (f *File) Lock(how Lock) error {
	lock := vfs.Lock{Owner: &f.handle, Flock: true, Extent: vfs.WholeFile}
	switch how {
	case LockShared:
		lock.Kind = vfs.Shared
	case LockExclusive:
		lock.Kind = vfs.Exclusive
	case Unlock:
	default:
		return wasi.EINVAL
	}
	if !f.handle.SetLock(lock) {
		return wasi.EAGAIN
	}
	return nil
}
