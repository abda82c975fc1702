package vfs

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// Rules say which changes of names a sync makes durable. The package comment has the details.
type Rules uint8

const (
	Ext4 Rules = iota
	POSIX
)

// Config describes a file tree.
type Config struct {
	Rules Rules
	Now   func() int64 // nanoseconds since 1970
	// ProvidedAt is the time of the files that the host provides.
	ProvidedAt int64

	Lower     Layer             // may be nil
	ReadLower func(path string) // takes the absolute path of a file of Lower at the first use of its content; may be nil

	CallSite  func() string // for the file events of an observed run; may be nil
	LyingSync bool          // the drive ignores flushes
}

// FS is the file tree of one incarnation of a node.
type FS struct {
	Root *Node

	config Config
	mounts uint64 // made by NewMount so far
	growth Usage  // since the latest measurement: the bytes written, and a page for each change
}

// Mount is a part of the tree with a storage of its own. Links and renames do not cross mounts.
type Mount struct {
	Kind   MountKind
	Device uint64

	fs     *FS
	volume volume.Volume
	ext4   volume.Ext4        // nil unless the volume has ext4's default options
	watch  func(fileop.Event) // nil unless this is the disk of an observed run
}

// MountKind is the type of a mounted file system.
type MountKind uint8

const (
	Disk    MountKind = iota
	Memory            // as tmpfs: its files last until the machine stops
	Virtual           // as /proc: the program cannot change it
)

const (
	rootNumber  = 2
	firstNumber = 11 // of other inodes, as in ext4
	diskDevice  = 8<<8 | 1
)

// New returns the tree that a disk holds. The disk must be a sim.FileSystem.
func New(disk sim.Disk, c Config) *FS {
	fs := &FS{config: c}
	m := &Mount{Kind: Disk, Device: diskDevice, fs: fs}
	switch disk := disk.(type) {
	case volume.Mounter:
		m.volume = disk.Mount(c.Rules == Ext4)
	case sim.FileSystem:
		m.volume = newPlainVolume(disk)
	default:
		panic(fmt.Sprintf("files: a %T is not a sim.FileSystem", disk))
	}
	if ext4, ok := m.volume.(volume.Ext4); ok && ext4.UseDefaults(c.LyingSync) {
		m.ext4 = ext4
	}
	if disk, ok := disk.(volume.Watchable); ok {
		m.watch = disk.Watch(c.LyingSync)
	}
	fs.Root = m.newNode(m.volume.Root())
	if fs.Root.Number == 0 {
		*fs.Root.Attributes = fs.providedAttributes(rootNumber, linux.S_IFDIR|0o755)
	}
	fs.Root.links = 1
	loaded := map[uint64]*Node{}
	for _, name := range disk.List("") {
		fs.load(name, loaded)
	}
	if c.Lower != nil {
		fs.Root.overlay(c.Lower.Top()) // only now, so that the disk's files win
	}
	return fs
}

// load adds the file that the disk has under a name. loaded has the earlier ones by their ID, for hard links.
func (fs *FS) load(name string, loaded map[uint64]*Node) {
	path, mode := parseDiskName(name)
	dir, base := fs.provideParents(path)
	if dir == nil || base == "" || dir.child(base) != nil {
		return // only a writer other than this package can have made such a name
	}
	file := dir.Mount.volume.Lookup(name)
	n := loaded[file.ID()]
	if n == nil {
		n = dir.Mount.newNode(file)
		loaded[file.ID()] = n
	}
	if n.Number == 0 {
		*n.Attributes = fs.providedAttributes(firstNumber+file.ID(), mode)
	}
	dir.attach(base, n)
}

const socketMark = "//" // no path ends so

// parseDiskName returns the path in a name of the disk, and the mode of such a file if it has none.
func parseDiskName(name string) (path string, mode uint32) {
	if path, ok := strings.CutSuffix(name, socketMark); ok {
		return path, linux.S_IFSOCK | 0o755
	}
	if path, ok := strings.CutSuffix(name, "/"); ok {
		return path, linux.S_IFDIR | 0o755
	}
	return name, linux.S_IFREG | 0o644
}

func (fs *FS) providedAttributes(number uint64, mode uint32) volume.Attributes {
	t := fs.config.ProvidedAt
	return volume.Attributes{Number: number, Mode: mode, Accessed: t, Modified: t, Changed: t, Born: t}
}

// ProvideFiles adds regular files of the host, by path. One that replaces a regular file of the layer keeps its permission to execute.
func (fs *FS) ProvideFiles(files map[string]string) {
	for _, path := range slices.Sorted(maps.Keys(files)) {
		mode := uint32(linux.S_IFREG | 0o644)
		if fs.HasLayer() {
			if old, err := fs.Lookup(fs.Root, path, NoFollow); err == nil && old.IsRegular() {
				mode |= old.Mode & 0o111
			}
		}
		if strings.HasSuffix(path, "/") && files[path] == "" {
			mode = linux.S_IFDIR | 0o777 // any user may write, as to an emptyDir of Kubernetes
		}
		fs.Provide(path, mode, files[path])
	}
}

