package kernel

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// file is an open file description: a regular file, a socket, a pipe. Each embeds a description, which has defaults for all methods.
type file interface {
	// read and write never block: they return EAGAIN. At the end of the file, read returns 0 with nil or io.EOF.
	read(b []byte) (int, error)
	write(b []byte) (int, error)
	// poll returns the events that hold now.
	poll() linux.Events
	// countArrivals returns a number that changes whenever input arrives, for edge-triggered epoll.
	countArrivals() uint64
	// canPoll is false for regular files and directories, which epoll refuses.
	canPoll() bool
	stat() linux.Stat
	// finishWrite ends a call that has written n bytes. It may block, as for O_SYNC.
	finishWrite(c *call, n int64) (int64, error)
	// fcntl and ioctl handle the commands that do not apply to all descriptors.
	fcntl(c *call) (int64, error)
	ioctl(c *call) (int64, error)
	// flush is called when any descriptor of the file is closed, and close when the last reference is gone.
	flush(closer *Process)
	close()

	state() *description
}

// description is the state that all open files have. Duplicated descriptors share it.
type description struct {
	flags       uint32 // the access mode and the status flags, such as O_NONBLOCK
	signalOwner int32  // of F_SETOWN; it is never sent SIGIO
	references  int    // descriptors in all processes, blocked calls, maps and messages in flight
	uses        uint64 // system calls so far, by which edge-triggered epoll sees that the program has reacted

	readTimeout, writeTimeout time.Duration // of a socket's blocking calls; 0 if there is none
}

func (d *description) state() *description                       { return d }
func (*description) read([]byte) (int, error)                    { return 0, linux.EINVAL }
func (*description) write([]byte) (int, error)                   { return 0, linux.EINVAL }
func (*description) poll() linux.Events                          { return linux.POLLIN | linux.POLLOUT }
func (*description) countArrivals() uint64                       { return 0 }
func (*description) canPoll() bool                               { return true }
func (*description) stat() linux.Stat                            { return linux.Stat{Mode: 0o600, Nlink: 1} }
func (*description) finishWrite(_ *call, n int64) (int64, error) { return n, nil }
func (*description) fcntl(*call) (int64, error)                  { return 0, linux.EINVAL }
func (*description) ioctl(*call) (int64, error)                  { return 0, linux.ENOTTY }
func (*description) flush(*Process)                              {}
func (*description) close()                                      {}

func (d *description) nonblocking() bool { return d.flags&linux.O_NONBLOCK != 0 }
func (d *description) mayRead() bool {
	return d.flags&linux.O_ACCMODE != linux.O_WRONLY && d.flags&linux.O_PATH == 0
}
func (d *description) mayWrite() bool { return d.flags&linux.O_ACCMODE != linux.O_RDONLY }

// retain adds a reference to a file, and release drops one.
func retain(f file) { f.state().references++ }

func release(f file) {
	f.state().references--
	if f.state().references == 0 {
		f.close()
	}
}

// descriptor is an entry of a process's table. It is free without a file.
type descriptor struct {
	file        file
	closeOnExec bool
	registered  bool   // with the back end's poller
	site        string // see Process.DescriptorSite
}

// install gives a file the lowest free descriptor. On failure a new file is closed.
func (p *Process) install(f file, closeOnExec bool) (int64, error) {
	number, err := p.installFrom(p.firstFree, f, closeOnExec)
	if err == nil {
		p.firstFree = int(number) + 1
	}
	return number, err
}

func (p *Process) installFrom(number int, f file, closeOnExec bool) (int64, error) {
	for number < len(p.descriptors) && p.descriptors[number].file != nil {
		number++
	}
	retain(f)
	if uint64(number) >= p.limits[limitOfFiles].soft {
		release(f)
		return 0, linux.EMFILE
	}
	for len(p.descriptors) <= number {
		p.descriptors = append(p.descriptors, descriptor{})
	}
	p.descriptors[number] = descriptor{file: f, closeOnExec: closeOnExec}
	p.maybeRecordSite(number)
	return int64(number), nil
}

