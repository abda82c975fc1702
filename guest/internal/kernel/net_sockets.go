package kernel

import (
	"encoding/binary"
	"strconv"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel/sockopt"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// socket is a file of one of the protocols. Each embeds a socketState, which has defaults. Names are encoded as struct sockaddr.
// Only connect may block; the other methods return EAGAIN.
type socket interface {
	file
	bind(name []byte) error
	listen(backlog int) error
	accept() (socket, error)
	connect(c *call, name []byte) (int64, error)
	shutdown(reading, writing bool) error
	// localName and peerName append to b.
	localName(b []byte) []byte
	peerName(b []byte) ([]byte, error)
	// send returns the number of bytes taken. receive returns the number copied, or with MSG_TRUNC a datagram's whole length.
	send(m *message) (int, error)
	receive(m *message) (int, error)
	// takeError returns and clears the pending error.
	takeError() error
	isListening() bool
	// applyOptions is called after an option has changed.
	applyOptions()

	common() *socketState
}

// socketState is the state that all sockets have.
type socketState struct {
	description
	net                    *network
	family, kind, protocol int
	inode                  uint64
	options                sockopt.Values
	device                 string // of SO_BINDTODEVICE
}

func (n *network) newSocketState(family, kind, protocol int) socketState {
	n.lastInode++
	return socketState{
		description: description{flags: linux.O_RDWR},
		net:         n, family: family, kind: kind, protocol: protocol, inode: n.lastInode, options: sockopt.Defaults(),
	}
}

func (s *socketState) common() *socketState   { return s }
func (*socketState) listen(int) error         { return linux.ENOTSUP }
func (*socketState) accept() (socket, error)  { return nil, linux.ENOTSUP }
func (*socketState) shutdown(_, _ bool) error { return linux.ENOTSUP }
func (*socketState) takeError() error         { return nil }
func (*socketState) isListening() bool        { return false }
func (*socketState) applyOptions()            {}

func (s *socketState) stat() linux.Stat {
	const socketDevice = 8
	return linux.Stat{Dev: socketDevice, Ino: s.inode, Nlink: 1, Mode: linux.S_IFSOCK | 0o777}
}

// controlQueues is ioctl for a socket that has so many bytes to read, and so many that its peer has yet to take.
func (s *socketState) controlQueues(c *call, unread, unsent int) (int64, error) {
	request := uint32(c.args[1])
	switch request {
	case linux.FIONREAD:
		c.putUint32(2, uint32(unread))
	case linux.SIOCOUTQ:
		c.putUint32(2, uint32(unsent))
	default:
		return s.net.describeInterface(c)
	}
	return 0, nil
}

var socketCalls = handlers{
	"socket":      createSocket,
	"socketpair":  createSocketPair,
	"bind":        withSocket(bindSocket),
	"listen":      withSocket(listenOnSocket),
	"accept":      withSocket(func(c *call, s socket) (int64, error) { return c.acceptConnection(s, 0) }),
	"accept4":     withSocket(func(c *call, s socket) (int64, error) { return c.acceptConnection(s, uint32(c.args[3])) }),
	"connect":     withSocket(connectSocket),
	"shutdown":    withSocket(shutDownSocket),
	"getsockname": withSocket(getSocketName),
	"getpeername": withSocket(getPeerName),
	"setsockopt":  withSocket(setSocketOption),
	"getsockopt":  withSocket(getSocketOption),
	"sendto":      withSocket(sendTo),
	"recvfrom":    withSocket(receiveFrom),
	"sendmsg":     withSocket(sendMessage),
	"recvmsg":     withSocket(receiveMessage),
	"sendmmsg":    withSocket(sendMessages),
	"recvmmsg":    withSocket(receiveMessages),
}

// withSocket makes a handler of a call whose first argument is a socket.
func withSocket(h func(*call, socket) (int64, error)) handler {
	return func(c *call) (int64, error) {
		f, err := c.file(0)
		if err != nil {
			return 0, err
		}
		s, ok := f.(socket)
		if !ok {
			return 0, linux.ENOTSOCK
		}
		return h(c, s)
	}
}

// socketFlags may be added to the type of a new socket.
const socketFlags = linux.O_NONBLOCK | linux.O_CLOEXEC

func createSocket(c *call) (int64, error) {
	flags := c.int32(1)
	s, err := c.newSocket()
	if err != nil {
		return 0, err
	}
	return c.install(s, flags&linux.O_CLOEXEC != 0)
}

func createSocketPair(c *call) (int64, error) {
	flags := c.int32(1)
	first, err := c.newSocket()
	if err != nil {
		return 0, err
	}
	a, ok := first.(*unixSocket)
	if !ok {
		return 0, linux.ENOTSUP
	}
	b := c.net.newUnixSocket(a.kind)
	b.flags = a.flags
	a.peer = b
	b.peer = a
	a.peerCredentials = c.effectiveIdentity()
	b.peerCredentials = a.peerCredentials
	return c.installPair(3, a, b, flags&linux.O_CLOEXEC != 0)
}

// newSocket creates a socket of the family, type and protocol in the first three arguments.
func (c *call) newSocket() (s socket, err error) {
	family, kindAndFlags, protocol := int(c.int32(0)), c.int32(1), int(c.int32(2))
	kind := int(kindAndFlags &^ socketFlags)
	switch {
	case kind < 0 || kind >= linux.SOCK_MAX:
		err = linux.EINVAL
	case family == linux.AF_INET || family == linux.AF_INET6:
		s, err = c.newInternetSocket(family, kind, protocol)
	case family == linux.AF_UNIX && protocol != 0 && protocol != linux.AF_UNIX:
		err = linux.EPROTONOSUPPORT
	case family == linux.AF_UNIX && (kind == linux.SOCK_STREAM || kind == linux.SOCK_SEQPACKET):
		s = c.net.newUnixSocket(kind)
	case family != linux.AF_UNIX && family != linux.AF_NETLINK:
		_, err = c.unsupported("family "+strconv.Itoa(family), linux.EAFNOSUPPORT)
	case kind != linux.SOCK_DGRAM && kind != linux.SOCK_RAW:
		err = linux.ESOCKTNOSUPPORT
	case family == linux.AF_UNIX:
		s = c.net.newUnixSocket(linux.SOCK_DGRAM)
	case protocol != linux.NETLINK_ROUTE:
		_, err = c.unsupported("netlink protocol "+strconv.Itoa(protocol), linux.EPROTONOSUPPORT)
	default:
		s = &netlinkSocket{socketState: c.net.newSocketState(family, kind, protocol)}
	}
	if err == nil {
		s.state().flags |= uint32(kindAndFlags) & linux.O_NONBLOCK
	}
	return s, err
}

func (c *call) newInternetSocket(family, kind, protocol int) (s socket, err error) {
	switch {
	case kind == linux.SOCK_STREAM && (protocol == 0 || protocol == linux.IPPROTO_TCP):
		s = c.net.newTCPSocket(family)
	case kind == linux.SOCK_DGRAM && (protocol == 0 || protocol == linux.IPPROTO_UDP):
		s = c.net.newUDPSocket(family)
	case kind == linux.SOCK_RAW:
		_, err = c.unsupported("SOCK_RAW", linux.EPERM) // as without CAP_NET_RAW
	case kind == linux.SOCK_DGRAM && protocol == linux.IPPROTO_ICMP:
		_, err = c.unsupported("IPPROTO_ICMP", linux.EACCES) // as outside ping_group_range
	case kind == linux.SOCK_STREAM || kind == linux.SOCK_DGRAM:
		err = linux.EPROTONOSUPPORT // Go probes for Multipath TCP, and falls back on this error
	default:
		err = linux.ESOCKTNOSUPPORT
	}
	return s, err
}

// socketName returns the struct sockaddr at an address.
func (c *call) socketName(address uint64, length int32) ([]byte, error) {
	if length < 0 || length > linux.SockaddrStorageSize {
		return nil, linux.EINVAL
	}
	return c.bytesAt(address, uint64(length)), nil
}

// putSocketName stores as much of a name as fits. The int at lengthAddress has the room, and gets the whole length.
func (c *call) putSocketName(address, lengthAddress uint64, name []byte) error {
	length := c.bytesAt(lengthAddress, 4)
	room := int32(binary.LittleEndian.Uint32(length))
	if room < 0 {
		return linux.EINVAL
	}
	copy(c.bytesAt(address, uint64(min(int(room), len(name)))), name)
	binary.LittleEndian.PutUint32(length, uint32(len(name)))
	return nil
}

func bindSocket(c *call, s socket) (int64, error) {
	address, length := c.args[1], c.int32(2)
	name, err := c.socketName(address, length)
	if err != nil {
		return 0, err
	}
	return 0, s.bind(name)
}

func listenOnSocket(c *call, s socket) (int64, error) {
	backlog := min(uint32(c.args[1]), linux.SOMAXCONN)
	// Linux queues one connection more than it is asked to.
	return 0, s.listen(int(backlog) + 1)
}

// acceptConnection is accept and accept4. It installs the socket last, so that a failure to store the peer's name
// closes the connection and leaves no descriptor.
func (c *call) acceptConnection(listener socket, flags uint32) (int64, error) {
	nameAddress, lengthAddress := c.args[1], c.args[2]
	if flags&^socketFlags != 0 {
		return 0, linux.EINVAL
	}
	if !c.hasFreeDescriptor() { // the connection stays in the queue
		return 0, linux.EMFILE
	}
	s, err := listener.accept()
	if errnoOf(err) == linux.EAGAIN && c.mayBlock(listener) {
		return c.awaitEvents(listener, linux.Readable, func(c *call) (int64, error) { return c.acceptConnection(listener, flags) })
	}
	if err != nil {
		return 0, err
	}
	s.state().flags |= flags & linux.O_NONBLOCK
	retain(s)
	defer release(s)
	if nameAddress != 0 {
		name, _ := s.peerName(nil) // it has one even if the connection was reset
		if err := c.putSocketName(nameAddress, lengthAddress, name); err != nil {
			return 0, err
		}
	}
	return c.install(s, flags&linux.O_CLOEXEC != 0)
}

func connectSocket(c *call, s socket) (int64, error) {
	address, length := c.args[1], c.int32(2)
	name, err := c.socketName(address, length)
	if err != nil || len(name) < linux.FamilySize {
		return 0, linux.EINVAL
	}
	return s.connect(c, name)
}

func shutDownSocket(c *call, s socket) (int64, error) {
	how := uint32(c.args[1])
	if how > linux.SHUT_RDWR {
		return 0, linux.EINVAL
	}
	return 0, s.shutdown(how != linux.SHUT_WR, how != linux.SHUT_RD)
}

func getSocketName(c *call, s socket) (int64, error) {
	nameAddress, lengthAddress := c.args[1], c.args[2]
	return 0, c.putSocketName(nameAddress, lengthAddress, s.localName(nil))
}

func getPeerName(c *call, s socket) (int64, error) {
	nameAddress, lengthAddress := c.args[1], c.args[2]
	name, err := s.peerName(nil)
	if err != nil {
		return 0, err
	}
	return 0, c.putSocketName(nameAddress, lengthAddress, name)
}
