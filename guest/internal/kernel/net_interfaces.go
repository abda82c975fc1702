package kernel

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// netInterface is one of a machine's two interfaces: loopback, and the network that all nodes share.
type netInterface struct {
	index, mtu, flags uint32
	name              string
	hardwareType      uint16
	hardware          []byte
	ip                inet.IP // of IPv4, with a prefix of prefixBits
}

const (
	loopbackIndex = 1
	ethernetIndex = 2
	prefixBits    = 8
)

func (n *network) interfaces() []netInterface {
	const up, ethernet, loopback = linux.IFF_UP | linux.IFF_RUNNING | linux.IFF_LOWER_UP, 1, 772
	own := inet.NodeIP(n.host.ID, true)
	return []netInterface{
		{loopbackIndex, 65536, up | linux.IFF_LOOPBACK, "lo", loopback, make([]byte, 6), inet.Loopback4},
		{ethernetIndex, 1500, up | linux.IFF_BROADCAST | linux.IFF_MULTICAST, "eth0", ethernet, own.Append4([]byte{2, 0}), own},
	}
}

// describeInterface answers the requests of ioctl that take a struct ifreq.
func (n *network) describeInterface(c *call) (int64, error) {
	const nameSize, socketRequests = 16, 0x89
	request := uint32(c.args[1])
	if request>>8 != socketRequests {
		return 0, linux.ENOTTY
	}
	answer := interfaceRequests[request]
	if answer == nil {
		return c.unsupported("0x"+strconv.FormatUint(uint64(request), 16), linux.ENOTTY)
	}
	b := c.bytes(2, linux.IfreqSize)
	name, _, _ := bytes.Cut(b[:nameSize], []byte{0})
	for _, i := range n.interfaces() {
		if request == linux.SIOCGIFNAME && i.index == binary.LittleEndian.Uint32(b[nameSize:]) ||
			request != linux.SIOCGIFNAME && i.name == string(name) {
			copy(b, i.name+"\x00")
			copy(b[nameSize:], answer(i))
			return 0, nil
		}
	}
	return 0, linux.ENODEV
}

var interfaceRequests = map[uint32]func(netInterface) []byte{
	linux.SIOCGIFNAME:  func(netInterface) []byte { return nil },
	linux.SIOCGIFINDEX: func(i netInterface) []byte { return appendUint32s(nil, i.index) },
	linux.SIOCGIFMTU:   func(i netInterface) []byte { return appendUint32s(nil, i.mtu) },
	linux.SIOCGIFFLAGS: func(i netInterface) []byte { return binary.LittleEndian.AppendUint16(nil, uint16(i.flags)) },
	linux.SIOCGIFADDR:  func(i netInterface) []byte { return appendAddr(nil, linux.AF_INET, inet.Addr{IP: i.ip}) },
	linux.SIOCGIFNETMASK: func(netInterface) []byte {
		return appendAddr(nil, linux.AF_INET, inet.Addr{IP: inet.IPv4(1<<32 - 1<<(32-prefixBits))})
	},
	linux.SIOCGIFHWADDR: func(i netInterface) []byte {
		return append(binary.LittleEndian.AppendUint16(nil, i.hardwareType), i.hardware...)
	},
}

// netlinkSocket answers requests for dumps of the links, addresses and routes. These never change, so it sends no notifications.
type netlinkSocket struct {
	socketState
	port  uint32
	queue [][]byte
}

func encodeNetlinkName(b []byte, port uint32) []byte {
	return appendUint32s(b, linux.AF_NETLINK, port, 0)
}

func (s *netlinkSocket) localName(b []byte) []byte       { return encodeNetlinkName(b, s.port) }
func (*netlinkSocket) peerName(b []byte) ([]byte, error) { return encodeNetlinkName(b, 0), nil }

