package kernel

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
	"github.com/seedbed-sim/seedbed/guest/internal/udp"
	"github.com/seedbed-sim/seedbed/sim"
)

// network is a machine's protocol stacks, and the names of its Unix sockets.
type network struct {
	machine *Machine
	host    inet.Host
	tcp     *tcp.Stack
	udp     *udp.Stack

	unixNames map[unixName]*unixSocket
	carriers  []*unixSocket // the open sockets to which descriptors were sent
	lastInode uint64        // of the latest socket
}

// loopbackCost is the CPU time, on the slowest machine, of taking a packet through the stack to another local socket.
const loopbackCost = 10 * time.Microsecond

func newNetwork(m *Machine) *network {
	peers := slices.Compact(slices.Sorted(maps.Values(m.config.Hosts)))
	peers = slices.DeleteFunc(peers, func(id sim.NodeID) bool { return id == m.ID() })
	n := &network{
		machine: m, host: inet.Host{ID: m.ID(), Peers: peers},
		tcp: tcp.New(m.Proc, tcp.Linux), udp: udp.New(m.Proc), unixNames: map[unixName]*unixSocket{},
	}
	n.tcp.LoopbackOnly, n.udp.LoopbackOnly = m.config.LoopbackOnly, m.config.LoopbackOnly
	return n
}

// due is the time of Elapsed at which tick has work; false if there is none.
func (n *network) due() (time.Duration, bool) { return n.tcp.Due() }
func (n *network) tick()                      { n.tcp.Tick() }

// receive takes a message from a node, and returns false if it is no packet.
func (n *network) receive(from sim.NodeID, msg sim.Message) bool {
	return n.tcp.Receive(from, msg) || n.udp.Receive(from, msg)
}

func (n *network) chargeLoopback() { n.machine.current.charge(loopbackCost) }

func (n *network) noteContact(peer sim.NodeID) {
	if contact := n.machine.config.Contact; contact != nil && peer != n.host.ID {
		contact(peer)
	}
}

// ListeningPorts are the TCP ports at which any process listens, on any address.
func (m *Machine) ListeningPorts() []uint16 {
	return m.findListeningPorts(func(inet.IP) bool { return true })
}

// LoopbackPorts are those of ListeningPorts that other nodes cannot reach, because they are bound to loopback addresses only.
func (m *Machine) LoopbackPorts() []uint16 {
	reachable := m.findListeningPorts(func(ip inet.IP) bool { return !ip.IsLoopback() })
	ports := slices.DeleteFunc(m.ListeningPorts(), func(port uint16) bool { return slices.Contains(reachable, port) })
	if len(ports) == 0 {
		return nil
	}
	return ports
}

func (m *Machine) findListeningPorts(matches func(inet.IP) bool) (ports []uint16) {
	for f := range m.allDescriptors {
		if s, ok := f.(*tcpSocket); ok && s.listener != nil && matches(s.local.IP) && !slices.Contains(ports, s.local.Port) {
			ports = append(ports, s.local.Port)
		}
	}
	return ports
}

// Address is the IPv4 address of a node.
func Address(id sim.NodeID) string {
	if id == sim.Nobody {
		return "0.0.0.0"
	}
	return fmt.Sprintf("10.%d.%d.%d", id>>16&255, id>>8&255, id&255)
}

// familyOf returns the family of a struct sockaddr, or -1 if it is too short to have one.
func familyOf(name []byte) int {
	if len(name) < 2 {
		return -1
	}
	return int(binary.LittleEndian.Uint16(name))
}

// decodeAddr decodes a struct sockaddr_in or sockaddr_in6, which must be of a family.
func decodeAddr(family int, name []byte) (inet.Addr, error) {
	start, end := 4, 8
	if family == linux.AF_INET6 {
		start, end = 8, 24
	}
	switch {
	case len(name) < max(end, linux.SockaddrInSize):
		return inet.Addr{}, linux.EINVAL
	case familyOf(name) != family:
		return inet.Addr{}, linux.EAFNOSUPPORT
	}
	return inet.Addr{IP: inet.FromBytes(name[start:end]), Port: binary.BigEndian.Uint16(name[2:])}, nil
}

// appendAddr appends a struct sockaddr_in or sockaddr_in6.
func appendAddr(b []byte, family int, a inet.Addr) []byte {
	b = binary.BigEndian.AppendUint16(binary.LittleEndian.AppendUint16(b, uint16(family)), a.Port)
	if family == linux.AF_INET {
		return binary.LittleEndian.AppendUint64(a.IP.Append4(b), 0)
	}
	return append(a.IP.Append16(append(b, 0, 0, 0, 0)), 0, 0, 0, 0)
}

// wildcard is the address of an unbound socket.
func (s *socketState) wildcard() inet.IP {
	if s.family == linux.AF_INET {
		return inet.Any4
	}
	return inet.Any6
}

// decodeLocalAddr decodes and checks the argument of bind.
func (s *socketState) decodeLocalAddr(name []byte) (inet.Addr, error) {
	a, err := decodeAddr(s.family, name)
	switch ip := a.IP; {
	case err != nil:
		return a, err
	case ip.Is4() && s.isSet(optionV6Only), !ip.Is4() && ip.IsMulticast() && s.kind == linux.SOCK_STREAM:
		return a, linux.EINVAL
	case ip.IsAny() || ip.IsMulticast() || ip.IsBroadcast() || s.net.host.IsLocal(ip) || s.isSet(optionFreeBind):
		return a, nil
	}
	return a, linux.EADDRNOTAVAIL
}

// copySharingOptions updates the options of a binding that decide with whom it shares its port.
func (s *socketState) copySharingOptions(b *inet.Binding) {
	b.V6Only, b.ReuseAddr, b.ReusePort = s.isSet(optionV6Only), s.isSet(optionReuseAddr), s.isSet(optionReusePort)
}

// route returns the source and destination of a packet from a socket that is bound to an address, which may be a wildcard.
func (s *socketState) route(bound, to inet.IP) (source, destination inet.IP, err error) {
	host := &s.net.host
	isSpecific := !bound.IsAny() && !bound.IsMulticast() && !bound.IsBroadcast()
	switch {
	case to == inet.Any4 && isSpecific && bound.Is4():
		to = bound
	case to == inet.Any4, to == inet.Any6 && bound.Is4():
		to = inet.Loopback4
	case to == inet.Any6:
		to = inet.Loopback6
	}
	switch {
	case to.Is4() && (s.isSet(optionV6Only) || !bound.Is4() && !bound.IsAny()):
		return bound, to, linux.ENETUNREACH
	case !to.Is4() && bound.Is4():
		return bound, to, linux.EAFNOSUPPORT
	case !isSpecific:
		return host.Source(to), to, nil
	case bound.IsLoopback() && !host.IsLocal(to) && !to.IsMulticast() && !to.IsBroadcast():
		return bound, to, linux.EINVAL
	}
	return bound, to, nil
}
