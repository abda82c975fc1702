//go:build linux && amd64

package native

import (
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/native/backtrace"
	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
)

// codeFile is the analysis of an executable or library. Each part is computed at its first use.
type codeFile struct {
	scan   func() cpu.Scan
	module func() *backtrace.Module
}

// hostFileVersion identifies the content of a file of the host, under one name on a node.
type hostFileVersion struct {
	name, hostPath string
	size           int64
	changed        unix.Timespec
}

// codeFiles is shared by all runs.
var codeFiles = struct {
	sync.Mutex
	byVersion map[hostFileVersion]*codeFile
}{byVersion: map[hostFileVersion]*codeFile{}}

func newCodeFile(name string, read func() []byte) *codeFile {
	return &codeFile{
		scan:   sync.OnceValue(func() cpu.Scan { return cpu.ScanCode(read()) }),
		module: sync.OnceValue(func() *backtrace.Module { return backtrace.NewModule(name, read()) }),
	}
}

// analyze returns the analysis of a backing's file. It does not touch the simulated disk, so it cannot change a run.
func (b *backing) analyze() *codeFile {
	if b.hostPath == "" {
		const maxScannedBytes = 1 << 30 // a sparse file can exceed the host's memory
		size := b.file.Size()
		return newCodeFile(b.name, func() []byte { return slices.Clone(b.memory.Resize(size)[:min(size, maxScannedBytes)]) })
	}
	// Errors need no handling here: the host process cannot map such a file either, and that is reported.
	var status unix.Stat_t
	_ = unix.Stat(b.hostPath, &status)
	version := hostFileVersion{b.name, b.hostPath, status.Size, status.Ctim}
	codeFiles.Lock()
	defer codeFiles.Unlock()
	if codeFiles.byVersion[version] == nil {
		codeFiles.byVersion[version] = newCodeFile(b.name, func() []byte {
			content, _ := os.ReadFile(version.hostPath)
			return content
		})
	}
	return codeFiles.byVersion[version]
}

// hideHostCPU makes the instructions of a new executable area fault if they ask about the CPU. Known ones are patched in the
// process's private copy. A byte pattern that may also be data must stay, so its page is guarded.
func (s *space) hideHostCPU(a area) {
	if a.backing.file == nil || a.shared {
		s.trapCPUQueries()
		return
	}
	scan := a.backing.analyze().scan()
	a.backing.patches = scan.Sites
	if scan.NotELF || a.protection&unix.PROT_WRITE != 0 {
		s.trapCPUQueries()
	}
	if sites := a.addressesOf(scan.Sites); len(sites) > 0 {
		s.host.Protect(a.start, a.length(), readWrite)
		for _, site := range sites {
			s.host.Write(site, []byte{cpu.Patch})
		}
		s.host.Protect(a.start, a.length(), a.protection)
	}
	for _, address := range a.addressesOf(scan.Undecided) {
		if page := roundDown(address); !slices.Contains(s.guarded, page) {
			s.guarded = append(s.guarded, page)
		}
	}
	for _, page := range s.guarded {
		if a.start <= page && page < a.end { // patching has also lifted the area's earlier guards
			s.host.Protect(page, pageSize, a.protection&notExecutable)
		}
	}
}

// mayBePatched is also true in anonymous memory, to which some servers copy their code to get huge pages.
func (s *space) mayBePatched(address uint64) bool {
	a := s.areaAt(address)
	return a != nil && (a.backing.file == nil || slices.Contains(a.backing.patches, a.offset+address-a.start))
}

// addressesOf returns the addresses of those offsets of its file that the area shows.
func (a *area) addressesOf(offsets []uint64) (addresses []uint64) {
	for _, offset := range offsets {
		if offset >= a.offset && offset-a.offset < a.length() {
			addresses = append(addresses, a.start+offset-a.offset)
		}
	}
	return addresses
}

// trapCPUQueries is the fallback for code that was not scanned, such as a JIT compiler's.
func (s *space) trapCPUQueries() {
	if !s.trapsCPUQueries {
		s.trapsCPUQueries = true
		s.host.TrapCPUQueries()
	}
}

// protectGuardedPages gives the guarded pages the protection of their areas, within a mask.
func (s *space) protectGuardedPages(mask uint32) {
	for _, page := range s.guarded {
		s.host.Protect(page, pageSize, s.areaAt(page).protection&mask)
	}
}

func (s *space) dropGuards(start, end uint64) {
	s.guarded = slices.DeleteFunc(s.guarded, func(page uint64) bool { return start <= page && page < end })
}