func (s *netlinkSocket) bind(name []byte) error {
	if len(name) < linux.SockaddrNlSize || familyOf(name) != linux.AF_NETLINK {
		return linux.EINVAL
	}
	if s.port == 0 {
		s.port = binary.LittleEndian.Uint32(name[4:])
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
	if m.name = encodeNetlinkName(m.name, 0); !m.peeks() {
		s.queue = s.queue[1:]
	}
	return n, nil
}

func (s *netlinkSocket) send(m *message) (int, error) {
	s.maybeAutobind()
	for rest := m.data; len(rest) >= linux.NlmsghdrSize; {
		length := int(binary.LittleEndian.Uint32(rest))
		if length < linux.NlmsghdrSize || length > len(rest) {
			break
		}
		s.answer(rest[:length])
		rest = rest[min((length+3)&^3, len(rest)):]
	}
	return len(m.data), nil
}

func (s *netlinkSocket) answer(request []byte) {
	kind, flags := binary.LittleEndian.Uint16(request[4:]), binary.LittleEndian.Uint16(request[6:])
	frame := func(b []byte, kind, flags uint32, body []byte) []byte {
		sequence := binary.LittleEndian.Uint32(request[8:])
		return append(appendUint32s(b, uint32(linux.NlmsghdrSize+len(body)), kind|flags<<16, sequence, s.port), body...)
	}
	family := byte(linux.AF_UNSPEC)
	if len(request) > linux.NlmsghdrSize {
		family = request[linux.NlmsghdrSize]
	}
	replyKind, bodies := s.net.dumpTable(kind, family)
	if replyKind == 0 || flags&linux.NLM_F_DUMP == 0 {
		if report := s.net.machine.config.Unsupported; report != nil {
			report("netlink(request " + strconv.Itoa(int(kind)) + ")")
		}
		errno := -int32(linux.ENOTSUP)
		s.queue = append(s.queue, frame(nil, linux.NLMSG_ERROR, 0, append(appendUint32s(nil, uint32(errno)), request...)))
		return
	}
	var reply []byte
	for _, body := range bodies {
		reply = frame(reply, replyKind, linux.NLM_F_MULTI, body)
	}
	s.queue = append(s.queue, frame(reply, linux.NLMSG_DONE, linux.NLM_F_MULTI, make([]byte, 4)))
}

// dumpTable returns the type and the bodies of the replies to a request; type 0 if the request is unknown.
func (n *network) dumpTable(request uint16, family byte) (kind uint32, bodies [][]byte) {
	switch request {
	case linux.RTM_GETLINK:
		return linux.RTM_NEWLINK, n.dumpLinks()
	case linux.RTM_GETADDR:
		kind, bodies = linux.RTM_NEWADDR, n.dumpAddresses()
	case linux.RTM_GETROUTE:
		kind, bodies = linux.RTM_NEWROUTE, n.dumpRoutes()
	}
	return kind, slices.DeleteFunc(bodies, func(body []byte) bool { return family != linux.AF_UNSPEC && body[0] != family })
}

// appendAttribute appends a struct rtattr with its data and padding.
func appendAttribute(b []byte, kind uint32, data []byte) []byte {
	b = append(appendUint32s(b, uint32(4+len(data))|kind<<16), data...)
	return append(b, make([]byte, -len(data)&3)...)
}

func (n *network) dumpLinks() (bodies [][]byte) {
	const operational = 6
	for _, i := range n.interfaces() {
		b := appendUint32s(nil, uint32(i.hardwareType)<<16, i.index, i.flags, 0) // struct ifinfomsg
		b = appendAttribute(b, linux.IFLA_IFNAME, []byte(i.name+"\x00"))
		b = appendAttribute(b, linux.IFLA_MTU, appendUint32s(nil, i.mtu))
		b = appendAttribute(b, linux.IFLA_OPERSTATE, []byte{operational})
		bodies = append(bodies, appendAttribute(b, linux.IFLA_ADDRESS, i.hardware))
	}
	return bodies
}

// Scopes of addresses and routes.
const scopeUniverse, scopeLink, scopeHost = 0, 253, 254

// dumpAddresses leaves out the node's IPv6 address, so that a program that looks for its own address finds exactly one.
func (n *network) dumpAddresses() (bodies [][]byte) {
	const permanent = 0x80
	for _, i := range n.interfaces() {
		scope := byte(scopeUniverse)
		if i.ip.IsLoopback() {
			scope = scopeHost
		}
		b := appendUint32s([]byte{linux.AF_INET, prefixBits, permanent, scope}, i.index) // struct ifaddrmsg
		b = appendAttribute(b, linux.IFA_ADDRESS, i.ip.Append4(nil))
		b = appendAttribute(b, linux.IFA_LOCAL, i.ip.Append4(nil))
		bodies = append(bodies, appendAttribute(b, linux.IFA_LABEL, []byte(i.name+"\x00")))
	}
	b := appendUint32s([]byte{linux.AF_INET6, 128, permanent, scopeHost}, loopbackIndex)
	return append(bodies, appendAttribute(b, linux.IFA_ADDRESS, inet.Loopback6.Append16(nil)))
}

// dumpRoutes returns the default route, whose gateway is no node, and the route to the other nodes.
func (n *network) dumpRoutes() [][]byte {
	const mainTable, atBoot, unicast = 254, 3, 1
	route := func(bits, scope byte, kind uint32, ip []byte) []byte {
		b := appendUint32s([]byte{linux.AF_INET, bits, 0, 0, mainTable, atBoot, scope, unicast}, 0) // struct rtmsg
		b = appendAttribute(b, kind, ip)
		b = appendAttribute(b, linux.RTA_PREFSRC, inet.NodeIP(n.host.ID, true).Append4(nil))
		return appendAttribute(b, linux.RTA_OIF, appendUint32s(nil, ethernetIndex))
	}
	return [][]byte{
		route(0, scopeUniverse, linux.RTA_GATEWAY, []byte{10, 255, 255, 254}),
		route(prefixBits, scopeLink, linux.RTA_DST, []byte{10, 0, 0, 0}),
	}
}
