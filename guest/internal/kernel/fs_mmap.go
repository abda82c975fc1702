package kernel

import (
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

var mapCalls = handlers{
	"mmap":       mapMemory,
	"munmap":     unmapMemory,
	"mremap":     remapMemory,
	"msync":      syncMemory,
	"mprotect":   protectMemory,
	"madvise":    adviseOnMemory,
	"mincore":    findResidentPages,
	"mlock":      returnZero, // nothing is ever swapped out
	"mlock2":     lockMemory,
	"munlock":    returnZero,
	"mlockall":   lockAllMemory,
	"munlockall": returnZero,
}

// addressSpace is the memory that a process has for mmap. All ranges are whole pages.
type addressSpace struct {
	*fileMappings   // the machine's; those that the process owns lie in used
	process         *Process
	free            volume.Extents // all zeros
	used            volume.Extents // disjoint from free; together they are all that Memory.Grow has returned
	sharedAnonymous volume.Extents // the parts of used that MADV_DONTNEED keeps, though they show no file
}

func (s *addressSpace) bytes(r volume.Extent) []byte {
	b, _ := s.process.memory.Bytes(uint64(r.Off), uint64(r.End-r.Off)) // the range came from Grow
	return b
}

func (m *mapping) addresses() volume.Extent {
	return volume.Extent{Off: m.address, End: m.address + int64(len(m.memory))}
}

func covers(set volume.Extents, r volume.Extent) bool { return set.Count(r) == r.End-r.Off }

// growthUnit is the granularity of Memory.Grow.
const growthUnit = 64 << 10

func (s *addressSpace) room() int64 { return int64(s.process.memory.Limit() - s.process.memory.Size()) }

// find returns a free range of some length.
func (s *addressSpace) find(length int64) (volume.Extent, bool) {
	for _, r := range s.free {
		if r.End-r.Off >= length {
			return volume.Extent{Off: r.Off, End: r.Off + length}, true
		}
	}
	return s.grow(length)
}

// grow returns a free range at the end of the memory.
func (s *addressSpace) grow(length int64) (volume.Extent, bool) {
	size := (length + growthUnit - 1) &^ (growthUnit - 1)
	if size > s.room() {
		return volume.Extent{}, false
	}
	address, ok := s.process.memory.Grow(uint64(size))
	if ok {
		s.free = s.free.Add(volume.Extent{Off: int64(address), End: int64(address) + size})
	}
	return volume.Extent{Off: int64(address), End: int64(address) + length}, ok
}

func (s *addressSpace) markUsed(r volume.Extent) {
	s.free = s.free.Remove(r)
	s.used = s.used.Add(r)
}

// markFree takes a range that has been zeroed.
func (s *addressSpace) markFree(r volume.Extent) {
	s.used = s.used.Remove(r)
	s.free = s.free.Add(r)
}

// splitAt makes sure that no mapping of a file has pages on both sides of an address.
func (s *addressSpace) splitAt(address int64) {
	i := slices.IndexFunc(s.mappings, func(m *mapping) bool {
		return m.owner == s.process && m.address < address && address < m.addresses().End
	})
	if i < 0 {
		return
	}
	head := s.mappings[i]
	tail := *head
	at := address - head.address
	tail.address = address
	tail.offset += at
	head.memory, tail.memory = head.memory[:at], head.memory[at:]
	head.claimed, tail.claimed = 0, max(head.claimed-at, 0)
	if head.clean != nil {
		head.clean, tail.clean = head.clean[:at/linux.PageSize], head.clean[at/linux.PageSize:]
	}
	retain(tail.file)
	s.mappings = slices.Insert(s.mappings, i+1, &tail)
}

// overlapping returns the mappings of files that have pages in r.
func (s *addressSpace) overlapping(r volume.Extent) (list []*mapping) {
	for _, m := range s.mappings {
		if m.owner == s.process && m.address < r.End && r.Off < m.addresses().End {
			list = append(list, m)
		}
	}
	return list
}

// isolate returns the mappings of files in r, after splitting those that reach beyond it.
func (s *addressSpace) isolate(r volume.Extent) []*mapping {
	s.splitAt(r.Off)
	s.splitAt(r.End)
	return s.overlapping(r)
}

// unmap frees a range. Stores reach their file before it is released, since that may drop a lock that guards them.
func (s *addressSpace) unmap(r volume.Extent) {
	for _, m := range s.isolate(r) {
		s.writeBackMapping(m, vfs.WholeFile)
		clearTouched(m.backed())
		s.mappings = slices.DeleteFunc(s.mappings, func(other *mapping) bool { return other == m })
		s.markFree(m.addresses())
		release(m.file)
	}
	s.sharedAnonymous = s.sharedAnonymous.Remove(r)
	for _, part := range intersect(s.used, r) {
		clearTouched(s.bytes(part))
		s.markFree(part)
	}
}

// close ends the mappings of a process that has exited. The page cache keeps its stores, unless the machine has crashed.
func (s *addressSpace) close() {
	for _, m := range s.overlapping(volume.Extent{End: math.MaxInt64}) {
		if !s.machine.Over() {
			s.writeBackMapping(m, vfs.WholeFile)
		}
		release(m.file)
	}
	s.mappings = slices.DeleteFunc(s.mappings, func(m *mapping) bool { return m.owner == s.process })
}

func intersect(set volume.Extents, r volume.Extent) (parts volume.Extents) {
	for _, e := range set.From(r.Off) {
		if e.Off >= r.End {
			break
		}
		parts = parts.Add(volume.Extent{Off: max(e.Off, r.Off), End: min(e.End, r.End)})
	}
	return parts
}

// maxMappedBytes bounds addresses and lengths, as the 47 bits of x86-64 do.
const maxMappedBytes = 1 << 47

// pages returns the range of whole pages for an address and a length. It ends where a mapping with a claimed length does.
func (c *call) pages(address, length uint64) (volume.Extent, error) {
	if address%linux.PageSize != 0 || address > maxMappedBytes || length > maxMappedBytes {
		return volume.Extent{}, linux.EINVAL
	}
	r := volume.Extent{Off: int64(address), End: int64(address) + roundUp(int64(length))}
	for _, m := range c.space.mappings {
		if end := m.addresses().End; m.owner == c.Process && m.claimed > 0 && m.address <= r.Off && r.Off < end {
			r.End = min(r.End, end)
		}
	}
	return r, nil
}

// mappedPages is pages for calls that fail unless the process has all of the range.
func (c *call) mappedPages(address, length uint64) (volume.Extent, error) {
	r, err := c.pages(address, length)
	_, exists := c.memory.Bytes(uint64(r.Off), uint64(r.End-r.Off))
	if err == nil && (!exists || c.space.free.Count(r) > 0) {
		return r, linux.ENOMEM
	}
	return r, err
}

// mapMemory implements mmap. Without a flag that fixes it, the address is ignored.
func mapMemory(c *call) (int64, error) {
	address, length, protection, flags, offset := c.args[0], c.args[1], c.int32(2), c.int32(3), c.int64(5)
	if offset%linux.PageSize != 0 {
		return 0, linux.EINVAL
	}
	m := &mapping{offset: offset, shared: flags&linux.MAP_SHARED != 0, writable: protection&linux.PROT_WRITE != 0}
	if flags&linux.MAP_ANONYMOUS == 0 {
		if err := c.chooseMappedFile(m); err != nil {
			return 0, err
		}
	}
	err := checkMapFlags(flags, m.file)
	switch {
	case length == 0:
		return 0, linux.EINVAL
	case err != nil:
		return 0, err
	case length > maxMappedBytes:
		return 0, linux.ENOMEM
	case offset < 0 || offset > math.MaxInt64-maxMappedBytes:
		return 0, linux.EOVERFLOW
	case flags&(linux.MAP_FIXED|linux.MAP_FIXED_NOREPLACE) == 0:
		return c.space.mapAnywhere(m, roundUp(int64(length)))
	}
	return c.mapFixed(m, address, length, flags)
}

func (c *call) mapFixed(m *mapping, address, length uint64, flags int32) (int64, error) {
	s := &c.space
	r, err := c.pages(address, length)
	switch {
	case err != nil:
		return 0, err
	case flags&linux.MAP_FIXED_NOREPLACE != 0 && s.used.Count(r) > 0:
		return 0, linux.EEXIST
	case s.used.Count(r)+s.free.Count(r) < r.End-r.Off:
		return c.unsupported("MAP_FIXED outside earlier maps", linux.ENOMEM)
	}
	s.unmap(r)
	return s.mapAt(m, r)
}

// checkMapFlags refuses what Linux does on an ordinary disk, and without reserved huge pages. f is nil unless a regular file is mapped.
func checkMapFlags(flags int32, f *openFile) error {
	kind := flags & linux.MAP_TYPE
	anonymous := flags&linux.MAP_ANONYMOUS != 0
	switch {
	case kind == 0 || kind > linux.MAP_SHARED_VALIDATE,
		anonymous && kind == linux.MAP_SHARED_VALIDATE,
		flags&linux.MAP_GROWSDOWN != 0 && (!anonymous || kind != linux.MAP_PRIVATE),
		flags&linux.MAP_HUGETLB != 0 && !anonymous:
		return linux.EINVAL
	case flags&linux.MAP_HUGETLB != 0:
		return linux.ENOMEM
	case kind == linux.MAP_SHARED_VALIDATE && flags&^linux.LEGACY_MAP_MASK != 0:
		return linux.ENOTSUP
	case flags&linux.MAP_SYNC != 0 && f != nil && f.Mount.Kind == vfs.Disk:
		return linux.ENOTSUP // success would tell the program that its stores are durable without msync
	}
	return nil
}

// chooseMappedFile sets m.file, unless the descriptor is /dev/zero.
func (c *call) chooseMappedFile(m *mapping) error {
	const descriptorArg = 4
	f, err := c.openFile(descriptorArg, linux.ENODEV)
	if err != nil {
		return err
	}
	sharesStores := m.shared && m.writable
	if err := f.checkMappable(sharesStores); err != nil || !f.IsRegular() {
		return err
	}
	if sharesStores && cannotFillHoles(f.Node) {
		f.ReportRefusedMap()
		return linux.ENOSPC
	}
	m.file = f
	return nil
}

// checkMappable accepts only regular files and /dev/zero.
func (f *openFile) checkMappable(sharesStores bool) error {
	switch {
	case !f.mayRead() || sharesStores && !f.mayWrite():
		return linux.EACCES
	case f.Type() == linux.S_IFCHR && f.Device == zeroDevice:
		return nil
	case !f.IsRegular() || f.Mount.Kind == vfs.Virtual:
		return linux.ENODEV
	case sharesStores && !f.mayStore():
		return linux.EPERM
	}
	return nil
}

// cannotFillHoles reports whether a file is all holes, and the disk has no room for a page of it. On Linux the first store would raise
// SIGBUS, which cannot be done here. The mapping fails instead, as the creation of the file might have just before.
func cannotFillHoles(n *vfs.Node) bool {
	return len(n.Extents()) == 0 && n.Mount.Refuses(min(n.Size(), linux.PageSize))
}

// sparseSpare is how far the data may grow under a sparse mapping. Each write-back compares all of it.
const sparseSpare = 48 << 20

// mapAnywhere maps m to a free range. If a file's does not fit, it backs only the file, or failing that only the file's data.
func (s *addressSpace) mapAnywhere(m *mapping, length int64) (int64, error) {
	r, ok := s.find(length)
	if !ok && m.file != nil {
		m.claimed = length // databases map gigabytes in advance of a small file
		r, ok = s.findPart(length, m.needed(), length)
		if !ok {
			s.reportShortMapping()
			m.sparse = true
			r, ok = s.findPart(length, m.needed(), sparseSpare)
		}
	}
	if !ok {
		return 0, linux.ENOMEM
	}
	return s.mapAt(m, r)
}

// findPart returns a free range for a mapping whose length does not fit: the file's size, and a quarter of the remaining memory to
// grow in, up to maxSpare. The end of the length lies beyond the limit, so that no other memory has its address.
func (s *addressSpace) findPart(length, size, maxSpare int64) (volume.Extent, bool) {
	limit := int64(s.process.memory.Limit())
	var largest volume.Extent
	available := s.room()
	for _, r := range intersect(s.free, volume.Extent{Off: max(roundUp(limit)-length+linux.PageSize, 0), End: limit}) {
		available += r.End - r.Off
		if r.End-r.Off > largest.End-largest.Off {
			largest = r
		}
	}
	share := func(of int64) int64 { return roundUp(size + min(max(of-size, 0)/4, maxSpare)) }
	if reused := min(share(available), largest.End-largest.Off); reused > 0 && reused >= share(s.room()) {
		return volume.Extent{Off: largest.Off, End: largest.Off + reused}, true
	}
	return s.grow(share(s.room()))
}

// mapAt maps m, which has no file if it is anonymous, to a free range.
func (s *addressSpace) mapAt(m *mapping, r volume.Extent) (int64, error) {
	if m.file != nil {
		m.owner = s.process
		m.address = r.Off
		m.memory = s.bytes(r)
		s.writeBack(m.file.Node, volume.Extent{Off: m.offset, End: m.offset + r.End - r.Off})
		if err := m.load(); err != nil {
			clearTouched(m.backed())
			return 0, err
		}
		m.startTracking()
		m.file.NoteAccess()
		retain(m.file) // and with it a lock of flock, as on Linux
		s.mappings = append(s.mappings, m)
	} else if m.shared {
		s.sharedAnonymous = s.sharedAnonymous.Add(r)
	}
	s.markUsed(r)
	return r.Off, nil
}

func unmapMemory(c *call) (int64, error) {
	address, length := c.args[0], c.args[1]
	r, err := c.pages(address, length)
	if err != nil || length == 0 {
		return 0, linux.EINVAL
	}
	c.space.unmap(r)
	return 0, nil
}

// remapMemory implements mremap. It resizes a range in place if it can, and otherwise moves it if flags allow that.
func remapMemory(c *call) (int64, error) {
	address, oldLength, newLength, flags := c.args[0], c.args[1], c.args[2], c.int32(3)
	s := &c.space
	old, err := c.pages(address, oldLength)
	switch {
	case flags&^linux.MREMAP_MAYMOVE != 0:
		return c.unsupported("flags", linux.EINVAL)
	case err != nil || oldLength == 0 || newLength == 0 || newLength > maxMappedBytes:
		return 0, linux.EINVAL
	case !covers(s.used, old):
		return 0, linux.EFAULT
	}
	length := roundUp(int64(newLength))
	if old.Off+length <= old.End {
		s.unmap(volume.Extent{Off: old.Off + length, End: old.End})
		return old.Off, nil
	}
	next := &mapping{shared: covers(s.sharedAnonymous, old)}
	extension := volume.Extent{Off: old.End, End: old.Off + length}
	mayExtend := covers(s.free, extension)
	mappings := s.isolate(old)
	if len(mappings) > 0 {
		first := mappings[0]
		mayExtend = mayExtend && first.claimed == 0
		next = &mapping{file: first.file, offset: first.offset, shared: first.shared, writable: first.writable}
	}
	switch {
	case mayExtend:
		next.offset += old.End - old.Off
		_, err := s.mapAt(next, extension)
		return old.Off, err
	case flags&linux.MREMAP_MAYMOVE == 0:
		return 0, linux.ENOMEM
	}
	return s.move(old, next, length)
}

// move replaces the range old by a longer mapping elsewhere.
func (s *addressSpace) move(old volume.Extent, next *mapping, length int64) (int64, error) {
	address, err := s.mapAnywhere(next, length)
	if err != nil {
		return 0, err
	}
	if next.file == nil || !next.followsFile() {
		for at := old.Off; at < old.End && (next.file == nil || at-old.Off < int64(len(next.backed()))); at += linux.PageSize {
			from := s.bytes(volume.Extent{Off: at, End: at + linux.PageSize})
			if to := address + at - old.Off; next.file != nil || !isZero(from) {
				copy(s.bytes(volume.Extent{Off: to, End: to + linux.PageSize}), from)
			}
		}
	}
	s.unmap(old)
	return address, nil
}

// syncMemory implements msync. It writes back only the stores in the range, so the others stay at the mercy of a crash, and all of
// them before the first sync starts, since a sync covers no later write. MS_ASYNC makes nothing durable.
func syncMemory(c *call) (int64, error) {
	const both = linux.MS_ASYNC | linux.MS_SYNC
	address, length, flags := c.args[0], c.args[1], c.int32(2)
	if flags&^(both|linux.MS_INVALIDATE) != 0 || flags&both == both {
		return 0, linux.EINVAL
	}
	r, err := c.mappedPages(address, length)
	if err != nil {
		return 0, err
	}
	var handles []*vfs.Handle
	for _, m := range c.space.overlapping(r) {
		c.space.writeBackMapping(m, volume.Extent{Off: m.offset + r.Off - m.address, End: m.offset + r.End - m.address})
		if flags&linux.MS_SYNC != 0 && m.shared && !slices.Contains(handles, &m.file.Handle) {
			handles = append(handles, &m.file.Handle)
		}
	}
	return c.syncFiles(0, syncDataOnly, handles...)
}

// protectMemory cannot make an access fault. It only notes which mappings may hold stores.
func protectMemory(c *call) (int64, error) {
	address, length, protection := c.args[0], c.args[1], c.int32(2)
	if protection&^(linux.PROT_READ|linux.PROT_WRITE|linux.PROT_EXEC) != 0 {
		return 0, linux.EINVAL
	}
	r, err := c.mappedPages(address, length)
	if err != nil || protection&linux.PROT_WRITE == 0 {
		return 0, err
	}
	for _, m := range c.space.isolate(r) {
		if m.shared && !m.writable && !m.file.mayStore() {
			return 0, linux.EACCES
		}
		if !m.writable {
			m.writable = true
			m.startTracking()
		}
	}
	return 0, nil
}

// adviseOnMemory implements madvise. Only MADV_DONTNEED has an effect that a program may rely on.
func adviseOnMemory(c *call) (int64, error) {
	address, length, advice := c.args[0], c.args[1], c.int32(2)
	s := &c.space
	switch {
	case advice < 0, advice > linux.MADV_DONTNEED && advice < linux.MADV_FREE, advice > linux.MADV_COLLAPSE:
		return 0, linux.EINVAL
	case advice == linux.MADV_REMOVE:
		return c.unsupported("MADV_REMOVE", linux.ENOTSUP)
	}
	r, err := c.mappedPages(address, length)
	if err != nil || advice != linux.MADV_DONTNEED {
		return 0, err
	}
	// Private pages are dropped, and read as they did when they were mapped.
	anonymous := intersect(s.used, r)
	for _, shared := range s.sharedAnonymous {
		anonymous = anonymous.Remove(shared)
	}
	for _, m := range s.isolate(r) {
		anonymous = anonymous.Remove(m.addresses())
		if !m.followsFile() {
			clearTouched(m.backed())
			_ = m.load() // an unreadable sector shows zeros
		}
	}
	for _, part := range anonymous {
		clearTouched(s.bytes(part))
	}
	return 0, nil
}

func findResidentPages(c *call) (int64, error) {
	address, length, vectorAddress := c.args[0], c.args[1], c.args[2]
	if _, err := c.mappedPages(address, length); err != nil {
		return 0, err
	}
	resident := c.bytesAt(vectorAddress, uint64(roundUp(int64(length))/linux.PageSize))
	for i := range resident {
		resident[i] = 1
	}
	return 0, nil
}

func lockMemory(c *call) (int64, error) {
	flags := c.int32(2)
	if flags&^linux.MLOCK_ONFAULT != 0 {
		return 0, linux.EINVAL
	}
	return 0, nil
}

func lockAllMemory(c *call) (int64, error) {
	const scopes = linux.MCL_CURRENT | linux.MCL_FUTURE
	flags := c.int32(0)
	if flags&scopes == 0 || flags&^(scopes|linux.MCL_ONFAULT) != 0 {
		return 0, linux.EINVAL
	}
	return 0, nil
}
