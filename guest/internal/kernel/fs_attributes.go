package kernel

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

const (
	noFollow    = linux.AT_SYMLINK_NOFOLLOW
	lookupFlags = linux.AT_SYMLINK_NOFOLLOW | linux.AT_EMPTY_PATH
	statFlags   = lookupFlags | linux.AT_NO_AUTOMOUNT | linux.AT_STATX_SYNC_TYPE
)

// The number that a handler takes is that of its first argument after the file.
var attributeCalls = handlers{
	"stat":       onPath(0, storeStat(1)),
	"lstat":      onPath(noFollow, storeStat(1)),
	"newfstatat": onPathAt(3, statFlags, storeStat(2)),
	"statx":      storeStatx,
	"statfs":     onPath(0, storeStatfs),
	"fstatfs":    storeStatfsOfDescriptor,
	"access":     func(c *call) (int64, error) { return 0, c.checkAccess(inCwd(0), 0) },
	"faccessat":  func(c *call) (int64, error) { return 0, c.checkAccess(inDir(0), 0) },
	"faccessat2": func(c *call) (int64, error) { return 0, c.checkAccess(inDir(0), c.int32(3)) },
	"chmod":      onPath(0, changeMode(1)),
	"fchmod":     onDescriptor(changeMode(1)),
	"fchmodat":   func(c *call) (int64, error) { return c.runOnPath(inDir(0), 0, changeMode(2)) },
	"fchmodat2":  onPathAt(3, lookupFlags, changeMode(2)),
	"chown":      onPath(0, changeOwner(1)),
	"lchown":     onPath(noFollow, changeOwner(1)),
	"fchown":     onDescriptor(changeOwner(1)),
	"fchownat":   onPathAt(4, lookupFlags, changeOwner(2)),
	"utime":      onPath(0, changeTimes(1, time.Second)),
	"utimes":     onPath(0, changeTimes(1, time.Microsecond)),
	"futimesat":  func(c *call) (int64, error) { return c.changeTimesAt(0, time.Microsecond) },
	"utimensat":  func(c *call) (int64, error) { return c.changeTimesAt(c.int32(3), time.Nanosecond) },
}

// sectorBytes is the unit of st_blocks, and the alignment that O_DIRECT requires.
const sectorBytes = 512

// statNode returns the attributes of a file. Its blocks are the pages that hold any of its extents.
func (fs *fileSystem) statNode(n *vfs.Node) linux.Stat {
	if isStandIn(n) {
		switch f := fs.findStandInFile(n).(type) {
		case nil, *openFile, *fifoEnd: // the descriptor was closed since
		default:
			return f.stat()
		}
	}
	s := linux.Stat{
		Dev: n.Mount.Device, Ino: n.Number, Nlink: uint64(n.Links()), Mode: n.Mode, UID: n.UID, GID: n.GID,
		Atime: n.Accessed, Mtime: n.Modified, Ctime: n.Changed,
	}
	switch n.Type() {
	case linux.S_IFDIR:
		s.Size = linux.PageSize
		s.Blocks = linux.PageSize / sectorBytes
	case linux.S_IFLNK:
		s.Size = int64(len(n.Target))
	case linux.S_IFCHR, linux.S_IFBLK:
		s.Rdev = n.Device
	case linux.S_IFREG:
		s.Size = n.Size()
		var counted int64 // up to this offset
		for _, e := range n.Extents() {
			s.Blocks += (roundUp(e.End) - max(roundDown(e.Off), counted)) / sectorBytes
			counted = roundUp(e.End)
		}
	}
	return s
}

func storeStat(statArg int) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		address := c.args[statArg]
		stat := c.fs.statNode(n)
		stat.Encode(c.bytesAt(address, linux.StatSize))
		return 0, nil
	}
}

// storeStatx returns the same fields for every mask, as Linux may.
func storeStatx(c *call) (int64, error) {
	flags, mask, address := c.int32(2), uint32(c.args[3]), c.args[4]
	if flags&^statFlags != 0 || flags&linux.AT_STATX_SYNC_TYPE == linux.AT_STATX_SYNC_TYPE || mask&linux.STATX__RESERVED != 0 {
		return 0, linux.EINVAL
	}
	n, err := c.findNode(inDir(0), flags)
	if err != nil {
		return 0, err
	}
	stat := c.fs.statNode(n)
	stat.EncodeStatx(c.bytesAt(address, linux.StatxSize), n.Born)
	return 0, nil
}

