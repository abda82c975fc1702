package kernel

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// unixSocket is a socket of AF_UNIX, of any type. Sending appends to the receiver's queue.
type unixSocket struct {
	socketState
	path []byte   // sun_path as getsockname returns it; nil if the socket is unnamed
	name unixName // its key in unixNames, if it is bound itself

	peer    *unixSocket // may be closed
	backlog int         // 0 unless it listens
	pending []*unixSocket

	queue    []unixPacket
	inFlight int         // the cost of its packets in other sockets' queues
	stalled  *unixSocket // the receiver whose full queue has refused its latest datagram
	err      error

	readClosed, writeClosed, closed bool
}

// unixName is the inode of a socket's file, or an abstract name, of which each type of socket has its own set.
type unixName struct {
	inode    uint64
	abstract string
	kind     int
}

type unixPacket struct {
	data   []byte
	rights []file // with a reference each
	sender *unixSocket
	cost   int // to the sender's buffer
}

const (
	unixPacketOverhead = 768
	unixStreamChunk    = 32 << 10
	unixDatagramQueue  = 512 // net.unix.max_dgram_qlen, as systemd sets it
	mostRights         = 253
)

func (n *network) newUnixSocket(kind int) *unixSocket {
	return &unixSocket{socketState: n.newSocketState(linux.AF_UNIX, kind, 0)}
}

func (s *unixSocket) isDatagram() bool  { return s.kind == linux.SOCK_DGRAM }
func (s *unixSocket) isListening() bool { return s.backlog > 0 }

// decodeUnixPath returns an abstract name with its leading NUL, or a path without its trailing one.
func decodeUnixPath(name []byte) (string, error) {
	if len(name) <= 2 || len(name) > linux.SockaddrUnSize || familyOf(name) != linux.AF_UNIX {
		return "", linux.EINVAL
	}
	path := name[2:]
	if path[0] != 0 {
		path, _, _ = bytes.Cut(path, []byte{0})
	}
	return string(path), nil
}

func (s *unixSocket) bind(name []byte) error {
	if len(name) == 2 && familyOf(name) == linux.AF_UNIX {
		s.maybeAutobind()
		return nil
	}
	path, err := decodeUnixPath(name)
	switch {
	case err != nil:
		return err
	case s.path != nil:
		return linux.EINVAL
	case path[0] == 0:
		return s.bindAbstract(path)
	}
	inode, err := s.net.machine.current.createSocketFile(path)
	if errnoOf(err) == linux.EEXIST {
		return linux.EADDRINUSE
	}
	if err != nil {
		return err
	}
	s.path, s.name = append([]byte(path), 0), unixName{inode: inode}
	s.net.unixNames[s.name] = s
	return nil
}

func (s *unixSocket) bindAbstract(path string) error {
	name := unixName{abstract: path, kind: s.kind}
	if s.net.unixNames[name] != nil {
		return linux.EADDRINUSE
	}
	s.path, s.name, s.net.unixNames[name] = []byte(path), name, s
	return nil
}

func (s *unixSocket) maybeAutobind() {
	for number := s.inode; s.path == nil; number++ {
		_ = s.bindAbstract(fmt.Sprintf("\x00%05x", number&0xfffff)) // if it is taken, try the next
	}
}

// findSocket returns the socket that is bound to a name.
func (s *unixSocket) findSocket(name []byte) (*unixSocket, error) {
	path, err := decodeUnixPath(name)
	if err != nil {
		return nil, err
	}
	key := unixName{abstract: path, kind: s.kind}
	if path[0] != 0 {
		key = unixName{}
		if key.inode, err = s.net.machine.current.findSocketFile(path); err != nil {
			return nil, err
		}
	}
	switch other := s.net.unixNames[key]; {
	case other == nil:
		return nil, linux.ECONNREFUSED
	case other.kind != s.kind:
		return nil, linux.EPROTOTYPE
	default:
		return other, nil
	}
}

