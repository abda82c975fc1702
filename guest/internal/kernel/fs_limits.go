package kernel

import "github.com/seedbed-sim/seedbed/guest/internal/vfs"

// Overflow ends a process whose files exceed a limit of Config: the kernel panics with it, as with Exit.
//
// ENOSPC would be the wrong answer. The limit protects the host and is no fault of the plan, so a program must neither be blamed
// for how it handles the error, nor pass because it ignores it.
type Overflow struct {
	InMemory bool // the files are in /dev/shm or the like, and not on the disk
}

func (*Overflow) Error() string { return "too much data in files" }

const (
	// measurementsPerLimit trades the cost of walking all files for the fraction by which they may exceed a limit unnoticed.
	measurementsPerLimit = 16
	// minBacklogBytes keeps a small disk limit from hiding a missing sync.
	minBacklogBytes = 128 << 20
)

// enforceFileLimits takes no virtual time and draws nothing, so a run within the limits does not depend on them.
func (p *Process) enforceFileLimits() {
	disk, memory := p.config.DiskLimit, p.config.SharedMemoryLimit
	growth := p.fs.Growth()
	if !exceeds(growth[vfs.Disk]*measurementsPerLimit, disk) && !exceeds(growth[vfs.Memory]*measurementsPerLimit, memory) {
		return
	}
	switch usage := p.fs.MeasureUsage(p.listOpenNodes()); {
	case exceeds(usage[vfs.Disk], disk):
		panic(&Overflow{})
	case exceeds(usage[vfs.Memory], memory):
		panic(&Overflow{InMemory: true})
	case disk > 0:
		p.fs.LimitBacklog(max(disk/2, minBacklogBytes))
	}
}

func exceeds(bytes, limit int64) bool { return limit > 0 && bytes > limit }

func (p *Process) listOpenNodes() (open []*vfs.Node) {
	for f := range p.allDescriptors {
		if f, ok := f.(*openFile); ok {
			open = append(open, f.Node)
		}
	}
	for _, m := range p.fs.maps.mappings {
		open = append(open, m.file.Node)
	}
	return open
}
