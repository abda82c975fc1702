package udp

import (
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/internal/contract/packet"
)

// Capture describes the datagram for a recording.
func (d *Datagram) Capture() packet.Packet { return capture(packet.Datagram, d.From, d.To, d.Data) }

// Capture describes the refusal for a recording. It travels against the direction of the refused datagram.
func (r *refusal) Capture() packet.Packet { return capture(packet.Unreachable, r.to, r.from, nil) }

func capture(kind packet.Kind, from, to inet.Addr, data []byte) packet.Packet {
	return packet.Packet{
		Kind: kind, Src: [16]byte(from.IP.Append16(nil)), Dst: [16]byte(to.IP.Append16(nil)), SrcPort: from.Port, DstPort: to.Port, Data: data,
	}
}
