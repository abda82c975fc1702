package kernel

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
)

// loopbackNames are the addresses that a program sees of a forwarded connection. As with destination NAT, the packets travel
// directly between the two machines, so network faults apply to them.
type loopbackNames struct {
	local inet.IP
	peer  inet.Addr
}

// maybeForward returns the source and destination of a new connection after Config.Forward. A local listener takes precedence.
func (s *tcpSocket) maybeForward(from inet.IP, to inet.Addr) (inet.IP, inet.Addr) {
	m := s.net.machine
	s.forwarded = nil
	if m.config.Forward == nil || !to.IP.IsLoopback() {
		return from, to
	}
	taken := m.findListeningPorts(func(ip inet.IP) bool { return ip.IsAny() || ip.IsLoopback() })
	if slices.Contains(taken, to.Port) {
		return from, to
	}
	node, port, ok := m.config.Forward(to.Port)
	if !ok {
		return from, to
	}
	s.forwarded = &loopbackNames{local: from, peer: to}
	target := s.net.host.Addresses.Current(node, true)
	return s.net.host.Source(target), inet.Addr{IP: target, Port: port}
}

// connNames returns the addresses of the socket's connection, as the program sees them.
func (s *tcpSocket) connNames() (local, peer inet.Addr) {
	if s.forwarded == nil {
		return s.conn.Local(), s.conn.Remote()
	}
	return inet.Addr{IP: s.forwarded.local, Port: s.conn.Local().Port}, s.forwarded.peer
}
