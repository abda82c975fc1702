package kernel

import (
	"encoding/binary"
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
	"statx":      onPathAt(2, statFlags, storeStatx),
	"statfs":     onPath(0, storeStatfs),
	"fstatfs":    storeStatfsOfDescriptor,
	"access":     onPath(0, checkAccess(1)),
	"faccessat":  func(c *call) (int64, error) { return c.runOnPath(inDir(0), 0, checkAccess(2)) },
	"faccessat2": onPathAt(3, lookupFlags|linux.AT_EACCESS, checkAccess(2)),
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

func (p *Process) statNode(n *vfs.Node) linux.Stat {
	const sector = 512
	if isStandIn(n) {
		switch f := p.lookUp(int32(n.Device)).(type) {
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
		s.Size, s.Blocks = linux.PageSize, linux.PageSize/sector
	case linux.S_IFLNK:
		s.Size = int64(len(n.Target))
	case linux.S_IFCHR, linux.S_IFBLK:
		s.Rdev = n.Device
	case linux.S_IFREG:
		s.Size = n.Size()
		var counted int64 // up to this offset
		for _, e := range n.Extents() {
			s.Blocks += (roundUp(e.End) - max(roundDown(e.Off), counted)) / sector
			counted = roundUp(e.End)
		}
	}
	return s
}

func storeStat(i int) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		stat := c.statNode(n)
		stat.Encode(c.bytes(i, linux.StatSize))
		return 0, nil
	}
}

func storeStatx(c *call, n *vfs.Node) (int64, error) {
	stat := c.statNode(n)
	stat.EncodeStatx(c.bytes(4, linux.StatxSize), n.Born)
	return 0, nil
}

func storeStatfs(c *call, n *vfs.Node) (int64, error) {
	const unlimitedDisk, inodes = 256 << 30, 1 << 24
	s := linux.Statfs{Type: linux.PROC_SUPER_MAGIC, ID: n.Mount.Device}
	used, capacity := n.Mount.Space()
	switch {
	case isStandIn(n):
		s.Type = linux.PIPEFS_MAGIC
	case n.Mount.Kind == vfs.Memory:
		s.Type, capacity = linux.TMPFS_MAGIC, int64(c.memory.Limit())
	case n.Mount.Kind == vfs.Disk:
		if s.Type = linux.EXT4_SUPER_MAGIC; capacity == 0 {
			capacity = unlimitedDisk
		}
	}
	if capacity > 0 {
		s.Blocks, s.FreeBlocks = uint64(roundUp(capacity)/linux.PageSize), uint64(max(capacity-used, 0)/linux.PageSize)
		s.Files, s.FreeFiles = inodes, inodes-inodes/16
	}
	s.Encode(c.bytes(1, linux.StatfsSize))
	return 0, nil
}

func storeStatfsOfDescriptor(c *call) (int64, error) {
	n, err := c.descriptorNode(0)
	if err != nil {
		return 0, err
	}
	return storeStatfs(c, n)
}

// checkAccess answers for root, who may do anything but execute a file that nobody may.
func checkAccess(i int) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		switch mode := c.int32(i); {
		case mode&^7 != 0:
			return 0, linux.EINVAL
		case mode&linux.X_OK != 0 && !n.IsDir() && n.Mode&0o111 == 0:
			return 0, linux.EACCES
		}
		return 0, nil
	}
}

func (c *call) changeAttributes(n *vfs.Node, change func(*volume.Attributes)) (int64, error) {
	err := n.ChangeAttributes(change)
	if err == nil {
		c.fs.notify(n, linux.IN_ATTRIB)
	}
	return 0, err
}

func changeMode(i int) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		if n.IsSymlink() {
			return 0, linux.ENOTSUP
		}
		return c.changeAttributes(n, func(a *volume.Attributes) { a.Mode = n.Type() | uint32(c.args[i])&0o7777 })
	}
}

func changeOwner(i int) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		return c.changeAttributes(n, func(a *volume.Attributes) {
			if uid := c.int32(i); uid != -1 {
				a.UID = uint32(uid)
			}
			if gid := c.int32(i + 1); gid != -1 {
				a.GID = uint32(gid)
			}
			if !n.IsDir() {
				if a.Mode &^= linux.S_ISUID; a.Mode&0o010 != 0 {
					a.Mode &^= linux.S_ISGID
				}
			}
		})
	}
}

