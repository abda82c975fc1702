//go:build linux && amd64

package native

import (
	"bytes"
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

var mapCalls = handlers{
	unix.SYS_BRK:       (*thread).moveBreak,
	unix.SYS_MMAP:      (*thread).mapMemory,
	unix.SYS_MUNMAP:    (*thread).unmapMemory,
	unix.SYS_MREMAP:    (*thread).remapMemory,
	unix.SYS_MPROTECT:  (*thread).protectMemory,
	unix.SYS_MADVISE:   (*thread).adviseOnMemory,
	unix.SYS_MSYNC:     (*thread).syncMemory,
	unix.SYS_MINCORE:   (*thread).findResidentPages,
	unix.SYS_SETRLIMIT: (*thread).setLimit,
	unix.SYS_PRLIMIT64: (*thread).setLimit,
}

// reserve fails if replacing the ranges of some areas by them would exceed a limit.
func (p *process) reserve(areas ...area) error {
	s := p.space
	committed := s.committed
	for _, a := range areas {
		committed += a.commitment()
		for _, replaced := range s.slice(a.start, a.end) {
			committed -= replaced.commitment()
		}
	}
	if committed > max(s.committed, p.program.command.MemoryLimit) {
		p.program.starved = true
		return unix.ENOMEM
	}
	if len(s.areas) >= maxAreas {
		return unix.ENOMEM
	}
	return nil
}

func (t *thread) setLimit() (int64, error) {
	result, err := t.callKernel()
	t.process.growStack()
	return result, err
}

// growStack extends the main thread's stack to RLIMIT_STACK. The host does not grow it on demand.
func (p *process) growStack() {
	const maxStackSize = 120 << 20 // leaves a gap above mapsEnd
	start := stackEnd - roundDown(min(p.kernel.StackLimit(), maxStackSize))
	stack := p.space.areaAt(stackEnd - stackSize)
	if stack == nil || stack.backing.name != stackName || start >= stack.start {
		return
	}
	if length := stack.start - start; p.space.isFree(start, length) {
		p.space.mapArea(area{start: start, end: stack.start, offset: stack.offset - length, attributes: stack.attributes})
	}
}

// moveBreak reports a failure by returning the old break.
func (t *thread) moveBreak() (int64, error) {
	requested := t.args[0]
	s := t.process.space
	oldEnd, newEnd := roundUp(s.heapEnd), roundUp(requested)
	switch {
	case requested < s.heapStart || requested > stub.HighestAddress:
		return int64(s.heapEnd), nil
	case newEnd < oldEnd:
		s.unmap(newEnd, oldEnd)
	case newEnd > oldEnd:
		added := area{start: oldEnd, end: newEnd, offset: oldEnd - s.heapStart, attributes: attributes{backing: s.heap, protection: readWrite}}
		if !s.isFree(added.start, added.length()) || t.process.reserve(added) != nil {
			return int64(s.heapEnd), nil
		}
		s.mapArea(added)
	}
	s.heapEnd = requested
	return int64(requested), nil
}

func (t *thread) mapMemory() (int64, error) {
	hint, length, protection, flags, descriptor, offset := t.args[0], t.args[1], uint32(t.args[2]), t.int(3), t.int(4), t.args[5]
	switch {
	case length == 0 || offset%pageSize != 0:
		return 0, unix.EINVAL
	case length > stub.HighestAddress:
		return 0, unix.ENOMEM
	case flags&unix.MAP_ANONYMOUS != 0:
		offset = 0
	case offset > math.MaxInt64-roundUp(length):
		return 0, unix.EOVERFLOW
	}
	start, err := t.process.space.chooseAddress(hint, roundUp(length), flags)
	if err != nil {
		return 0, err
	}
	a := area{start: start, end: start + roundUp(length), offset: offset, attributes: attributes{
		backing: &backing{references: 1}, protection: normalizeProtection(protection), shared: flags&unix.MAP_SHARED != 0,
		unreserved: flags&unix.MAP_NORESERVE != 0, isStack: flags&unix.MAP_STACK != 0,
	}}
	defer a.backing.release()
	if flags&unix.MAP_ANONYMOUS == 0 {
		file, err := t.process.kernel.OpenForMapping(int32(descriptor), a.shared && protection&unix.PROT_WRITE != 0)
		if err == nil && file != nil {
			err = a.backing.adoptFile(file, a.shared)
		}
		if err != nil {
			return 0, err
		}
	}
	if err := kernel.CheckMapFlags(int32(flags), a.backing.file); err != nil {
		return 0, err
	}
	if err := t.process.reserve(a); err != nil {
		return 0, err
	}
	if a.shared && a.backing.file == nil {
		a.offset = 0
		a.backing.memory = stub.NewShared(int64(a.length()))
	}
	t.process.space.mapArea(a)
	return int64(start), nil
}

// normalizeProtection makes all accessible memory readable, as it is on a CPU without protection keys.
func normalizeProtection(protection uint32) uint32 {
	if protection&allProtections == 0 {
		return unix.PROT_NONE
	}
	return protection&allProtections | unix.PROT_READ
}

func (s *space) chooseAddress(hint, length uint64, flags int) (uint64, error) {
	if flags&(unix.MAP_FIXED|unix.MAP_FIXED_NOREPLACE) != 0 {
		switch {
		case hint%pageSize != 0:
			return 0, unix.EINVAL
		case hint < stub.LowestAddress:
			return 0, unix.EPERM // as below vm.mmap_min_addr
		case !isGuestRange(hint, length):
			return 0, unix.ENOMEM
		case flags&unix.MAP_FIXED_NOREPLACE != 0 && !s.isFree(hint, length):
			return 0, unix.EEXIST
		}
		return hint, nil
	}
	if s.isFree(roundDown(hint), length) {
		return roundDown(hint), nil
	}
	end := uint64(mapsEnd)
	if flags&unix.MAP_32BIT != 0 {
		end = 1 << 31
	}
	address, ok := s.findFree(length, end)
	if !ok {
		return 0, unix.ENOMEM
	}
	return address, nil
}

// adoptFile takes over a reference to a file, even if it fails. A private map of an unchanged file of the host needs no copy, since
// POSIX leaves open whether it shows later writes.
func (b *backing) adoptFile(file *kernel.MappedFile, shared bool) error {
	b.file = file
	b.name = file.Path()
	if !shared {
		b.hostPath = file.HostPath()
	}
	if b.hostPath != "" {
		return nil
	}
	pages, err := file.Share(func() kernel.Pages { return stub.NewShared(0) })
	b.memory, _ = pages.(*stub.Shared)
	return err
}

// pageRange returns the range whose address and length are the first two arguments.
func (t *thread) pageRange() (start, end uint64, err error) {
	address, length := t.args[0], t.args[1]
	if address%pageSize != 0 || address > stub.HighestAddress || length > stub.HighestAddress-address {
		return 0, 0, unix.EINVAL
	}
	return address, address + roundUp(length), nil
}

// mappedAreas returns the parts of areas in pageRange, or ENOMEM if it has a hole.
func (t *thread) mappedAreas() ([]area, error) {
	start, end, err := t.pageRange()
	if err != nil {
		return nil, err
	}
	if !t.process.space.permits(start, end-start, unix.PROT_NONE) {
		return nil, unix.ENOMEM
	}
	return t.process.space.slice(start, end), nil
}

func (t *thread) unmapMemory() (int64, error) {
	start, end, err := t.pageRange()
	if err != nil || start == end {
		return 0, unix.EINVAL
	}
	s := t.process.space
	if s.lacksAreaForHole(start, end) {
		return 0, unix.ENOMEM
	}
	if end > stub.LowestAddress {
		s.unmap(max(start, stub.LowestAddress), end)
	}
	return 0, nil
}

// lacksAreaForHole reports whether unmapping a range would split an area beyond maxAreas.
func (s *space) lacksAreaForHole(start, end uint64) bool {
	a := s.areaAt(start)
	return len(s.areas) >= maxAreas && a != nil && a.start < start && end < a.end
}

func (t *thread) remapMemory() (int64, error) {
	length, flags, target := roundUp(t.args[2]), t.int(3), t.args[4]
	s := t.process.space
	start, end, err := t.pageRange()
	mayMove, fixed := flags&unix.MREMAP_MAYMOVE != 0, flags&unix.MREMAP_FIXED != 0
	switch {
	case flags&unix.MREMAP_DONTUNMAP != 0:
		return t.unsupported("MREMAP_DONTUNMAP", unix.EINVAL)
	case err != nil || flags&^(unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED) != 0 || length == 0 || length > stub.HighestAddress:
		return 0, unix.EINVAL
	case fixed && (!mayMove || target%pageSize != 0 || !isGuestRange(target, length) || target < end && start < target+length):
		return 0, unix.EINVAL
	case start == end:
		return t.unsupported("old size 0", unix.EINVAL)
	case !s.permits(start, end-start, unix.PROT_NONE):
		return 0, unix.EFAULT
	case len(s.areas) >= maxAreas:
		return 0, unix.ENOMEM
	}
	if start+length < end {
		s.unmap(start+length, end)
		end = start + length
	}
	switch {
	case fixed:
	case start+length == end || s.isFree(end, start+length-end):
		target = start
	case !mayMove:
		return 0, unix.ENOMEM
	default:
		target, err = s.chooseAddress(0, length, 0)
		if err != nil {
			return 0, err
		}
	}
	return int64(target), t.process.moveAreas(start, end, target, length)
}

// moveAreas moves a range without holes, and extends its last area up to a new length.
func (p *process) moveAreas(start, end, target, length uint64) error {
	s := p.space
	parts := s.slice(start, end)
	extension := area{start: target + end - start, end: target + length, attributes: parts[len(parts)-1].attributes}
	if err := p.reserve(extension); err != nil {
		return err
	}
	if slices.ContainsFunc(s.guarded, func(page uint64) bool { return start <= page && page < end }) {
		return unix.EFAULT // as for any range that spans maps with different protections
	}
	s.dropGuards(target, target+length)
	for _, old := range parts { // one by one, since the host moves no more than one of its maps at a time
		moved := old
		moved.start += target - start
		moved.end += target - start
		if old.end == end {
			moved.end = extension.end
		}
		s.host.Remap(old.start, old.length(), moved.start, moved.length())
		s.record(moved)
	}
	if target != start {
		s.forget(start, end)
	}
	return nil
}

func (t *thread) protectMemory() (int64, error) {
	requested := uint32(t.args[2])
	if requested&^(allProtections|unix.PROT_GROWSDOWN) != 0 {
		return 0, unix.EINVAL
	}
	parts, err := t.mappedAreas()
	if err != nil {
		return 0, err
	}
	s := t.process.space
	if requested&unix.PROT_GROWSDOWN != 0 && len(parts) > 0 {
		parts = s.slice(s.areaAt(parts[0].start).start, parts[len(parts)-1].end)
	}
	for i := range parts {
		a := &parts[i]
		if requested&unix.PROT_WRITE != 0 && a.shared && a.backing.file != nil && !a.backing.file.MayWrite() {
			return 0, unix.EACCES
		}
		a.protection = normalizeProtection(requested)
		a.unreserved = false
	}
	if err := t.process.reserve(parts...); err != nil {
		return 0, err
	}
	for _, a := range parts {
		s.host.Protect(a.start, a.length(), a.protection)
		s.record(a)
		a.trackStores()
	}
	if requested&unix.PROT_EXEC != 0 {
		s.trapCPUQueries()
		s.protectGuardedPages(notExecutable)
	}
	return 0, nil
}

func (t *thread) adviseOnMemory() (int64, error) {
	const firstUnassigned, lastUnassigned = 5, 7
	advice := t.int(2)
	switch {
	case advice < 0 || advice > unix.MADV_COLLAPSE || advice >= firstUnassigned && advice <= lastUnassigned:
		return 0, unix.EINVAL
	case advice == unix.MADV_REMOVE:
		return t.unsupported("MADV_REMOVE", unix.EOPNOTSUPP)
	}
	parts, err := t.mappedAreas()
	s := t.process.space
	for _, a := range parts {
		if (advice == unix.MADV_FREE || advice == unix.MADV_WIPEONFORK) && (a.shared || a.backing.file != nil) {
			return 0, unix.EINVAL
		}
		switch advice {
		case unix.MADV_DONTNEED, unix.MADV_DONTNEED_LOCKED, unix.MADV_FREE: // the host's MADV_FREE depends on its memory pressure
			s.host.Discard(a.start, a.length())
			if a.protection&unix.PROT_EXEC != 0 {
				s.hideHostCPU(a) // the patches are gone
			}
		case unix.MADV_DONTFORK, unix.MADV_DOFORK:
			a.dontFork = advice == unix.MADV_DONTFORK
			s.record(a)
		case unix.MADV_WIPEONFORK, unix.MADV_KEEPONFORK:
			a.wipeOnFork = advice == unix.MADV_WIPEONFORK
			s.record(a)
		}
	}
	return 0, err
}

func (t *thread) syncMemory() (int64, error) {
	const exclusive = unix.MS_ASYNC | unix.MS_SYNC
	flags := t.int(2)
	if flags&^(exclusive|unix.MS_INVALIDATE) != 0 || flags&exclusive == exclusive {
		return 0, unix.EINVAL
	}
	parts, err := t.mappedAreas()
	if err != nil {
		return 0, err
	}
	var ranges []kernel.MappedRange
	for _, a := range parts {
		if a.shared && a.backing.file != nil {
			ranges = append(ranges, kernel.MappedRange{File: a.backing.file, Extent: volume.Extent{Off: int64(a.offset), End: int64(a.offset + a.length())}})
		}
	}
	return t.awaitKernel(t.kernel.SyncMaps(ranges, flags&unix.MS_SYNC != 0))
}

// findResidentPages calls every page resident: the truth depends on the host.
func (t *thread) findResidentPages() (int64, error) {
	const maxPages = (128 << 30) / pageSize // each takes a byte of seedbed's memory
	pages, result := roundUp(t.args[1])/pageSize, t.args[2]
	if _, err := t.mappedAreas(); err != nil {
		return 0, err
	}
	if pages > maxPages {
		return 0, unix.EAGAIN
	}
	s := t.process.space
	if !s.permits(result, pages, unix.PROT_WRITE) || !s.host.Write(result, bytes.Repeat([]byte{1}, int(pages))) {
		return 0, unix.EFAULT
	}
	return 0, nil
}