func (s *unixSocket) listen(backlog int) error {
	switch {
	case s.isDatagram():
		return linux.ENOTSUP
	case s.path == nil || s.peer != nil:
		return linux.EINVAL
	}
	s.backlog = backlog
	return nil
}

func (s *unixSocket) accept() (socket, error) {
	switch {
	case s.isDatagram():
		return nil, linux.ENOTSUP
	case !s.isListening(), len(s.pending) == 0 && s.readClosed:
		return nil, linux.EINVAL
	case len(s.pending) == 0:
		return nil, linux.EAGAIN
	}
	accepted := s.pending[0]
	s.pending[0], s.pending = nil, s.pending[1:]
	return accepted, nil
}

func (s *unixSocket) connect(c *call, name []byte) (int64, error) {
	if s.isDatagram() && familyOf(name) == linux.AF_UNSPEC {
		s.peer = nil
		return 0, nil
	}
	other, err := s.findSocket(name)
	if s.isSet(optionPassCred) {
		s.maybeAutobind()
	}
	switch {
	case err != nil:
		return 0, err
	case s.isDatagram() && !other.acceptsFrom(s):
		return 0, linux.EPERM
	case s.isDatagram():
		s.peer = other
		return 0, nil
	case !other.isListening() || other.readClosed:
		return 0, linux.ECONNREFUSED
	case s.peer != nil:
		return 0, linux.EISCONN
	case s.isListening():
		return 0, linux.EINVAL
	case len(other.pending) >= other.backlog && !c.mayBlock(s):
		return 0, linux.EAGAIN
	case len(other.pending) >= other.backlog:
		hasRoom := func() bool { return len(other.pending) < other.backlog || other.readClosed }
		return c.awaitCondition(s, s.writeTimeout, hasRoom, func(c *call) (int64, error) { return s.connect(c, name) })
	}
	accepted := s.net.newUnixSocket(s.kind)
	accepted.path, accepted.options[optionPassCred] = other.path, other.options[optionPassCred]
	s.peer, accepted.peer = accepted, s
	other.pending = append(other.pending, accepted)
	return 0, nil
}

func (s *unixSocket) acceptsFrom(sender *unixSocket) bool { return s.peer == nil || s.peer == sender }

func (s *unixSocket) shutdown(reading, writing bool) error {
	s.readClosed, s.writeClosed = s.readClosed || reading, s.writeClosed || writing
	if peer := s.peer; peer != nil && !s.isDatagram() {
		peer.readClosed, peer.writeClosed = peer.readClosed || writing, peer.writeClosed || reading
	}
	return nil
}

func (s *unixSocket) close() {
	if s.net.unixNames[s.name] == s {
		delete(s.net.unixNames, s.name)
	}
	s.closed = true
	_ = s.shutdown(true, true) // it cannot fail
	if s.peer != nil && !s.isDatagram() && len(s.queue) > 0 {
		s.peer.err = linux.ECONNRESET
	}
	for _, accepted := range s.pending {
		accepted.peer.err = linux.ECONNRESET
		accepted.close()
	}
	s.pending = nil
	if i := slices.Index(s.net.carriers, s); i >= 0 {
		s.net.carriers = slices.Delete(s.net.carriers, i, i+1)
	}
	s.discardQueue()
}

func (s *unixSocket) discardQueue() {
	for len(s.queue) > 0 {
		releaseAll(s.dequeue())
	}
}

// closeFilesInFlight closes the files that only the queues of Unix sockets still refer to, in cycles, once their process has ended.
func (n *network) closeFilesInFlight() {
	for len(n.carriers) > 0 {
		s := n.carriers[0]
		n.carriers = n.carriers[1:]
		s.discardQueue()
	}
}

// dequeue drops the first packet, and returns its rights.
func (s *unixSocket) dequeue() []file {
	p := s.queue[0]
	s.queue[0], s.queue = unixPacket{}, s.queue[1:]
	p.sender.inFlight -= p.cost
	return p.rights
}

