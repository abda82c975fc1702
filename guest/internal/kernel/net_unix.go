package kernel

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel/sockopt"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// unixSocket is a socket of AF_UNIX, of any type. Sending appends to the receiver's queue.
type unixSocket struct {
	socketState
	path []byte   // sun_path as getsockname returns it; nil if the socket is unnamed
	name unixName // its key in unixNames, if it is bound itself

	peer     *unixSocket   // may be closed
	backlog  int           // 0 unless it listens
	pending  []*unixSocket // connections that wait for accept; they have no references
	listener *unixSocket   // has the socket in pending; nil once it is accepted

	// peerCredentials are those of the peer's call of connect, listen or socketpair. A listener has its own.
	peerCredentials linux.Ucred

	queue    []unixPacket
	arrivals uint64      // packets and connections so far
	inFlight int         // the cost of its packets in other sockets' queues
	stalled  *unixSocket // the receiver whose full queue has refused its latest datagram
	err      error       // not yet reported

	readClosed, writeClosed, closed bool
}

// unixName is the inode of a socket's file, or an abstract name, of which each type of socket has its own set.
type unixName struct {
	inode    uint64
	abstract string
	kind     int
}

type unixPacket struct {
	ancillary
	data   []byte
	sender *unixSocket
	cost   int // to the sender's buffer
}

// ancillary is the content of a packet's control messages.
type ancillary struct {
	rights      []file // with a reference each while they are queued
	credentials linux.Ucred
}

// noCredentials are reported for a socket without a local peer.
var noCredentials = linux.Ucred{UID: math.MaxUint32, GID: math.MaxUint32}

const (
	unixPacketOverhead  = 768
	unixStreamChunk     = 32 << 10
	unixDatagramQueue   = 512 // net.unix.max_dgram_qlen, as systemd sets it
	unixDatagramReserve = 32  // of the send buffer, which a datagram cannot use
	maxRights           = 253
)

func (n *network) newUnixSocket(kind int) *unixSocket {
	return &unixSocket{socketState: n.newSocketState(linux.AF_UNIX, kind, 0), peerCredentials: noCredentials}
}

func (s *unixSocket) isDatagram() bool  { return s.kind == linux.SOCK_DGRAM }
func (s *unixSocket) isListening() bool { return s.backlog > 0 }

// decodeUnixPath returns an abstract name with its leading NUL, or a path without its trailing one.
func decodeUnixPath(name []byte) (string, error) {
	if len(name) <= linux.FamilySize || len(name) > linux.SockaddrUnSize || linux.DecodeFamily(name) != linux.AF_UNIX {
		return "", linux.EINVAL
	}
	path := name[linux.FamilySize:]
	if path[0] != 0 {
		path, _, _ = bytes.Cut(path, []byte{0})
	}
	return string(path), nil
}