// installPair installs two files, and stores their descriptors where argument i points.
func (c *call) installPair(i int, first, second file, closeOnExec bool) (int64, error) {
	numbers := c.bytes(i, 8)
	retain(second)
	defer release(second)
	a, err := c.install(first, closeOnExec)
	if err != nil {
		return 0, err
	}
	b, err := c.install(second, closeOnExec)
	if err != nil {
		_ = c.closeDescriptor(int32(a)) // it is open
		return 0, err
	}
	binary.LittleEndian.PutUint64(numbers, uint64(a|b<<32))
	return 0, nil
}

// lookUp returns the file of a descriptor, or nil.
func (p *Process) lookUp(number int32) file {
	if number < 0 || int(number) >= len(p.descriptors) {
		return nil
	}
	return p.descriptors[number].file
}

// file returns the file of the descriptor in argument i.
func (c *call) file(i int) (file, error) {
	f := c.lookUp(c.int32(i))
	if f == nil {
		return nil, linux.EBADF
	}
	c.used = f.state()
	c.used.uses++
	return f, nil
}

func (p *Process) closeDescriptor(number int32) error {
	f := p.lookUp(number)
	if f == nil {
		return linux.EBADF
	}
	p.descriptors[number] = descriptor{}
	p.firstFree = min(p.firstFree, int(number))
	f.flush(p)
	release(f)
	if _, isUnix := f.(*unixSocket); isUnix {
		p.net.collectFilesInFlight()
	}
	return nil
}

var descriptorCalls = handlers{
	"read":        readDescriptor,
	"write":       writeDescriptor,
	"readv":       readVectors,
	"writev":      writeVectors,
	"close":       closeAndLinger,
	"fstat":       statDescriptor,
	"fcntl":       controlDescriptor,
	"ioctl":       controlDevice,
	"dup":         duplicateDescriptor,
	"dup2":        func(c *call) (int64, error) { return c.duplicateOnto(false) },
	"dup3":        duplicateWithFlags,
	"pipe":        func(c *call) (int64, error) { return c.createPipe(0) },
	"pipe2":       func(c *call) (int64, error) { return c.createPipe(uint32(c.args[1])) },
	"eventfd":     func(c *call) (int64, error) { return c.createEventCounter(0) },
	"eventfd2":    func(c *call) (int64, error) { return c.createEventCounter(uint32(c.args[1])) },
	"close_range": closeRange,
	"splice":      spliceDescriptors,
}

func closeAndLinger(c *call) (int64, error) {
	number := c.int32(0)
	s, isTCP := c.lookUp(number).(*tcpSocket)
	err := c.closeDescriptor(number)
	if err != nil || !isTCP {
		return 0, err
	}
	return s.linger(c)
}

// closeRange is close_range. CLOSE_RANGE_UNSHARE has no effect, since processes never share a table.
func closeRange(c *call) (int64, error) {
	first, last, flags := uint32(c.args[0]), uint32(c.args[1]), c.int32(2)
	if first > last || flags&^(linux.CLOSE_RANGE_UNSHARE|linux.CLOSE_RANGE_CLOEXEC) != 0 {
		return 0, linux.EINVAL
	}
	for number := first; number <= last && number < uint32(len(c.descriptors)); number++ {
		switch entry := &c.descriptors[number]; {
		case entry.file == nil:
		case flags&linux.CLOSE_RANGE_CLOEXEC != 0:
			entry.closeOnExec = true
		default:
			_ = c.closeDescriptor(int32(number)) // it is open
		}
	}
	return 0, nil
}

func readDescriptor(c *call) (int64, error) {
	f, err := c.file(0)
	if err != nil || !f.state().mayRead() {
		return 0, linux.EBADF
	}
	return c.readFile(f, c.buffer(1), nil)
}

func readVectors(c *call) (int64, error) {
	address, count := c.args[1], c.args[2]
	f, err := c.file(0)
	if err != nil || !f.state().mayRead() {
		return 0, linux.EBADF
	}
	buffers, err := c.vectors(address, count)
	if err != nil {
		return 0, err
	}
	return c.readFile(f, slices.Concat(buffers...), buffers)
}

// readFile reads into b, and from there into buffers, if there are any.
func (c *call) readFile(f file, b []byte, buffers [][]byte) (int64, error) {
	n, err := f.read(b)
	c.maybeForgetUse(f, n, err)
	if errnoOf(err) == linux.EAGAIN && c.mayBlock(f) {
		return c.awaitEvents(f, linux.Readable, func(c *call) (int64, error) { return c.readFile(f, b, buffers) })
	}
	c.chargeCopy(n)
	scatter(buffers, b[:n])
	return int64(n), err
}

