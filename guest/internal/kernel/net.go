package kernel

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/dns"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/netdev"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/sockopt"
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
	names   *dns.Server // nil until the first query

	unixNames map[unixName]*unixSocket
	carriers  []*unixSocket // includes every socket that has files in its queue
	lastInode uint64        // of the latest socket
	reads     int           // of TCP sockets that had data
}

// loopbackCost is the CPU time, on the slowest machine, of taking a packet through the stack to another local socket.
const loopbackCost = 10 * time.Microsecond

// nameServer is the address in /etc/resolv.conf. Unless a program has bound it, package dns answers there.
var nameServer = inet.Addr{IP: inet.IPv4(127<<24 | 53), Port: 53}

func newNetwork(m *Machine) *network {
	peers := slices.Compact(slices.Sorted(maps.Values(m.config.Hosts)))
	peers = slices.DeleteFunc(peers, func(id sim.NodeID) bool { return id == m.ID() })
	n := &network{
		machine: m, host: inet.Host{ID: m.ID(), Peers: peers, Addresses: sim.SharedOf[inet.Addresses](m.Proc)},
		tcp: tcp.New(m.Proc, tcp.Linux), udp: udp.New(m.Proc), unixNames: map[unixName]*unixSocket{},
	}
	n.tcp.LoopbackOnly = m.config.LoopbackOnly
	n.udp.LoopbackOnly = m.config.LoopbackOnly
	return n
}

// due is the time of Elapsed at which tick has work; false if there is none.
func (n *network) due() (time.Duration, bool) { return n.tcp.Due() }
func (n *network) tick()                      { n.tcp.Tick() }

// receive takes a message from a node, and returns false if it is no packet.
func (n *network) receive(from sim.NodeID, msg sim.Message) bool {
	return n.tcp.Receive(from, msg) || n.udp.Receive(from, msg)
}

func (n *network) openNameServer() *dns.Server {
	if n.names == nil {
		n.names = dns.NewServer(n.machine.Proc, n.machine.config.Hosts, n.machine.config.Aliases)
	}
	return n.names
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

// Address is the first IPv4 address of a node.
func Address(id sim.NodeID) string {
	if id == sim.Nobody {
		return "0.0.0.0"
	}
	return inet.NodeIP(id, true).Format4()
}

// decodeAddr decodes a struct sockaddr_in or sockaddr_in6, which must be of a family.
func decodeAddr(family int, name []byte) (inet.Addr, error) {
	a, ok := linux.DecodeSockaddrInet(name)
	switch {
	case len(name) < linux.MinSockaddrSize(family):
		return inet.Addr{}, linux.EINVAL
	case !ok || linux.DecodeFamily(name) != family:
		return inet.Addr{}, linux.EAFNOSUPPORT
	}
	return inet.Addr{IP: inet.FromBytes(a.IP), Port: a.Port}, nil
}

// appendAddr appends a struct sockaddr_in or sockaddr_in6.
func appendAddr(b []byte, family int, a inet.Addr) []byte {
	ip := make([]byte, 0, 16)
	if family == linux.AF_INET {
		ip = a.IP.Append4(ip)
	} else {
		ip = a.IP.Append16(ip)
	}
	return linux.SockaddrInet{Port: a.Port, IP: ip}.Append(b)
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
	case ip.Is4() && s.isSet(sockopt.V6Only), !ip.Is4() && ip.IsMulticast() && s.kind == linux.SOCK_STREAM:
		return a, linux.EINVAL
	case ip.IsAny() || ip.IsMulticast() || ip.IsBroadcast() || s.net.host.IsLocal(ip) || s.isSet(sockopt.FreeBind):
		return a, nil
	}
	return a, linux.EADDRNOTAVAIL
}

