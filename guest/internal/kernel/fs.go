package kernel

import (
	"maps"
	"path"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// fileSystem is the file tree of a machine, with the state of files that all its processes share.
type fileSystem struct {
	*vfs.FS
	machine *Machine
	shm     *vfs.Node // /dev/shm; nil until it is needed
	bootID  string    // empty until it is read

	syncs    []*pendingSync // exactly those that are not done, oldest first
	lastSync uint64         // the key of the latest sync's timer

	maps       fileMappings
	fifos      map[*vfs.Node]*fifo // exactly those with an open end
	watchers   []*inotify          // the open ones, oldest first
	lastCookie uint32              // pairs the two inotify events of a rename
}

// newFileSystem mounts the disk, and adds the files that every machine has.
func newFileSystem(m *Machine) *fileSystem {
	fs := &fileSystem{machine: m, maps: fileMappings{machine: m}, fifos: map[*vfs.Node]*fifo{}}
	config := vfs.Config{
		Now: fs.now, ProvidedAt: m.epoch() - int64(24*time.Hour),
		Lower: m.config.Root, ReadLower: m.config.ReadRootFile,
		CallSite: fs.callSite, LyingSync: m.config.LyingSync,
	}
	if m.config.POSIX {
		config.Rules = vfs.POSIX
	}
	fs.FS = vfs.New(m.Disk(), config)
	if fs.Root.Device == 0 {
		// The root is no device, so the field is free to keep the seed of the order of directories over reboots.
		fs.Root.Device = m.Rand().Uint64() | 1
	}
	// Each step replaces the files of the earlier ones, but never one that the program changed before this boot.
	fs.provideSystemFiles()
	fs.ProvideFiles(m.config.Files)
	fs.mountDevices()
	fs.mountProc()
	fs.mountSys()
	return fs
}

func (fs *fileSystem) now() int64 {
	if len(fs.machine.processes) > 0 {
		return fs.machine.Realtime()
	}
	return fs.machine.unixTime(fs.machine.Now())
}

func (fs *fileSystem) callSite() string {
	if p := fs.machine.current; p != nil && p.exec.CallSite != nil {
		return p.exec.CallSite()
	}
	return ""
}

// provideProgramFiles takes the working directory from PWD, and provides it and the executable if they do not exist. The
// process gets its user here, since the directory becomes that user's.
func (p *Process) provideProgramFiles() {
	p.cwd = p.fs.Root
	for _, variable := range p.exec.Env {
		dir, ok := strings.CutPrefix(variable, "PWD=")
		if !ok {
			continue
		}
		n := p.fs.ensure(dir, directoryMode)
		if n != nil && n.IsDir() {
			p.cwd = n
		}
	}
	p.becomeUser()
	if p.exec.Tasks != nil {
		return
	}
	p.executable = "/usr/local/bin/program"
	if len(p.exec.Args) > 0 {
		p.executable = path.Join("/usr/local/bin", path.Base(p.exec.Args[0]))
	}
	p.fs.ensure(p.executable, linux.S_IFREG|0o755)
}

// ensure returns the file at a path, after providing an empty one if there is none. It is nil if that is impossible.
func (fs *fileSystem) ensure(name string, mode uint32) *vfs.Node {
	if n, err := fs.Lookup(fs.Root, name, vfs.Follow); err == nil {
		return n
	}
	return fs.Provide(path.Clean("/"+name), mode, "")
}

// createSocketFile creates the file of a Unix socket, and returns its inode number. EEXIST if the name is taken.
func (p *Process) createSocketFile(name string) (uint64, error) {
	place, err := p.fs.ResolveAs(p.fileUser(), p.cwd, name, vfs.NoFollow)
	if err != nil {
		return 0, err
	}
	n, err := p.create(place, volume.Attributes{Mode: linux.S_IFSOCK | 0o777&^p.umask})
	if err != nil {
		return 0, err
	}
	return socketFileID(n), nil
}

// findSocketFile returns the inode number of the file at a path, following symbolic links. To connect is to write.
func (p *Process) findSocketFile(name string) (uint64, error) {
	n, err := p.fs.LookupAs(p.fileUser(), p.cwd, name, vfs.Follow)
	switch {
	case err != nil:
		return 0, err
	case !p.fileUser().May(n, linux.W_OK):
		return 0, linux.EACCES
	}
	return socketFileID(n), nil
}

// socketFileID is the inode number, made unique over all mounts.
func socketFileID(n *vfs.Node) uint64 {
	const inodeBits = 50
	return n.Number | n.Mount.Device<<inodeBits
}

func (p *Process) create(place vfs.Place, a volume.Attributes) (*vfs.Node, error) {
	n, err := place.Create(p.withOwner(place.Dir, a))
	if err == nil {
		p.fs.notifyEntry(place, n, linux.IN_CREATE, 0)
		p.reportFileEvent("create", n)
	}
	return n, err
}

// withOwner completes the attributes of a file that the process creates in a directory.
func (p *Process) withOwner(dir *vfs.Node, a volume.Attributes) volume.Attributes {
	a.UID, a.GID = p.fileOwner()
	if dir.Mode&linux.S_ISGID != 0 && !p.fileUser().IsInGroup(dir.GID) {
		a.Mode &^= linux.S_ISGID // the file inherits a group whose rights its creator cannot lend
	}
	return a
}

// pathArgument says where a call has a path, and the descriptor of the directory at which a relative one starts.
type pathArgument struct{ dir, path int }

const noArgument = -1

// inCwd is the path in argument i of a call without a directory, and inDir the one that follows the directory in argument i.
func inCwd(i int) pathArgument { return pathArgument{dir: noArgument, path: i} }
func inDir(i int) pathArgument { return pathArgument{dir: i, path: i + 1} }

// readPath returns a path, and the file at which it starts.
func (c *call) readPath(arg pathArgument) (start *vfs.Node, name string, err error) {
	name, err = c.string(arg.path)
	if err != nil {
		return nil, "", err
	}
	if arg.dir == noArgument || c.int32(arg.dir) == linux.AT_FDCWD || strings.HasPrefix(name, "/") {
		return c.cwd, name, nil
	}
	start, err = c.descriptorNode(arg.dir)
	return start, name, err
}

// descriptorNode returns the inode of the descriptor in argument i.
func (c *call) descriptorNode(i int) (*vfs.Node, error) {
	if _, err := c.file(i); err != nil {
		return nil, err
	}
	return c.nodeOf(c.int32(i)), nil
}

// resolve returns the place to which a path leads, without following a symbolic link there.
func (c *call) resolve(arg pathArgument) (vfs.Place, error) {
	start, name, err := c.readPath(arg)
	if err != nil {
		return vfs.Place{}, err
	}
	return c.fs.ResolveAs(c.fileUser(), start, name, vfs.NoFollow)
}

// findNode returns the file at a path. Of flags, it obeys AT_SYMLINK_NOFOLLOW and AT_EMPTY_PATH.
func (c *call) findNode(arg pathArgument, flags int32) (*vfs.Node, error) {
	return c.findNodeAs(c.fileUser(), arg, flags)
}

func (c *call) findNodeAs(user *vfs.User, arg pathArgument, flags int32) (*vfs.Node, error) {
	start, name, err := c.readPath(arg)
	if err != nil || name == "" && flags&linux.AT_EMPTY_PATH != 0 {
		return start, err
	}
	return c.fs.LookupAs(user, start, name, flags&linux.AT_SYMLINK_NOFOLLOW == 0)
}

// nodeHandler is a system call whose first arguments name a file. The following functions make handlers of it.
type nodeHandler func(c *call, n *vfs.Node) (int64, error)

func onPath(flags int32, h nodeHandler) handler {
	return func(c *call) (int64, error) { return c.runOnPath(inCwd(0), flags, h) }
}

// onPathAt takes a directory and a path, and flags from an argument, of which those in valid may be set.
func onPathAt(flagsArg int, valid int32, h nodeHandler) handler {
	return func(c *call) (int64, error) {
		flags := c.int32(flagsArg)
		if flags&^valid != 0 {
			return 0, linux.EINVAL
		}
		return c.runOnPath(inDir(0), flags, h)
	}
}

func (c *call) runOnPath(arg pathArgument, flags int32, h nodeHandler) (int64, error) {
	n, err := c.findNode(arg, flags)
	if err != nil {
		return 0, err
	}
	return h(c, n)
}

func onDescriptor(h nodeHandler) handler {
	return func(c *call) (int64, error) {
		number := c.int32(0)
		f, err := c.file(0)
		if err != nil || f.state().flags&linux.O_PATH != 0 {
			return 0, linux.EBADF
		}
		return h(c, c.nodeOf(number))
	}
}

var fileCalls = joinHandlers(
	openCalls, contentCalls, copyCalls, nameCalls, attributeCalls, extendedAttributeCalls,
	syncCalls, mapCalls, inotifyCalls, userCalls,
)

func joinHandlers(tables ...handlers) handlers {
	all := handlers{}
	for _, table := range tables {
		maps.Copy(all, table)
	}
	return all
}
