package rootfs

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

// Inputs are all that a machine has learned from a root, by absolute path. A deterministic machine does the same on any root that
// matches them.
type Inputs struct {
	Attributes map[string]string // also of the files that were looked for in vain
	Listings   map[string][]string
	Digests    map[string]string // of the files whose content was used
}

// Recorder is a vfs.Layer that collects the Inputs of one machine.
type Recorder struct {
	Inputs
	root *Root
}

// NewRecorder returns a layer with the files of r.
func (r *Root) NewRecorder() *Recorder {
	return &Recorder{root: r, Inputs: Inputs{Attributes: map[string]string{}, Listings: map[string][]string{}, Digests: map[string]string{}}}
}

// Top implements vfs.Layer.
func (r *Recorder) Top() vfs.LowerFile { return recordedFile{LowerFile: r.root.top, inputs: &r.Inputs} }

// RecordRead is the machine's vfs.Config.ReadLower. The layer itself does not see the use of a file that is mapped from the host.
func (r *Recorder) RecordRead(nodePath string) {
	r.Digests[nodePath], _ = r.root.Digest(nodePath) // Root.Err has any failure
}

type recordedFile struct {
	vfs.LowerFile
	inputs *Inputs
	path   string
}

func (f recordedFile) Child(name string) vfs.LowerFile {
	child := recordedFile{LowerFile: f.LowerFile.Child(name), inputs: f.inputs, path: f.path + "/" + name}
	f.inputs.Attributes[child.path] = formatAttributes(child.LowerFile)
	if child.LowerFile == nil {
		return nil
	}
	return child
}

func (f recordedFile) Names() []string {
	names := f.LowerFile.Names()
	f.inputs.Listings[f.path] = names
	return names
}

// formatAttributes takes nil for a missing file.
func formatAttributes(file vfs.LowerFile) string {
	if file == nil {
		return ""
	}
	info := file.Info()
	attributes := fmt.Sprintf("%o %d %d %s", info.Mode, info.Size, info.Modified, info.Target)
	if info.HasOwner {
		return fmt.Sprintf("%d:%d %s", info.UID, info.GID, attributes)
	}
	return attributes
}

// Matches reports whether a machine would learn the same from r.
func (r *Root) Matches(in Inputs) bool {
	find := func(nodePath string) vfs.LowerFile { return r.find(strings.Split(nodePath, "/")[1:]) }
	for nodePath, attributes := range in.Attributes {
		if formatAttributes(find(nodePath)) != attributes {
			return false
		}
	}
	for nodePath, names := range in.Listings {
		if dir := find(nodePath); dir == nil || !slices.Equal(dir.Names(), names) {
			return false
		}
	}
	for nodePath, recorded := range in.Digests {
		if digest, err := r.Digest(nodePath); err != nil || digest != recorded {
			return false
		}
	}
	return true
}

// ListReadFiles returns the paths of Digests, in ascending order.
func (in Inputs) ListReadFiles() []string { return slices.Sorted(maps.Keys(in.Digests)) }
