package kernel

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"math/bits"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// pipe is the buffer between the ends of a pipe or FIFO.
type pipe struct {
	inode            uint64
	data             bytes.Buffer
	capacity         int    // a power of two, at least a page and at least data.Len()
	readers, writers int    // open ends, however many descriptors each has
	writes           uint64 // so far
}

// pipeDevice is the device number of pipes and standard streams, whose inode numbers are not the disk's.
const pipeDevice = 14

func (m *Machine) newPipe() *pipe {
	m.lastPipe++
	return &pipe{inode: m.lastPipe, capacity: 16 * linux.PageSize}
}

// pipeEnd is an open pipe.
type pipeEnd struct {
	description
	pipe *pipe
}

// open returns an end with the access mode and status flags in flags.
func (p *pipe) open(flags uint32) *pipeEnd {
	e := &pipeEnd{description{flags: flags}, p}
	e.count(1)
	return e
}

func (e *pipeEnd) count(delta int) {
	if e.mayRead() {
		e.pipe.readers += delta
	}
	if e.mayWrite() {
		e.pipe.writers += delta
	}
}

func (e *pipeEnd) close() { e.count(-1) }

func (c *call) createPipe(flags uint32) (int64, error) {
	switch {
	case flags&^(linux.O_CLOEXEC|linux.O_NONBLOCK|linux.O_DIRECT) != 0:
		return 0, linux.EINVAL
	case flags&linux.O_DIRECT != 0:
		return c.unsupported("O_DIRECT", linux.EINVAL)
	}
	p := c.newPipe()
	status := flags & linux.O_NONBLOCK
	return c.installPair(0, p.open(linux.O_RDONLY|status), p.open(linux.O_WRONLY|status), flags&linux.O_CLOEXEC != 0)
}

func (e *pipeEnd) read(b []byte) (int, error) {
	if len(b) > 0 && e.pipe.data.Len() == 0 && e.pipe.writers > 0 {
		return 0, linux.EAGAIN
	}
	return e.pipe.data.Read(b)
}

func (e *pipeEnd) write(b []byte) (int, error) {
	room := e.pipe.capacity - e.pipe.data.Len()
	switch {
	case len(b) == 0:
		return 0, nil
	case e.pipe.readers == 0:
		return 0, linux.EPIPE
	case room < min(len(b), linux.PageSize): // writes up to a page are atomic
		return 0, linux.EAGAIN
	}
	e.pipe.writes++
	return e.pipe.data.Write(b[:min(len(b), room)])
}

func (e *pipeEnd) poll() (events linux.Events) {
	p := e.pipe
	if e.mayRead() && p.data.Len() > 0 {
		events |= linux.POLLIN
	}
	if e.mayRead() && p.writers == 0 {
		events |= linux.POLLHUP
	}
	if e.mayWrite() && p.capacity-p.data.Len() >= linux.PageSize {
		events |= linux.POLLOUT
	}
	if e.mayWrite() && p.readers == 0 {
		events |= linux.POLLERR
	}
	return events
}

func (e *pipeEnd) countArrivals() uint64 { return e.pipe.writes }

func (e *pipeEnd) stat() linux.Stat {
	return linux.Stat{Dev: pipeDevice, Ino: e.pipe.inode, Nlink: 1, Mode: linux.S_IFIFO | 0o600}
}

// fcntl reads or changes the capacity.
func (e *pipeEnd) fcntl(c *call) (int64, error) {
	const maxUnprivileged = 1 << 20 // fs.pipe-max-size
	command, size := c.int32(1), c.int32(2)
	switch command {
	case linux.F_GETPIPE_SZ:
	case linux.F_SETPIPE_SZ:
		capacity := 1 << bits.Len32(uint32(max(size, linux.PageSize)-1))
		switch {
		case size < 0:
			return 0, linux.EINVAL
		case capacity > max(maxUnprivileged, e.pipe.capacity) && !c.credentials.isPrivileged():
			return 0, linux.EPERM
		case capacity < e.pipe.data.Len():
			return 0, linux.EBUSY
		}
		e.pipe.capacity = capacity
	default:
		return 0, linux.EINVAL
	}
	return int64(e.pipe.capacity), nil
}

func (e *pipeEnd) ioctl(c *call) (int64, error) {
	request := uint32(c.args[1])
	if request != linux.FIONREAD {
		return 0, linux.ENOTTY
	}
	c.putUint32(2, uint32(e.pipe.data.Len()))
	return 0, nil
}

