package tcp

import captured "github.com/seedbed-sim/seedbed/internal/contract/packet"

var capturedKinds = [...]captured.Kind{
	carries: captured.Segment, ends: captured.FIN, opens: captured.SYN, answers: captured.SYNACK, probes: captured.Probe, resets: captured.RST,
}

// Capture describes the packet for a recording.
func (m *packet) Capture() captured.Packet {
	p := captured.Packet{
		Kind: capturedKinds[m.kind], SrcPort: m.port, DstPort: m.from, Data: m.data,
		FromClient: m.dialler, ClientID: m.number, ServerID: m.answer, Offset: m.at, Ack: m.has, Window: m.room,
	}
	if m.dialler {
		p.SrcPort, p.DstPort = m.from, m.port
	}
	if m.route != nil {
		p.Src, p.Dst = [16]byte(m.route.from.Append16(nil)), [16]byte(m.route.to.Append16(nil))
	}
	return p
}
