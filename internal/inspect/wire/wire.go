// Package wire reassembles the packets of a recorded run into connections and application messages: HTTP/1, HTTP/2, gRPC, RESP,
// PostgreSQL and Kafka, and sizes for all other protocols. It reads traces, and has no part in a run.
//
// It sees what the simulated network carried. That leaves out a node's traffic to itself, data that never left a send buffer, and
// packets that were still in flight when the run ended.
package wire

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
	"github.com/seedbed-sim/seedbed/internal/contract/packet"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Traffic is what the programs of a run sent each other. It is empty for a run of models.
type Traffic struct {
	Connections []*Connection // in the order of their first packets' steps
	Messages    []*Message    // in the order in which they were sent
	Packets     []*Packet     // in the order of their steps

	// Proxies and Backends are the nodes of services on real servers.
	Proxies, Backends map[sim.NodeID]bool

	ending map[uint64][]*Message // by Message.Step
}

// Protocol is the protocol of a connection or a message.
type Protocol string

// The protocols that are recognised. TCP stands for all others, and for connections that carried no data.
const (
	TCP      Protocol = "tcp"
	UDP      Protocol = "udp"
	TLS      Protocol = "tls"
	HTTP1    Protocol = "http"
	HTTP2    Protocol = "http2"
	GRPC     Protocol = "grpc"
	RESP     Protocol = "resp"
	Kafka    Protocol = "kafka"
	Postgres Protocol = "postgres"
)

// State is how far a connection had come at the end of the run.
type State string

// The states of a connection.
const (
	StateUnanswered State = "unanswered" // the client got no answer to its handshake
	StateRefused    State = "refused"
	StateOpen       State = "open"
	StateClosed     State = "closed" // by one end at least
	StateReset      State = "reset"
	StateCrashed    State = "crashed" // one end crashed while it was open, and the other was not told
)

// Connection is a TCP connection, or an attempt at one.
type Connection struct {
	ID                     int // from 1
	Client, Server         sim.NodeID
	ClientAddr, ServerAddr netip.AddrPort
	Protocol               Protocol
	State                  State
}

// Kind is the part that a message has in its connection.
type Kind string

// The kinds of messages. The first four belong to TCP itself, and have no bytes.
const (
	Connect  Kind = "connect"
	Refuse   Kind = "refuse"
	Close    Kind = "close"
	Reset    Kind = "reset"
	Request  Kind = "request"
	Response Kind = "response"
	Data     Kind = "data" // a part of a streamed body, or bytes of an unknown protocol
)

// Message is an application's message, or an event of a connection.
type Message struct {
	ID       int // from 1
	Kind     Kind
	Protocol Protocol
	// Text is a short label, such as "PUT /keys/a". It is printable text on one line, whatever the program sent.
	Text       string
	From, To   sim.NodeID
	Port       uint16       // the server's, or a datagram's destination
	Connection *Connection  // nil for UDP
	Request    *Message     // that it answers or continues, or nil
	Bytes      int          // on the connection, with its protocol's framing
	Call       *dbcall.Call // of a database's protocol, or nil; a request and its response share it

	SentAt   clock.Time // when its first byte first left
	SentStep uint64     // the handler that sent that byte
	// Arrived reports whether the receiver's end of the connection got all of it. The program may not have read it.
	Arrived bool
	At      clock.Time // of Step
	Step    uint64     // that delivered its last missing byte; if it never arrived, the step at which it first failed to
	Packets []uint64   // the steps of all packets that carried a part of it, lost and repeated ones included
}

// Packet is a packet with the step that delivered or dropped it. The network may deliver several copies of one.
type Packet struct {
	packet.Packet
	From, To   sim.NodeID
	Serial     uint64 // the sender's count of its packets; copies share it
	SentAt, At clock.Time
	SentStep   uint64
	Dropped    bool
	Connection *Connection // nil for UDP
}

// Read returns the traffic of a recorded run.
func Read(t *trace.Reader) (*Traffic, error) {
	captured, err := t.Packets()
	if err != nil {
		return nil, err
	}
	if len(captured) == 0 {
		return &Traffic{}, nil
	}
	packets := make([]*Packet, 0, len(captured))
	crashes := map[sim.NodeID][]uint64{}
	err = t.Skim(func(s *sim.Step) {
		if s.Kind == sim.KindCrash {
			crashes[s.Node] = append(crashes[s.Node], s.N)
		}
		if n := len(packets); n < len(captured) && captured[n].Step == s.N {
			packets = append(packets, &Packet{
				Packet: captured[n], From: s.Peer, To: s.Node, Serial: s.Packet,
				SentAt: s.Sent, At: s.At, SentStep: s.Cause, Dropped: s.Kind == sim.KindDrop,
			})
		}
	})
	if err != nil {
		return nil, err
	}
	traffic := assemble(packets, crashes)
	return traffic, traffic.findServices(t)
}

