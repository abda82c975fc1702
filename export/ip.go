package export

import (
	"encoding/binary"
	"math"
	"net/netip"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/packet"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
)

// IP protocol numbers and TCP flags.
const (
	protocolICMP   = 1
	protocolTCP    = 6
	protocolUDP    = 17
	protocolICMPv6 = 58

	flagFIN = 0x01
	flagSYN = 0x02
	flagRST = 0x04
	flagPSH = 0x08
	flagACK = 0x10
)

// framer gives simulated packets the headers that they would have on a wire. It takes them in the order in which they were sent.
type framer struct {
	sent map[tcpDirection]uint64 // the position after all that was sent
}

type tcpDirection struct {
	connection *wire.Connection
	fromClient bool
}

func addresses(p *wire.Packet) (src, dst netip.Addr) {
	switch c := p.Connection; {
	case c == nil:
		return netip.AddrFrom16(p.Src).Unmap(), netip.AddrFrom16(p.Dst).Unmap()
	case p.FromClient:
		return c.ClientAddr.Addr(), c.ServerAddr.Addr()
	default:
		return c.ServerAddr.Addr(), c.ClientAddr.Addr()
	}
}

// build returns an IP packet. It lacks the payload if the trace does.
func (f *framer) build(p *wire.Packet) []byte {
	src, dst := addresses(p)
	missing := p.Length - len(p.Data)
	switch p.Kind {
	case packet.Datagram:
		return wrapIP(src, dst, protocolUDP, append(udpHeader(p.SrcPort, p.DstPort, p.Length), p.Data...), missing)
	case packet.Unreachable: // it quotes the headers of the refused datagram
		quoted := wrapIP(dst, src, protocolUDP, udpHeader(p.DstPort, p.SrcPort, 0), 0)
		if src.Is4() {
			return wrapIP(src, dst, protocolICMP, append([]byte{3, 3, 7: 0}, quoted...), 0)
		}
		return wrapIP(src, dst, protocolICMPv6, append([]byte{1, 4, 7: 0}, quoted...), 0)
	}
	return wrapIP(src, dst, protocolTCP, append(f.tcpHeader(p), p.Data...), missing)
}

func udpHeader(src, dst uint16, length int) []byte {
	return appendShorts(nil, src, dst, uint16(8+length), 0)
}

func (f *framer) tcpHeader(p *wire.Packet) []byte {
	const windowShift, maxSegment = 8, 16 << 10
	// Both initial sequence numbers derive from the client's number, so that they differ when a port is used again.
	own, peer := uint32(p.ClientID*0x9e3779b1), uint32(p.ClientID*0x85ebca6b)
	if !p.FromClient {
		own, peer = peer, own
	}
	direction, end := tcpDirection{p.Connection, p.FromClient}, p.Offset+uint64(p.Length)
	seq, ack := own+1+uint32(p.Offset), peer+1+uint32(p.Ack)
	flags, window := uint16(flagACK), (uint64(p.Window)+1<<windowShift-1)>>windowShift
	var options []byte
	switch p.Kind {
	case packet.SYN, packet.SYNACK:
		seq, flags, window = own, flagSYN|flagACK, uint64(p.Window) // not scaled yet
		if p.Kind == packet.SYN {
			ack, flags = 0, flagSYN
		}
		options = []byte{2, 4, maxSegment >> 8, maxSegment & 0xff, 1, 3, 3, windowShift}
	case packet.FIN:
		flags |= flagFIN
		end++
	case packet.Probe: // repeats the last acknowledged position, as Linux does
		seq--
	case packet.RST: // which has no position in the simulator
		seq, flags, window = own+1+uint32(f.sent[direction]), flagRST|flagACK, 0
	}
	if p.Length > 0 {
		flags |= flagPSH
	}
	f.sent[direction] = max(f.sent[direction], end)
	b := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(appendShorts(nil, p.SrcPort, p.DstPort), seq), ack)
	words := uint16(5 + len(options)/4)
	return append(appendShorts(b, words<<12|flags, uint16(min(window, math.MaxUint16)), 0, 0), options...)
}

// wrapIP fills in the checksum of a transport header, and puts an IP header before it. Missing bytes count in the lengths.
func wrapIP(src, dst netip.Addr, protocol uint16, body []byte, missing int) []byte {
	const hopLimit, dontFragment = 64, 0x4000
	if src.Is4() != dst.Is4() {
		src, dst = netip.AddrFrom16(src.As16()), netip.AddrFrom16(dst.As16())
	}
	length, both := uint16(len(body)+missing), slices.Concat(src.AsSlice(), dst.AsSlice())
	pseudoHeader := appendShorts(slices.Clone(both), protocol, length)
	switch protocol {
	case protocolTCP:
		binary.BigEndian.PutUint16(body[16:], checksum(pseudoHeader, body))
	case protocolUDP:
		sum := checksum(pseudoHeader, body)
		if sum == 0 { // which means that there is none
			sum = math.MaxUint16
		}
		binary.BigEndian.PutUint16(body[6:], sum)
	case protocolICMP:
		binary.BigEndian.PutUint16(body[2:], checksum(body))
	case protocolICMPv6:
		binary.BigEndian.PutUint16(body[2:], checksum(pseudoHeader, body))
	}
	if !src.Is4() {
		return slices.Concat(appendShorts(nil, 6<<12, 0, length, protocol<<8|hopLimit), both, body)
	}
	header := append(appendShorts(nil, 4<<12|5<<8, 20+length, 0, dontFragment, hopLimit<<8|protocol, 0), both...)
	binary.BigEndian.PutUint16(header[10:], checksum(header))
	return append(header, body...)
}

// checksum is the Internet checksum of RFC 1071. Only the last part may have an odd length.
func checksum(parts ...[]byte) uint16 {
	sum := uint64(0)
	for _, part := range parts {
		for i, b := range part {
			sum += uint64(b) << (8 * (1 - i%2))
		}
	}
	for sum > math.MaxUint16 {
		sum = sum>>16 + sum&math.MaxUint16
	}
	return ^uint16(sum)
}

func appendShorts(b []byte, shorts ...uint16) []byte {
	for _, s := range shorts {
		b = binary.BigEndian.AppendUint16(b, s)
	}
	return b
}
