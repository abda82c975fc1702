// Package diskimage reads the disks of a run at any step, and copies their files to the host. It replays the run, so traces need not
// hold any content.
package diskimage

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Type is the type of a file.
type Type string

const (
	Regular   Type = "file"
	Directory Type = "directory"
	Symlink   Type = "symlink"
	Special   Type = "special" // a socket, a FIFO or a device
)

// File is a name on a disk.
type File struct {
	Path   string `json:"path"` // from the root, without a trailing slash
	Type   Type   `json:"type"`
	Size   int64  `json:"size"`
	Target string `json:"target,omitempty"` // of a symbolic link

	content volume.File
	dirty   []volume.Page // of memory maps, newer than content
	root    string        // the directory that stands for the root of its disk; see Image.Below
}

// Image is the disk of one node.
type Image struct {
	Node  string `json:"node"`
	Files []File `json:"files"` // a directory precedes its files
}

// Below returns the image as one directory, so that several can be extracted together.
func (i Image) Below(dir string) []File {
	files := []File{{Path: dir, Type: Directory}}
	for _, f := range i.Files {
		f.Path, f.root = dir+"/"+f.Path, dir+"/"
		files = append(files, f)
	}
	return files
}

// Replay runs a plan, and returns the disks of its servers as they are when it ends or stops: as programs see them, or as a crash
// that loses everything unsynced would leave them.
func Replay(s *harness.Scenario, p nemesis.Plan, o harness.Options, durable bool) (harness.Result, []Image) {
	var images []Image
	capturing := *s
	// Views is the one hook that runs after the last step, while the programs still have their memory.
	capturing.Views = func(r *harness.Run) []harness.View {
		for _, id := range r.Servers() {
			if r.Disk(id) == nil {
				continue
			}
			var dirty []volume.Page
			if node, ok := r.World.Node(id).(volume.Mapper); ok && r.World.Up(id) && !durable {
				dirty = node.DirtyPages()
			}
			image := Image{r.Name(id), Read(r.Disk(id), durable)}
			for i := range image.Files {
				f := &image.Files[i]
				f.dirty = slices.DeleteFunc(slices.Clone(dirty), func(p volume.Page) bool { return p.Inode != f.content.Attributes().Number })
			}
			images = append(images, image)
		}
		return nil
	}
	result, _, _ := capturing.WithViews(p, o) // its only error is that there are no views
	return result, images
}

// Read lists the files of a disk whose run is over. The disk is of no other use afterwards.
func Read(d *disksim.Disk, durable bool) []File {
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
func typeOf(name string, a *volume.Attributes) Type {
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
