package netdev

import (
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// AnswerNetlink returns a datagram for each request that a socket with this port has sent, up to the first malformed one. It
// refuses all but dumps of links, addresses and routes, and returns the types of those requests too.
func AnswerNetlink(own inet.IP, port uint32, requests []byte) (replies [][]byte, refused []uint16) {
	for {
		header, ok := linux.Decode[linux.Nlmsghdr](requests)
		length := int(header.Length)
		if !ok || length < linux.NlmsghdrSize || length > len(requests) {
			return replies, refused
		}
		r := reply{sequence: header.Sequence, port: port}
		if header.Flags&linux.NLM_F_DUMP == 0 || !r.addDump(own, header.Type, requests[linux.NlmsghdrSize:length]) {
			r.addMessage(linux.NLMSG_ERROR, 0, append(linux.Append(nil, -int32(linux.ENOTSUP)), requests[:length]...))
			refused = append(refused, header.Type)
		}
		replies = append(replies, r.data)
		requests = requests[min(length+countPadding(length), len(requests)):]
	}
}

func countPadding(length int) int { return -length & 3 }

// reply is a datagram under construction. Clients skip messages that lack their sequence number and port.
type reply struct {
	sequence, port uint32
	data           []byte
}

func (r *reply) addMessage(kind, flags uint16, body []byte) {
	r.data = linux.Append(r.data, linux.Nlmsghdr{
		Length: uint32(linux.NlmsghdrSize + len(body)), Type: kind, Flags: flags, Sequence: r.sequence, Port: r.port,
	})
	r.data = append(r.data, body...)
}

// addDump returns false if the type of the request is unknown.
func (r *reply) addDump(own inet.IP, kind uint16, body []byte) bool {
	family, _ := linux.Decode[uint8](body) // AF_UNSPEC if there is none
	switch kind {
	case linux.RTM_GETLINK:
		r.addTable(linux.RTM_NEWLINK, linux.AF_UNSPEC, dumpLinks(own))
	case linux.RTM_GETADDR:
		r.addTable(linux.RTM_NEWADDR, family, dumpAddresses(own))
	case linux.RTM_GETROUTE:
		r.addTable(linux.RTM_NEWROUTE, family, dumpRoutes(own))
	default:
		return false
	}
	return true
}

// addTable adds the entries of a family, which is the first byte of each, and ends the dump.
func (r *reply) addTable(kind uint16, family uint8, entries [][]byte) {
	for _, entry := range entries {
		if family == linux.AF_UNSPEC || entry[0] == family {
			r.addMessage(kind, linux.NLM_F_MULTI, entry)
		}
	}
	r.addMessage(linux.NLMSG_DONE, linux.NLM_F_MULTI, linux.Append(nil, int32(0)))
}

func appendAttribute(b []byte, kind uint16, data []byte) []byte {
	const headerSize = 4
	b = linux.Append(b, linux.Rtattr{Length: uint16(headerSize + len(data)), Type: kind})
	b = append(b, data...)
	return append(b, make([]byte, countPadding(len(data)))...)
}

func dumpLinks(own inet.IP) (entries [][]byte) {
	for _, d := range listDevices(own) {
		b := linux.Append(nil, linux.Ifinfomsg{Type: d.hardwareType, Index: d.index, Flags: d.flags})
		b = appendAttribute(b, linux.IFLA_IFNAME, []byte(d.name+"\x00"))
		b = appendAttribute(b, linux.IFLA_MTU, linux.Append(nil, d.mtu))
		b = appendAttribute(b, linux.IFLA_OPERSTATE, []byte{linux.IF_OPER_UP})
		entries = append(entries, appendAttribute(b, linux.IFLA_ADDRESS, d.hardware))
	}
	return entries
}

// dumpAddresses leaves out the node's IPv6 address, so that a program that looks for its own address finds exactly one.
func dumpAddresses(own inet.IP) (entries [][]byte) {
	for _, d := range listDevices(own) {
		b := linux.Append(nil, linux.Ifaddrmsg{
			Family: linux.AF_INET, PrefixBits: prefixBits, Flags: linux.IFA_F_PERMANENT, Scope: d.scope, Index: d.index,
		})
		b = appendAttribute(b, linux.IFA_ADDRESS, d.ip.Append4(nil))
		b = appendAttribute(b, linux.IFA_LOCAL, d.ip.Append4(nil))
		entries = append(entries, appendAttribute(b, linux.IFA_LABEL, []byte(d.name+"\x00")))
	}
	b := linux.Append(nil, linux.Ifaddrmsg{
		Family: linux.AF_INET6, PrefixBits: 128, Flags: linux.IFA_F_PERMANENT, Scope: linux.RT_SCOPE_HOST, Index: LoopbackIndex,
	})
	return append(entries, appendAttribute(b, linux.IFA_ADDRESS, inet.Loopback6.Append16(nil)))
}

// dumpRoutes returns the default route, whose gateway is no node, and the route to the other nodes.
func dumpRoutes(own inet.IP) [][]byte {
	encodeRoute := func(destinationBits, scope uint8, attribute uint16, ip []byte) []byte {
		b := linux.Append(nil, linux.Rtmsg{
			Family: linux.AF_INET, DestinationBits: destinationBits,
			Table: linux.RT_TABLE_MAIN, Protocol: linux.RTPROT_BOOT, Scope: scope, Type: linux.RTN_UNICAST,
		})
		b = appendAttribute(b, attribute, ip)
		b = appendAttribute(b, linux.RTA_PREFSRC, own.Append4(nil))
		return appendAttribute(b, linux.RTA_OIF, linux.Append(nil, uint32(EthernetIndex)))
	}
	return [][]byte{
		encodeRoute(0, linux.RT_SCOPE_UNIVERSE, linux.RTA_GATEWAY, []byte{10, 255, 255, 254}),
		encodeRoute(prefixBits, linux.RT_SCOPE_LINK, linux.RTA_DST, []byte{10, 0, 0, 0}),
	}
}
