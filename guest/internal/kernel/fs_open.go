package kernel

import (
	"encoding/binary"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

var openCalls = handlers{
	"open":   func(c *call) (int64, error) { return c.open(inCwd(0), uint32(c.args[1]), uint32(c.args[2])) },
	"openat": func(c *call) (int64, error) { return c.open(inDir(0), uint32(c.args[2]), uint32(c.args[3])) },
	"creat": func(c *call) (int64, error) {
		return c.open(inCwd(0), linux.O_CREAT|linux.O_WRONLY|linux.O_TRUNC, uint32(c.args[1]))
	},
	"memfd_create": createMemoryFile,
	"flock":        lockFile,
}

// openFile is an open inode of any type but a FIFO.
type openFile struct {
	description
	vfs.Handle
	fs       *fileSystem
	position int64 // never negative; in a directory, the place of the entry that was returned last

	linkable  bool         // it was made by O_TMPFILE, and may get a name
	listing   []vfs.Listed // of a directory: the entries from position on; nil until getdents64 needs them
	generated string       // of a virtual file: the content when it was last read from the start
}

// open opens a path, and creates or cuts the file if flags say so. It fails before either if no descriptor is free.
func (c *call) open(arg pathArgument, flags, mode uint32) (int64, error) {
	flags, err := normalizeOpenFlags(flags)
	if err != nil {
		return 0, err
	}
	start, name, err := c.readPath(arg)
	if err != nil {
		return 0, err
	}
	if device := c.exec.Devices[name]; device != nil {
		return c.install(c.openDevice(device()), flags&linux.O_CLOEXEC != 0)
	}
	if !c.hasFreeDescriptor() {
		return 0, linux.EMFILE
	}
	n, created, err := c.findOrCreate(start, name, flags, linux.S_IFREG|mode&linux.S_IALLUGO&^c.umask)
	switch {
	case err != nil:
		return 0, err
	case created: // its mode binds only later opens
		return c.openNode(n, flags&^linux.O_TRUNC)
	case flags&linux.O_DIRECTORY != 0 && !n.IsDir():
		return 0, linux.ENOTDIR
	}
	if err := checkOpenPermission(c.fileUser(), n, flags); err != nil {
		return 0, err
	}
	return c.openNode(n, flags)
}

// normalizeOpenFlags drops the flags that Linux ignores, and refuses contradictory ones.
func normalizeOpenFlags(flags uint32) (uint32, error) {
	const known = linux.O_ACCMODE | linux.O_CREAT | linux.O_EXCL | linux.O_NOCTTY | linux.O_TRUNC | linux.O_APPEND |
		linux.O_NONBLOCK | linux.O_SYNC | linux.O_ASYNC | linux.O_DIRECT | linux.O_LARGEFILE | linux.O_NOFOLLOW |
		linux.O_NOATIME | linux.O_CLOEXEC | linux.O_TMPFILE
	// O_TMPFILE includes the bit of O_DIRECTORY, and O_SYNC that of O_DSYNC.
	unnamed := flags&linux.O_TMPFILE&^linux.O_DIRECTORY != 0
	switch {
	case flags&linux.O_PATH != 0:
		return flags & (linux.O_PATH | linux.O_DIRECTORY | linux.O_NOFOLLOW | linux.O_CLOEXEC), nil
	case flags&linux.O_CREAT != 0 && flags&linux.O_DIRECTORY != 0,
		unnamed && (flags&linux.O_DIRECTORY == 0 || flags&linux.O_ACCMODE == linux.O_RDONLY):
		return 0, linux.EINVAL
	case flags&linux.O_SYNC != 0:
		flags |= linux.O_DSYNC
	}
	return flags & known, nil
}

// checkOpenPermission returns why a user may not open an existing file.
func checkOpenPermission(user *vfs.User, n *vfs.Node, flags uint32) error {
	if user == nil || flags&linux.O_PATH != 0 {
		return nil
	}
	var access uint32
	if flags&linux.O_ACCMODE != linux.O_WRONLY {
		access |= linux.R_OK
	}
	if flags&(linux.O_ACCMODE|linux.O_TRUNC) != 0 {
		access |= linux.W_OK
	}
	switch {
	case n.IsDir() && access&linux.W_OK != 0:
		return linux.EISDIR
	case !user.May(n, access):
		return linux.EACCES
	case flags&linux.O_NOATIME != 0 && !user.Owns(n):
		return linux.EPERM
	}
	return nil
}

// hasFreeDescriptor lets open fail before it creates a file.
func (p *Process) hasFreeDescriptor() bool {
	number := p.firstFree
	for number < len(p.descriptors) && p.descriptors[number].file != nil {
		number++
	}
	return uint64(number) < p.limits[limitOfFiles].soft
}

// findOrCreate returns the file that open is to open. O_EXCL does not follow a final link; plain O_CREAT creates its target.
func (c *call) findOrCreate(start *vfs.Node, name string, flags, mode uint32) (n *vfs.Node, created bool, err error) {
	if flags&linux.O_CREAT == 0 {
		n, err = c.fs.LookupAs(c.fileUser(), start, name, flags&linux.O_NOFOLLOW == 0)
		if err != nil || flags&linux.O_TMPFILE != linux.O_TMPFILE || !n.IsDir() {
			return n, false, err
		}
		if !c.fileUser().May(n, linux.W_OK|linux.X_OK) {
			return nil, false, linux.EACCES
		}
		n, err = n.CreateUnnamed(c.withOwner(n, volume.Attributes{Mode: mode}))
		return n, true, err
	}
	place, err := c.fs.ResolveAs(c.fileUser(), start, name, flags&(linux.O_NOFOLLOW|linux.O_EXCL) == 0)
	switch {
	case err != nil:
		return nil, false, err
	case place.Slash:
		return nil, false, linux.EISDIR
	case place.Node == nil:
		n, err = c.create(place, volume.Attributes{Mode: mode})
		return n, true, err
	case flags&linux.O_EXCL != 0:
		return nil, false, linux.EEXIST
	case place.Node.IsDir():
		return nil, false, linux.EISDIR
	}
	return place.Node, false, nil
}

// openNode returns a descriptor for a file whose permissions have been checked. It may block for a FIFO.
func (c *call) openNode(n *vfs.Node, flags uint32) (int64, error) {
	const onlyForOpening = linux.O_CREAT | linux.O_EXCL | linux.O_NOCTTY | linux.O_TRUNC | linux.O_CLOEXEC
	status := flags &^ onlyForOpening
	closeOnExec := flags&linux.O_CLOEXEC != 0
	if flags&linux.O_PATH != 0 {
		return c.install(c.fs.newOpenFile(n, status), closeOnExec)
	}
	status |= linux.O_LARGEFILE
	changes := flags&(linux.O_ACCMODE|linux.O_TRUNC) != 0
	switch kind := n.Type(); {
	case isStandIn(n):
		return c.reopenDescriptor(n, status, closeOnExec)
	case kind == linux.S_IFLNK:
		return 0, linux.ELOOP
	case kind == linux.S_IFIFO:
		return c.openFIFO(n, status, closeOnExec)
	case kind == linux.S_IFSOCK, kind == linux.S_IFBLK, kind == linux.S_IFCHR && !isKnownDevice(n.Device):
		return 0, linux.ENXIO
	case kind == linux.S_IFDIR && changes:
		return 0, linux.EISDIR
	case n.Mount.Kind == vfs.Virtual && changes:
		return 0, linux.EROFS // as in a container
	case flags&linux.O_DIRECT != 0 && (kind != linux.S_IFREG || n.Mount.Kind == vfs.Virtual):
		return 0, linux.EINVAL
	}
	f := c.fs.newOpenFile(n, status)
	f.linkable = flags&linux.O_TMPFILE == linux.O_TMPFILE && flags&linux.O_EXCL == 0
	c.fs.notify(n, linux.IN_OPEN)
	if flags&linux.O_TRUNC != 0 && n.IsRegular() {
		if err := c.truncateFile(n, 0); err != nil {
			return 0, err
		}
	}
	return c.install(f, closeOnExec)
}

func (fs *fileSystem) newOpenFile(n *vfs.Node, flags uint32) *openFile {
	return &openFile{description: description{flags: flags}, Handle: n.Open(), fs: fs}
}

// createMemoryFile makes a file without a name in /dev/shm, whose limit it shares.
func createMemoryFile(c *call) (int64, error) {
	const (
		execFlags    = linux.MFD_NOEXEC_SEAL | linux.MFD_EXEC
		knownFlags   = linux.MFD_CLOEXEC | linux.MFD_ALLOW_SEALING | execFlags
		maxNameBytes = linux.NAME_MAX - len("memfd:")
	)
	name, err := c.string(0)
	flags := uint32(c.args[1])
	switch {
	case flags&linux.MFD_HUGETLB != 0:
		return c.unsupported("MFD_HUGETLB", linux.EINVAL)
	case err != nil || len(name) > maxNameBytes || flags&^knownFlags != 0 || flags&execFlags == execFlags:
		return 0, linux.EINVAL
	}
	a := volume.Attributes{Mode: linux.S_IFREG | 0o777}
	if flags&linux.MFD_NOEXEC_SEAL != 0 {
		a.Mode &^= 0o111
	}
	dir := c.fs.sharedMemory()
	n, err := dir.CreateUnnamed(c.withOwner(dir, a))
	if err != nil {
		return 0, err
	}
	n.Sealable = flags&(linux.MFD_ALLOW_SEALING|linux.MFD_NOEXEC_SEAL) != 0
	return c.install(c.fs.newOpenFile(n, linux.O_RDWR|linux.O_LARGEFILE), flags&linux.MFD_CLOEXEC != 0)
}

func (f *openFile) canPoll() bool    { return false }
func (f *openFile) stat() linux.Stat { return f.fs.statNode(f.Node) }

// flush drops the process's record locks: POSIX has any close of the file do so.
func (f *openFile) flush(closer *Process) {
	if f.flags&linux.O_PATH == 0 {
		f.ReleaseRecordLocks(closer.pid)
	}
}

func (f *openFile) close() {
	f.ReleaseLocks(&f.Handle)
	if f.flags&linux.O_PATH == 0 && f.FlushesOnClose() && !f.fs.machine.Over() {
		f.fs.maps.writeBack(f.Node, vfs.WholeFile)
		f.FlushOnClose()
	}
	switch {
	case f.flags&linux.O_PATH != 0:
	case f.mayWrite():
		f.fs.notify(f.Node, linux.IN_CLOSE_WRITE)
	default:
		f.fs.notify(f.Node, linux.IN_CLOSE_NOWRITE)
	}
	f.fs.notifyIfDeleted(f.Node)
}

func (f *openFile) ioctl(c *call) (int64, error) {
	request, address := uint32(c.args[1]), c.args[2]
	switch {
	case f.flags&linux.O_PATH != 0:
		return 0, linux.EBADF
	case request == linux.FICLONE || request == linux.FICLONERANGE:
		return 0, linux.ENOTSUP // as on ext4
	case request != linux.FIONREAD || !f.IsRegular():
		return 0, linux.ENOTTY
	}
	binary.LittleEndian.PutUint32(c.bytesAt(address, 4), uint32(f.Size()-f.position))
	return 0, nil
}

// openFile returns the file of the descriptor in argument i, or otherwise if it is a pipe, a socket or the like.
func (c *call) openFile(i int, otherwise linux.Errno) (*openFile, error) {
	f, err := c.file(i)
	if err != nil || f.state().flags&linux.O_PATH != 0 {
		return nil, linux.EBADF
	}
	if f, ok := f.(*openFile); ok {
		return f, nil
	}
	return nil, otherwise
}

// nodeOf returns the inode of an open descriptor. For a pipe, a socket or the like it is a stand-in.
func (p *Process) nodeOf(number int32) *vfs.Node {
	switch f := p.lookUp(number).(type) {
	case *openFile:
		return f.Node
	case *fifoEnd:
		return f.node
	default:
		mount := p.fs.sharedMemory().Mount
		n := mount.NewStandIn(f.stat().Mode)
		n.Device = standInDevice | uint64(p.pid)<<standInPIDShift | uint64(number)
		n.UID, n.GID = p.fileOwner()
		return n
	}
}

// The device number of a stand-in has a mark, the process and, in its low bits, the descriptor. Real ones have 32 bits.
const (
	standInDevice   = 1 << 63
	standInPIDShift = 32
)

func isStandIn(n *vfs.Node) bool { return n.Device&standInDevice != 0 && !n.IsDir() }

// findStandInFile returns the file that the descriptor of a stand-in has now, or nil.
func (fs *fileSystem) findStandInFile(n *vfs.Node) file {
	pid, number := int(n.Device&^standInDevice>>standInPIDShift), int32(n.Device)
	for _, p := range fs.machine.processes {
		if p.pid == pid {
			return p.lookUp(number)
		}
	}
	return nil
}

// reopenDescriptor opens a stand-in, as through /dev/stderr.
func (c *call) reopenDescriptor(n *vfs.Node, flags uint32, closeOnExec bool) (int64, error) {
	switch f := c.fs.findStandInFile(n).(type) {
	case *pipeEnd:
		return c.install(f.pipe.open(flags), closeOnExec)
	case *inputStream:
		return c.install(newInputStream(f.input), closeOnExec)
	case *outputStream:
		return c.install(newOutputStream(f.to), closeOnExec)
	}
	return 0, linux.ENXIO
}

// fifo is the pipe of a FIFO that is open.
type fifo struct {
	*pipe
	readerOpens, writerOpens int // so far
}

// fifoEnd is an open FIFO.
type fifoEnd struct {
	*pipeEnd
	fifo *fifo
	node *vfs.Node
	fs   *fileSystem
	// writersBefore is fifo.writerOpens when this end was opened without a writer, or else -1. No hangup is reported until one has come.
	writersBefore int
}

// openFIFO blocks until the other side is open too, as fifo(7) says. The end counts while it waits, or two opens would never meet.
func (c *call) openFIFO(n *vfs.Node, flags uint32, closeOnExec bool) (int64, error) {
	shared := c.fs.fifos[n]
	if shared == nil {
		shared = &fifo{pipe: c.newPipe()}
	}
	if flags&linux.O_ACCMODE == linux.O_WRONLY && flags&linux.O_NONBLOCK != 0 && shared.readers == 0 {
		return 0, linux.ENXIO
	}
	c.fs.fifos[n] = shared
	end := &fifoEnd{pipeEnd: shared.open(flags), fifo: shared, node: n, fs: c.fs, writersBefore: -1}
	if end.mayRead() {
		shared.readerOpens++
	}
	if end.mayWrite() {
		shared.writerOpens++
	}
	if shared.writers == 0 {
		end.writersBefore = shared.writerOpens
	}
	connected := end.nonblocking() || shared.readers > 0 && shared.writers > 0
	opens := &shared.writerOpens
	if end.mayWrite() {
		opens = &shared.readerOpens
	}
	before := *opens // the other side may have left again by the time this call resumes
	install := c.hold(end, func(c *call) (int64, error) { return c.install(end, closeOnExec) })
	return c.await(restartable, func() bool { return connected || *opens > before }, install)
}

func (e *fifoEnd) stat() linux.Stat { return e.fs.statNode(e.node) }

func (e *fifoEnd) poll() linux.Events {
	if e.writersBefore == e.fifo.writerOpens {
		return e.pipeEnd.poll() &^ linux.POLLHUP
	}
	return e.pipeEnd.poll()
}

func (e *fifoEnd) close() {
	e.pipeEnd.close()
	if e.fifo.readers+e.fifo.writers == 0 {
		delete(e.fs.fifos, e.node)
	}
}
