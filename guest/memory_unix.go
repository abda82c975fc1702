//go:build unix

package guest

import (
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	own     = unix.PROT_READ | unix.PROT_WRITE
	private = unix.MAP_PRIVATE | unix.MAP_NORESERVE
)

// reserve takes address space, of which only what is touched becomes memory.
func reserve(size int) ([]byte, error) {
	return unix.Mmap(-1, 0, size, own, private|unix.MAP_ANON)
}

// reserveGuarded is reserve with guard inaccessible bytes after size. The result includes them.
func reserveGuarded(size, guard int) ([]byte, error) {
	mapped, err := unix.Mmap(-1, 0, size+guard, unix.PROT_NONE, private|unix.MAP_ANON)
	if err != nil {
		return nil, err
	}
	if err := unix.Mprotect(mapped[:size], own); err != nil {
		release(mapped)
		return nil, err
	}
	return mapped, nil
}

func release(all []byte) { _ = unix.Munmap(all) }

// discardPages returns the whole pages within part to the system. Their content is undefined afterwards.
func discardPages(part []byte) {
	size := os.Getpagesize()
	skipped := int(-uintptr(unsafe.Pointer(unsafe.SliceData(part))) % uintptr(size))
	if length := (len(part) - skipped) / size * size; length > 0 {
		_ = unix.Madvise(part[skipped:skipped+length], unix.MADV_DONTNEED) // if it fails, they stay resident
	}
}

// store makes a file of content that show can put into memory. It has no name, and goes with its last use.
func store(content []byte) (*os.File, error) {
	f, err := os.CreateTemp("", "seedbed")
	if err != nil {
		return nil, err
	}
	err = os.Remove(f.Name())
	// Linux caches a large write in large folios, and maps a whole folio into each process that touches a byte of it.
	for chunk := range slices.Chunk(content, pageSize) {
		if err == nil {
			_, err = f.Write(chunk)
		}
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

// show lets a part of memory begin anew with what a file has, which stays one copy for all until somebody writes there.
func show(part []byte, f *os.File) error {
	_, err := unix.MmapPtr(int(f.Fd()), 0, unsafe.Pointer(unsafe.SliceData(part)), uintptr(len(part)), own, private|unix.MAP_FIXED)
	return err
}
