package kernel

import (
	"bytes"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// fileMappings keeps the memory maps of all processes coherent with the files that they show.
type fileMappings struct {
	machine    *Machine
	mappings   []*mapping    // each with an owner holds a reference to its file; write-backs follow this order
	wroteBack  time.Duration // the time of Elapsed of the latest periodic write-back
	programRan bool          // since then, so there may be new stores
}

// mapping is memory of a process that shows a file.
//
// There are no page faults, so the memory is a copy. A write to the file is copied to it at once. A store to it is found by comparison:
// before that part of the file is read, cut or synced, at the end of the mapping or the process, and otherwise by maybeWriteBack.
// Whole pages are then written to the file, as Linux does, and the bytes that changed are copied to its other mappings.
type mapping struct {
	file    *openFile
	owner   *Process // nil if pages is set
	address int64    // in the owner's address space
	offset  int64    // in the file; a multiple of the page size
	memory  []byte   // whole pages
	// claimed is the length that the program asked for, if that is more than the process has room for. The rest lies beyond the end of
	// the file, where Linux allows no access either. It is 0 for other mappings.
	claimed int64
	// sparse is set if the rest lies in the file after all, but in a hole at its end. Logs are mapped so, and fill it in order.
	// An access far into the hole cannot be detected, so such a mapping is reported as unsupported, though it is granted.
	sparse bool

	shared   bool
	writable bool // now or earlier
	// clean has, for each page of the memory, the file's content as the mapping last saw it; nil stands for zeros. A page is dirty
	// exactly if it differs from that. The slice is nil unless the mapping is shared and writable.
	clean []*page

	// pages, if set, provides the memory, which then has the whole file and follows its size. A file has at most one such mapping.
	pages Pages
	users int // the MappedFiles that share pages; the mapping ends with the last

	failed bool // the file's last sync failed, so the disk may take back what it shows
}

type page [linux.PageSize]byte

var zeroPage page

const writeBackPeriod = 100 * time.Millisecond

// followsFile is false for private mappings that may hold stores: POSIX leaves open whether they show later writes.
func (m *mapping) followsFile() bool { return m.shared || !m.writable }

// overlap returns the part of the memory that shows a range of the file.
func (m *mapping) overlap(e volume.Extent) (from, to int64) {
	from = min(max(e.Off-m.offset, 0), int64(len(m.memory)))
	return from, max(min(e.End-m.offset, int64(len(m.memory))), from)
}

// backed returns the pages that are within the file. The others were never touched.
func (m *mapping) backed() []byte {
	_, to := m.overlap(volume.Extent{End: roundUp(m.file.Size())})
	return m.memory[:to]
}

// load fills memory that is all zeros from the file. It leaves the holes untouched.
func (m *mapping) load() error {
	for _, e := range m.file.Extents().From(m.offset) {
		from, to := m.overlap(e)
		if _, err := m.file.ReadAt(m.memory[from:to], m.offset+from); err != nil {
			return err
		}
	}
	return nil
}

// startTracking notes the memory as clean, if stores to it must reach the file.
func (m *mapping) startTracking() {
	if !m.shared || !m.writable {
		return
	}
	m.clean = make([]*page, len(m.memory)/linux.PageSize)
	for _, e := range m.file.Extents().From(m.offset) {
		from, to := m.overlap(e)
		m.noteClean(m.memory[from:to], from)
	}
}

// noteClean records that the file has data where the memory has the offset at.
func (m *mapping) noteClean(data []byte, at int64) {
	for m.clean != nil && len(data) > 0 {
		part := data[:min(int64(len(data)), linux.PageSize-at%linux.PageSize)]
		clean := &m.clean[at/linux.PageSize]
		if *clean == nil && !isZero(part) {
			*clean = new(page)
		}
		if *clean != nil {
			copy((*clean)[at%linux.PageSize:], part)
		}
		data = data[len(part):]
		at += int64(len(part))
	}
}

func (m *mapping) cleanPage(at int64) *page {
	if clean := m.clean[at/linux.PageSize]; clean != nil {
		return clean
	}
	return &zeroPage
}

// isZero takes at most a page.
func isZero(b []byte) bool { return bytes.Equal(b, zeroPage[:len(b)]) }

// clearTouched zeroes memory without writing to pages that are zero, which the host may not have allocated.
func clearTouched(memory []byte) {
	for part := range slices.Chunk(memory, linux.PageSize) {
		if !isZero(part) {
			clear(part)
		}
	}
}

// writeBack passes the stores to a range of a file on to it.
func (s *fileMappings) writeBack(n *vfs.Node, e volume.Extent) {
	for _, m := range s.mappings {
		if m.file.Node == n {
			s.writeBackMapping(m, e)
		}
	}
}

func (s *fileMappings) writeBackAll() {
	for _, m := range s.mappings {
		s.writeBackMapping(m, vfs.WholeFile)
	}
}

// maybeWriteBack writes back all mappings once in writeBackPeriod. A small file with several is written back each time, since another
// goroutine may be waiting to see a store through a second mapping.
func (s *fileMappings) maybeWriteBack() {
	const maxAliasedBytes = 64 * linux.PageSize
	due := len(s.mappings) > 0 && s.machine.Elapsed() >= s.wroteBack+writeBackPeriod
	if due {
		s.wroteBack = s.machine.Elapsed()
		s.programRan = false
	}
	for _, m := range s.mappings {
		if m.pages != nil && m.file.Mount.Kind != vfs.Disk {
			continue // all maps see the stores, and no crash can keep them
		}
		isAlias := func(other *mapping) bool { return other != m && other.file.Node == m.file.Node }
		if due || m.clean != nil && m.file.Size() <= maxAliasedBytes && slices.ContainsFunc(s.mappings, isAlias) {
			s.writeBackMapping(m, vfs.WholeFile)
		}
	}
}

// limitSleep returns when a machine that is idle until wake must call maybeWriteBack. Stores age only once the disk has seen them,
// so it wakes once after the last of them, and then sleeps on.
func (s *fileMappings) limitSleep(wake time.Duration) time.Duration {
	const maxDelay = time.Second
	ages := func(m *mapping) bool { return m.clean != nil && m.file.Mount.HasExt4Defaults() }
	if s.programRan && slices.ContainsFunc(s.mappings, ages) {
		return min(wake, s.wroteBack+maxDelay)
	}
	return wake
}

// writeBackMapping writes the dirty pages in a range of the file. A full disk takes them too: Linux would have killed the program at
// the store, and never reports a lack of space later, so a program need not expect that.
func (s *fileMappings) writeBackMapping(m *mapping, e volume.Extent) {
	if m.clean == nil {
		return
	}
	if m.pages == nil {
		s.writeBackRange(m, e)
		return
	}
	for _, touched := range m.listTouched(e) {
		s.writeBackRange(m, touched)
	}
}

// writeBackRange writes dirty pages in ascending order. A page is noted as clean last, because the other mappings need its old content
// to tell which bytes were stored.
func (s *fileMappings) writeBackRange(m *mapping, e volume.Extent) {
	_, size := m.overlap(volume.Extent{End: m.file.Size()})
	from, to := m.overlap(e)
	for at := roundDown(from); at < min(to, size); at += linux.PageSize {
		now := m.memory[at:min(at+linux.PageSize, size)]
		was := m.cleanPage(at)[:len(now)]
		if bytes.Equal(now, was) {
			continue
		}
		_, _ = m.file.WriteAt(now, m.offset+at, volume.Overcommit) // a sync reports errors
		for _, other := range s.mappings {
			if other != m && other.file.Node == m.file.Node {
				other.showStores(now, was, m.offset+at)
			}
		}
		m.noteClean(now, at)
	}
	if m.sparse {
		s.checkRoom(m)
	}
}

// DirtyPages returns copies of the pages of the disk that a write-back would write now.
func (m *Machine) DirtyPages() []volume.Page { return m.fs.maps.copyDirtyPages() }

func (s *fileMappings) copyDirtyPages() (pages []volume.Page) {
	for _, m := range s.mappings {
		if m.clean == nil || m.file.Mount.Kind != vfs.Disk {
			continue
		}
		for _, touched := range m.listTouched(volume.Extent{End: m.file.Size()}) {
			from, to := m.overlap(touched)
			for at := roundDown(from); at < to; at += linux.PageSize {
				now := m.memory[at:min(at+linux.PageSize, to)]
				if !bytes.Equal(now, m.cleanPage(at)[:len(now)]) {
					pages = append(pages, volume.Page{Inode: m.file.Number, Off: m.offset + at, Data: slices.Clone(now)})
				}
			}
		}
	}
	return pages
}

// showStores copies the bytes of a page that another mapping has changed. It keeps this one's own stores to the page.
func (m *mapping) showStores(now, was []byte, off int64) {
	from, to := m.overlap(volume.Extent{Off: off, End: off + int64(len(now))})
	if from == to || !m.followsFile() {
		return
	}
	for i := range now {
		if now[i] != was[i] {
			m.memory[from+int64(i)] = now[i]
		}
	}
	m.noteClean(now, from)
}

// showWrite copies a write to a file into its mappings.
func (s *fileMappings) showWrite(n *vfs.Node, data []byte, off int64) {
	s.updateMappings(n, func(m *mapping) {
		from, to := m.overlap(volume.Extent{Off: off, End: off + int64(len(data))})
		if from < to && m.followsFile() {
			copy(m.memory[from:to], data[m.offset+from-off:])
			m.noteClean(m.memory[from:to], from)
		}
	})
}

// showZeros clears a range of a file, which may be empty, in its mappings.
func (s *fileMappings) showZeros(n *vfs.Node, e volume.Extent) {
	s.updateMappings(n, func(m *mapping) { m.clearRange(e) })
}

// updateMappings shows a change of a file in each of its mappings. If the file has outgrown one of the caller's, the caller dies
// only afterwards: a mapping that missed the change would undo it at its next write-back.
func (s *fileMappings) updateMappings(n *vfs.Node, show func(*mapping)) {
	isMapped := false
	for _, m := range s.mappings {
		if m.file.Node == n {
			isMapped = true
			m.fitFile()
			s.checkRoom(m)
			show(m)
		}
	}
	if isMapped {
		s.machine.current.maybeDie()
	}
}

// clearRange zeroes the memory that shows a range of the file, and notes it as clean.
func (m *mapping) clearRange(e volume.Extent) {
	for _, touched := range m.listTouched(e) {
		from, to := m.overlap(touched)
		clearTouched(m.memory[from:to])
		m.noteClean(m.memory[from:to], from)
	}
}

// listTouched returns the parts of a range of the file in which the memory may differ from zero. To read the rest of shared pages
// would make the host allocate it.
func (m *mapping) listTouched(e volume.Extent) volume.Extents {
	if m.pages == nil || e.Off >= e.End {
		return volume.Extents{e}
	}
	return intersect(m.pages.Touched(), e)
}

// checkRoom sends the process SIGKILL, as one that is out of memory, if a file has outgrown the part of its mapping that exists.
func (s *fileMappings) checkRoom(m *mapping) {
	if m.claimed > 0 && m.needed() > int64(len(m.memory)) {
		s.reportShortMapping()
		m.owner.queueSignal(sigKill)
	}
}

// needed returns how much memory a mapping with a claimed length must have.
func (m *mapping) needed() int64 {
	const margin = 16 << 20 // for stores that have not been written back
	end := m.file.Size()
	extents := m.file.Extents()
	if m.sparse && len(extents) == 0 {
		end = min(end, margin)
	} else if m.sparse {
		end = min(end, extents[len(extents)-1].End+margin)
	}
	return max(end-m.offset, 0)
}

func (s *fileMappings) reportShortMapping() {
	s.machine.ReportUnsupported("mmap(file larger than memory)")
}

// noteSyncResult takes the outcome of a sync of a file, or of all if n is nil. A failure may have reverted the file, so its mappings
// are reloaded, after the stores since the start of the sync have been saved.
func (s *fileMappings) noteSyncResult(n *vfs.Node, err error) {
	for _, m := range s.mappings {
		if err == nil || n == nil || m.file.Node == n {
			m.failed = err != nil
		}
	}
	s.writeBackFailed()
	s.reloadFailed()
}

// writeBackFailed saves the stores that reloadFailed would overwrite.
func (s *fileMappings) writeBackFailed() {
	for _, m := range s.mappings {
		if m.failed {
			s.writeBackMapping(m, vfs.WholeFile)
		}
	}
}

// reloadFailed makes mappings agree with files that a failed sync may have reverted.
func (s *fileMappings) reloadFailed() {
	for _, m := range s.mappings {
		if m.failed && m.followsFile() {
			m.clearRange(vfs.WholeFile)
			_ = m.load() // an unreadable sector shows zeros
			m.startTracking()
		}
	}
}
