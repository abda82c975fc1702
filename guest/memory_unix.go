//go:build unix

package guest

import (
	"os"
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

func release(all []byte) { _ = unix.Munmap(all) }

// store makes a file of content that show can put into memory. It has no name, and goes with its last use.
func store(content []byte) (*os.File, error) {
	f, err := os.CreateTemp("", "seedbed")
	if err != nil {
		return nil, err
	}
	if err = os.Remove(f.Name()); err == nil {
		_, err = f.Write(content)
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
