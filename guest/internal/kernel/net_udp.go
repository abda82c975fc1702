package kernel

import (
	"math"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/netdev"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/sockopt"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/udp"
	"github.com/seedbed-sim/seedbed/sim"
)

// udpSocket adds Linux's rules for names, routes and shutdown to a socket of package udp.
type udpSocket struct {
	socketState
	inner *udp.Socket
	bound inet.Addr // the argument of bind, to which the socket returns when it disconnects

	readClosed, writeClosed bool
}

func (n *network) newUDPSocket(family int) *udpSocket {
	s := &udpSocket{socketState: n.newSocketState(family, linux.SOCK_DGRAM, linux.IPPROTO_UDP), inner: n.udp.NewSocket()}
	s.bound.IP = s.wildcard()
	s.inner.Local.IP = s.wildcard()
	return s
}

func (s *udpSocket) applyOptions() {
	s.copySharingOptions(&s.inner.Local)
	s.inner.RecvBuffer = s.bufferSize(sockopt.RecvBuffer)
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
	if linux.DecodeFamily(name) == linux.AF_INET {
		return decodeAddr(linux.AF_INET, name)
	}
	return decodeAddr(s.family, name)
}

// connect sets or clears the only peer, and sends nothing. It also fixes the source address, which resolvers read to
// sort their results.
func (s *udpSocket) connect(_ *call, name []byte) (int64, error) {
	if linux.DecodeFamily(name) == linux.AF_UNSPEC {
		if s.bound.Port == 0 {
			s.inner.Unbind()
		}
		s.inner.Local.Addr = s.bound
		s.inner.Remote = inet.Addr{}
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
	s.inner.Remote = to
	if s.bound.IP.IsAny() {
		s.inner.Local.IP = source
	}
	return 0, nil
}

// routeDatagram resolves a wildcard destination, and returns the source address.
func (s *udpSocket) routeDatagram(bound inet.IP, to *inet.Addr) (source inet.IP, err error) {
	source, to.IP, err = s.route(bound, to.IP)
	if err == nil && to.IP.IsBroadcast() && !s.isSet(sockopt.Broadcast) {
		err = linux.EACCES
	}
	return source, err
}

func (s *udpSocket) shutdown(reading, writing bool) error {
	s.readClosed = s.readClosed || reading
	s.writeClosed = s.writeClosed || writing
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

// send never blocks. As on Linux, it binds the socket even if it then fails, and a pending error precedes EPIPE.
func (s *udpSocket) send(m *message) (n int, err error) {
	if err := s.maybeAutobind(); err != nil {
		return 0, err
	}
	to := s.inner.Remote
	switch {
	case len(m.data) > math.MaxUint16:
		return 0, linux.EMSGSIZE
	case m.name != nil:
		to, err = s.decodeRemoteAddr(m.name)
		if err == nil && to.Port == 0 {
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
	source, err = s.routeDatagram(source, &to)
	if err != nil {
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
	err := linux.ForEachControl(control, func(level, kind uint32, data []byte) error {
		info, ok := linux.DecodePktinfo(level, kind, data)
		if !ok {
			return nil
		}
		asked := inet.FromBytes(info.Local)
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

// transmit sends a datagram to the nodes that have its destination, or answers it as the name server.
func (s *udpSocket) transmit(source inet.IP, to inet.Addr, data []byte) error {
	host := &s.net.host
	from := inet.Addr{IP: source, Port: s.inner.Local.Port}
	node, found := host.Find(to.IP)
	switch {
	case to.IP.IsMulticast() || to.IP.IsBroadcast():
		return s.inner.Send(source, to, data, s.findAudience(source, to.IP)...)
	case !found:
		return s.inner.Send(source, to, data) // it is lost
	case node != host.ID:
	case to == nameServer && (!s.net.udp.HasReceiver(to, from) || s.net.openNameServer().ReplacesHosts(data)):
		s.net.chargeLoopback()
		if reply := s.net.openNameServer().Answer(data); reply != nil {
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
	loop := sockopt.MulticastLoop6
	if to.Is4() {
		loop = sockopt.MulticastLoop4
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

// receive returns a datagram with its source, and with its destination if an option asks for that.
func (s *udpSocket) receive(m *message) (int, error) {
	d, err := s.nextDatagram(m.peeks())
	if d == nil {
		return 0, err
	}
	m.name = appendAddr(m.name, s.family, d.From)
	index := uint32(netdev.EthernetIndex)
	if d.To.IP.IsLoopback() {
		index = netdev.LoopbackIndex
	}
	if s.isSet(sockopt.PacketInfo6) {
		m.control = linux.Pktinfo{Interface: index, Local: d.To.IP.Append16(nil)}.AppendControl(m.control)
	}
	if s.isSet(sockopt.PacketInfo4) && d.To.IP.Is4() {
		local := d.To.IP
		if !s.net.host.IsLocal(local) {
			local = s.net.host.Source(local)
		}
		info := linux.Pktinfo{Interface: index, Local: local.Append4(nil), Destination: d.To.IP.Append4(nil)}
		m.control = info.AppendControl(m.control)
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

func (s *udpSocket) countArrivals() uint64 { return s.inner.Arrivals }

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
func (s *udpSocket) changeMembership(key sockopt.Key, value []byte) error {
	var group inet.IP
	switch {
	case key.Name == linux.MCAST_JOIN_GROUP || key.Name == linux.MCAST_LEAVE_GROUP:
		request, _ := linux.Decode[linux.GroupReq](value)
		name := request.Group[:]
		a, _ := decodeAddr(linux.DecodeFamily(name), name)
		group = a.IP
	case key.Level == linux.IPPROTO_IP:
		request, _ := linux.Decode[linux.IPMreq](value)
		group = inet.FromBytes(request.Group[:])
	default:
		request, _ := linux.Decode[linux.IPv6Mreq](value)
		group = inet.FromBytes(request.Group[:])
	}
	switch {
	case !group.IsMulticast(): // also if the value was too short
		return linux.EINVAL
	case key.Name == linux.IP_ADD_MEMBERSHIP || key.Name == linux.IPV6_JOIN_GROUP || key.Name == linux.MCAST_JOIN_GROUP:
		return s.inner.Join(group)
	}
	return s.inner.Leave(group)
}
