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

// cursor returns the cursor of f for a pointer to an offset, which may be null.
func (c *call) cursor(f *openFile, address uint64) cursor {
	const offsetSize = 8
	if address == 0 {
		return cursor{file: f}
	}
	return cursor{file: f, stored: c.bytesAt(address, offsetSize)}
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
	const bufferSize = 64 << 10
	if c.offset() < 0 {
		return 0, linux.EINVAL
	}
	left := int64(min(count, linux.MAX_RW_COUNT))
	buffer := make([]byte, min(left, bufferSize))
	for total < left {
		read, readErr := c.file.readAt(buffer[:min(left-total, bufferSize)], c.offset())
		written, writeErr := write(buffer[:read])
		c.advance(written)
		c.file.fs.machine.current.chargeCopy(written)
		total += int64(written)
		if written < bufferSize {
			err = cmp.Or(readErr, writeErr)
			break
		}
	}
	if total > 0 {
		return total, nil
	}
	return 0, err
}

// sendFile copies from a regular file to any other. It blocks only if nothing was copied, so it can then start over.
func sendFile(c *call) (int64, error) {
	offsetAddress, count := c.args[2], c.args[3]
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
	n, err := c.cursor(from, offsetAddress).copyTo(to.write, count)
	switch {
	case errnoOf(err) == linux.EAGAIN && c.mayBlock(to):
		return c.awaitEvents(to, linux.Writable, sendFile)
	case err != nil:
		return 0, err
	}
	return to.finishWrite(c, n)
}

// copyFileRange copies between regular files of one mount. Like ext4, it shares no blocks, so the copy needs a sync of its own.
func copyFileRange(c *call) (int64, error) {
	sourceAddress, targetAddress, length, flags := c.args[1], c.args[3], c.args[4], c.int32(5)
	from, fromErr := c.openFile(0, linux.EINVAL)
	to, toErr := c.openFile(2, linux.EINVAL)
	switch err := cmp.Or(fromErr, toErr); {
	case err != nil:
		return 0, err
	case from.IsDir() || to.IsDir():
		return 0, linux.EISDIR
	case flags != 0 || !from.IsRegular() || !to.IsRegular():
		return 0, linux.EINVAL
	case !from.mayRead() || !to.mayWrite() || to.flags&linux.O_APPEND != 0:
		return 0, linux.EBADF
	case from.Mount != to.Mount:
		return 0, linux.EXDEV
	}
	source, target := c.cursor(from, sourceAddress), c.cursor(to, targetAddress)
	count := int64(min(length, uint64(max(from.Size()-source.offset(), 0))))
	overlaps := from.Node == to.Node && max(source.offset(), target.offset()) < min(source.offset(), target.offset())+count
	if target.offset() < 0 || overlaps {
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
