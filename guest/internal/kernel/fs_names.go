package kernel

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

var nameCalls = handlers{
	"mkdir":      func(c *call) (int64, error) { return 0, c.makeDirectory(inCwd(0)) },
	"mkdirat":    func(c *call) (int64, error) { return 0, c.makeDirectory(inDir(0)) },
	"mknod":      func(c *call) (int64, error) { return 0, c.makeNode(inCwd(0)) },
	"mknodat":    func(c *call) (int64, error) { return 0, c.makeNode(inDir(0)) },
	"symlink":    func(c *call) (int64, error) { return 0, c.makeSymlink(inCwd(1)) },
	"symlinkat":  func(c *call) (int64, error) { return 0, c.makeSymlink(inDir(1)) },
	"link":       func(c *call) (int64, error) { return 0, c.link(inCwd(0), inCwd(1), 0) },
	"linkat":     func(c *call) (int64, error) { return 0, c.link(inDir(0), inDir(2), c.int32(4)) },
	"unlink":     func(c *call) (int64, error) { return 0, c.remove(inCwd(0), 0) },
	"rmdir":      func(c *call) (int64, error) { return 0, c.remove(inCwd(0), linux.AT_REMOVEDIR) },
	"unlinkat":   func(c *call) (int64, error) { return 0, c.remove(inDir(0), c.int32(2)) },
	"rename":     func(c *call) (int64, error) { return 0, c.rename(inCwd(0), inCwd(1), 0) },
	"renameat":   func(c *call) (int64, error) { return 0, c.rename(inDir(0), inDir(2), 0) },
	"renameat2":  func(c *call) (int64, error) { return 0, c.rename(inDir(0), inDir(2), c.int32(4)) },
	"readlink":   func(c *call) (int64, error) { return c.readLink(inCwd(0), 0) },
	"readlinkat": func(c *call) (int64, error) { return c.readLink(inDir(0), linux.AT_EMPTY_PATH) },
	"getdents":   func(c *call) (int64, error) { return c.readDirectory(linux.Dirent.Encode) },
	"getdents64": func(c *call) (int64, error) { return c.readDirectory(linux.Dirent.Encode64) },
	"getcwd":     getWorkingDirectory,
	"chdir":      onPath(0, changeDirectory),
	"fchdir":     changeDirectoryToDescriptor,
	"umask":      setUmask,
}

func (c *call) createAt(arg pathArgument, a volume.Attributes) error {
	place, err := c.resolve(arg)
	if err == nil {
		_, err = c.create(place, a)
	}
	return err
}

func (c *call) makeDirectory(arg pathArgument) error {
	mode := uint32(c.args[arg.path+1])
	return c.createAt(arg, volume.Attributes{Mode: linux.S_IFDIR | mode&(linux.S_ISVTX|0o777)&^c.umask})
}

func (c *call) makeNode(arg pathArgument) error {
	mode, device := uint16(c.args[arg.path+1]), uint32(c.args[arg.path+2])
	a := volume.Attributes{Mode: uint32(mode) &^ c.umask}
	switch a.Mode & linux.S_IFMT {
	case 0:
		a.Mode |= linux.S_IFREG
	case linux.S_IFCHR, linux.S_IFBLK:
		a.Device = uint64(device)
	case linux.S_IFREG, linux.S_IFIFO, linux.S_IFSOCK:
	case linux.S_IFDIR:
		return linux.EPERM
	default:
		return linux.EINVAL
	}
	return c.createAt(arg, a)
}

func (c *call) makeSymlink(arg pathArgument) error {
	target, err := c.string(0)
	if err != nil || target == "" {
		return cmp.Or(err, error(linux.ENOENT))
	}
	return c.createAt(arg, volume.Attributes{Mode: symlinkMode, Target: target})
}

// link gives a file another name. A file without any name can get one only once, and only if O_TMPFILE made it.
func (c *call) link(from, to pathArgument, flags int32) error {
	if flags&^(linux.AT_SYMLINK_FOLLOW|linux.AT_EMPTY_PATH) != 0 {
		return linux.EINVAL
	}
	if flags&linux.AT_SYMLINK_FOLLOW == 0 {
		flags |= linux.AT_SYMLINK_NOFOLLOW
	}
	n, err := c.findNode(from, flags)
	if err != nil {
		return err
	}
	place, err := c.resolve(to)
	if err != nil {
		return err
	}
	if n.IsRemoved() && place.Node == nil {
		f := c.findOpenFile(func(f *openFile) bool { return f.Node == n && f.linkable })
		if f == nil {
			return linux.ENOENT
		}
		defer func() { f.linkable = n.IsRemoved() }()
	}
	if err := place.Link(n); err != nil {
		return err
	}
	c.fs.notifySelf(n, linux.IN_ATTRIB)
	c.fs.notifyEntry(place, n, linux.IN_CREATE, 0)
	return nil
}

// findOpenFile returns the first open file of any process that matches, or nil.
func (m *Machine) findOpenFile(matches func(*openFile) bool) *openFile {
	for f := range m.allDescriptors {
		if f, ok := f.(*openFile); ok && matches(f) {
			return f
		}
	}
	return nil
}

