package kernel

import (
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
	position int64

	linkable  bool         // it was made by O_TMPFILE, and may get a name
	listing   []vfs.Listed // of a directory: the entries from position on; nil until getdents64 needs them
	generated string       // of a virtual file: the content when it was last read from the start
}

func (c *call) open(arg pathArgument, flags, mode uint32) (int64, error) {
	if flags&linux.O_PATH != 0 {
		flags &= linux.O_PATH | linux.O_DIRECTORY | linux.O_NOFOLLOW | linux.O_CLOEXEC
	}
	unnamed := flags&linux.O_TMPFILE == linux.O_TMPFILE
	if flags&linux.O_CREAT != 0 && flags&linux.O_DIRECTORY != 0 || unnamed && flags&linux.O_ACCMODE == linux.O_RDONLY {
		return 0, linux.EINVAL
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
	n, created, err := c.findOrCreate(start, name, flags, linux.S_IFREG|mode&0o7777&^c.umask)
	switch {
	case err != nil:
		return 0, err
	case created:
		flags &^= linux.O_TRUNC
	case flags&linux.O_DIRECTORY != 0 && !n.IsDir():
		return 0, linux.ENOTDIR
	}
	return c.openNode(n, flags)
}

// hasFreeDescriptor lets open fail before it creates a file.
func (p *Process) hasFreeDescriptor() bool {
	number := p.firstFree
	for number < len(p.descriptors) && p.descriptors[number].file != nil {
		number++
	}
	return uint64(number) < p.limits[limitOfFiles].soft
}

func (c *call) findOrCreate(start *vfs.Node, name string, flags, mode uint32) (n *vfs.Node, created bool, err error) {
	if flags&linux.O_CREAT == 0 {
		n, err = c.fs.Lookup(start, name, flags&linux.O_NOFOLLOW == 0)
		if err != nil || flags&linux.O_TMPFILE != linux.O_TMPFILE || !n.IsDir() {
			return n, false, err
		}
		n, err = n.CreateUnnamed(volume.Attributes{Mode: mode})
		return n, true, err
	}
	place, err := c.fs.Resolve(start, name, flags&(linux.O_NOFOLLOW|linux.O_EXCL) == 0)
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

func (c *call) openNode(n *vfs.Node, flags uint32) (int64, error) {
	const onlyForOpening = linux.O_CREAT | linux.O_EXCL | linux.O_NOCTTY | linux.O_TRUNC | linux.O_CLOEXEC
	status, closeOnExec := flags&^onlyForOpening, flags&linux.O_CLOEXEC != 0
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
	}
	f := c.fs.newOpenFile(n, status)
	f.linkable = flags&linux.O_TMPFILE == linux.O_TMPFILE && flags&linux.O_EXCL == 0
	c.fs.notify(n, linux.IN_OPEN)
	if flags&linux.O_TRUNC != 0 && n.IsRegular() {
		if err := c.fs.truncate(n, 0); err != nil {
			return 0, err
		}
	}
	return c.install(f, closeOnExec)
}

func (fs *fileSystem) newOpenFile(n *vfs.Node, flags uint32) *openFile {
	return &openFile{description: description{flags: flags}, Handle: n.Open(), fs: fs}
}

func createMemoryFile(c *call) (int64, error) {
	const closeOnExec, knownFlags = 1, 0x1b
	if _, err := c.string(0); err != nil || c.args[1]&^knownFlags != 0 {
		return 0, linux.EINVAL
	}
	n, err := c.fs.sharedMemory().CreateUnnamed(volume.Attributes{Mode: linux.S_IFREG | 0o777})
	if err != nil {
		return 0, err
	}
	return c.install(c.fs.newOpenFile(n, linux.O_RDWR|linux.O_LARGEFILE), c.args[1]&closeOnExec != 0)
}

func (f *openFile) canPoll() bool    { return false }
func (f *openFile) stat() linux.Stat { return f.fs.machine.current.statNode(f.Node) }

// flush drops the process's record locks: POSIX has any close of the file do so.
func (f *openFile) flush(closer *Process) {
	if f.flags&linux.O_PATH == 0 {
		f.ReleaseRecordLocks(closer.pid)
	}
}

func (f *openFile) close() {
	f.ReleaseLocks(&f.Handle)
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
	const cloneFile, cloneRange = 0x40049409, 0x4020940d
	switch request := uint32(c.args[1]); {
	case f.flags&linux.O_PATH != 0:
		return 0, linux.EBADF
	case request == cloneFile || request == cloneRange:
		return 0, linux.ENOTSUP // as on ext4
	case request != linux.FIONREAD || !f.IsRegular():
		return 0, linux.ENOTTY
	}
	c.putUint32(2, uint32(f.Size()-f.position))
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
		n.Device = standInDevice | uint64(number)
		return n
	}
}

// standInDevice marks the device number of a stand-in, whose low bits are the descriptor.
const standInDevice = 1 << 40

func isStandIn(n *vfs.Node) bool { return n.Device>>32 == standInDevice>>32 && !n.IsDir() }

// reopenDescriptor opens a stand-in, as through /dev/stderr.
func (c *call) reopenDescriptor(n *vfs.Node, flags uint32, closeOnExec bool) (int64, error) {
	switch f := c.lookUp(int32(n.Device)).(type) {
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
	connected, opens := end.nonblocking() || shared.readers > 0 && shared.writers > 0, &shared.writerOpens
	if end.mayWrite() {
		opens = &shared.readerOpens
	}
	before := *opens // the other side may have left again by the time this call resumes
	install := c.hold(end, func(c *call) (int64, error) { return c.install(end, closeOnExec) })
	return c.await(restartable, func() bool { return connected || *opens > before }, install)
}

func (e *fifoEnd) stat() linux.Stat { return e.fs.machine.current.statNode(e.node) }

func (e *fifoEnd) poll() linux.Events {
	if e.writersBefore == e.fifo.writerOpens {
		return e.pipeEnd.poll() &^ linux.POLLHUP
	}
	return e.pipeEnd.poll()
}

func (e *fifoEnd) close() {
	if e.pipeEnd.close(); e.fifo.readers+e.fifo.writers == 0 {
		delete(e.fs.fifos, e.node)
	}
}
