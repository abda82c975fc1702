package kernel

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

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
	usage := p.fs.MeasureUsage(p.listOpenNodes())
	switch {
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

// The remaining limits are those that a program sets itself: RLIMIT_FSIZE, and the seals of a file in memory.

const (
	sigFileSize = 25 // SIGXFSZ
	writeSeals  = linux.F_SEAL_WRITE | linux.F_SEAL_FUTURE_WRITE
)

// admitWrite returns the part of b that the process may write at an offset.
func (p *Process) admitWrite(n *vfs.Node, b []byte, off int64) ([]byte, error) {
	maxSize := p.limits[limitOfFileSize].soft
	switch {
	case len(b) == 0:
		return b, nil
	case uint64(off) >= maxSize:
		p.queueSignal(sigFileSize)
		return nil, linux.EFBIG
	case n.Seals&writeSeals != 0, n.Seals&linux.F_SEAL_GROW != 0 && int64(len(b)) > n.Size()-off:
		return nil, linux.EPERM
	}
	if err := p.fs.maps.admitSharedSize(n, uint64(off)+uint64(len(b))); err != nil {
		return nil, err
	}
	return b[:min(uint64(len(b)), maxSize-uint64(off))], nil
}

// admitSize returns why the process may not give a file a size.
func (p *Process) admitSize(n *vfs.Node, size int64) error {
	old := n.Size()
	switch {
	case size > old && uint64(size) > p.limits[limitOfFileSize].soft:
		p.queueSignal(sigFileSize)
		return linux.EFBIG
	case size > old && n.Seals&linux.F_SEAL_GROW != 0, size < old && n.Seals&linux.F_SEAL_SHRINK != 0:
		return linux.EPERM
	}
	return p.fs.maps.admitSharedSize(n, uint64(size))
}

// mayStore reports whether a shared map of the file may become writable.
func (f *openFile) mayStore() bool { return f.mayWrite() && f.Seals&writeSeals == 0 }

func (f *openFile) getSeals() (int64, error) {
	switch {
	case f.Mount.Kind != vfs.Memory || !f.IsRegular():
		return 0, linux.EINVAL
	case !f.Sealable:
		return linux.F_SEAL_SEAL, nil
	}
	return int64(f.Seals), nil
}

func (f *openFile) addSeals(seals uint32) error {
	const known = linux.F_SEAL_SEAL | linux.F_SEAL_SHRINK | linux.F_SEAL_GROW | writeSeals
	old, err := f.getSeals()
	takesStores := func(m *mapping) bool { return m.file.Node == f.Node && m.shared && m.writable }
	switch {
	case !f.mayWrite():
		return linux.EPERM
	case err != nil || seals&^known != 0:
		return linux.EINVAL
	case old&linux.F_SEAL_SEAL != 0:
		return linux.EPERM
	case seals&linux.F_SEAL_WRITE != 0 && slices.ContainsFunc(f.fs.maps.mappings, takesStores):
		return linux.EBUSY
	}
	f.Seals |= seals
	return nil
}
