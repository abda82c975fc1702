package replay

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// FileType is the type of a file.
type FileType string

const (
	Regular   FileType = "file"
	Directory FileType = "directory"
	Symlink   FileType = "symlink"
	Special   FileType = "special" // a socket, a FIFO or a device
)

// File is a name on a disk.
type File struct {
	Path   string   `json:"path"` // from the root, without a trailing slash
	Type   FileType `json:"type"`
	Size   int64    `json:"size"`
	Target string   `json:"target,omitempty"` // of a symbolic link

	content volume.File
	dirty   []volume.Page // of memory maps, newer than content
	root    string        // the directory that stands for the root of its disk; see Disk.Below
}

// Disk is the disk of one node.
type Disk struct {
	Node  string `json:"node"`
	Files []File `json:"files"` // a directory precedes its files
}

// Below returns the disk as one directory, so that several can be extracted together.
func (d Disk) Below(dir string) []File {
	files := []File{{Path: dir, Type: Directory}}
	for _, f := range d.Files {
		f.Path, f.root = dir+"/"+f.Path, dir+"/"
		files = append(files, f)
	}
	return files
}

// Disks returns the disks of the servers at a limit: as programs see them, or if durable is set, as a crash that loses everything
// unsynced would leave them.
func (r *Run) Disks(limit Limit, durable bool) (disks []Disk, last Moment, err error) {
	last, err = r.replayTo(limit, harness.Options{Finished: func(run *harness.Run) {
		for _, id := range run.Servers() {
			if run.Disk(id) != nil {
				disks = append(disks, readDisk(run, id, durable))
			}
		}
	}})
	return disks, last, err
}

// readDisk must run while the program still has its memory, which holds the dirty pages of mapped files.
func readDisk(run *harness.Run, id sim.NodeID, durable bool) Disk {
	var dirty []volume.Page
	if node, ok := run.World.Node(id).(volume.Mapper); ok && run.World.Up(id) && !durable {
		dirty = node.DirtyPages()
	}
	files := readFiles(run.Disk(id), durable)
	for i, f := range files {
		files[i].dirty = slices.DeleteFunc(slices.Clone(dirty), func(p volume.Page) bool { return p.Inode != f.content.Attributes().Number })
	}
	return Disk{run.Name(id), files}
}

// readFiles lists the files of a disk whose run is over. The disk is of no other use afterwards.
func readFiles(d *disksim.Disk, durable bool) []File {
	if durable {
		d.NextCrash(disksim.LoseAll)
		d.Crash(math.MaxUint64)
	}
	view := d.Boot(readOnlyPort{})
	mounted := view.(volume.Mounter).Mount(true)
	files := []File{}
	for _, name := range view.List("") {
		content := mounted.Lookup(name)
		f := File{Path: strings.TrimRight(name, "/"), Type: typeOf(name, content.Attributes()), content: content}
		f.Size, f.Target = content.Size(), content.Attributes().Target
		files = append(files, f)
	}
	return files
}

// typeOf goes by the name where there are no attributes, as on the disk of a model.
func typeOf(name string, a *volume.Attributes) FileType {
	const typeBits, regular, directory, symlink = 0o170000, 0o100000, 0o040000, 0o120000
	switch bits := a.Mode & typeBits; {
	case bits == directory, bits == 0 && strings.HasSuffix(name, "/"):
		return Directory
	case bits == regular, bits == 0:
		return Regular
	case bits == symlink:
		return Symlink
	}
	return Special
}

// readOnlyPort refuses all effects.
type readOnlyPort struct{}

func (readOnlyPort) Write([]byte) bool                                      { return false }
func (readOnlyPort) Sync(time.Duration, uint64, error) bool                 { return false }
func (readOnlyPort) StartSync(time.Duration, uint64, error, sim.Timer) bool { return false }
func (readOnlyPort) SyncResult(sim.Timer) error                             { return sim.ErrReadOnly }
