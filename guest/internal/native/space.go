//go:build linux && amd64

package native

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// The layout is Linux's without randomization.
const (
	pageSize    = linux.PageSize
	programBase = 0x555555554000 // of a relocatable executable
	mapsEnd     = 0x7ffff8000000 // mmap searches downward from here
	stackEnd    = stub.HighestAddress
	stackSize   = 8 << 20
	stackName   = "[stack]"

	// maxAreas stays below the default of vm.max_map_count, so that the host never has to refuse.
	maxAreas = 60_000

	readWrite      = unix.PROT_READ | unix.PROT_WRITE
	notExecutable  = readWrite
	allProtections = readWrite | unix.PROT_EXEC
)

func roundDown(n uint64) uint64 { return n &^ (pageSize - 1) }
func roundUp(n uint64) uint64   { return roundDown(n + pageSize - 1) }

// space is an address space. Its areas mirror the maps of the host process, and every decision is made from them alone.
type space struct {
	host  *stub.Process
	users int // processes; more than one after vfork
	// resident is the thread whose floating-point registers the host process has, or nil.
	resident *thread

	areas     []area // sorted, disjoint and not empty
	committed uint64 // the sum of their commitments

	heap               *backing
	heapStart, heapEnd uint64 // brk

	// guarded are the pages that the host may not execute, whatever their areas say, since they may ask about the CPU.
	guarded         []uint64
	trapsCPUQueries bool

	auxiliary []uint64  // the vector with which its program started
	runtime   GoRuntime // nil until its first request
}

// area is a range of pages that came from one mmap, and that have the same attributes.
type area struct {
	start, end uint64
	offset     uint64 // of start, in the backing
	attributes
}

type attributes struct {
	backing    *backing
	protection uint32
	shared     bool
	unreserved bool // MAP_NORESERVE, until an mprotect shows that the range is in use
	isStack    bool
	dontFork   bool
	wipeOnFork bool
}

// backing is the content of one mmap. Without a file and shared memory, it is private zeros.
type backing struct {
	references int // areas, and the creator's
	name       string
	file       *kernel.MappedFile // may be nil
	hostPath   string             // set if the file is mapped directly from the host
	memory     *stub.Shared       // belongs to the file if there is one; may be nil
	patches    []uint64           // offsets in the file that hideHostCPU has patched
	onFree     func()             // may be nil
}

func (b *backing) release() {
	b.references--
	if b.references > 0 {
		return
	}
	if b.file != nil {
		b.file.Close()
	} else if b.memory != nil {
		b.memory.Close()
	}
	if b.onFree != nil {
		b.onFree()
	}
}

func (a *area) length() uint64 { return a.end - a.start }

// commitment returns the bytes that count against the memory limit.
func (a *area) commitment() uint64 {
	if a.protection&unix.PROT_WRITE == 0 || a.unreserved || a.isStack || a.backing.file != nil {
		return 0
	}
	return a.length()
}

func (s *space) fork() *space {
	child := &space{
		host: s.host.Fork(), users: 1, areas: slices.Clone(s.areas), committed: s.committed, auxiliary: s.auxiliary,
		heap: s.heap, heapStart: s.heapStart, heapEnd: s.heapEnd, guarded: slices.Clone(s.guarded), trapsCPUQueries: s.trapsCPUQueries,
	}
	for _, a := range s.areas {
		a.backing.references++
		if a.dontFork {
			child.unmap(a.start, a.end)
		} else if a.wipeOnFork {
			child.host.Discard(a.start, a.length())
		}
	}
	return child
}

func (s *space) release() {
	s.users--
	if s.users == 0 {
		s.host.Kill()
		s.forget(0, stub.HighestAddress)
	}
}

// search returns the index of the first area that ends above an address.
func (s *space) search(address uint64) int {
	return sort.Search(len(s.areas), func(i int) bool { return s.areas[i].end > address })
}

// areaAt returns the area with an address, or nil. It is valid until the areas change.
func (s *space) areaAt(address uint64) *area {
	if i := s.search(address); i < len(s.areas) && s.areas[i].start <= address {
		return &s.areas[i]
	}
	return nil
}

// slice returns copies of the parts of areas in a range.
func (s *space) slice(start, end uint64) (parts []area) {
	for _, a := range s.areas[s.search(start):] {
		if max(a.start, start) >= end {
			break
		}
		skipped := max(start, a.start) - a.start
		parts = append(parts, area{start: a.start + skipped, end: min(a.end, end), offset: a.offset + skipped, attributes: a.attributes})
	}
	return parts
}

