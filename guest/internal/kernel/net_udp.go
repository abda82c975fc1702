package kernel

import (
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/udp"
	"github.com/seedbed-sim/seedbed/sim"
)

type udpSocket struct {
	socketState
	inner *udp.Socket
	bound inet.Addr // the argument of bind, to which the socket returns when it disconnects

	readClosed, writeClosed bool
}

func (n *network) newUDPSocket(family int) *udpSocket {
	s := &udpSocket{socketState: n.newSocketState(family, linux.SOCK_DGRAM, linux.IPPROTO_UDP), inner: n.udp.NewSocket()}
	s.bound.IP, s.inner.Local.IP = s.wildcard(), s.wildcard()
	return s
}

func (s *udpSocket) applyOptions() {
	s.copySharingOptions(&s.inner.Local)
	s.inner.RecvBuffer = s.bufferSize(optionRecvBuffer)
}

func (s *udpSocket) bind(name []byte) error {
	a, err := s.decodeLocalAddr(name)
	switch {
	case err != nil:
		return err
	case s.inner.Local.IsBound():
		return linux.EINVAL
	}
	s.inner.Local.Addr = a
	if err := s.inner.Bind(); err != nil {
		s.inner.Local.Addr = s.bound
		return err
	}
	s.bound = a
	return nil
}

func (s *udpSocket) maybeAutobind() error {
	if !s.inner.Local.IsBound() && s.inner.Bind() != nil {
		return linux.EAGAIN
	}
	return nil
}

// decodeRemoteAddr also takes an IPv4 address for an IPv6 socket.
func (s *udpSocket) decodeRemoteAddr(name []byte) (inet.Addr, error) {
	if familyOf(name) == linux.AF_INET {
		return decodeAddr(linux.AF_INET, name)
	}
	return decodeAddr(s.family, name)
}

func (s *udpSocket) connect(_ *call, name []byte) (int64, error) {
	if familyOf(name) == linux.AF_UNSPEC {
		if s.bound.Port == 0 {
			s.inner.Unbind()
		}
		s.inner.Local.Addr, s.inner.Remote = s.bound, inet.Addr{}
		return 0, nil
	}
	to, err := s.decodeRemoteAddr(name)
	if err != nil {
		return 0, err
	}
	if err := s.maybeAutobind(); err != nil {
		return 0, err
	}
	source, err := s.routeDatagram(s.bound.IP, &to)
	if err != nil {
		return 0, err
	}
	if s.inner.Remote = to; s.bound.IP.IsAny() {
		s.inner.Local.IP = source
	}
	return 0, nil
}

// routeDatagram resolves a wildcard destination, and returns the source address.
func (s *udpSocket) routeDatagram(bound inet.IP, to *inet.Addr) (source inet.IP, err error) {
	if source, to.IP, err = s.route(bound, to.IP); err == nil && to.IP.IsBroadcast() && !s.isSet(optionBroadcast) {
		err = linux.EACCES
	}
	return source, err
}

func (s *udpSocket) shutdown(reading, writing bool) error {
	s.readClosed, s.writeClosed = s.readClosed || reading, s.writeClosed || writing
	if !s.inner.IsConnected() {
		return linux.ENOTCONN // and yet it takes effect
	}
	return nil
}

func (s *udpSocket) close()                    { s.inner.Close() }
func (s *udpSocket) takeError() error          { return s.inner.TakeError() }
func (s *udpSocket) localName(b []byte) []byte { return appendAddr(b, s.family, s.inner.Local.Addr) }

func (s *udpSocket) peerName(b []byte) ([]byte, error) {
	if s.inner.Remote.Port == 0 {
		return nil, linux.ENOTCONN
	}
	return appendAddr(b, s.family, s.inner.Remote), nil
}

func (s *udpSocket) write(b []byte) (int, error) { return s.send(&message{data: b}) }

func (s *udpSocket) send(m *message) (n int, err error) {
	if err := s.maybeAutobind(); err != nil {
		return 0, err
	}
	to := s.inner.Remote
	switch {
	case len(m.data) > 1<<16-1:
		return 0, linux.EMSGSIZE
	case m.name != nil:
		if to, err = s.decodeRemoteAddr(m.name); err == nil && to.Port == 0 {
			err = linux.EINVAL
		}
	case !s.inner.IsConnected():
		err = linux.EDESTADDRREQ
	}
	if err != nil {
		return 0, err
	}
	source, err := s.chooseSource(m.control)
	if err != nil {
		return 0, err
	}
	if source, err = s.routeDatagram(source, &to); err != nil {
		return 0, err
	}
	if s.writeClosed && !s.inner.HasError() {
		return 0, linux.EPIPE
	}
	if err := s.transmit(source, to, m.data); err != nil {
		return 0, err
	}
	return len(m.data), nil
}

// chooseSource returns the address that IP_PKTINFO or IPV6_PKTINFO asks for, or else the socket's.
func (s *udpSocket) chooseSource(control []byte) (inet.IP, error) {
	source := s.inner.Local.IP
	err := forEachControl(control, func(level, kind uint32, data []byte) error {
		var asked inet.IP
		switch {
		case level == linux.IPPROTO_IP && kind == linux.IP_PKTINFO && len(data) >= 12:
			asked = inet.FromBytes(data[4:8])
		case level == linux.IPPROTO_IPV6 && kind == linux.IPV6_PKTINFO && len(data) >= 20:
			asked = inet.FromBytes(data[:16])
		}
		switch {
		case asked.IsAny():
		case !s.net.host.IsLocal(asked):
			return linux.EINVAL
		default:
			source = asked
		}
		return nil
	})
	return source, err
}