// changeTimesAt changes the descriptor's file if the path is null.
func (c *call) changeTimesAt(flags int32, unit time.Duration) (int64, error) {
	switch {
	case flags&^lookupFlags != 0:
		return 0, linux.EINVAL
	case c.args[1] == 0:
		return onDescriptor(changeTimes(2, unit))(c)
	}
	return c.runOnPath(inDir(0), flags, changeTimes(2, unit))
}

// changeTimes takes an atime and an mtime, each as seconds and, unless unit is a second, a fraction in that unit.
func changeTimes(i int, unit time.Duration) nodeHandler {
	return func(c *call, n *vfs.Node) (int64, error) {
		const lastSecond = math.MaxInt64/int64(time.Second) - 1
		size := uint64(linux.TimespecSize)
		if unit == time.Second {
			size = 8
		}
		times, omitted := [...]int64{c.Realtime(), c.Realtime()}, 0
		for k := 0; k < len(times) && c.args[i] != 0; k++ {
			var field [linux.TimespecSize]byte
			copy(field[:], c.bytesAt(c.args[i]+uint64(k)*size, size))
			seconds, fraction := int64(binary.LittleEndian.Uint64(field[:])), int64(binary.LittleEndian.Uint64(field[8:]))
			switch {
			case unit == time.Nanosecond && fraction == linux.UTIME_NOW:
			case unit == time.Nanosecond && fraction == linux.UTIME_OMIT:
				times[k] = [...]int64{n.Accessed, n.Modified}[k]
				omitted++
			case fraction < 0 || fraction >= int64(time.Second/unit):
				return 0, linux.EINVAL
			default:
				times[k] = min(max(seconds, math.MinInt32), lastSecond)*int64(time.Second) + fraction*int64(unit)
			}
		}
		if omitted == len(times) {
			return 0, nil
		}
		return c.changeAttributes(n, func(a *volume.Attributes) { a.Accessed, a.Modified = times[0], times[1] })
	}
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

// findExtendedAttribute returns the name in argument 1, and the index of that attribute of n, or -1.
func (c *call) findExtendedAttribute(n *vfs.Node) (name string, index int, err error) {
	name, err = c.string(1)
	namespace, _, qualified := strings.Cut(name, ".")
	switch {
	case err != nil || name == "" || len(name) > vfs.MaxName:
		return "", 0, linux.ERANGE
	case !qualified || !slices.Contains([]string{"user", "trusted", "security"}, namespace):
		return "", 0, linux.ENOTSUP
	}
	return name, slices.IndexFunc(n.Extended, func(a volume.ExtendedAttribute) bool { return a.Name == name }), nil
}

func setExtendedAttribute(c *call, n *vfs.Node) (int64, error) {
	const longestValue = 1 << 16
	name, i, err := c.findExtendedAttribute(n)
	switch flags := c.int32(4); {
	case flags&^(linux.XATTR_CREATE|linux.XATTR_REPLACE) != 0:
		return 0, linux.EINVAL
	case err != nil:
		return 0, err
	case c.args[3] > longestValue:
		return 0, linux.E2BIG
	case strings.HasPrefix(name, "user.") && !n.IsRegular() && !n.IsDir():
		return 0, linux.EPERM
	case i >= 0 && flags&linux.XATTR_CREATE != 0:
		return 0, linux.EEXIST
	case i < 0 && flags&linux.XATTR_REPLACE != 0:
		return 0, linux.ENODATA
	}
	attribute := volume.ExtendedAttribute{Name: name, Value: string(c.buffer(2))}
	return c.changeAttributes(n, func(a *volume.Attributes) {
		if i < 0 {
			a.Extended = append(a.Extended, attribute)
		} else {
			a.Extended[i] = attribute
		}
	})
}

func getExtendedAttribute(c *call, n *vfs.Node) (int64, error) {
	switch _, i, err := c.findExtendedAttribute(n); {
	case err != nil:
		return 0, err
	case i < 0:
		return 0, linux.ENODATA
	default:
		return storeSized(c.buffer(2), n.Extended[i].Value)
	}
}

func listExtendedAttributes(c *call, n *vfs.Node) (int64, error) {
	var names strings.Builder
	for _, a := range n.Extended {
		names.WriteString(a.Name + "\x00")
	}
	return storeSized(c.buffer(1), names.String())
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
	switch _, i, err := c.findExtendedAttribute(n); {
	case err != nil:
		return 0, err
	case i < 0:
		return 0, linux.ENODATA
	default:
		return c.changeAttributes(n, func(a *volume.Attributes) { a.Extended = slices.Delete(a.Extended, i, i+1) })
	}
}