// maybeForgetUse keeps a read that found nothing from causing an edge: a loop that reads at each event would never wait again.
func (c *call) maybeForgetUse(f file, n int, err error) {
	s, isSocket := f.(socket)
	atEnd := errnoOf(err) == 0 && (!isSocket || s.common().kind == linux.SOCK_STREAM) // an empty datagram is consumed
	if n == 0 && (atEnd || errnoOf(err) == linux.EAGAIN) {
		c.forgetUse(f)
	}
	c.used = nil // only the first read of a call counts
}

// forgetUse keeps a call that only inspects a file from causing an edge. It must be called at most once.
func (c *call) forgetUse(f file) {
	if c.used == f.state() {
		c.used.uses--
	}
}

// awaitEvents blocks until a file has one of some events. As on Linux, closing the descriptor meanwhile does not end the call.
func (c *call) awaitEvents(f file, events linux.Events, retry handler) (int64, error) {
	timeout := f.state().writeTimeout
	if events&linux.POLLIN != 0 {
		timeout = f.state().readTimeout
	}
	return c.awaitCondition(f, timeout, func() bool { return f.poll()&events != 0 }, retry)
}

func (c *call) mayBlock(f file) bool { return !f.state().nonblocking() && !c.timedOut }

// awaitCondition keeps a file open, and blocks until ready is true or a timeout other than 0 has expired.
func (c *call) awaitCondition(f file, timeout time.Duration, ready func() bool, retry handler) (int64, error) {
	c.ready = ready
	c.onSignal = finishedEarly
	c.deadline = Never
	if timeout > 0 {
		c.deadline = c.Monotonic() + timeout
	}
	c.finish = c.hold(f, func(c *call) (int64, error) {
		c.timedOut = c.deadline <= c.Monotonic()
		return retry(c)
	})
	return 0, errBlocked
}

func writeDescriptor(c *call) (int64, error) {
	f, err := c.file(0)
	if err != nil || !f.state().mayWrite() {
		return 0, linux.EBADF
	}
	return c.writeFile(f, c.buffer(1), 0)
}

func writeVectors(c *call) (int64, error) {
	address, count := c.args[1], c.args[2]
	f, err := c.file(0)
	if err != nil || !f.state().mayWrite() {
		return 0, linux.EBADF
	}
	buffers, err := c.vectors(address, count)
	if err != nil {
		return 0, err
	}
	return c.writeFile(f, bytes.Join(buffers, nil), 0)
}

// writeFile writes b from an offset on. A blocking pipe or socket takes all of it before the call returns.
func (c *call) writeFile(f file, b []byte, written int) (int64, error) {
	n, err := f.write(b[written:])
	c.chargeCopy(n)
	total := written + n
	incomplete := err == nil && total < len(b) && f.canPoll() || errnoOf(err) == linux.EAGAIN
	switch {
	case incomplete && c.mayBlock(f):
		retry := func(c *call) (int64, error) { return c.writeFile(f, b, total) }
		if counter, ok := f.(*eventCounter); ok { // its POLLOUT only means that 1 fits
			return c.awaitCondition(f, 0, func() bool { return counter.hasRoom(b) }, retry)
		}
		return c.awaitEvents(f, linux.Writable, retry)
	case total == 0:
		return 0, err
	}
	return f.finishWrite(c, int64(total))
}

func statDescriptor(c *call) (int64, error) {
	f, err := c.file(0)
	if err != nil {
		return 0, err
	}
	stat := f.stat()
	stat.Encode(c.bytes(1, linux.StatSize))
	return 0, nil
}