// assemble takes packets in the order of their steps, and the steps at which each node crashed.
func assemble(packets []*Packet, crashes map[sim.NodeID][]uint64) *Traffic {
	t := &Traffic{Packets: packets, Messages: collectDatagrams(packets), ending: map[uint64][]*Message{}}
	for _, c := range groupConnections(packets) {
		t.Connections = append(t.Connections, c.Connection)
		t.Messages = append(t.Messages, c.reassemble(crashes)...)
	}
	slices.SortStableFunc(t.Messages, func(a, b *Message) int {
		return cmp.Or(cmp.Compare(a.SentAt, b.SentAt), cmp.Compare(a.SentStep, b.SentStep))
	})
	for i, m := range t.Messages {
		m.ID = i + 1
		t.ending[m.Step] = append(t.ending[m.Step], m)
	}
	return t
}

func collectDatagrams(packets []*Packet) (list []*Message) {
	type origin struct {
		node   sim.NodeID
		serial uint64
	}
	known := map[origin]*Message{}
	for _, p := range packets {
		if p.Kind.IsTCP() {
			continue
		}
		m := known[origin{p.From, p.Serial}]
		if m == nil {
			m = &Message{Kind: Data, Protocol: UDP, Port: p.DstPort, Bytes: p.Length, Text: fmt.Sprintf("%s to :%d/udp", wording.Plural(p.Length, "byte"), p.DstPort)}
			if p.Kind == packet.Unreachable {
				m.Kind, m.Port, m.Text = Refuse, p.SrcPort, fmt.Sprintf("refused :%d/udp", p.SrcPort)
			}
			known[origin{p.From, p.Serial}] = m
			list = append(list, m)
		}
		m.addAttempt(p, !p.Dropped)
	}
	return list
}

// addAttempt adds a packet that holds the whole message. Packets must come in the order of their steps.
func (m *Message) addAttempt(p *Packet, arrived bool) {
	if len(m.Packets) == 0 || p.SentAt < m.SentAt {
		m.From, m.To, m.SentAt, m.SentStep = p.From, p.To, p.SentAt, p.SentStep
	}
	if len(m.Packets) == 0 || arrived && !m.Arrived {
		m.Arrived, m.At, m.Step = arrived, p.At, p.Step
	}
	m.Packets = append(m.Packets, p.Step)
}

// IsPacket reports whether a step delivered or dropped a TCP or UDP packet.
func (t *Traffic) IsPacket(step uint64) bool {
	_, found := slices.BinarySearchFunc(t.Packets, step, func(p *Packet, step uint64) int { return cmp.Compare(p.Step, step) })
	return found
}

// EndingAt returns the messages whose Step this is, in the order in which they were sent.
func (t *Traffic) EndingAt(step uint64) []*Message { return t.ending[step] }

// Label names the messages that end at a step, in one line. It is empty if there are none.
func (t *Traffic) Label(step uint64) string {
	const most = 3
	var texts []string
	for i, m := range t.ending[step] {
		if i == most {
			texts = append(texts, fmt.Sprintf("%d more", len(t.ending[step])-most))
			break
		}
		texts = append(texts, m.String())
	}
	return strings.Join(texts, "; ")
}

// String returns the message's text, and says so if it never arrived.
func (m *Message) String() string {
	if m.Arrived {
		return m.Text
	}
	return m.Text + " (never arrived)"
}

// Phrase describes the message as the object of a sentence: "200 OK for PUT /keys/a", "a reset of the connection to :7000".
func (m *Message) Phrase() string {
	switch {
	case m.Kind == Connect:
		return fmt.Sprintf("a connection attempt to :%d", m.Port)
	case m.Kind == Refuse && m.Protocol == UDP:
		return fmt.Sprintf("a refusal of a datagram to :%d", m.Port)
	case m.Kind == Refuse:
		return fmt.Sprintf("a refusal of the connection to :%d", m.Port)
	case m.Kind == Close:
		return fmt.Sprintf("the close of the connection to :%d", m.Port)
	case m.Kind == Reset:
		return fmt.Sprintf("a reset of the connection to :%d", m.Port)
	case m.Protocol == TCP || m.Protocol == TLS || m.Protocol == UDP:
		return fmt.Sprintf("%s (%s port %d)", wording.Plural(m.Bytes, "byte"), strings.ToUpper(string(m.Protocol)), m.Port)
	case m.Kind == Response && m.Request != nil:
		return m.Text + " for " + m.Request.Text
	}
	return m.Text
}
