// Package packet describes the TCP and UDP packets of simulated machines as traces store them. It does not interpret their
// payloads: package wire does.
package packet

import (
	"encoding/binary"
	"errors"
)

// Capturer is a message of the simulator that is a network packet. Only recordings call it.
type Capturer interface {
	// Capture describes the packet. Its Data is shared with the run.
	Capture() Packet
}

// Kind is what a packet does.
type Kind uint8

// The values are part of the trace format.
const (
	Segment     Kind = iota // TCP data, or only an acknowledgement
	FIN                     // ends a TCP stream, after the data that it may carry
	SYN                     // opens a connection
	SYNACK                  // answers a SYN
	Probe                   // a keep-alive or window probe
	RST                     // refuses or resets a connection
	Datagram                // UDP
	Unreachable             // ICMP's answer to a datagram for a closed port
	numKinds
)

// IsTCP reports whether packets of this kind belong to a connection.
func (k Kind) IsTCP() bool { return k < Datagram }

// hasAddresses reports whether packets of this kind carry IP addresses. The others have those of their connection.
func (k Kind) hasAddresses() bool { return k == SYN || !k.IsTCP() }

// MaxPayload is the most data in a packet.
const MaxPayload = 1<<16 - 1

// Packet is a TCP segment, a UDP datagram or an ICMP error.
type Packet struct {
	Step             uint64 // that delivered or dropped it
	Kind             Kind
	Src, Dst         [16]byte // unset in TCP packets other than SYN; IPv4 addresses are in their mapped form
	SrcPort, DstPort uint16
	Length           int    // of the payload
	Data             []byte // the payload; nil if the recording had exceeded its budget

	// TCP only. Stream positions count from 0, and the end of a stream counts as one byte.
	FromClient bool
	ClientID   uint64 // the client's number for the connection
	ServerID   uint64 // the server's; 0 while the client does not know it
	Offset     uint64 // of the payload in its stream
	Ack        uint64 // how much of the opposite stream the sender has
	Window     uint32
}

// flow is what the packets of one direction of a connection have in common.
type flow struct {
	clientID, serverID uint64
	srcPort, dstPort   uint16
	fromClient         bool
}

// position is the state of a flow, against which its next packet is stored as a difference.
type position struct {
	flow
	number      uint64
	offset, ack uint64
	window      uint32
}

// Flags beside the kind in a packet's first byte.
const (
	kindMask       = 0x0f
	flagFromClient = 0x10
	flagNoData     = 0x20
)

// Encoder builds a block of packets. A block can be decoded without any other. The zero value is ready to use.
type Encoder struct {
	headers, payloads []byte // apart, because they compress better that way
	flows             map[flow]*position
	step              uint64
}

// Add appends a packet, and copies its data.
func (e *Encoder) Add(p *Packet) {
	flags := byte(p.Kind)
	if p.FromClient {
		flags |= flagFromClient
	}
	if len(p.Data) < p.Length {
		flags |= flagNoData
	} else {
		e.payloads = append(e.payloads, p.Data...)
	}
	b := binary.AppendUvarint(append(e.headers, flags), p.Step-e.step)
	f := flow{p.ClientID, p.ServerID, p.SrcPort, p.DstPort, p.FromClient}
	last, known := e.flows[f]
	if !known {
		if e.flows == nil {
			e.flows = map[flow]*position{}
		}
		last = &position{flow: f, number: uint64(len(e.flows))}
		e.flows[f] = last
	}
	b = binary.AppendUvarint(b, last.number)
	if !known {
		for _, n := range []uint64{f.clientID, f.serverID, uint64(f.srcPort), uint64(f.dstPort)} {
			b = binary.AppendUvarint(b, n)
		}
	}
	b = binary.AppendUvarint(b, uint64(p.Length))
	b = binary.AppendVarint(b, int64(p.Offset-last.offset))
	b = binary.AppendVarint(b, int64(p.Ack-last.ack))
	b = binary.AppendVarint(b, int64(p.Window)-int64(last.window))
	if p.Kind.hasAddresses() {
		b = append(append(b, p.Src[:]...), p.Dst[:]...)
	}
	last.advance(p)
	e.headers, e.step = b, p.Step
}

func (at *position) advance(p *Packet) {
	at.offset, at.ack, at.window = p.Offset+uint64(p.Length), p.Ack, p.Window
}

// Len is about the size of the block so far; 0 if it is empty.
func (e *Encoder) Len() int { return len(e.headers) + len(e.payloads) }

// Flush returns the block, and starts the next.
func (e *Encoder) Flush() []byte {
	block := append(append(binary.AppendUvarint(nil, uint64(len(e.headers))), e.headers...), e.payloads...)
	*e = Encoder{headers: e.headers[:0], payloads: e.payloads[:0]}
	return block
}

var errCorrupt = errors.New("a block of packets does not decode")

// Decode returns the packets of a block. Their data points into it.
func Decode(block []byte) ([]Packet, error) {
	payloads := cursor{rest: block}
	headers := cursor{rest: payloads.take(payloads.uvarint())}
	var list []Packet
	var flows []position
	step := uint64(0)
	for len(headers.rest) > 0 {
		flags := headers.take(1)[0]
		step += headers.uvarint()
		p := Packet{Step: step, Kind: Kind(flags & kindMask), FromClient: flags&flagFromClient != 0}
		number := headers.uvarint()
		if number == uint64(len(flows)) {
			f := flow{clientID: headers.uvarint(), serverID: headers.uvarint(), srcPort: uint16(headers.uvarint()), dstPort: uint16(headers.uvarint())}
			flows = append(flows, position{flow: f})
		}
		length := headers.uvarint()
		if number >= uint64(len(flows)) || length > MaxPayload || p.Kind >= numKinds {
			return nil, errCorrupt
		}
		last := &flows[number]
		p.ClientID, p.ServerID, p.SrcPort, p.DstPort, p.Length = last.clientID, last.serverID, last.srcPort, last.dstPort, int(length)
		p.Offset, p.Ack = last.offset+uint64(headers.varint()), last.ack+uint64(headers.varint())
		p.Window = last.window + uint32(headers.varint())
		if p.Kind.hasAddresses() {
			copy(p.Src[:], headers.take(16))
			copy(p.Dst[:], headers.take(16))
		}
		if flags&flagNoData == 0 && length > 0 {
			p.Data = payloads.take(length)
		}
		// No stream is this long, and readers can add positions without overflow.
		const maxOffset = 1 << 48
		if p.Offset > maxOffset || p.Ack > maxOffset {
			return nil, errCorrupt
		}
		last.advance(&p)
		list = append(list, p)
	}
	if headers.failed || payloads.failed || len(payloads.rest) > 0 {
		return nil, errCorrupt
	}
	return list, nil
}

// cursor reads bytes. After a failure it is empty, and returns zero values.
type cursor struct {
	rest   []byte
	failed bool
}

func (c *cursor) take(n uint64) []byte {
	if n > uint64(len(c.rest)) {
		*c = cursor{failed: true}
		return nil
	}
	b := c.rest[:n:n]
	c.rest = c.rest[n:]
	return b
}

func (c *cursor) uvarint() uint64 {
	v, n := binary.Uvarint(c.rest)
	if n <= 0 {
		*c = cursor{failed: true}
		return 0
	}
	c.rest = c.rest[n:]
	return v
}

func (c *cursor) varint() int64 {
	u := c.uvarint()
	return int64(u>>1) ^ -int64(u&1)
}