// copySharingOptions updates the options of a binding that decide with whom it shares its port.
func (s *socketState) copySharingOptions(b *inet.Binding) {
	b.V6Only = s.isSet(sockopt.V6Only)
	b.ReuseAddr = s.isSet(sockopt.ReuseAddr)
	b.ReusePort = s.isSet(sockopt.ReusePort)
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
	case to.Is4() && (s.isSet(sockopt.V6Only) || !bound.Is4() && !bound.IsAny()):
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

// describeInterface answers the requests of ioctl that all sockets share.
func (n *network) describeInterface(c *call) (int64, error) {
	const socketRequests = 0x89
	request, address := uint32(c.args[1]), c.args[2]
	switch {
	case request>>8 != socketRequests:
		return 0, linux.ENOTTY
	case request == linux.SIOCGIFCONF:
		c.listInterfaces(c.bytesAt(address, linux.IfconfSize))
		return 0, nil
	case !netdev.CanDescribe(request):
		return c.unsupported(fmt.Sprintf("%#x", request), linux.ENOTTY)
	}
	return 0, netdev.Describe(n.host.IPv4(), request, c.bytesAt(address, linux.IfreqSize))
}

// listInterfaces fills the buffer of a struct ifconf with whole entries. Without a buffer it reports the size for all.
func (c *call) listInterfaces(b []byte) {
	request, _ := linux.Decode[linux.Ifconf](b)
	list := netdev.ListAddresses(c.net.host.IPv4())
	if request.Buffer != 0 {
		room := int(max(request.Length, 0))
		list = list[:min(len(list), room-room%linux.IfreqSize)]
		copy(c.bytesAt(request.Buffer, uint64(len(list))), list)
	}
	request.Length = int32(len(list))
	linux.Encode(b, request)
}

// netlinkSocket answers requests for dumps of the links, addresses and routes. These never change, so it sends no notifications.
type netlinkSocket struct {
	socketState
	port  uint32   // 0 until it is bound
	queue [][]byte // unread replies
}

func encodeNetlinkName(b []byte, port uint32) []byte {
	return linux.Append(b, linux.SockaddrNl{Family: linux.AF_NETLINK, Port: port})
}

func (s *netlinkSocket) localName(b []byte) []byte       { return encodeNetlinkName(b, s.port) }
func (*netlinkSocket) peerName(b []byte) ([]byte, error) { return encodeNetlinkName(b, 0), nil }

func (s *netlinkSocket) bind(name []byte) error {
	a, ok := linux.Decode[linux.SockaddrNl](name)
	if !ok || a.Family != linux.AF_NETLINK {
		return linux.EINVAL
	}
	if s.port == 0 {
		s.port = a.Port
	}
	s.maybeAutobind()
	return nil
}

func (s *netlinkSocket) maybeAutobind() {
	if s.port == 0 {
		s.port = uint32(s.inode)
	}
}

func (s *netlinkSocket) connect(*call, []byte) (int64, error) {
	s.maybeAutobind()
	return 0, nil
}

func (s *netlinkSocket) ioctl(c *call) (int64, error) { return s.net.describeInterface(c) }
func (s *netlinkSocket) write(b []byte) (int, error)  { return s.send(&message{data: b}) }
func (s *netlinkSocket) read(b []byte) (int, error)   { return s.receive(&message{data: b}) }

func (s *netlinkSocket) poll() linux.Events {
	if len(s.queue) > 0 {
		return linux.POLLIN | linux.POLLOUT
	}
	return linux.POLLOUT
}

func (s *netlinkSocket) receive(m *message) (int, error) {
	if len(s.queue) == 0 {
		return 0, linux.EAGAIN
	}
	n := m.fill(s.queue[0])
	m.name = encodeNetlinkName(m.name, 0)
	if !m.peeks() {
		s.queue = s.queue[1:]
	}
	return n, nil
}

func (s *netlinkSocket) send(m *message) (int, error) {
	s.maybeAutobind()
	replies, refused := netdev.AnswerNetlink(s.net.host.IPv4(), s.port, m.data)
	s.queue = append(s.queue, replies...)
	for _, kind := range refused {
		s.net.machine.ReportUnsupported(fmt.Sprintf("netlink(request %d)", kind))
	}
	return len(m.data), nil
}
