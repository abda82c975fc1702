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
	"readahead": readAhead,
}

func (f *openFile) read(b []byte) (int, error) {
	n, err := f.readAt(b, f.position)
	f.position += int64(n)
	return n, err
}

// readAt reads at an offset that is not negative. Stores to maps of the range go to the file first, since on Linux both share the page
// cache. A virtual file is generated once for each pass, so that its parts fit together.
func (f *openFile) readAt(b []byte, off int64) (int, error) {
	switch {
	case f.IsDir():
		return 0, linux.EISDIR
	case !f.IsRegular():
		return f.fs.machine.readDevice(f.Device, b), nil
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
	return f.flags&linux.O_DIRECT != 0 && len(b) > 0 && (off|int64(len(b)))%sectorBytes != 0
}

func (f *openFile) write(b []byte) (int, error) {
	if f.flags&linux.O_APPEND != 0 && len(b) > 0 {
		f.position = f.Size()
	}
	n, err := f.writeAt(b, f.position)
	f.position += int64(n)
	return n, err
}

// writeAt writes at an offset that is not negative. As on Linux, O_APPEND overrides it. A full disk takes the part that fits.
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
	writer := f.fs.machine.current
	b, err := writer.admitWrite(f.Node, b, off)
	if err != nil {
		return 0, err
	}
	n, err := f.WriteAt(b, off, volume.WritePart)
	if n > 0 {
		f.fs.maps.showWrite(f.Node, b[:n], off)
		f.fs.notify(f.Node, linux.IN_MODIFY)
		writer.dropPrivilegeBits(f.Node)
		writer.enforceFileLimits() // this may be its last call, or one that copies gigabytes
	}
	return n, err
}

func (f *openFile) finishWrite(c *call, n int64) (int64, error) { return c.syncWrite(f, f.flags, n) }

// syncWrite ends a write of n bytes, after a sync if flags has O_SYNC or O_DSYNC.
func (c *call) syncWrite(f *openFile, flags uint32, n int64) (int64, error) {
	if flags&linux.O_DSYNC == 0 || !f.IsRegular() || n == 0 {
		return n, nil
	}
	dataOnly := flags&linux.O_SYNC != linux.O_SYNC
	return c.syncFiles(n, dataOnly, &f.Handle)
}

// seekableFile returns the file in argument 0 of a call that reads or writes at an offset.
func (c *call) seekableFile(offset int64, may func(*description) bool) (*openFile, error) {
	if offset < 0 {
		return nil, linux.EINVAL
	}
	f, err := c.openFile(0, linux.ESPIPE)
	if err == nil && !may(&f.description) {
		return nil, linux.EBADF
	}
	return f, err
}

func readAtOffset(c *call) (int64, error) {
	address, length, offset := c.args[1], c.args[2], c.int64(3)
	f, err := c.seekableFile(offset, (*description).mayRead)
	if err != nil {
		return 0, err
	}
	n, err := f.readAt(c.bytesAt(address, length), offset)
	c.chargeCopy(n)
	return int64(n), err
}

func readVectorsAtOffset(c *call) (int64, error) {
	address, count, offset := c.args[1], c.args[2], c.int64(3)
	f, err := c.seekableFile(offset, (*description).mayRead)
	if err != nil {
		return 0, err
	}
	buffers, err := c.vectors(address, count)
	if err != nil {
		return 0, err
	}
	b := slices.Concat(buffers...)
	n, err := f.readAt(b, offset)
	c.chargeCopy(n)
	return int64(scatter(buffers, b[:n])), err
}

// atPosition, as the offset of preadv2 and pwritev2, stands for the file's position.
const atPosition = -1

// applyTransferFlags takes the flags of preadv2 or pwritev2, and returns the flags of open that have their effect on a write.
func (c *call) applyTransferFlags(flags uint32) (status uint32, err error) {
	if flags&^(linux.RWF_HIPRI|linux.RWF_DSYNC|linux.RWF_SYNC|linux.RWF_NOWAIT|linux.RWF_APPEND) != 0 {
		return 0, linux.ENOTSUP
	}
	c.timedOut = flags&linux.RWF_NOWAIT != 0
	if flags&linux.RWF_DSYNC != 0 {
		status |= linux.O_DSYNC
	}
	if flags&linux.RWF_SYNC != 0 {
		status |= linux.O_SYNC
	}
	if flags&linux.RWF_APPEND != 0 {
		status |= linux.O_APPEND
	}
	return status, nil
}

