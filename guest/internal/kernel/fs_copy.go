package kernel

import (
	"cmp"
	"encoding/binary"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

var copyCalls = handlers{
	"sendfile":        sendFile,
	"copy_file_range": copyFileRange,
}

// cursor is the offset at which a copy reads or writes: the file's position, or a number in the process's memory.
type cursor struct {
	file   *openFile
	stored []byte // nil for the position
}

// cursor returns the cursor of f to which argument i points.
func (c *call) cursor(f *openFile, i int) cursor {
	if c.args[i] == 0 {
		return cursor{file: f}
	}
	return cursor{f, c.bytes(i, 8)}
}

func (c cursor) offset() int64 {
	if c.stored == nil {
		return c.file.position
	}
	return int64(binary.LittleEndian.Uint64(c.stored))
}

func (c cursor) advance(n int) {
	if c.stored == nil {
		c.file.position += int64(n)
	} else {
		binary.LittleEndian.PutUint64(c.stored, uint64(c.offset()+int64(n)))
	}
}

// copyTo passes up to count bytes from the cursor on to write, and stops at the first short write. It fails only if nothing was copied.
func (c cursor) copyTo(write func([]byte) (int, error), count uint64) (total int64, err error) {
	const mostPerCall, bufferSize = 0x7ffff000, 64 << 10
	if c.offset() < 0 {
		return 0, linux.EINVAL
	}
	left := int64(min(count, mostPerCall))
	buffer := make([]byte, min(left, bufferSize))
	for total < left {
		read, readErr := c.file.readAt(buffer[:min(left-total, bufferSize)], c.offset())
		written, writeErr := write(buffer[:read])
		c.advance(written)
		c.file.fs.machine.current.chargeCopy(written)
		if total += int64(written); written < bufferSize {
			err = cmp.Or(readErr, writeErr)
			break
		}
	}
	if total > 0 {
		return total, nil
	}
	return 0, err
}

func sendFile(c *call) (int64, error) {
	from, err := c.openFile(1, linux.EINVAL)
	if err != nil {
		return 0, err
	}
	to, err := c.file(0)
	switch {
	case err != nil || !to.state().mayWrite() || !from.mayRead():
		return 0, linux.EBADF
	case !from.IsRegular() || to.state().flags&linux.O_APPEND != 0:
		return 0, linux.EINVAL
	}
	n, err := c.cursor(from, 2).copyTo(to.write, c.args[3])
	switch {
	case errnoOf(err) == linux.EAGAIN && c.mayBlock(to):
		return c.awaitEvents(to, linux.Writable, sendFile)
	case err != nil:
		return 0, err
	}
	return to.finishWrite(c, n)
}

func copyFileRange(c *call) (int64, error) {
	from, fromErr := c.openFile(0, linux.EINVAL)
	to, toErr := c.openFile(2, linux.EINVAL)
	switch err := cmp.Or(fromErr, toErr); {
	case err != nil:
		return 0, err
	case from.IsDir() || to.IsDir():
		return 0, linux.EISDIR
	case c.int32(5) != 0 || !from.IsRegular() || !to.IsRegular():
		return 0, linux.EINVAL
	case !from.mayRead() || !to.mayWrite() || to.flags&linux.O_APPEND != 0:
		return 0, linux.EBADF
	case from.Mount != to.Mount:
		return 0, linux.EXDEV
	}
	source, target := c.cursor(from, 1), c.cursor(to, 3)
	count := int64(min(c.args[4], uint64(max(from.Size()-source.offset(), 0))))
	if target.offset() < 0 || from.Node == to.Node && max(source.offset(), target.offset()) < min(source.offset(), target.offset())+count {
		return 0, linux.EINVAL
	}
	n, err := source.copyTo(func(b []byte) (int, error) {
		n, err := to.writeAt(b, target.offset())
		target.advance(n)
		return n, err
	}, uint64(count))
	if err != nil {
		return 0, err
	}
	return to.finishWrite(c, n)
}