// storeStatfs describes the mount of a file. A disk without a capacity claims a plausible one, and inodes never run out.
func storeStatfs(c *call, n *vfs.Node) (int64, error) {
	const (
		unlimitedDiskBytes = 256 << 30
		inodes             = 1 << 24
	)
	address := c.args[1]
	s := linux.Statfs{Type: linux.PROC_SUPER_MAGIC, ID: n.Mount.Device}
	used, capacity := n.Mount.Space()
	switch {
	case isStandIn(n):
		s.Type = linux.PIPEFS_MAGIC
	case n.Mount.Kind == vfs.Memory:
		s.Type = linux.TMPFS_MAGIC
		capacity = int64(c.memory.Limit())
	case n.Mount.Kind == vfs.Disk:
		s.Type = linux.EXT4_SUPER_MAGIC
		capacity = cmp.Or(capacity, unlimitedDiskBytes)
	}
	if capacity > 0 {
		s.Blocks = uint64(roundUp(capacity) / linux.PageSize)
		s.FreeBlocks = uint64(max(capacity-used, 0) / linux.PageSize)
		s.Files = inodes
		s.FreeFiles = inodes - inodes/16
	}
	s.Encode(c.bytesAt(address, linux.StatfsSize))
	return 0, nil
}

func storeStatfsOfDescriptor(c *call) (int64, error) {
	n, err := c.descriptorNode(0)
	if err != nil {
		return 0, err
	}
	return storeStatfs(c, n)
}

// checkAccess answers for the real user, also on the way to the file, unless flags has AT_EACCESS.
func (c *call) checkAccess(arg pathArgument, flags int32) error {
	access := uint32(c.args[arg.path+1])
	if access&^(linux.R_OK|linux.W_OK|linux.X_OK) != 0 || flags&^(lookupFlags|linux.AT_EACCESS) != 0 {
		return linux.EINVAL
	}
	user := c.fileUser()
	if flags&linux.AT_EACCESS == 0 {
		user = c.credentials.realUser()
	}
	n, err := c.findNodeAs(user, arg, flags)
	switch {
	case err != nil:
		return err
	case !user.May(n, access), access&linux.X_OK != 0 && !user.MayExecute(n):
		return linux.EACCES
	}
	return nil
}

func (c *call) changeAttributes(n *vfs.Node, change func(*volume.Attributes)) (int64, error) {
	err := n.ChangeAttributes(change)
	if err == nil {
		c.fs.notify(n, linux.IN_ATTRIB)
	}
	return 0, err
}

func changeMode(modeArg int) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		mode := uint32(c.args[modeArg]) & linux.S_IALLUGO
		switch {
		case n.IsSymlink():
			return 0, linux.ENOTSUP
		case !c.fileUser().Owns(n):
			return 0, linux.EPERM
		case !c.fileUser().IsInGroup(n.GID):
			mode &^= linux.S_ISGID
		}
		return c.changeAttributes(n, func(a *volume.Attributes) { a.Mode = n.Type() | mode })
	}
}

// changeOwner lets only root give a file away. Its owner may move it to one of their own groups.
func changeOwner(uidArg int) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		uid, gid := uint32(c.args[uidArg]), uint32(c.args[uidArg+1])
		user := c.fileUser()
		mode := n.Mode
		if !n.IsDir() {
			mode &^= n.PrivilegeBits()
		}
		switch {
		case !user.Owns(n) && (uid != unchangedID || gid != unchangedID || mode != n.Mode),
			replaceID(n.UID, uid) != n.UID && user != nil,
			replaceID(n.GID, gid) != n.GID && !user.IsInGroup(gid):
			return 0, linux.EPERM
		}
		return c.changeAttributes(n, func(a *volume.Attributes) {
			a.UID = replaceID(a.UID, uid)
			a.GID = replaceID(a.GID, gid)
			a.Mode = mode
		})
	}
}