func readVectorsWithFlags(c *call) (int64, error) {
	offset, flags := c.int64(3), uint32(c.args[5])
	_, err := c.applyTransferFlags(flags)
	switch {
	case err != nil:
		return 0, err
	case offset == atPosition:
		return readVectors(c)
	}
	return readVectorsAtOffset(c)
}

func writeAtOffset(c *call) (int64, error) {
	address, length, offset := c.args[1], c.args[2], c.int64(3)
	f, err := c.seekableFile(offset, (*description).mayWrite)
	if err != nil {
		return 0, err
	}
	return c.writeAt(f, c.bytesAt(address, length), offset, f.flags)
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
	address, count, offset := c.args[1], c.args[2], c.int64(3)
	f, err := c.seekableFile(offset, (*description).mayWrite)
	if err != nil {
		return 0, err
	}
	buffers, err := c.vectors(address, count)
	if err != nil {
		return 0, err
	}
	if flags&linux.O_APPEND != 0 {
		offset = f.Size()
	}
	return c.writeAt(f, bytes.Join(buffers, nil), offset, f.flags|flags)
}

// writeVectorsWithFlags implements pwritev2.
func writeVectorsWithFlags(c *call) (int64, error) {
	number, offset, flags := c.int32(0), c.int64(3), uint32(c.args[5])
	status, err := c.applyTransferFlags(flags)
	f, isFile := c.lookUp(number).(*openFile)
	switch {
	case err != nil:
		return 0, err
	case flags&linux.RWF_NOWAIT != 0 && isFile && f.IsRegular() && f.flags&linux.O_DIRECT == 0:
		return 0, linux.ENOTSUP // ext4 cannot guarantee that a buffered write does not wait
	case offset != atPosition:
		return c.writeVectorsAtOffset(status)
	case isFile:
		// No other thread sees these flags: the write is done, and its sync started, before the call blocks.
		own := f.flags
		defer func() { f.flags = own }()
		f.flags |= status
	}
	return writeVectors(c)
}

// seekFile sets the position of a file. In a directory that also starts a new listing.
func seekFile(c *call) (int64, error) {
	number, position, whence := c.int32(0), c.int64(1), c.int32(2)
	if in, ok := c.lookUp(number).(*inputStream); ok && in.input == nil {
		return 0, nil // it is /dev/null
	}
	f, err := c.openFile(0, linux.ESPIPE)
	if err != nil {
		return 0, err
	}
	switch {
	case whence < 0 || whence > linux.SEEK_HOLE:
		return 0, linux.EINVAL
	case f.Type() == linux.S_IFCHR:
		return 0, nil
	case whence == linux.SEEK_CUR:
		position += f.position
	case whence == linux.SEEK_END:
		position += f.Size()
	case whence != linux.SEEK_SET:
		position, err = f.seekExtent(position, whence == linux.SEEK_DATA)
		if err != nil {
			return 0, err
		}
	}
	if position < 0 || position > vfs.MaxSize && !f.IsDir() {
		return 0, linux.EINVAL
	}
	f.position = position
	f.listing = nil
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
	size := c.int64(1)
	switch {
	case size >= 0 && n.IsDir():
		return 0, linux.EISDIR
	case size < 0 || !n.IsRegular():
		return 0, linux.EINVAL
	case !c.fileUser().May(n, linux.W_OK):
		return 0, linux.EACCES
	}
	return 0, c.truncateFile(n, size)
}

func truncateDescriptor(c *call) (int64, error) {
	number, size := c.int32(0), c.int64(1)
	if s, ok := c.lookUp(number).(*outputStream); ok && s.isDevice {
		return 0, nil // the Antithesis SDK before v0.8.0 discards all assertions if this fails
	}
	f, err := c.openFile(0, linux.EINVAL)
	switch {
	case err != nil:
		return 0, err
	case size < 0 || !f.IsRegular() || !f.mayWrite():
		return 0, linux.EINVAL
	}
	return 0, c.truncateFile(f.Node, size)
}

