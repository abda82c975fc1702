package kernel

import (
	"io"
	"path"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// MappedFile is a reference to a regular file, for a back end that has real memory maps.
type MappedFile struct {
	file   *openFile
	window *mapping // nil until Share
}

// Pages is memory that the kernel shares with such a back end. It holds a whole file, and all maps of the file show it.
type Pages interface {
	// Resize sets the size beyond which an access raises SIGBUS, and returns the memory, in whole pages. New bytes are zeros.
	Resize(size int64) []byte
	// Touched returns ranges outside of which all bytes are zeros. They depend on the host, so they may only save work.
	Touched() volume.Extents
	Close()
}

// OpenForMapping returns the file of a descriptor, with the errors of mmap. The result is nil for /dev/zero.
func (p *Process) OpenForMapping(number int32, sharesStores bool) (*MappedFile, error) {
	open := p.lookUp(number)
	if open == nil || open.state().flags&linux.O_PATH != 0 {
		return nil, linux.EBADF
	}
	f, ok := open.(*openFile)
	if !ok {
		return nil, linux.ENODEV
	}
	if err := f.checkMappable(sharesStores); err != nil || !f.IsRegular() {
		return nil, err
	}
	f.NoteAccess()
	retain(f)
	return &MappedFile{file: f}, nil
}

// CheckMapFlags returns the error of mmap for its flags, such as MAP_SYNC. f is nil for anonymous memory and for /dev/zero.
func CheckMapFlags(flags int32, f *MappedFile) error {
	if f == nil {
		return checkMapFlags(flags, nil)
	}
	return checkMapFlags(flags, f.file)
}

// OpenExecutable returns the file at a path, with the arguments and errors of execveat.
func (p *Process) OpenExecutable(directory int32, name string, flags int32) (*MappedFile, error) {
	if flags&^lookupFlags != 0 {
		return nil, linux.EINVAL
	}
	p.current = p
	n := p.cwd
	if directory != linux.AT_FDCWD && !path.IsAbs(name) {
		if p.lookUp(directory) == nil {
			return nil, linux.EBADF
		}
		n = p.nodeOf(directory)
	}
	var err error
	if name != "" || flags&linux.AT_EMPTY_PATH == 0 {
		n, err = p.fs.LookupAs(p.fileUser(), n, name, flags&linux.AT_SYMLINK_NOFOLLOW == 0)
	}
	switch {
	case err != nil:
		return nil, err
	case n.IsSymlink():
		return nil, linux.ELOOP
	case !n.IsRegular() || !p.fileUser().MayExecute(n):
		return nil, linux.EACCES
	}
	p.fs.maps.writeBack(n, vfs.WholeFile)
	f := p.fs.newOpenFile(n, linux.O_RDONLY)
	p.fs.notify(n, linux.IN_OPEN)
	retain(f)
	return &MappedFile{file: f}, nil
}

// Path returns the file's absolute path on the machine.
func (f *MappedFile) Path() string { return describePath(f.file.Node) }

// Inode returns the file's inode number.
func (f *MappedFile) Inode() uint64 { return f.file.Number }

// Size returns the number of bytes in the file.
func (f *MappedFile) Size() int64 { return f.file.Size() }

// MayWrite reports whether a shared map of the file may become writable.
func (f *MappedFile) MayWrite() bool { return f.file.mayStore() }

// HostPath returns the file of the host that has the same content, or "" if there is none. Config.ReadRootFile hears of it.
func (f *MappedFile) HostPath() string {
	if f.file.IsInLayer() {
		f.file.fs.maps.writeBack(f.file.Node, vfs.WholeFile) // a store ends the likeness
	}
	return f.file.HostPath()
}

// ReadAt implements io.ReaderAt.
func (f *MappedFile) ReadAt(b []byte, off int64) (int, error) {
	if off < 0 {
		return 0, linux.EINVAL
	}
	f.file.fs.maps.writeBack(f.file.Node, volume.Extent{Off: off, End: off + int64(len(b))})
	n, err := f.file.ReadAt(b, off)
	if err == nil && n < len(b) {
		err = io.EOF
	}
	return n, err
}

// maxSharedBytes bounds the size of a file with Pages, since mapping.clean has an entry for each page, even in a hole.
const (
	maxSharedBytes = 128 << 30
	hugeSharedFile = "mmap(file larger than 128 GiB)"
)

// admitSharedSize returns why a file may not grow to a size while it is mapped.
func (s *fileMappings) admitSharedSize(n *vfs.Node, size uint64) error {
	if size > maxSharedBytes && slices.ContainsFunc(s.mappings, func(m *mapping) bool { return m.pages != nil && m.file.Node == n }) {
		s.machine.ReportUnsupported(hugeSharedFile)
		return linux.EFBIG
	}
	return nil
}

// Share returns the pages of the file, which are created for its first map and closed after its last. It may be called once.
func (f *MappedFile) Share(create func() Pages) (Pages, error) {
	maps := &f.file.fs.maps
	if f.Size() > maxSharedBytes {
		maps.machine.ReportUnsupported(hugeSharedFile)
		return nil, linux.ENOMEM
	}
	for _, m := range maps.mappings {
		if m.pages != nil && m.file.Node == f.file.Node {
			m.users++
			f.window = m
			return m.pages, nil
		}
	}
	maps.writeBack(f.file.Node, vfs.WholeFile)
	// The window has a description of its own, or it would prolong the first mapper's flock.
	m := &mapping{file: f.file.fs.newOpenFile(f.file.Node, linux.O_PATH), pages: create(), shared: true, users: 1}
	m.fitFile()
	if err := m.load(); err != nil {
		m.pages.Close()
		return nil, err
	}
	maps.mappings = append(maps.mappings, m)
	f.window = m
	return m.pages, nil
}

// TrackStores must be called before a process can store to the result of Share.
func (f *MappedFile) TrackStores() {
	if !f.window.writable {
		f.window.writable = true
		f.window.startTracking()
	}
}

// Close drops the reference. The page cache keeps the stores to the file, unless the machine has crashed.
func (f *MappedFile) Close() {
	defer release(f.file)
	m := f.window
	if m == nil {
		return
	}
	m.users--
	if m.users > 0 {
		return
	}
	maps := &f.file.fs.maps
	if !maps.machine.Over() {
		maps.writeBackMapping(m, vfs.WholeFile)
	}
	maps.mappings = slices.DeleteFunc(maps.mappings, func(other *mapping) bool { return other == m })
	m.pages.Close()
}

// fitFile gives shared pages the size of their file.
func (m *mapping) fitFile() {
	if m.pages == nil {
		return
	}
	m.memory = m.pages.Resize(m.file.Size())
	if m.clean != nil {
		count := len(m.memory) / linux.PageSize
		kept := min(count, len(m.clean))
		m.clean = append(m.clean[:kept], make([]*page, count-kept)...)
	}
}

// MappedRange is a part of a file, by its offsets there.
type MappedRange struct {
	File *MappedFile
	volume.Extent
}

// SyncMaps performs msync on ranges of shared maps. It blocks as Syscall does, if durable is set.
func (t *Thread) SyncMaps(ranges []MappedRange, durable bool) (result int64, blocked bool) {
	sync := withKillPoint("msync", func(c *call) (int64, error) {
		var handles []*vfs.Handle
		for _, r := range ranges {
			f := r.File.file
			c.fs.maps.writeBack(f.Node, r.Extent)
			if durable && !slices.Contains(handles, &f.Handle) {
				handles = append(handles, &f.Handle)
			}
		}
		return c.syncFiles(0, syncDataOnly, handles...)
	})
	return t.beginCall(sync, uint64(linux.CallNumber("msync")), new([6]uint64))
}