func (s *unixSocket) localName(b []byte) []byte {
	return append(binary.LittleEndian.AppendUint16(b, linux.AF_UNIX), s.path...)
}

func (s *unixSocket) peerName(b []byte) ([]byte, error) {
	if s.peer == nil {
		return nil, linux.ENOTCONN
	}
	return s.peer.localName(b), nil
}

func (s *unixSocket) takeError() error {
	err := s.err
	s.err = nil
	return err
}

func (s *unixSocket) write(b []byte) (int, error) { return s.send(&message{data: b}) }

func (s *unixSocket) send(m *message) (int, error) {
	rights, err := s.decodeRights(m.control)
	if err != nil {
		return 0, err
	}
	if s.kind == linux.SOCK_STREAM {
		return s.sendStream(m, rights)
	}
	to, err := s.findReceiver(m.name)
	switch {
	case err != nil:
		return 0, err
	case len(m.data) > s.bufferSize(optionSendBuffer)-32:
		return 0, linux.EMSGSIZE
	case s.writeClosed:
		return 0, linux.EPIPE
	case to.closed:
		s.peer = nil
		return 0, linux.ECONNREFUSED
	case !to.acceptsFrom(s):
		return 0, linux.EPERM
	case to.readClosed:
		return 0, linux.EPIPE
	}
	if s.stalled = nil; to.isFullFor(s) {
		s.stalled = to
	}
	if s.stalled != nil || s.inFlight >= s.bufferSize(optionSendBuffer) {
		return 0, linux.EAGAIN
	}
	if s.isSet(optionPassCred) {
		s.maybeAutobind()
	}
	s.enqueueAt(to, m.data, rights)
	return len(m.data), nil
}

func (s *unixSocket) findReceiver(name []byte) (*unixSocket, error) {
	switch {
	case s.err != nil:
		return nil, s.takeError()
	case name != nil && s.isDatagram():
		return s.findSocket(name)
	case s.peer == nil:
		return nil, linux.ENOTCONN
	}
	return s.peer, nil
}

func (s *unixSocket) isFullFor(sender *unixSocket) bool {
	return s.peer != sender && len(s.queue) > unixDatagramQueue
}

func (s *unixSocket) sendStream(m *message, rights []file) (int, error) {
	switch {
	case m.name != nil && s.peer != nil:
		return 0, linux.EISCONN
	case m.name != nil:
		return 0, linux.ENOTSUP
	case s.peer == nil:
		return 0, linux.ENOTCONN
	case s.writeClosed || s.peer.readClosed:
		return 0, linux.EPIPE
	}
	done, buffer := 0, s.bufferSize(optionSendBuffer)
	for done < len(m.data) && s.inFlight < buffer {
		n := min(len(m.data)-done, unixStreamChunk, buffer/2)
		s.enqueueAt(s.peer, m.data[done:done+n], rights)
		done, rights = done+n, nil
	}
	if done == 0 && len(m.data) > 0 {
		return 0, linux.EAGAIN
	}
	return done, nil
}

func (s *unixSocket) enqueueAt(to *unixSocket, data []byte, rights []file) {
	for _, f := range rights {
		retain(f)
	}
	if rights != nil && !slices.Contains(s.net.carriers, to) {
		s.net.carriers = append(s.net.carriers, to)
	}
	p := unixPacket{slices.Clone(data), rights, s, len(data) + unixPacketOverhead}
	to.queue, s.inFlight = append(to.queue, p), s.inFlight+p.cost
}

// decodeRights returns the files of SCM_RIGHTS. SCM_CREDENTIALS is accepted, and the receiver gets the process's own.
func (s *unixSocket) decodeRights(control []byte) (rights []file, err error) {
	err = forEachControl(control, func(level, kind uint32, data []byte) error {
		switch {
		case level != linux.SOL_SOCKET || kind == linux.SCM_CREDENTIALS:
			return nil
		case kind != linux.SCM_RIGHTS || len(rights)+len(data)/4 > mostRights:
			return linux.EINVAL
		}
		for ; len(data) >= 4; data = data[4:] {
			f := s.net.machine.current.lookUp(int32(binary.LittleEndian.Uint32(data)))
			if f == nil {
				return linux.EBADF
			}
			rights = append(rights, f)
		}
		return nil
	})
	return rights, err
}