func (p *Process) truncateFile(n *vfs.Node, size int64) error {
	old := n.Size()
	if err := p.admitSize(n, size); err != nil {
		return err
	}
	p.fs.maps.writeBack(n, vfs.WholeFile) // a crash may keep these pages and lose the cut
	if err := n.Truncate(size); err != nil {
		return err
	}
	p.fs.maps.showZeros(n, volume.Extent{Off: size, End: old})
	p.fs.notify(n, linux.IN_MODIFY)
	p.dropPrivilegeBits(n)
	return nil
}

// dropPrivilegeBits follows a change of content, so that only root can alter a program that runs with its owner's rights.
func (p *Process) dropPrivilegeBits(n *vfs.Node) {
	if p.fileUser() != nil && n.PrivilegeBits() != 0 {
		_ = n.ChangeAttributes(func(a *volume.Attributes) { a.Mode &^= n.PrivilegeBits() }) // the disk has just taken a change
	}
}

// allocateSpace checks the arguments of fallocate, in Linux's order.
func allocateSpace(c *call) (int64, error) {
	const keepSize, punch, zero = linux.FALLOC_FL_KEEP_SIZE, linux.FALLOC_FL_PUNCH_HOLE, linux.FALLOC_FL_ZERO_RANGE
	mode, offset, length := c.int32(1), c.int64(2), c.int64(3)
	f, err := c.openFile(0, linux.ESPIPE)
	switch {
	case err != nil:
		return 0, err
	case offset < 0 || length <= 0:
		return 0, linux.EINVAL
	case mode == linux.FALLOC_FL_COLLAPSE_RANGE || mode == linux.FALLOC_FL_INSERT_RANGE:
		return c.unsupported("mode", linux.ENOTSUP)
	case mode&^(keepSize|punch|zero) != 0, mode&punch != 0 && mode != punch|keepSize:
		return 0, linux.ENOTSUP
	case !f.mayWrite():
		return 0, linux.EBADF
	case !f.IsRegular():
		return 0, linux.ENODEV
	case length > math.MaxInt64-offset:
		return 0, linux.EFBIG
	case mode&zero != 0 && f.Mount.Kind == vfs.Memory:
		return 0, linux.ENOTSUP
	case mode&punch != 0 && f.Seals&writeSeals != 0:
		return 0, linux.EPERM
	}
	return 0, c.allocateExtent(f.Node, mode, volume.Extent{Off: offset, End: offset + length})
}

// allocateExtent performs fallocate. The size changes last, so a full disk never leaves a file that looks preallocated and is not.
func (p *Process) allocateExtent(n *vfs.Node, mode int32, e volume.Extent) error {
	grows := mode&linux.FALLOC_FL_KEEP_SIZE == 0 && e.End > n.Size()
	if grows {
		if err := p.admitSize(n, e.End); err != nil {
			return err
		}
	}
	if mode&(linux.FALLOC_FL_PUNCH_HOLE|linux.FALLOC_FL_ZERO_RANGE) != 0 {
		if err := n.Deallocate(e); err != nil {
			return err
		}
		p.fs.maps.showZeros(n, volume.Extent{Off: e.Off, End: min(e.End, n.Size())})
	}
	if mode&linux.FALLOC_FL_PUNCH_HOLE == 0 {
		if err := n.Allocate(e); err != nil {
			return err
		}
	}
	if grows {
		return p.truncateFile(n, e.End)
	}
	p.fs.notify(n, linux.IN_MODIFY)
	p.dropPrivilegeBits(n)
	return nil
}

// adviseOnFile and readAhead only check their arguments, since no read waits for the disk.
func adviseOnFile(c *call) (int64, error) {
	length, advice := c.int64(2), uint32(c.args[3])
	_, err := c.openFile(0, linux.ESPIPE)
	if err == nil && (length < 0 || advice > linux.POSIX_FADV_NOREUSE) {
		return 0, linux.EINVAL
	}
	return 0, err
}

func readAhead(c *call) (int64, error) {
	f, err := c.openFile(0, linux.EINVAL)
	switch {
	case err != nil:
		return 0, err
	case !f.mayRead():
		return 0, linux.EBADF
	case !f.IsRegular():
		return 0, linux.EINVAL
	}
	return 0, nil
}