func (s *udpSocket) transmit(source inet.IP, to inet.Addr, data []byte) error {
	host, from := &s.net.host, inet.Addr{IP: source, Port: s.inner.Local.Port}
	node, found := host.Find(to.IP)
	switch {
	case to.IP.IsMulticast() || to.IP.IsBroadcast():
		return s.inner.Send(source, to, data, s.findAudience(source, to.IP)...)
	case !found:
		return s.inner.Send(source, to, data) // it is lost
	case node != host.ID:
	case to == nameServer && !s.net.udp.HasReceiver(to, from):
		s.net.chargeLoopback()
		if reply := s.net.machine.answerQuery(data); reply != nil {
			s.net.udp.Receive(node, &udp.Datagram{From: to, To: from, Data: reply})
		}
		return nil
	default:
		s.net.chargeLoopback()
	}
	return s.inner.Send(source, to, data, node)
}

// findAudience returns the nodes that a broadcast or multicast reaches.
func (s *udpSocket) findAudience(source, to inet.IP) (nodes []sim.NodeID) {
	loop := optionMulticastLoop6
	if to.Is4() {
		loop = optionMulticastLoop4
	}
	if to.IsBroadcast() || source.IsLoopback() || s.isSet(loop) {
		nodes = append(nodes, s.net.host.ID)
	}
	if !source.IsLoopback() {
		nodes = append(nodes, s.net.host.Peers...)
	}
	return nodes
}

func (s *udpSocket) read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	d, err := s.nextDatagram(false)
	if d == nil {
		return 0, err
	}
	return copy(b, d.Data), nil
}

func (s *udpSocket) receive(m *message) (int, error) {
	d, err := s.nextDatagram(m.peeks())
	if d == nil {
		return 0, err
	}
	m.name = appendAddr(m.name, s.family, d.From)
	index := uint32(ethernetIndex)
	if d.To.IP.IsLoopback() {
		index = loopbackIndex
	}
	if s.isSet(optionPacketInfo6) {
		m.control = appendControl(m.control, linux.IPPROTO_IPV6, linux.IPV6_PKTINFO, appendUint32s(d.To.IP.Append16(nil), index))
	}
	if s.isSet(optionPacketInfo4) && d.To.IP.Is4() {
		local := d.To.IP
		if !s.net.host.IsLocal(local) {
			local = s.net.host.Source(local)
		}
		m.control = appendControl(m.control, linux.IPPROTO_IP, linux.IP_PKTINFO, d.To.IP.Append4(local.Append4(appendUint32s(nil, index))))
	}
	return m.fill(d.Data), nil
}

// nextDatagram returns neither a datagram nor an error where a blocking read would wait on a socket that is shut down.
func (s *udpSocket) nextDatagram(peek bool) (*udp.Datagram, error) {
	if err := s.inner.TakeError(); err != nil {
		return nil, err
	}
	d := s.inner.Peek()
	switch {
	case d == nil && s.readClosed && !s.nonblocking():
		return nil, nil
	case d == nil:
		return nil, linux.EAGAIN
	case peek:
		return d, nil
	}
	s.inner.Consume()
	if peer, found := s.net.host.Find(d.From.IP); found {
		s.net.noteContact(peer)
	}
	return d, nil
}

func (s *udpSocket) poll() linux.Events {
	events := linux.POLLOUT
	if s.inner.Peek() != nil {
		events |= linux.POLLIN
	}
	if s.inner.HasError() {
		events |= linux.POLLERR
	}
	// Go's poller is level-triggered, and would spin on a non-blocking socket that is readable and yet returns EAGAIN.
	if s.readClosed && !s.nonblocking() {
		events |= shutdownEvents(true, s.writeClosed)
	}
	return events
}

func shutdownEvents(readClosed, writeClosed bool) linux.Events {
	switch {
	case !readClosed:
		return 0
	case writeClosed:
		return linux.POLLIN | linux.POLLRDHUP | linux.POLLHUP
	}
	return linux.POLLIN | linux.POLLRDHUP
}

func (s *udpSocket) ioctl(c *call) (int64, error) {
	if d := s.inner.Peek(); d != nil {
		return s.controlQueues(c, len(d.Data), 0)
	}
	return s.controlQueues(c, 0, 0)
}

// changeMembership joins or leaves the group in a struct ip_mreq, ipv6_mreq or group_req, on all interfaces.
func (s *udpSocket) changeMembership(key optionKey, value []byte) error {
	var group inet.IP
	switch {
	case key.name == linux.MCAST_JOIN_GROUP || key.name == linux.MCAST_LEAVE_GROUP:
		name := value[min(8, len(value)):]
		a, _ := decodeAddr(familyOf(name), name) // the zero address is no group
		group = a.IP
	case key.level == linux.IPPROTO_IP && len(value) >= 8:
		group = inet.FromBytes(value[:4])
	case len(value) >= 20:
		group = inet.FromBytes(value[:16])
	}
	switch {
	case !group.IsMulticast():
		return linux.EINVAL
	case key.name == linux.IP_ADD_MEMBERSHIP || key.name == linux.IPV6_JOIN_GROUP || key.name == linux.MCAST_JOIN_GROUP:
		return s.inner.Join(group)
	}
	return s.inner.Leave(group)
}