func (c *call) remove(arg pathArgument, flags int32) error {
	if flags&^linux.AT_REMOVEDIR != 0 {
		return linux.EINVAL
	}
	place, err := c.resolve(arg)
	switch {
	case err != nil:
	case flags != 0:
		err = place.Rmdir()
	default:
		err = place.Unlink()
	}
	if err == nil {
		c.fs.notifyUnlinked(place.Node)
		c.fs.notifyEntry(place, place.Node, linux.IN_DELETE, 0)
	}
	return err
}

// rename moves or exchanges files. It reports the event last, so that a fault that is aimed at it finds the rename complete.
func (c *call) rename(source, target pathArgument, flags int32) error {
	modes := [...]vfs.RenameMode{0: vfs.Replace, linux.RENAME_NOREPLACE: vfs.NoReplace, linux.RENAME_EXCHANGE: vfs.Exchange}
	if flags&^linux.RENAME_NOREPLACE == linux.RENAME_WHITEOUT {
		c.ReportUnsupported("renameat2(RENAME_WHITEOUT)")
	}
	if uint32(flags) >= uint32(len(modes)) {
		return linux.EINVAL
	}
	from, fromErr := c.resolve(source)
	to, toErr := c.resolve(target)
	if err := cmp.Or(fromErr, toErr); err != nil {
		return err
	}
	if vfs.FlushesSource(from, to, modes[flags]) {
		c.fs.maps.writeBack(from.Node, vfs.WholeFile)
	}
	err := vfs.Rename(from, to, modes[flags])
	if err != nil || from.Node == to.Node {
		return err
	}
	c.fs.notifyMove(from, to)
	if flags == linux.RENAME_EXCHANGE {
		c.fs.notifyMove(to, from)
	} else if to.Node != nil {
		c.fs.notifyUnlinked(to.Node)
	}
	c.reportFileEvent("rename", from.Node)
	return nil
}

func (c *call) readLink(arg pathArgument, flags int32) (int64, error) {
	pathAddress, address, size := c.args[arg.path], c.args[arg.path+1], c.int32(arg.path+2)
	if size <= 0 {
		return 0, linux.EINVAL
	}
	n, err := c.findNode(arg, flags|linux.AT_SYMLINK_NOFOLLOW)
	switch {
	case err != nil:
		return 0, err
	case n.IsSymlink():
		return int64(copy(c.bytesAt(address, uint64(min(int(size), len(n.Target)))), n.Target)), nil
	case c.bytesAt(pathAddress, 1)[0] == 0: // an empty path can name only a link
		return 0, linux.ENOENT
	}
	return 0, linux.EINVAL
}

// readDirectory returns the next entries that fit. It works on the listing of its first call since a seek, so an entry that exists
// throughout is returned exactly once. Entries that were added meanwhile are left out, as POSIX allows, and so are removed ones.
func (c *call) readDirectory(encode func(linux.Dirent, []byte)) (int64, error) {
	address, size := c.args[1], uint32(c.args[2])
	f, err := c.openFile(0, linux.ENOTDIR)
	switch {
	case err != nil:
		return 0, err
	case !f.IsDir():
		return 0, linux.ENOTDIR
	case f.IsRemoved():
		return 0, linux.ENOENT
	case f.listing == nil:
		orderSeed := c.fs.Root.Device
		f.listing = slices.DeleteFunc(f.List(orderSeed), func(e vfs.Listed) bool { return e.Place <= f.position })
	}
	used := f.takeEntries(c.bytesAt(address, uint64(size)), encode)
	if used == 0 && len(f.listing) > 0 {
		return 0, linux.EINVAL
	}
	f.NoteAccess()
	c.fs.notify(f.Node, linux.IN_ACCESS)
	c.chargeCopy(used)
	return int64(used), nil
}

// takeEntries moves entries from the listing to b, and returns their size.
func (f *openFile) takeEntries(b []byte, encode func(linux.Dirent, []byte)) (used int) {
	for ; len(f.listing) > 0; f.listing = f.listing[1:] {
		e := f.listing[0]
		if !f.StillHas(e.Entry) {
			continue
		}
		dirent := linux.Dirent{Inode: e.Node.Number, Next: e.Place, Mode: e.Node.Mode, Name: e.Name}
		if dirent.Size() > len(b)-used {
			break
		}
		encode(dirent, b[used:])
		used += dirent.Size()
		f.position = e.Place
	}
	return used
}

func getWorkingDirectory(c *call) (int64, error) {
	address, size := c.args[0], c.args[1]
	path := "/" + c.cwd.Path() + "\x00"
	switch {
	case c.cwd.IsRemoved():
		return 0, linux.ENOENT
	case len(path) > maxPathBytes:
		return 0, linux.ENAMETOOLONG
	case uint64(len(path)) > size:
		return 0, linux.ERANGE
	}
	return int64(copy(c.bytesAt(address, uint64(len(path))), path)), nil
}

func changeDirectory(c *call, n *vfs.Node) (int64, error) {
	if !n.IsDir() {
		return 0, linux.ENOTDIR
	}
	if !c.fileUser().May(n, linux.X_OK) {
		return 0, linux.EACCES
	}
	c.cwd = n
	return 0, nil
}

func changeDirectoryToDescriptor(c *call) (int64, error) {
	n, err := c.descriptorNode(0)
	if err != nil {
		return 0, err
	}
	return changeDirectory(c, n)
}

func setUmask(c *call) (int64, error) {
	mask := uint32(c.args[0])
	old := c.umask
	c.umask = mask & 0o777
	return int64(old), nil
}