// Input is the standard input of a process, for the host to write. It never ends.
type Input struct {
	data   bytes.Buffer
	writes uint64 // so far
}

func (in *Input) Write(b []byte) (int, error) {
	in.writes++
	return in.data.Write(b)
}

// inputStream is standard input: a pipe from the host, or /dev/null.
type inputStream struct {
	description
	input *Input
}

func newInputStream(in *Input) *inputStream { return &inputStream{input: in} }

func (s *inputStream) read(b []byte) (int, error) {
	switch {
	case s.input == nil:
		return 0, io.EOF
	case s.input.data.Len() == 0 && len(b) > 0:
		return 0, linux.EAGAIN
	}
	return s.input.data.Read(b)
}

func (s *inputStream) poll() linux.Events {
	if s.input != nil && s.input.data.Len() == 0 {
		return 0
	}
	return linux.POLLIN
}

func (s *inputStream) countArrivals() uint64 {
	if s.input == nil {
		return 0
	}
	return s.input.writes
}

func (s *inputStream) stat() linux.Stat {
	if s.input == nil {
		return linux.Stat{Dev: pipeDevice, Nlink: 1, Mode: linux.S_IFCHR | 0o666, Rdev: 1<<8 | 3}
	}
	return linux.Stat{Dev: pipeDevice, Nlink: 1, Mode: linux.S_IFIFO | 0o600}
}

// outputStream is a pipe to the host that is never full: standard output, standard error, or one of Exec.Devices.
type outputStream struct {
	description
	to       io.Writer
	isDevice bool
	counted  bool // in program.devices
}

func newOutputStream(to io.Writer) *outputStream {
	return &outputStream{description: description{flags: linux.O_WRONLY}, to: to}
}

func (p *Process) openDevice(to io.Writer) *outputStream {
	p.program.devices++
	return &outputStream{description: description{flags: linux.O_WRONLY}, to: to, isDevice: true, counted: true}
}

// dropRefusedDevice follows a call that has failed. If it was one on a device, the program may have given up writing there.
func (c *call) dropRefusedDevice() {
	if s, ok := c.lookUp(c.int32(0)).(*outputStream); ok && s.counted && c.used == s.state() {
		s.counted = false
		c.program.devices--
	}
}

// CountWorkingDevices returns how often the process has opened one of Exec.Devices without a call on it failing since.
func (p *Process) CountWorkingDevices() int { return p.program.devices }

func (s *outputStream) write(b []byte) (int, error) { return s.to.Write(b) }
func (s *outputStream) poll() linux.Events          { return linux.POLLOUT }
func (s *outputStream) stat() linux.Stat {
	return linux.Stat{Dev: pipeDevice, Nlink: 1, Mode: linux.S_IFIFO | 0o600}
}

// eventCounter is an eventfd.
type eventCounter struct {
	description
	value     uint64 // below math.MaxUint64
	semaphore bool   // a read takes 1, not all
	writes    uint64 // so far
}

func (c *call) createEventCounter(flags uint32) (int64, error) {
	initial := uint32(c.args[0])
	if flags&^(linux.EFD_SEMAPHORE|linux.O_CLOEXEC|linux.O_NONBLOCK) != 0 {
		return 0, linux.EINVAL
	}
	e := &eventCounter{value: uint64(initial), semaphore: flags&linux.EFD_SEMAPHORE != 0}
	e.flags = linux.O_RDWR | flags&linux.O_NONBLOCK
	return c.install(e, flags&linux.O_CLOEXEC != 0)
}

func (e *eventCounter) countArrivals() uint64 { return e.writes }

func (e *eventCounter) read(b []byte) (int, error) {
	switch {
	case len(b) < 8:
		return 0, linux.EINVAL
	case e.value == 0:
		return 0, linux.EAGAIN
	}
	taken := e.value
	if e.semaphore {
		taken = 1
	}
	e.value -= taken
	binary.LittleEndian.PutUint64(b, taken)
	return 8, nil
}

func (e *eventCounter) write(b []byte) (int, error) {
	if len(b) != 8 || binary.LittleEndian.Uint64(b) == math.MaxUint64 {
		return 0, linux.EINVAL
	}
	if !e.hasRoom(b) {
		return 0, linux.EAGAIN
	}
	e.value += binary.LittleEndian.Uint64(b)
	e.writes++
	return 8, nil
}