// encodeCredentials returns the struct ucred of the machine's only process.
func (n *network) encodeCredentials() []byte {
	return appendUint32s(nil, uint32(n.machine.current.pid), 0, 0)
}

func (s *unixSocket) read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	m := message{data: b}
	n, err := s.receiveData(&m)
	releaseAll(m.rights)
	return n, err
}

func (s *unixSocket) receive(m *message) (int, error) {
	if len(s.queue) == 0 {
		return s.receiveData(m)
	}
	if sender := s.queue[0].sender; sender.path != nil {
		m.name = sender.localName(m.name)
	}
	if s.isSet(optionPassCred) {
		m.control = appendControl(m.control, linux.SOL_SOCKET, linux.SCM_CREDENTIALS, s.net.encodeCredentials())
	}
	return s.receiveData(m)
}

func (s *unixSocket) receiveData(m *message) (int, error) {
	isStream := s.kind == linux.SOCK_STREAM
	switch {
	case s.peer == nil && isStream:
		return 0, linux.EINVAL
	case s.peer == nil && !s.isDatagram():
		return 0, linux.ENOTCONN
	case s.err != nil && (len(s.queue) == 0 || !isStream):
		return 0, s.takeError()
	case len(s.queue) == 0 && s.isAtEnd():
		return 0, nil
	case len(s.queue) == 0:
		return 0, linux.EAGAIN
	case isStream:
		return s.receiveStream(m), nil
	}
	n := m.fill(s.queue[0].data)
	if m.takeRights(&s.queue[0]); !m.peeks() {
		s.dequeue()
	}
	return n, nil
}

// isAtEnd reports whether reading an empty queue returns 0. A non-blocking datagram socket never does.
func (s *unixSocket) isAtEnd() bool { return s.readClosed && !(s.isDatagram() && s.nonblocking()) }

// receiveStream joins packets, up to the first that carries descriptors.
func (s *unixSocket) receiveStream(m *message) (done int) {
	for i := 0; i < len(s.queue) && done < len(m.data) && m.rights == nil; {
		p := &s.queue[i]
		n := copy(m.data[done:], p.data)
		done += n
		if m.takeRights(p); m.peeks() {
			i++
		} else if p.data = p.data[n:]; len(p.data) == 0 {
			s.dequeue()
		}
	}
	return done
}

func (m *message) takeRights(p *unixPacket) {
	if m.rights = p.rights; !m.peeks() {
		p.rights = nil
		return
	}
	for _, f := range m.rights {
		retain(f)
	}
}

func (s *unixSocket) poll() linux.Events {
	events := shutdownEvents(s.isAtEnd(), s.writeClosed)
	if len(s.queue) > 0 || len(s.pending) > 0 {
		events |= linux.POLLIN
	}
	if s.err != nil {
		events |= linux.POLLERR
	}
	switch {
	case s.isListening():
		return events
	case s.peer == nil && !s.isDatagram():
		events |= linux.POLLHUP
	}
	if s.writeClosed || 4*s.inFlight <= s.bufferSize(optionSendBuffer) && (s.stalled == nil || !s.stalled.isFullFor(s)) {
		events |= linux.POLLOUT
	}
	return events
}

func (s *unixSocket) ioctl(c *call) (int64, error) {
	if s.isListening() && uint32(c.args[1]) == linux.FIONREAD {
		return 0, linux.EINVAL
	}
	unread := 0
	for _, p := range s.queue {
		if unread += len(p.data); s.isDatagram() {
			break
		}
	}
	return s.controlQueues(c, unread, s.inFlight)
}