// changeTimesAt changes the descriptor's file if the path is null.
func (c *call) changeTimesAt(flags int32, unit time.Duration) (int64, error) {
	const timesArg = 2
	directory, pathAddress := c.int32(0), c.args[1]
	byDescriptor := pathAddress == 0 && directory != linux.AT_FDCWD
	switch {
	case flags&^lookupFlags != 0, byDescriptor && flags != 0:
		return 0, linux.EINVAL
	case byDescriptor:
		return onDescriptor(changeTimes(timesArg, unit))(c)
	}
	return c.runOnPath(inDir(0), flags, changeTimes(timesArg, unit))
}

// changeTimes sets the atime and the mtime. Whoever may write the file may set both to the present; all else is for its owner.
func changeTimes(timesArg int, unit time.Duration) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		times, err := c.readFileTimes(c.args[timesArg], unit)
		areBoth := func(special int64) bool {
			return times.Accessed.Fraction == special && times.Modified.Fraction == special
		}
		switch {
		case err != nil || areBoth(linux.UTIME_OMIT):
			return 0, err
		case c.fileUser().Owns(n):
		case !areBoth(linux.UTIME_NOW):
			return 0, linux.EPERM
		case !c.fileUser().May(n, linux.W_OK):
			return 0, linux.EACCES
		}
		now := c.Realtime()
		return c.changeAttributes(n, func(a *volume.Attributes) {
			a.Accessed = resolveFileTime(times.Accessed, a.Accessed, now)
			a.Modified = resolveFileTime(times.Modified, a.Modified, now)
		})
	}
}

// readFileTimes reads times whose precision is unit, and returns them in the form of utimensat. A null address means the present.
func (c *call) readFileTimes(address uint64, unit time.Duration) (linux.FileTimes, error) {
	switch {
	case address == 0:
		now := linux.FileTime{Fraction: linux.UTIME_NOW}
		return linux.FileTimes{Accessed: now, Modified: now}, nil
	case unit == time.Second:
		return linux.DecodeUtimbuf(c.bytesAt(address, linux.UtimbufSize)), nil
	}
	times := linux.DecodeFileTimes(c.bytesAt(address, linux.FileTimesSize))
	for _, t := range [...]*linux.FileTime{&times.Accessed, &times.Modified} {
		isSpecial := unit == time.Nanosecond && (t.Fraction == linux.UTIME_NOW || t.Fraction == linux.UTIME_OMIT)
		if !isSpecial && (t.Fraction < 0 || t.Fraction >= int64(time.Second/unit)) {
			return times, linux.EINVAL
		}
		t.Fraction *= int64(unit)
	}
	return times, nil
}

// resolveFileTime returns nanoseconds since 1970. Like ext4, it clamps a time that it cannot store.
func resolveFileTime(t linux.FileTime, old, now int64) int64 {
	const minSeconds, maxSeconds = math.MinInt32, math.MaxInt64/int64(time.Second) - 1
	switch t.Fraction {
	case linux.UTIME_NOW:
		return now
	case linux.UTIME_OMIT:
		return old
	}
	return min(max(t.Seconds, minSeconds), maxSeconds)*int64(time.Second) + t.Fraction
}

var extendedAttributeCalls = handlers{
	"setxattr":     onPath(0, setExtendedAttribute),
	"lsetxattr":    onPath(noFollow, setExtendedAttribute),
	"fsetxattr":    onDescriptor(setExtendedAttribute),
	"getxattr":     onPath(0, getExtendedAttribute),
	"lgetxattr":    onPath(noFollow, getExtendedAttribute),
	"fgetxattr":    onDescriptor(getExtendedAttribute),
	"listxattr":    onPath(0, listExtendedAttributes),
	"llistxattr":   onPath(noFollow, listExtendedAttributes),
	"flistxattr":   onDescriptor(listExtendedAttributes),
	"removexattr":  onPath(0, removeExtendedAttribute),
	"lremovexattr": onPath(noFollow, removeExtendedAttribute),
	"fremovexattr": onDescriptor(removeExtendedAttribute),
}

