// Package volume is the contract between a disk and a Unix file system on top of it: inodes with attributes and several names, sparse
// content, and syncs that cover some names only.
//
// It implements nothing. Package disksim offers a Volume through Mounter, beside sim.FileSystem, which is released and cannot grow.
package volume

import (
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/sim"
)

// Mounter is a sim.Disk that can hold a Volume.
type Mounter interface {
	// Mount returns the volume of this incarnation. If ordered, a crash keeps no Bind without all earlier ones, as one journal does.
	// Otherwise it keeps any of them, provided that the directories still form a tree.
	Mount(ordered bool) Volume
}

// Watchable is a sim.Disk that passes file events on to the observer of the run, and adds what crashes lose.
type Watchable interface {
	// Watch returns nil if nobody observes files. Otherwise the result must be called right after each change of the volume, and
	// each start of a sync. With lyingSync, the syncs that it is told of were not started.
	Watch(lyingSync bool) func(fileop.Event)
}

// BacklogLimiter is a Volume that keeps overwritten and removed data for as long as a crash may restore it.
type BacklogLimiter interface {
	// LimitBacklog makes all changes durable if it keeps more than so many bytes.
	LimitBacklog(bytes int64)
}

// Ext4 is a Volume that can behave as ext4 does with its default options.
type Ext4 interface {
	// UseDefaults turns them on if the disk is configured so, and reports whether it is. It must precede any other use of the
	// volume. With lyingSync the drive ignores flushes, so that the journal makes nothing durable.
	UseDefaults(lyingSync bool) bool
	// NoteReplacement says that the latest Bind renamed f over another file. If f has new blocks, no crash keeps that without its data.
	NoteReplacement(f File)
	// AllocateDelayed has the next commit of the journal make the data of f durable, if it has new blocks.
	AllocateDelayed(f File)
	// Duplicate is Reopen, but the new handle also reports the failed syncs that f has yet to report.
	Duplicate(f File) File
}

// Mapper is a node whose program may map files into its memory.
type Mapper interface {
	// DirtyPages returns copies of the pages with stores that the volume has not seen yet. It changes nothing.
	DirtyPages() []Page
}

// Page is a part of a file.
type Page struct {
	Inode uint64 // Attributes.Number
	Off   int64
	Data  []byte
}

// Volume stores files under their paths: "a/b" for a file, "a/b/" for a directory. Its errors are those of package sim.
type Volume interface {
	// Root returns the root directory, which has no name.
	Root() File
	// Lookup returns the file with this name, or nil.
	Lookup(name string) File
	// NewFile returns an empty file without a name.
	NewFile() File
	// Bind applies the bindings in order, as one change that a crash keeps or loses whole.
	Bind(bindings []Binding) error
	// Install creates a file that counts as having always been durable. No Bind may have mentioned its name.
	Install(name, content string) File
	// Installed reports whether Install was ever called with this name, whatever became of the file.
	Installed(name string) bool
	// Space returns the bytes in use and the capacity, which is 0 if there is no limit.
	Space() (used, capacity int64)
	// Refuses reports whether there is no room for so many more bytes. The disk counts that as a refused write.
	Refuses(bytes int64) bool
}

// Binding gives a name to a file, or frees the name if File is nil.
type Binding struct {
	Name string
	File File
	// Directory is the directory whose entry changes. It is nil if only the path changes, because a directory above was renamed.
	Directory File
}

// File is a handle on an inode. Each handle reports a failed sync once.
type File interface {
	// Reopen returns another handle on the same inode.
	Reopen() File
	// ID identifies the inode on its volume, over all incarnations.
	ID() uint64
	// Attributes returns the inode's attributes, for the caller to read and change. They last as long as the inode does.
	Attributes() *Attributes
	// NoteAttributeChange must precede a change of attributes other than the times that reads and writes set.
	NoteAttributeChange() error

	Size() int64
	ReadAt(p []byte, off int64) (int, error)
	// Write writes p at off, and returns how much of it was written. A gap before off becomes a hole.
	Write(p []byte, off int64, whenFull WhenFull) (int, error)
	// Resize cuts the file, or extends it with a hole.
	Resize(size int64) error
	// Allocate reserves space, so that writes to it cannot fail for lack of it. The size stays.
	Allocate(e Extent) error
	// Deallocate turns a range into a hole. The size stays.
	Deallocate(e Extent) error
	// Extents returns the allocated ranges. The result is valid until the file changes.
	Extents() Extents
	// StoredBytes returns the size of the blocks that were written, which leaves out holes and preallocated ranges.
	StoredBytes() int64

	// StartSync begins to make the content durable, and the names in scope. It ends as sim.Disk.StartSync does.
	StartSync(scope Scope, done sim.Timer)
}

// WhenFull says what a write does if the volume has no room for all of it.
type WhenFull uint8

const (
	WritePart    WhenFull = iota // writes what fits, and fails only if nothing does
	WriteNothing                 // fails
	Overcommit                   // writes all, and leaves the free space as it is
)

// Scope is the set of name changes that a sync makes durable.
type Scope uint8

const (
	NoNames    Scope = iota
	UpToLayout       // all up to the last change of the file's size or blocks, or else its creation
	UpToInode        // all up to the last change of anything in the inode: also its times, mode and names
	OwnEntries       // those in this directory
	AllNames         // all
)

// Attributes is the part of an inode that the disk stores without interpreting it.
type Attributes struct {
	Number   uint64 // of the inode; 0 until a file system has initialized the attributes
	Mode     uint32 // type and permissions, as in st_mode
	UID, GID uint32
	Device   uint64 // of a device file

	Accessed, Modified, Changed, Born int64 // nanoseconds since 1970

	Target   string // of a symbolic link
	Extended []ExtendedAttribute
}

// ExtendedAttribute is a value of setxattr.
type ExtendedAttribute struct{ Name, Value string }
