package kernel

import (
	"bytes"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

var contentCalls = handlers{
	"pread64":   readAtOffset,
	"pwrite64":  writeAtOffset,
	"preadv":    readVectorsAtOffset,
	"pwritev":   func(c *call) (int64, error) { return c.writeVectorsAtOffset(0) },
	"preadv2":   readVectorsWithFlags,
	"pwritev2":  writeVectorsWithFlags,
	"lseek":     seekFile,
	"truncate":  onPath(0, truncatePath),
	"ftruncate": truncateDescriptor,
	"fallocate": allocateSpace,
	"fadvise64": adviseOnFile,
	"readahead": func(c *call) (int64, error) { _, err := c.openFile(0, linux.EINVAL); return 0, err },
}

func (f *openFile) read(b []byte) (int, error) {
	n, err := f.readAt(b, f.position)
	f.position += int64(n)
	return n, err
}

func (f *openFile) readAt(b []byte, off int64) (int, error) {
	switch {
	case f.IsDir():
		return 0, linux.EISDIR
	case !f.IsRegular():
		return f.fs.machine.current.readDevice(f.Device, b), nil
	case f.Generate != nil:
		if off == 0 || f.generated == "" {
			f.generated = f.Generate()
		}
		return copy(b, f.generated[min(off, int64(len(f.generated))):]), nil
	case off > math.MaxInt64-int64(len(b)), off < f.Size() && f.isMisaligned(b, off):
		return 0, linux.EINVAL
	}
	f.fs.maps.writeBack(f.Node, volume.Extent{Off: off, End: off + int64(len(b))})
	n, err := f.ReadAt(b, off)
	if f.flags&linux.O_NOATIME == 0 {
		f.NoteAccess()
	}
	if n == 0 {
		return 0, err
	}
	f.fs.notify(f.Node, linux.IN_ACCESS)
	return n, nil // the next read meets the error, if there was one
}

// isMisaligned reports whether O_DIRECT forbids a transfer. The alignment of the buffer is not checked.
func (f *openFile) isMisaligned(b []byte, off int64) bool {
	const sector = 512
	return f.flags&linux.O_DIRECT != 0 && len(b) > 0 && (off|int64(len(b)))%sector != 0
}

func (f *openFile) write(b []byte) (int, error) {
	if f.flags&linux.O_APPEND != 0 && len(b) > 0 {
		f.position = f.Size()
	}
	n, err := f.writeAt(b, f.position)
	f.position += int64(n)
	return n, err
}

func (f *openFile) writeAt(b []byte, off int64) (int, error) {
	switch {
	case !f.IsRegular():
		return writeDevice(f.Device, b)
	case f.flags&linux.O_APPEND != 0:
		off = f.Size()
	}
	if f.isMisaligned(b, off) {
		return 0, linux.EINVAL
	}
	n, err := f.WriteAt(b, off, volume.WritePart)
	if n > 0 {
		f.fs.maps.showWrite(f.Node, b[:n], off)
		f.fs.notify(f.Node, linux.IN_MODIFY)
		f.fs.machine.current.enforceFileLimits() // this may be its last call, or one that copies gigabytes
	}
	return n, err
}

func (f *openFile) finishWrite(c *call, n int64) (int64, error) { return c.syncWrite(f, f.flags, n) }

// syncWrite ends a write of n bytes, after a sync if flags has O_SYNC or O_DSYNC.
func (c *call) syncWrite(f *openFile, flags uint32, n int64) (int64, error) {
	if flags&linux.O_DSYNC == 0 || !f.IsRegular() || n == 0 {
		return n, nil
	}
	return c.syncFiles(n, flags&linux.O_SYNC != linux.O_SYNC, &f.Handle)
}

// seekableFile returns the file in argument 0 of a call that has an offset in argument 3.
func (c *call) seekableFile(may func(*description) bool) (*openFile, error) {
	if c.int64(3) < 0 {
		return nil, linux.EINVAL
	}
	f, err := c.openFile(0, linux.ESPIPE)
	if err == nil && !may(&f.description) {
		return nil, linux.EBADF
	}
	return f, err
}

func readAtOffset(c *call) (int64, error) {
	f, err := c.seekableFile((*description).mayRead)
	if err != nil {
		return 0, err
	}
	n, err := f.readAt(c.buffer(1), c.int64(3))
	c.chargeCopy(n)
	return int64(n), err
}

func readVectorsAtOffset(c *call) (int64, error) {
	f, err := c.seekableFile((*description).mayRead)
	if err != nil {
		return 0, err
	}
	buffers, err := c.vectors(c.args[1], c.args[2])
	if err != nil {
		return 0, err
	}
	b := slices.Concat(buffers...)
	n, err := f.readAt(b, c.int64(3))
	c.chargeCopy(n)
	return int64(scatter(buffers, b[:n])), err
}

func readVectorsWithFlags(c *call) (int64, error) {
	if c.int64(3) == -1 {
		return readVectors(c)
	}
	return readVectorsAtOffset(c)
}

func writeAtOffset(c *call) (int64, error) {
	f, err := c.seekableFile((*description).mayWrite)
	if err != nil {
		return 0, err
	}
	return c.writeAt(f, c.buffer(1), c.int64(3), f.flags)
}

func (c *call) writeAt(f *openFile, b []byte, off int64, flags uint32) (int64, error) {
	n, err := f.writeAt(b, off)
	if err != nil {
		return 0, err
	}
	c.chargeCopy(n)
	return c.syncWrite(f, flags, int64(n))
}

// writeVectorsAtOffset writes as if the file had been opened with some more flags.
func (c *call) writeVectorsAtOffset(flags uint32) (int64, error) {
	f, err := c.seekableFile((*description).mayWrite)
	if err != nil {
		return 0, err
	}
	buffers, err := c.vectors(c.args[1], c.args[2])
	if err != nil {
		return 0, err
	}
	off := c.int64(3)
	if flags&linux.O_APPEND != 0 {
		off = f.Size()
	}
	return c.writeAt(f, bytes.Join(buffers, nil), off, f.flags|flags)
}

func writeVectorsWithFlags(c *call) (int64, error) {
	var flags uint32
	for _, pair := range [...][2]uint32{{linux.RWF_DSYNC, linux.O_DSYNC}, {linux.RWF_SYNC, linux.O_SYNC}, {linux.RWF_APPEND, linux.O_APPEND}} {
		if uint32(c.args[5])&pair[0] != 0 {
			flags |= pair[1]
		}
	}
	if c.int64(3) != -1 {
		return c.writeVectorsAtOffset(flags)
	}
	if f, ok := c.lookUp(c.int32(0)).(*openFile); ok {
		defer func(own uint32) { f.flags = own }(f.flags)
		f.flags |= flags
	}
	return writeVectors(c)
}

func seekFile(c *call) (int64, error) {
	if in, ok := c.lookUp(c.int32(0)).(*inputStream); ok && in.input == nil {
		return 0, nil // it is /dev/null
	}
	f, err := c.openFile(0, linux.ESPIPE)
	if err != nil {
		return 0, err
	}
	position := c.int64(1)
	switch whence := c.int32(2); {
	case whence < 0 || whence > linux.SEEK_HOLE:
		return 0, linux.EINVAL
	case f.Type() == linux.S_IFCHR:
		return 0, nil
	case whence == linux.SEEK_CUR:
		position += f.position
	case whence == linux.SEEK_END:
		position += f.Size()
	case whence != linux.SEEK_SET:
		if position, err = f.seekExtent(position, whence == linux.SEEK_DATA); err != nil {
			return 0, err
		}
	}
	if position < 0 || position > vfs.MaxSize && !f.IsDir() {
		return 0, linux.EINVAL
	}
	f.position, f.listing = position, nil
	return position, nil
}

// seekExtent returns the first offset from off on that is in a block with data, or else in a hole. The end of the file is a hole.
func (f *openFile) seekExtent(off int64, data bool) (int64, error) {
	if off < 0 || off >= f.Size() {
		return 0, linux.ENXIO
	}
	f.fs.maps.writeBack(f.Node, vfs.WholeFile)
	for _, e := range f.Extents().From(roundDown(off)) {
		switch start := max(roundDown(e.Off), off); {
		case data && start < f.Size():
			return start, nil
		case !data && start == off:
			off = roundUp(e.End)
		}
	}
	if data {
		return 0, linux.ENXIO
	}
	return min(off, f.Size()), nil
}

// roundDown and roundUp round to whole pages.
func roundDown(n int64) int64 { return n &^ (linux.PageSize - 1) }
func roundUp(n int64) int64   { return roundDown(n + linux.PageSize - 1) }

func truncatePath(c *call, n *vfs.Node) (int64, error) {
	switch {
	case c.int64(1) >= 0 && n.IsDir():
		return 0, linux.EISDIR
	case c.int64(1) < 0 || !n.IsRegular():
		return 0, linux.EINVAL
	}
	return 0, c.fs.truncate(n, c.int64(1))
}

func truncateDescriptor(c *call) (int64, error) {
	if s, ok := c.lookUp(c.int32(0)).(*outputStream); ok && s.isDevice {
		return 0, nil // the Antithesis SDK before v0.8.0 discards all assertions if this fails
	}
	f, err := c.openFile(0, linux.EINVAL)
	switch {
	case err != nil:
		return 0, err
	case c.int64(1) < 0 || !f.IsRegular() || !f.mayWrite():
		return 0, linux.EINVAL
	}
	return 0, c.fs.truncate(f.Node, c.int64(1))
}

func (fs *fileSystem) truncate(n *vfs.Node, size int64) error {
	old := n.Size()
	fs.maps.writeBack(n, vfs.WholeFile) // a crash may keep these pages and lose the cut
	if err := n.Truncate(size); err != nil {
		return err
	}
	fs.maps.showZeros(n, volume.Extent{Off: size, End: old})
	fs.notify(n, linux.IN_MODIFY)
	return nil
}

func allocateSpace(c *call) (int64, error) {
	const keepSize, punch, zero = linux.FALLOC_FL_KEEP_SIZE, linux.FALLOC_FL_PUNCH_HOLE, linux.FALLOC_FL_ZERO_RANGE
	f, err := c.openFile(0, linux.ESPIPE)
	mode, e := c.int32(1), volume.Extent{Off: c.int64(2), End: c.int64(2) + c.int64(3)}
	switch {
	case err != nil:
		return 0, err
	case e.Off < 0 || c.int64(3) <= 0:
		return 0, linux.EINVAL
	case mode&^(keepSize|punch|zero) != 0:
		return c.unsupported("mode", linux.ENOTSUP)
	case mode&punch != 0 && mode != punch|keepSize:
		return 0, linux.ENOTSUP
	case !f.mayWrite():
		return 0, linux.EBADF
	case !f.IsRegular():
		return 0, linux.ENODEV
	case e.End < 0:
		return 0, linux.EFBIG
	}
	if mode&(punch|zero) != 0 {
		if err := f.Deallocate(e); err != nil {
			return 0, err
		}
		c.fs.maps.showZeros(f.Node, volume.Extent{Off: e.Off, End: min(e.End, f.Size())})
	}
	if mode&punch == 0 {
		if err := f.Allocate(e); err != nil {
			return 0, err
		}
	}
	if mode&keepSize == 0 && e.End > f.Size() {
		return 0, c.fs.truncate(f.Node, e.End)
	}
	c.fs.notify(f.Node, linux.IN_MODIFY)
	return 0, nil
}

func adviseOnFile(c *call) (int64, error) {
	const lastAdvice = 5
	_, err := c.openFile(0, linux.ESPIPE)
	if err == nil && (c.int64(2) < 0 || uint32(c.args[3]) > lastAdvice) {
		return 0, linux.EINVAL
	}
	return 0, err
}
