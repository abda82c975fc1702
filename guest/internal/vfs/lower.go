package vfs

import (
	"cmp"
	"path"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// Layer is a read-only tree below the disk, as the lower layer of overlayfs. It never changes, and concurrent runs share it.
type Layer interface {
	// Top returns its root directory, or nil if there is no layer.
	Top() LowerFile
}

// LowerFile is a regular file, directory or symbolic link of a Layer.
type LowerFile interface {
	Info() LowerInfo
	// Child returns the file that a directory has under a name, or nil.
	Child(name string) LowerFile
	// Names returns, in ascending order, at least the names for which Child has a file.
	Names() []string
	// Fill reads a range that lies within a regular file.
	Fill(b []byte, off int64) error
}

// LowerInfo has the attributes of a LowerFile.
type LowerInfo struct {
	Mode     uint32 // as st_mode
	Size     int64  // of a regular file
	Modified int64  // nanoseconds since 1970; 0 stands for Config.ProvidedAt
	Target   string // of a symbolic link
	HostPath string // empty if no file of the host has the content
	// CheckHostFile, unless nil, makes the layer fail if the file at HostPath is no longer the version that runs have seen.
	CheckHostFile func()

	// HasOwner says that UID and GID are final. Otherwise they are 0, and GiveProvidedFiles applies.
	HasOwner bool
	UID, GID uint32
}

// lowerState ties a node to the file that the layer has at its path. A directory keeps it, and another file until it is changed.
type lowerState struct {
	LowerFile
	// merged is set once the directory has a node for each visible child. Only then can it move or be removed.
	merged bool
	// detached has the names that have left the directory since the boot. The volume remembers those of earlier boots.
	detached map[string]bool
	reported bool   // to Config.ReadLower
	uid, gid uint32 // the owner of the children that have no node yet
}

// overlay puts a directory of the layer below n, and its subdirectories below those that were loaded from the disk.
func (n *Node) overlay(lower LowerFile) {
	if lower == nil || lower.Info().Mode&linux.S_IFMT != linux.S_IFDIR {
		return
	}
	n.lower = &lowerState{LowerFile: lower}
	for _, e := range n.entries {
		if e.Node.IsDir() {
			e.Node.overlay(lower.Child(e.Name))
		}
	}
}

func (n *Node) hasUnmergedNames() bool { return n.lower != nil && !n.lower.merged && n.IsDir() }

// revealChild adds the layer's file for a name that has no entry. It returns nil if there is none, or if the program has removed it.
func (n *Node) revealChild(name string) *Node {
	lower := n.lower.Child(name)
	if lower == nil || n.lower.detached[name] {
		return nil
	}
	// A file is installed on the disk before it changes in any way. From then on the disk alone decides whether it exists, so a
	// removal needs no whiteout, and is exactly as durable as any other.
	childPath := n.pathTo(name)
	if n.Mount.volume.Installed(childPath) || n.Mount.volume.Installed(childPath+"/") {
		return nil
	}
	info := lower.Info()
	child := n.provide(name, pathNumber(childPath), info.Mode, info.Target)
	child.Modified = cmp.Or(info.Modified, child.Modified)
	child.UID, child.GID = info.UID, info.GID
	child.lower = &lowerState{LowerFile: lower}
	child.GiveProvidedFiles(n.lower.uid, n.lower.gid)
	return child
}

func (n *Node) mergeLowerNames() {
	for _, name := range n.lower.Names() {
		n.child(name)
	}
	n.lower.merged = true
}

func (l *lowerState) hideName(name string) {
	if l.detached == nil {
		l.detached = map[string]bool{}
	}
	l.detached[name] = true
}

func (n *Node) readLower(b []byte, off int64) (int, error) {
	n.reportLowerRead()
	b = b[:min(int64(len(b)), max(n.Size()-off, 0))]
	if err := n.lower.Fill(b, off); err != nil {
		return 0, linux.EIO
	}
	return len(b), nil
}

func (n *Node) reportLowerRead() {
	report := n.Mount.fs.config.ReadLower
	if report != nil && !n.lower.reported {
		n.lower.reported = true
		report("/" + n.Path())
	}
}

// HostPath returns the file of the host that has the content of an unchanged regular file, or "". That counts as a read.
func (n *Node) HostPath() string {
	if n.lower == nil || !n.IsRegular() {
		return ""
	}
	n.reportLowerRead()
	info := n.lower.Info()
	if info.CheckHostFile != nil {
		info.CheckHostFile() // the caller bypasses Fill, and with it the layer's cache and checks
	}
	return info.HostPath
}

// copyUpContent turns a regular file of the layer into a provided file with content of its own.
func (n *Node) copyUpContent() error {
	content := make([]byte, n.Size())
	if _, err := n.readLower(content, 0); err != nil {
		return err
	}
	n.text = string(content)
	n.lower = nil
	n.Mount.fs.growth[Disk] += int64(len(content))
	return nil
}

// maxMovedLowerBytes bounds what the rename of a directory copies to the disk, since the disk's limit is checked only between calls.
// A larger directory gives EXDEV, as every lower one does on overlayfs.
const maxMovedLowerBytes = 64 << 20

func (n *Node) isTooLargeToMove() bool {
	return n.lower != nil && n.IsDir() && n.subtractLowerBytes(maxMovedLowerBytes) < 0
}

// subtractLowerBytes takes the size of the layer's files at and below n from a budget, and stops once that is negative.
func (n *Node) subtractLowerBytes(budget int64) int64 {
	if n.lower == nil || budget < 0 {
		return budget
	}
	budget -= entryBytes + n.Size()
	for _, e := range n.Entries() {
		budget = e.Node.subtractLowerBytes(budget)
	}
	return budget
}

// IsInLayer reports whether the layer has the file, or contributes to the directory.
func (n *Node) IsInLayer() bool { return n.lower != nil }

// HasLayer reports whether there is a layer below the disk.
func (fs *FS) HasLayer() bool { return fs.Root.lower != nil }

// resolveParents replaces the symbolic links among the existing directories of a path, such as the layer's bin -> usr/bin.
func (fs *FS) resolveParents(name string) string {
	parent, base := path.Split(name)
	if parent == "" {
		return name
	}
	dir, err := fs.Lookup(fs.Root, parent, Follow)
	if err != nil {
		return fs.resolveParents(strings.TrimRight(parent, "/")) + "/" + base
	}
	return dir.pathTo(base)
}