func (e *eventCounter) hasRoom(addend []byte) bool {
	return binary.LittleEndian.Uint64(addend) < math.MaxUint64-e.value
}

func (e *eventCounter) poll() (events linux.Events) {
	if e.value > 0 {
		events |= linux.POLLIN
	}
	if e.value < math.MaxUint64-1 {
		events |= linux.POLLOUT
	}
	return events
}

// spliceDescriptors moves data into or out of a pipe. Go copies between sockets with it.
func spliceDescriptors(c *call) (int64, error) {
	hasSourceOffset, hasSinkOffset, length, flags := c.args[1] != 0, c.args[3] != 0, c.args[4], c.int32(5)
	if flags&^linux.SPLICE_F_ALL != 0 {
		return 0, linux.EINVAL
	}
	from, fromErr := c.file(0)
	to, toErr := c.file(2)
	if fromErr != nil || toErr != nil || !from.state().mayRead() || !to.state().mayWrite() {
		return 0, linux.EBADF
	}
	source, fromPipe := from.(*pipeEnd)
	sink, toPipe := to.(*pipeEnd)
	switch {
	case fromPipe && hasSourceOffset || toPipe && hasSinkOffset:
		return 0, linux.ESPIPE
	case fromPipe && toPipe && source.pipe == sink.pipe, !fromPipe && !toPipe, to.state().flags&linux.O_APPEND != 0:
		return 0, linux.EINVAL
	case hasSourceOffset || hasSinkOffset:
		return c.unsupported("offset", linux.EINVAL)
	case length == 0:
		return 0, nil
	case fromPipe:
		return c.spliceFromPipe(source, to)
	}
	return c.spliceToPipe(from, sink)
}

// spliceFromPipe writes before it consumes, so that the pipe keeps the bytes that the sink does not take.
func (c *call) spliceFromPipe(from *pipeEnd, to file) (int64, error) {
	length := c.args[4]
	if from.state().references == 0 || to.state().references == 0 { // a blocked call holds only one of them
		return 0, linux.EBADF
	}
	retry := func(c *call) (int64, error) { return c.spliceFromPipe(from, to) }
	data := from.pipe.data.Bytes()
	switch {
	case len(data) > 0:
	case from.pipe.writers == 0:
		return 0, nil
	default:
		return c.awaitSplice(from, linux.Readable, retry)
	}
	n, err := to.write(data[:min(uint64(len(data)), length)])
	if n == 0 && errnoOf(err) == linux.EAGAIN {
		return c.awaitSplice(to, linux.Writable, retry)
	}
	if n == 0 {
		return 0, err
	}
	from.pipe.data.Next(n)
	c.chargeCopy(n)
	return to.finishWrite(c, int64(n))
}

// spliceToPipe waits for room before it reads, since the source cannot take bytes back.
func (c *call) spliceToPipe(from file, to *pipeEnd) (int64, error) {
	length := c.args[4]
	if from.state().references == 0 || to.state().references == 0 { // a blocked call holds only one of them
		return 0, linux.EBADF
	}
	retry := func(c *call) (int64, error) { return c.spliceToPipe(from, to) }
	const maxChunk = 64 << 10 // bounds the buffer, whatever the pipe's capacity
	data := &to.pipe.data
	room := int(min(uint64(to.pipe.capacity-data.Len()), length, maxChunk))
	switch {
	case to.pipe.readers == 0:
		return 0, linux.EPIPE
	case to.poll()&linux.POLLOUT == 0:
		return c.awaitSplice(to, linux.Writable, retry)
	}
	data.Grow(room)
	b := data.AvailableBuffer()[:room]
	n, err := from.read(b)
	if errnoOf(err) == linux.EAGAIN {
		return c.awaitSplice(from, linux.Readable, retry)
	}
	data.Write(b[:n])
	to.pipe.writes++
	c.chargeCopy(n)
	return int64(n), err
}

// awaitSplice waits for one side of a splice. SPLICE_F_NONBLOCK applies to pipes only.
func (c *call) awaitSplice(f file, events linux.Events, retry handler) (int64, error) {
	flags := c.int32(5)
	if _, isPipe := f.(*pipeEnd); !c.mayBlock(f) || isPipe && flags&linux.SPLICE_F_NONBLOCK != 0 {
		return 0, linux.EAGAIN
	}
	return c.awaitEvents(f, events, retry)
}