// controlDescriptor is fcntl. It leaves locks and the commands of one kind of file to that file.
func controlDescriptor(c *call) (int64, error) {
	const changeable = linux.O_APPEND | linux.O_ASYNC | linux.O_DIRECT | linux.O_NOATIME | linux.O_NONBLOCK
	number, command, value := c.int32(0), c.int32(1), uint32(c.args[2])
	f, err := c.file(0)
	if err != nil {
		return 0, err
	}
	state := f.state()
	switch command {
	case linux.F_DUPFD, linux.F_DUPFD_CLOEXEC:
		if uint64(value) >= c.limits[limitOfFiles].soft {
			return 0, linux.EINVAL
		}
		return c.installFrom(int(value), f, command == linux.F_DUPFD_CLOEXEC)
	case linux.F_GETFD:
		if c.descriptors[number].closeOnExec {
			return linux.FD_CLOEXEC, nil
		}
	case linux.F_SETFD:
		c.descriptors[number].closeOnExec = value&linux.FD_CLOEXEC != 0
	case linux.F_GETFL:
		return int64(state.flags), nil
	case linux.F_SETFL:
		if state.flags&linux.O_PATH != 0 {
			return 0, linux.EBADF
		}
		state.flags = state.flags&^changeable | value&changeable
	case linux.F_GETOWN:
		return int64(state.signalOwner), nil
	case linux.F_SETOWN:
		state.signalOwner = int32(value)
	default:
		return f.fcntl(c)
	}
	return 0, nil
}

// controlDevice is ioctl. No file is a terminal, so those requests end in ENOTTY, and are not reported as unsupported.
func controlDevice(c *call) (int64, error) {
	number, request, address := c.int32(0), uint32(c.args[1]), c.args[2]
	f, err := c.file(0)
	if err != nil || f.state().flags&linux.O_PATH != 0 {
		return 0, linux.EBADF
	}
	c.forgetUse(f)
	switch request {
	case linux.FIONBIO:
		f.state().setStatusFlag(linux.O_NONBLOCK, c.int32At(address) != 0)
	case linux.FIOASYNC:
		f.state().setStatusFlag(linux.O_ASYNC, c.int32At(address) != 0)
	case linux.FIOCLEX, linux.FIONCLEX:
		c.descriptors[number].closeOnExec = request == linux.FIOCLEX
	default:
		return f.ioctl(c)
	}
	return 0, nil
}

func (d *description) setStatusFlag(flag uint32, on bool) {
	d.flags &^= flag
	if on {
		d.flags |= flag
	}
}

func duplicateDescriptor(c *call) (int64, error) {
	f, err := c.file(0)
	if err != nil {
		return 0, err
	}
	return c.install(f, false)
}

func duplicateWithFlags(c *call) (int64, error) {
	source, target, flags := c.int32(0), c.int32(1), c.int32(2)
	if source == target || flags&^linux.O_CLOEXEC != 0 {
		return 0, linux.EINVAL
	}
	return c.duplicateOnto(flags != 0)
}

func (c *call) duplicateOnto(closeOnExec bool) (int64, error) {
	source, target := c.int32(0), c.int32(1)
	f, err := c.file(0)
	switch {
	case err != nil || target < 0 || uint64(target) >= c.limits[limitOfFiles].soft:
		return 0, linux.EBADF
	case target == source:
		return int64(target), nil
	}
	_ = c.closeDescriptor(target) // it may be free
	return c.installFrom(int(target), f, closeOnExec)
}

// DescribeDescriptor names what a file descriptor refers to, for people. It changes nothing.
func (p *Process) DescribeDescriptor(number int32) string {
	switch f := p.lookUp(number).(type) {
	case *openFile:
		return describePath(p.nodeOf(number))
	case socket:
		if peer, _ := f.peerName(nil); len(peer) > 0 {
			return "a connection to " + describeSocketName(peer)
		}
		return "a socket at " + describeSocketName(f.localName(nil))
	}
	if names := []string{"standard input", "standard output", "standard error"}; number >= 0 && int(number) < len(names) {
		return names[number]
	}
	return fmt.Sprint("descriptor ", number)
}

// IsSocket reports whether a file descriptor refers to a socket.
func (p *Process) IsSocket(number int32) bool {
	_, ok := p.lookUp(number).(socket)
	return ok
}

// describeSocketName formats a struct sockaddr.
func describeSocketName(name []byte) string {
	a, ok := linux.DecodeSockaddrInet(name)
	if !ok {
		return "a local address"
	}
	ip, _ := netip.AddrFromSlice(a.IP)
	return netip.AddrPortFrom(ip.Unmap(), a.Port).String()
}
