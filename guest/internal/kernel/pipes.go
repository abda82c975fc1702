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
	capacity         int
	readers, writers int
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
	if flags&^(linux.O_CLOEXEC|linux.O_NONBLOCK) != 0 {
		return 0, linux.EINVAL
	}
	p, status := c.newPipe(), flags&linux.O_NONBLOCK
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

func (e *pipeEnd) stat() linux.Stat {
	return linux.Stat{Dev: pipeDevice, Ino: e.pipe.inode, Nlink: 1, Mode: linux.S_IFIFO | 0o600}
}

func (e *pipeEnd) fcntl(c *call) (int64, error) {
	switch c.int32(1) {
	case linux.F_GETPIPE_SZ:
	case linux.F_SETPIPE_SZ:
		capacity := 1 << bits.Len32(uint32(max(c.int32(2), linux.PageSize)-1))
		if capacity < e.pipe.data.Len() {
			return 0, linux.EBUSY
		}
		e.pipe.capacity = capacity
	default:
		return 0, linux.EINVAL
	}
	return int64(e.pipe.capacity), nil
}

func (e *pipeEnd) ioctl(c *call) (int64, error) {
	if uint32(c.args[1]) != linux.FIONREAD {
		return 0, linux.ENOTTY
	}
	c.putUint32(2, uint32(e.pipe.data.Len()))
	return 0, nil
}

// Input is the standard input of a process, for the host to write. It never ends.
type Input struct{ data bytes.Buffer }

func (in *Input) Write(b []byte) (int, error) { return in.data.Write(b) }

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
	value     uint64
	semaphore bool
}

func createEventCounter(c *call) (int64, error) {
	const semaphore = 1
	flags := uint32(c.args[1])
	if flags&^(semaphore|linux.O_CLOEXEC|linux.O_NONBLOCK) != 0 {
		return 0, linux.EINVAL
	}
	e := &eventCounter{description{flags: linux.O_RDWR | flags&linux.O_NONBLOCK}, uint64(uint32(c.args[0])), flags&semaphore != 0}
	return c.install(e, flags&linux.O_CLOEXEC != 0)
}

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
	added := binary.LittleEndian.Uint64(b)
	if added >= math.MaxUint64-e.value {
		return 0, linux.EAGAIN
	}
	e.value += added
	return 8, nil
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
