package tcp

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
)

// packet is what nodes send each other.
type packet struct {
	kind    kind
	dialler bool   // its sender has dialled
	urgent  bool   // its sender cannot go on before the acknowledgement
	port    uint16 // the listener's
	from    uint16 // the dialler's port
	room    uint32 // how many bytes more its sender takes, from has on
	number  uint64 // the dialler's number of the connection
	answer  uint64 // the listener's; 0 where the dialler does not know it
	at      uint64 // where data begins in the stream
	has     uint64 // how much of the other direction its sender has; the end counts as one byte
	data    []byte
	sent    time.Duration // by its sender's clock
	echo    time.Duration // when the packet left that this one answers
	route   *route        // of opens
}

// route is the pair of IP addresses of a new connection.
type route struct{ from, to inet.IP }

// kind is what a packet does.
type kind uint8

const (
	carries kind = iota // data, or only an acknowledgement: all but opens and resets have one
	ends                // the stream, behind the data that it may carry
	opens               // a connection
	answers             // a packet that opens
	probes              // whether the peer is there, and what it has
	resets              // the connection
)

// Size is the length in bytes that a packet would have on a wire.
func (m *packet) Size() int { return 40 + len(m.data) }

func (m *packet) String() string {
	what := ""
	switch {
	case m.kind == opens && m.route.to.Is4():
		return fmt.Sprintf("tcp %d open", m.port)
	case m.kind == opens:
		return fmt.Sprintf("tcp %d open over IPv6", m.port)
	case m.kind == resets:
		return fmt.Sprintf("tcp %d reset", m.port)
	case m.kind == answers:
		return fmt.Sprintf("tcp %d answer", m.port)
	case m.kind == probes:
		what = "probe, "
	case len(m.data) > 0 && m.kind == ends:
		what = fmt.Sprintf("last %d bytes at %d, ", len(m.data), m.at)
	case len(m.data) > 0:
		what = fmt.Sprintf("data %d bytes at %d, ", len(m.data), m.at)
	case m.kind == ends:
		what = fmt.Sprintf("end at %d, ", m.at)
	}
	if m.room == 0 {
		return fmt.Sprintf("tcp %d %shas %d, takes no more", m.port, what, m.has)
	}
	return fmt.Sprintf("tcp %d %shas %d", m.port, what, m.has)
}
