package vfs

import (
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// entryBytes is the usage of a name, so that empty files count too.
const entryBytes = linux.PageSize

// Usage is the number of bytes that a program has stored, by the kind of mount. Unlike Mount.Space, it leaves out preallocated
// ranges, which cost the host nothing, and includes open files without a name.
type Usage [Virtual + 1]int64

// Growth estimates from above how much the usage has grown since MeasureUsage.
func (fs *FS) Growth() Usage { return fs.growth }

// MeasureUsage visits every file of the tree, and the open ones.
func (fs *FS) MeasureUsage(open []*Node) (usage Usage) {
	fs.growth = Usage{}
	visited := map[*Node]bool{}
	var visit func(n *Node)
	visit = func(n *Node) {
		if visited[n] {
			return
		}
		visited[n] = true
		if !n.IsProvided() {
			usage[n.Mount.Kind] += n.file.StoredBytes()
		}
		for _, a := range n.Extended {
			usage[n.Mount.Kind] += int64(len(a.Name) + len(a.Value))
		}
		for _, e := range n.entries { // Entries would populate the directory
			if !e.Node.IsProvided() && e.Node.Mount == n.Mount {
				usage[n.Mount.Kind] += entryBytes
			}
			visit(e.Node)
		}
	}
	visit(fs.Root)
	for _, n := range open {
		visit(n)
	}
	return usage
}

// LimitBacklog is that of volume.BacklogLimiter, if the disk is one.
func (fs *FS) LimitBacklog(bytes int64) {
	if disk, ok := fs.Root.Mount.volume.(volume.BacklogLimiter); ok {
		disk.LimitBacklog(bytes)
	}
}