// bind creates the socket's file, which outlives it, or takes an abstract name. An empty name picks a free one.
func (s *unixSocket) bind(name []byte) error {
	if len(name) == linux.FamilySize && linux.DecodeFamily(name) == linux.AF_UNIX {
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
	s.path = append([]byte(path), 0)
	s.name = unixName{inode: inode}
	s.net.unixNames[s.name] = s
	return nil
}

func (s *unixSocket) bindAbstract(path string) error {
	name := unixName{abstract: path, kind: s.kind}
	if s.net.unixNames[name] != nil {
		return linux.EADDRINUSE
	}
	s.path = []byte(path)
	s.name = name
	s.net.unixNames[name] = s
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
		key.inode, err = s.net.machine.current.findSocketFile(path)
		if err != nil {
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
	s.peerCredentials = s.net.machine.current.effectiveIdentity()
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
	accepted.listener = nil
	s.pending[0] = nil
	s.pending = s.pending[1:]
	return accepted, nil
}

// connect needs no handshake: it creates the other end at once, and blocks only while the listener's queue is full.
func (s *unixSocket) connect(c *call, name []byte) (int64, error) {
	if s.isDatagram() && linux.DecodeFamily(name) == linux.AF_UNSPEC {
		s.peer = nil
		return 0, nil
	}
	other, err := s.findSocket(name)
	if s.isSet(sockopt.PassCred) {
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
	accepted.path = other.path
	accepted.options[sockopt.PassCred] = other.options[sockopt.PassCred]
	s.peer = accepted
	accepted.peer = s
	s.peerCredentials = other.peerCredentials
	accepted.peerCredentials = c.effectiveIdentity()
	accepted.listener = other
	other.pending = append(other.pending, accepted)
	other.arrivals++
	return 0, nil
}

func (s *unixSocket) acceptsFrom(sender *unixSocket) bool { return s.peer == nil || s.peer == sender }

func (s *unixSocket) shutdown(reading, writing bool) error {
	s.readClosed = s.readClosed || reading
	s.writeClosed = s.writeClosed || writing
	if peer := s.peer; peer != nil && !s.isDatagram() {
		peer.readClosed = peer.readClosed || writing
		peer.writeClosed = peer.writeClosed || reading
	}
	return nil
}

// close resets the peers whose data or connection will never be read.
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
	s.discardQueue()
}

func (s *unixSocket) discardQueue() {
	for len(s.queue) > 0 {
		releaseAll(s.dequeue())
	}
}

// collectFilesInFlight closes the files that no process can receive any more, since only cycles of queued sockets refer to them.
//
// It suspects all sockets with queued files, and clears those that have a reference from outside the suspects' queues, until none has.
func (n *network) collectFilesInFlight() {
	n.carriers = slices.DeleteFunc(n.carriers, func(s *unixSocket) bool {
		return !slices.ContainsFunc(s.queue, func(p unixPacket) bool { return p.rights != nil })
	})
	suspects := slices.Clone(n.carriers)
	for before := 0; len(suspects) != before; {
		before = len(suspects)
		queued := countQueuedFiles(suspects)
		suspects = slices.DeleteFunc(suspects, func(s *unixSocket) bool {
			holder := cmp.Or(s.listener, s)
			return holder.references > queued[holder]
		})
	}
	for _, s := range suspects {
		s.discardQueue()
	}
}

func countQueuedFiles(sockets []*unixSocket) map[file]int {
	counts := map[file]int{}
	for _, s := range sockets {
		for _, p := range s.queue {
			for _, f := range p.rights {
				counts[f]++
			}
		}
	}
	return counts
}

// dequeue drops the first packet, and returns its rights.
func (s *unixSocket) dequeue() []file {
	p := s.queue[0]
	s.queue[0] = unixPacket{}
	s.queue = s.queue[1:]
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

// send queues a whole datagram or record, or as much of a stream as the buffer takes.
func (s *unixSocket) send(m *message) (int, error) {
	control, err := s.net.machine.current.decodeAncillary(m.control)
	if err != nil {
		return 0, err
	}
	if s.kind == linux.SOCK_STREAM {
		return s.sendStream(m, control)
	}
	to, err := s.findReceiver(m.name)
	switch {
	case err != nil:
		return 0, err
	case len(m.data) > s.bufferSize(sockopt.SendBuffer)-unixDatagramReserve:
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
	s.stalled = nil
	if to.isFullFor(s) {
		s.stalled = to
	}
	if s.stalled != nil || s.inFlight >= s.bufferSize(sockopt.SendBuffer) {
		return 0, linux.EAGAIN
	}
	if s.isSet(sockopt.PassCred) {
		s.maybeAutobind()
	}
	s.enqueueAt(to, m.data, control)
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

// sendStream splits data into packets, so that the buffer is freed in steps as the peer reads.
func (s *unixSocket) sendStream(m *message, control ancillary) (int, error) {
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
	done := 0
	buffer := s.bufferSize(sockopt.SendBuffer)
	for done < len(m.data) && s.inFlight < buffer {
		n := min(len(m.data)-done, unixStreamChunk, buffer/2)
		s.enqueueAt(s.peer, m.data[done:done+n], control)
		done += n
		control.rights = nil // they went with the first packet
	}
	if done == 0 && len(m.data) > 0 {
		return 0, linux.EAGAIN
	}
	return done, nil
}

func (s *unixSocket) enqueueAt(to *unixSocket, data []byte, control ancillary) {
	for _, f := range control.rights {
		retain(f)
	}
	if control.rights != nil && !slices.Contains(s.net.carriers, to) {
		s.net.carriers = append(s.net.carriers, to)
	}
	p := unixPacket{ancillary: control, data: slices.Clone(data), sender: s, cost: len(data) + unixPacketOverhead}
	to.queue = append(to.queue, p)
	to.arrivals++
	s.inFlight += p.cost
}

func (s *unixSocket) countArrivals() uint64 { return s.arrivals }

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
	if s.isSet(sockopt.PassCred) {
		m.control = linux.AppendControl(m.control, linux.SOL_SOCKET, linux.SCM_CREDENTIALS, linux.Append(nil, s.queue[0].credentials))
	}
	return s.receiveData(m)
}

// receiveData takes data and files. A stream reports an error after its data, and other types before.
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
	m.takeRights(&s.queue[0])
	if !m.peeks() {
		s.dequeue()
	}
	return n, nil
}

// isAtEnd reports whether reading an empty queue returns 0. A non-blocking datagram socket never does.
func (s *unixSocket) isAtEnd() bool { return s.readClosed && !(s.isDatagram() && s.nonblocking()) }

// receiveStream joins packets, up to the first that carries descriptors. With SO_PASSCRED, all have the same credentials.
func (s *unixSocket) receiveStream(m *message) (done int) {
	credentials := s.queue[0].credentials
	for i := 0; i < len(s.queue) && done < len(m.data) && m.rights == nil; {
		p := &s.queue[i]
		if s.isSet(sockopt.PassCred) && p.credentials != credentials {
			break
		}
		n := copy(m.data[done:], p.data)
		done += n
		m.takeRights(p)
		switch {
		case m.peeks():
			i++
		case n == len(p.data):
			s.dequeue()
		default:
			p.data = p.data[n:]
		}
	}
	return done
}

// takeRights moves a packet's references to the message, or adds new ones for MSG_PEEK.
func (m *message) takeRights(p *unixPacket) {
	m.rights = p.rights
	if !m.peeks() {
		p.rights = nil
		return
	}
	for _, f := range m.rights {
		retain(f)
	}
}

// poll reports POLLOUT, as Linux does, only when three quarters of the buffer are free.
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
	if s.writeClosed || 4*s.inFlight <= s.bufferSize(sockopt.SendBuffer) && (s.stalled == nil || !s.stalled.isFullFor(s)) {
		events |= linux.POLLOUT
	}
	return events
}

func (s *unixSocket) ioctl(c *call) (int64, error) {
	request := uint32(c.args[1])
	if s.isListening() && request == linux.FIONREAD {
		return 0, linux.EINVAL
	}
	unread := 0
	for _, p := range s.queue {
		unread += len(p.data)
		if s.isDatagram() {
			break
		}
	}
	return s.controlQueues(c, unread, s.inFlight)
}
