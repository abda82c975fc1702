package wire

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/packet"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire/wiretest"
	"github.com/seedbed-sim/seedbed/sim"
)

// segment returns the packets of a connection that delivers two streams in pieces of a size.
func segment(up, down []byte, size int) []packet.Packet {
	list := []packet.Packet{{Kind: packet.SYN, FromClient: true}, {Kind: packet.SYNACK, ServerID: 1}}
	for i, data := range [][]byte{up, down} {
		p := packet.Packet{FromClient: i == 0, ServerID: 1}
		for piece := range slices.Chunk(data, size) {
			p.Data, p.Length = piece, len(piece)
			list = append(list, p)
			p.Offset += uint64(len(piece))
		}
		p.Kind, p.Data, p.Length = packet.FIN, nil, 0
		list = append(list, p)
	}
	return list
}

func checkAssembly(t *testing.T, captured []packet.Packet, dropped func(i int) bool) *Traffic {
	var packets []*Packet
	for i, p := range captured {
		p.Step = uint64(i + 2)
		from, to, at := sim.NodeID(1), sim.NodeID(2), clock.Time(i)*maxBurst/4
		if p.FromClient {
			from, to = to, from
		}
		packets = append(packets, &Packet{Packet: p, From: from, To: to, Serial: p.Step, SentAt: at, At: at + 1, SentStep: p.Step - 1, Dropped: dropped(i)})
	}
	traffic := assemble(packets, nil)
	for _, m := range traffic.Messages {
		require.True(t, utf8.ValidString(m.Text) && !strings.ContainsFunc(m.Text, func(r rune) bool { return !strconv.IsPrint(r) }), "%q", m.Text)
		require.Less(t, utf8.RuneCountInString(m.Text), 2*maxText)
		require.True(t, traffic.IsPacket(m.Step))
	}
	return traffic
}

func streams(c wiretest.Conversation) (up, down []byte) {
	for _, turn := range c.Turns {
		if data := turn.Data[:min(len(turn.Data), 1000)]; turn.Client {
			up = append(up, data...)
		} else {
			down = append(down, data...)
		}
	}
	return up, down
}

// FuzzDecoders gives the decoders any two streams.
func FuzzDecoders(f *testing.F) {
	for _, c := range wiretest.Captured(f) {
		up, down := streams(c)
		f.Add(up, down, uint8(50))
	}
	f.Fuzz(func(t *testing.T, up, down []byte, size uint8) {
		traffic := checkAssembly(t, segment(up, down, 1+int(size)), func(int) bool { return false })
		if traffic.Connections[0].Protocol != TCP {
			return
		}
		total := 0
		for _, m := range traffic.Messages {
			require.True(t, m.Arrived)
			total += m.Bytes
		}
		require.Equal(t, len(up)+len(down), total)
	})
}

// FuzzPackets reassembles any block of packets that decodes, as a trace from elsewhere may hold.
func FuzzPackets(f *testing.F) {
	for _, c := range wiretest.Captured(f) {
		var e packet.Encoder
		up, down := streams(c)
		want := segment(up, down, 100)
		for _, p := range want {
			e.Add(&p)
		}
		block := e.Flush()
		got, err := packet.Decode(block)
		require.NoError(f, err)
		require.Equal(f, want, got)
		f.Add(block, uint64(0x50))
	}
	f.Fuzz(func(t *testing.T, block []byte, drops uint64) {
		if packets, err := packet.Decode(block); err == nil {
			checkAssembly(t, packets, func(i int) bool { return drops>>(i%64)&1 == 1 })
		}
	})
}