// Provide adds a file of the host, with the directories above it. text is its content, or the target of a symbolic link. The result
// is nil if the program has changed or removed the file in an earlier incarnation, unless it is a directory that still exists.
func (fs *FS) Provide(path string, mode uint32, text string) *Node {
	path = strings.Trim(path, "/")
	if fs.HasLayer() {
		path = fs.resolveParents(path)
	}
	if fs.Root.Mount.volume.Installed(path + markOf(mode)) {
		if n, err := fs.Lookup(fs.Root, path, NoFollow); err == nil && n.IsDir() {
			return n
		}
		return nil
	}
	dir, base := fs.provideParents(path)
	if dir == nil || base == "" {
		return nil
	}
	if old := dir.child(base); old != nil {
		if old.IsDir() && mode&linux.S_IFMT == linux.S_IFDIR {
			return old
		}
		dir.detach(base)
	}
	return dir.provide(base, pathNumber(path), mode, text)
}

// provideParents returns the directory above a path, which it adds if need be, and the last element. It is nil if a file is in the way.
func (fs *FS) provideParents(path string) (dir *Node, base string) {
	dir, base = fs.Root, path
	for {
		first, rest, more := strings.Cut(base, "/")
		if !more {
			return dir, base
		}
		next := dir.child(first)
		if next == nil {
			next = dir.provide(first, pathNumber(path[:len(path)-len(rest)-1]), linux.S_IFDIR|0o755, "")
		}
		if !next.IsDir() {
			return nil, ""
		}
		dir, base = next, rest
	}
}

// pathNumber is the inode number of a provided file: the same at each boot, and above those of the disk.
func pathNumber(path string) uint64 {
	const minNumber = 1 << 48
	return minNumber | hashName(path)%minNumber
}

func hashName(name string) uint64 {
	h := fnv.New64a()
	_, _ = io.WriteString(h, name) // a hash takes all
	return sim.Mix(h.Sum64())
}

// Add puts a file of the host into a directory that is not on the disk.
func (n *Node) Add(name string, mode uint32, text string) *Node {
	return n.provide(name, pathNumber(n.pathTo(name)), mode, text)
}

func (n *Node) provide(name string, number uint64, mode uint32, text string) *Node {
	attributes := n.Mount.fs.providedAttributes(number, mode)
	child := &Node{Attributes: &attributes, Mount: n.Mount, text: text}
	if child.IsSymlink() {
		child.Target = text
		child.text = ""
	}
	n.attach(name, child)
	return child
}

// NewMount returns the root of an empty file system, which is in no directory.
func (fs *FS) NewMount(kind MountKind, permissions uint32) *Node {
	const firstAnonymousDevice = 20
	m := &Mount{Kind: kind, Device: firstAnonymousDevice + fs.mounts, fs: fs, volume: &memoryVolume{}}
	fs.mounts++
	root := m.newNode(m.volume.Root())
	*root.Attributes = fs.providedAttributes(1, linux.S_IFDIR|permissions)
	return root
}

// Attach mounts the result of NewMount in a directory. It hides what had the name.
func (n *Node) Attach(name string, root *Node) {
	if n.child(name) != nil {
		n.detach(name)
	}
	n.attach(name, root)
}

// Space returns the bytes in use and the capacity, which is 0 if there is no limit.
func (m *Mount) Space() (used, capacity int64) { return m.volume.Space() }

// Refuses reports whether there is no room for so many more bytes. The caller must then fail with ENOSPC.
func (m *Mount) Refuses(bytes int64) bool { return m.volume.Refuses(bytes) }

// Errno translates an error of the disk. io.EOF is none.
func Errno(err error) error {
	if err == nil || err == io.EOF { //nolint:errorlint // io.EOF is never wrapped
		return nil
	}
	var errno linux.Errno
	switch {
	case errors.As(err, &errno):
		return errno
	case errors.Is(err, sim.ErrNotExist):
		return linux.ENOENT
	case errors.Is(err, sim.ErrDiskFull):
		return linux.ENOSPC
	case errors.Is(err, sim.ErrReadOnly):
		return linux.EROFS
	}
	return linux.EIO
}

// NewStandIn returns an inode of the mount that is in no directory, for a file that has none of its own, such as a pipe.
func (m *Mount) NewStandIn(mode uint32) *Node {
	n := m.newNode(m.volume.NewFile())
	n.Mode = mode
	return n
}
