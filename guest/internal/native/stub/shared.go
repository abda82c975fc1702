//go:build linux && amd64

package stub

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// Shared is a sparse file in the host's memory, which seedbed and any process can map. It implements kernel.Pages.
type Shared struct {
	fd    int // -1 after closeFile
	size  int64
	bytes []byte // seedbed's map; it may reach beyond size
}

// NewShared returns a file of zeros.
func NewShared(size int64) *Shared {
	fd, err := unix.MemfdCreate("seedbed", unix.MFD_CLOEXEC)
	check("creating shared memory", err)
	s := &Shared{fd: fd}
	s.truncate(size)
	return s
}

// path returns the name under which a process opens the file.
func (s *Shared) path() string { return pathOfDescriptor(s.fd) }

var ownPID = os.Getpid()

func pathOfDescriptor(fd int) string { return fmt.Sprintf("/proc/%d/fd/%d", ownPID, fd) }

func (s *Shared) truncate(size int64) {
	if size != s.size {
		check("resizing shared memory", unix.Ftruncate(s.fd, size))
		s.size = size
	}
}

// Resize sets the size, and returns the pages up to it. Earlier results become invalid.
func (s *Shared) Resize(size int64) []byte {
	s.truncate(size)
	length := int(size+linux.PageSize-1) &^ (linux.PageSize - 1)
	var err error
	switch {
	case length <= len(s.bytes):
	case s.bytes == nil:
		s.bytes, err = unix.Mmap(s.fd, 0, length, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	default:
		s.bytes, err = unix.Mremap(s.bytes, max(length, 2*len(s.bytes)), unix.MREMAP_MAYMOVE)
	}
	check("mapping shared memory", err)
	return s.bytes[:length]
}

// Touched returns the ranges for which the host has allocated pages.
func (s *Shared) Touched() (touched volume.Extents) {
	for end := int64(0); end < s.size; {
		start, err := unix.Seek(s.fd, end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			break
		}
		check("searching shared memory", err)
		end, err = unix.Seek(s.fd, start, unix.SEEK_HOLE)
		check("searching shared memory", err)
		touched = touched.Add(volume.Extent{Off: start, End: end})
	}
	return touched
}

// closeFile frees the descriptor, and keeps the map.
func (s *Shared) closeFile() {
	if s.fd >= 0 {
		_ = unix.Close(s.fd) // nothing is flushed
		s.fd = -1
	}
}

// Close frees the memory, once no process maps it.
func (s *Shared) Close() {
	s.closeFile()
	if s.bytes != nil {
		check("unmapping shared memory", unix.Munmap(s.bytes))
		s.bytes = nil
	}
}

// check ends seedbed if the host has failed.
func check(doing string, err error) {
	if err != nil {
		err = fmt.Errorf("%s for a native program: %w", doing, err)
		shortage.Exit(cmp.Or(shortage.Find(err), err))
	}
}
