package guest

import (
	"io"
	"os"
	"runtime"
)

// allocateBuffer returns zeros that are valid while the image is reachable. They are outside the Go heap if possible: the collector
// lets garbage grow in proportion to the live heap, so there each byte of a program would cost two, and nine in a sweep.
func (i *image) allocateBuffer(size int) []byte {
	buffer, err := reserve(size)
	if err != nil {
		return make([]byte, size)
	}
	runtime.AddCleanup(i, release, buffer)
	return buffer
}

// readFile copies a file instead of mapping it, because it may be overwritten before the last function is translated.
func (i *image) readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return io.ReadAll(f)
	}
	content := i.allocateBuffer(int(info.Size()))
	if _, err := io.ReadFull(f, content); err != nil {
		return nil, &os.PathError{Op: "read", Path: name, Err: err}
	}
	return content, nil
}