// permits reports whether each page of a range is mapped and, unless protection is 0, has one of its bits.
func (s *space) permits(address, length uint64, protection uint32) bool {
	end := address + length
	if end < address {
		return false
	}
	for i := s.search(address); address < end; i++ {
		if i == len(s.areas) || s.areas[i].start > address || protection != 0 && s.areas[i].protection&protection == 0 {
			return false
		}
		address = s.areas[i].end
	}
	return true
}

func isGuestRange(address, length uint64) bool {
	return address >= stub.LowestAddress && address <= stub.HighestAddress && length <= stub.HighestAddress-address
}

func (s *space) isFree(address, length uint64) bool {
	i := s.search(address)
	return isGuestRange(address, length) && (i == len(s.areas) || s.areas[i].start >= address+length)
}

// findFree returns the highest free range below end.
func (s *space) findFree(length, end uint64) (address uint64, ok bool) {
	for _, a := range slices.Backward(s.areas) {
		if a.end+length <= end {
			break
		}
		end = min(end, a.start)
	}
	return end - length, end >= stub.LowestAddress+length
}

// splitAt makes an address a boundary of areas, and returns the index of the first area from there on.
func (s *space) splitAt(address uint64) int {
	i := s.search(address)
	if i == len(s.areas) || s.areas[i].start >= address {
		return i
	}
	head := &s.areas[i]
	tail := area{start: address, end: head.end, offset: head.offset + address - head.start, attributes: head.attributes}
	head.end = address
	tail.backing.references++
	s.areas = slices.Insert(s.areas, i+1, tail)
	return i + 1
}

// mergeAt joins area i to its predecessor, if it continues that.
func (s *space) mergeAt(i int) {
	if i == 0 || i == len(s.areas) {
		return
	}
	head, tail := &s.areas[i-1], s.areas[i]
	if head.end == tail.start && head.attributes == tail.attributes && head.offset+head.length() == tail.offset {
		head.end = tail.end
		tail.backing.release()
		s.areas = slices.Delete(s.areas, i, i+1)
	}
}

// forget removes the areas in a range, and returns the index of the gap. It does not change the host process.
func (s *space) forget(start, end uint64) int {
	first := s.splitAt(start)
	last := s.splitAt(end)
	for _, a := range s.areas[first:last] {
		s.committed -= a.commitment()
		a.backing.release()
	}
	s.areas = slices.Delete(s.areas, first, last)
	return first
}

// record replaces the areas in the range of a. It does not change the host process.
func (s *space) record(a area) {
	a.backing.references++ // before the replaced areas drop theirs
	i := s.forget(a.start, a.end)
	s.areas = slices.Insert(s.areas, i, a)
	s.committed += a.commitment()
	s.mergeAt(i + 1)
	s.mergeAt(i)
}

func (s *space) unmap(start, end uint64) {
	s.host.Unmap(start, end-start)
	s.forget(start, end)
	s.dropGuards(start, end)
}

// mapArea replaces a range by a new map.
func (s *space) mapArea(a area) {
	switch b := a.backing; {
	case b.hostPath != "":
		s.host.MapFile(a.start, a.length(), a.protection, b.hostPath, a.offset)
	case b.memory == nil:
		s.host.MapAnonymous(a.start, a.length(), a.protection)
	case a.shared:
		s.host.MapShared(a.start, a.length(), a.protection, unix.MAP_SHARED, b.memory, a.offset)
	default:
		s.host.MapShared(a.start, a.length(), a.protection, unix.MAP_PRIVATE, b.memory, a.offset)
	}
	s.dropGuards(a.start, a.end)
	s.record(a)
	a.trackStores()
	if a.protection&unix.PROT_EXEC != 0 {
		s.hideHostCPU(a)
	}
}

// mapZeros maps private memory, if the range is not empty.
func (s *space) mapZeros(start, end uint64, protection uint32, name string) {
	if start < end {
		s.mapArea(area{start: start, end: end, attributes: attributes{backing: &backing{name: name}, protection: protection}})
	}
}

func (a *area) trackStores() {
	if a.shared && a.backing.file != nil && a.protection&unix.PROT_WRITE != 0 {
		a.backing.file.TrackStores()
	}
}

// FormatMaps implements kernel.Tasks.
func (p *process) FormatMaps() string {
	var maps strings.Builder
	for _, a := range p.space.areas {
		permissions := []byte("---p")
		for bit, letter := range []byte("rwx") {
			if a.protection&(1<<bit) != 0 {
				permissions[bit] = letter
			}
		}
		if a.shared {
			permissions[3] = 's'
		}
		source := "00000000 00:00 0"
		if file := a.backing.file; file != nil {
			source = fmt.Sprintf("%08x 08:01 %d", a.offset, file.Inode())
		}
		fmt.Fprintf(&maps, "%08x-%08x %s %s %s\n", a.start, a.end, permissions, source, a.backing.name)
	}
	return maps.String()
}