// findExtendedAttribute returns the name that the call passes, and the index of that attribute of n, or -1. access is R_OK or W_OK.
func (c *call) findExtendedAttribute(n *vfs.Node, access uint32) (name string, index int, err error) {
	name, err = c.string(1)
	if err != nil || name == "" || len(name) > vfs.MaxName {
		return "", 0, linux.ERANGE
	}
	index = slices.IndexFunc(n.Extended, func(a volume.ExtendedAttribute) bool { return a.Name == name })
	return name, index, checkExtendedAccess(c.fileUser(), n, name, access)
}

// checkExtendedAccess applies the rules of an attribute's namespace, as xattr(7) has them.
func checkExtendedAccess(user *vfs.User, n *vfs.Node, name string, access uint32) error {
	namespace, _, qualified := strings.Cut(name, ".")
	writes := access == linux.W_OK
	switch {
	case !qualified || namespace != "user" && namespace != "trusted" && namespace != "security":
		return linux.ENOTSUP
	case namespace != "user" && user != nil && writes:
		return linux.EPERM
	case namespace == "trusted" && user != nil:
		return linux.ENODATA
	case namespace != "user":
		return nil
	case writes && !n.IsRegular() && (!n.IsDir() || n.Mode&linux.S_ISVTX != 0 && !user.Owns(n)):
		return linux.EPERM
	case !user.May(n, access):
		return linux.EACCES
	}
	return nil
}

// setExtendedAttribute adds an attribute at the end of the list, or replaces one in its place.
func setExtendedAttribute(c *call, n *vfs.Node) (int64, error) {
	address, size, flags := c.args[2], c.args[3], c.int32(4)
	name, i, err := c.findExtendedAttribute(n, linux.W_OK)
	switch {
	case flags&^(linux.XATTR_CREATE|linux.XATTR_REPLACE) != 0:
		return 0, linux.EINVAL
	case err != nil:
		return 0, err
	case size > linux.XATTR_SIZE_MAX:
		return 0, linux.E2BIG
	case i >= 0 && flags&linux.XATTR_CREATE != 0:
		return 0, linux.EEXIST
	case i < 0 && flags&linux.XATTR_REPLACE != 0:
		return 0, linux.ENODATA
	}
	attribute := volume.ExtendedAttribute{Name: name, Value: string(c.bytesAt(address, size))}
	return c.changeAttributes(n, func(a *volume.Attributes) {
		if i < 0 {
			a.Extended = append(a.Extended, attribute)
		} else {
			a.Extended[i] = attribute
		}
	})
}

func getExtendedAttribute(c *call, n *vfs.Node) (int64, error) {
	address, size := c.args[2], c.args[3]
	_, i, err := c.findExtendedAttribute(n, linux.R_OK)
	switch {
	case err != nil:
		return 0, err
	case i < 0:
		return 0, linux.ENODATA
	}
	return storeSized(c.bytesAt(address, size), n.Extended[i].Value)
}

func listExtendedAttributes(c *call, n *vfs.Node) (int64, error) {
	address, size := c.args[1], c.args[2]
	var names strings.Builder
	for _, a := range n.Extended {
		if c.fileUser() == nil || !strings.HasPrefix(a.Name, "trusted.") {
			names.WriteString(a.Name + "\x00")
		}
	}
	return storeSized(c.bytesAt(address, size), names.String())
}

// storeSized copies value to b. With an empty b, the caller only asks for the length.
func storeSized(b []byte, value string) (int64, error) {
	if len(b) > 0 && len(b) < len(value) {
		return 0, linux.ERANGE
	}
	copy(b, value)
	return int64(len(value)), nil
}

func removeExtendedAttribute(c *call, n *vfs.Node) (int64, error) {
	_, i, err := c.findExtendedAttribute(n, linux.W_OK)
	switch {
	case err != nil:
		return 0, err
	case i < 0:
		return 0, linux.ENODATA
	}
	return c.changeAttributes(n, func(a *volume.Attributes) { a.Extended = slices.Delete(a.Extended, i, i+1) })
}
