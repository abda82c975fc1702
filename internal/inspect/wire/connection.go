package wire

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/packet"
	"github.com/seedbed-sim/seedbed/sim"
)

const never = math.MaxUint64

// connection is a Connection that is being reassembled.
type connection struct {
	*Connection
	packets        []*Packet
	client, server endpoint
	serverID       uint64 // of the handshake that the client completed
	established    uint64 // the step at which it did, or never
}

// endpoint is one end of a connection.
type endpoint struct {
	destroyed uint64 // the step of a crash or a reset, or never
	crashed   bool   // it was destroyed by a crash
	acked     uint64 // the most that it has acknowledged
}

// accepts reports whether a packet reached the endpoint, rather than a node that no longer knew the connection. An
// acknowledgement settles the case of a handler that takes data and then resets the connection.
func (e *endpoint) accepts(p *Packet) bool {
	return !p.Dropped && (p.Step < e.destroyed || p.Step == e.destroyed && p.Length > 0 && p.Offset+uint64(p.Length) <= e.acked)
}

func groupConnections(packets []*Packet) (list []*connection) {
	type key struct {
		client, server sim.NodeID
		clientID       uint64
	}
	known := map[key]*connection{}
	for _, p := range packets {
		if !p.Kind.IsTCP() {
			continue
		}
		k := key{p.To, p.From, p.ClientID}
		if p.FromClient {
			k.client, k.server = p.From, p.To
		}
		c := known[k]
		if c == nil {
			// Every other packet follows from a SYN that was delivered, so the first is a SYN, and has the addresses.
			c = &connection{Connection: &Connection{
				ID: len(list) + 1, Client: k.client, Server: k.server, Protocol: TCP,
				ClientAddr: netip.AddrPortFrom(netip.AddrFrom16(p.Src).Unmap(), p.SrcPort),
				ServerAddr: netip.AddrPortFrom(netip.AddrFrom16(p.Dst).Unmap(), p.DstPort),
			}}
			known[k] = c
			list = append(list, c)
		}
		p.Connection = c.Connection
		c.packets = append(c.packets, p)
	}
	return list
}

// reassemble sets the connection's state and protocol, and returns its messages.
func (c *connection) reassemble(crashes map[sim.NodeID][]uint64) []*Message {
	c.findHandshake(crashes)
	// A late copy of the SYN makes the server answer under another number, and the client resets only that attempt.
	c.packets = slices.DeleteFunc(c.packets, func(p *Packet) bool {
		return p.Kind != packet.SYN && (p.ServerID != c.serverID || p.Kind == packet.RST && p.ServerID == 0 && p.Step > c.established)
	})
	c.findResets()
	up, down := newStream(c.packets, true, &c.server), newStream(c.packets, false, &c.client)
	d := decode(up, down, c.ServerAddr.Port())
	c.Protocol = d.protocol
	events := c.collectEvents(up, down)
	list := slices.Concat(events[:1], d.messages(), events[1:])
	list = slices.DeleteFunc(list, func(m *Message) bool { return len(m.Packets) == 0 })
	for _, m := range list {
		m.Connection, m.Port = c.Connection, c.ServerAddr.Port()
	}
	c.State = c.finalState(events)
	return list
}

// findHandshake finds the answer that the client accepted, and the lifetimes of both endpoints as far as crashes limit them.
func (c *connection) findHandshake(crashes map[sim.NodeID][]uint64) {
	create := func(node sim.NodeID, step uint64) endpoint {
		if i, _ := slices.BinarySearch(crashes[node], step); i < len(crashes[node]) {
			return endpoint{destroyed: crashes[node][i], crashed: true}
		}
		return endpoint{destroyed: never}
	}
	c.client, c.server, c.established = create(c.Client, c.packets[0].SentStep), endpoint{destroyed: never}, never
	for _, p := range c.packets {
		switch {
		case p.FromClient || !c.client.accepts(p):
		case p.Kind == packet.RST && p.ServerID == 0:
			return
		case p.Kind == packet.SYNACK:
			c.server, c.serverID, c.established = create(c.Server, p.SentStep), p.ServerID, p.Step
			return
		}
	}
}

// findResets shortens the lifetimes of the endpoints: a reset destroys both its sender and its receiver.
func (c *connection) findResets() {
	for _, p := range c.packets {
		sender, receiver := c.endpoints(p)
		sender.acked = max(sender.acked, p.Ack)
		if p.Kind != packet.RST {
			continue
		}
		if p.SentStep < sender.destroyed {
			sender.destroyed, sender.crashed = p.SentStep, false
		}
		if receiver.accepts(p) {
			receiver.destroyed, receiver.crashed = p.Step+1, false
		}
	}
}

func (c *connection) endpoints(p *Packet) (sender, receiver *endpoint) {
	if p.FromClient {
		return &c.client, &c.server
	}
	return &c.server, &c.client
}

// collectEvents returns the connect, and then the closes and resets of both ends. Those that did not happen have no packets.
func (c *connection) collectEvents(up, down *stream) []*Message {
	event := func(kind Kind, verb string) *Message {
		return &Message{Kind: kind, Protocol: TCP, Text: fmt.Sprintf("%s :%d", verb, c.ServerAddr.Port())}
	}
	connect, clientReset, serverReset := event(Connect, "connect"), event(Reset, "reset"), event(Reset, "reset")
	if c.established == never {
		serverReset = event(Refuse, "refused")
	}
	for _, p := range c.packets {
		switch {
		case p.Kind == packet.SYN:
			connect.addAttempt(p, !p.Dropped)
		case p.Kind == packet.RST && p.FromClient:
			clientReset.addAttempt(p, !p.Dropped)
		case p.Kind == packet.RST:
			serverReset.addAttempt(p, !p.Dropped)
		}
	}
	list := []*Message{connect}
	for _, s := range []*stream{up, down} {
		if s.closed {
			m := event(Close, "close")
			s.locate(m, s.length, s.length+1)
			list = append(list, m)
		}
	}
	return append(list, clientReset, serverReset)
}

func (c *connection) finalState(events []*Message) State {
	happened := func(kind Kind) int {
		return collect.Count(events, func(m *Message) bool {
			return m.Kind == kind && len(m.Packets) > 0 && (m.Arrived || kind != Refuse)
		})
	}
	switch {
	case happened(Refuse) > 0:
		return StateRefused
	case c.established == never:
		return StateUnanswered
	case happened(Reset) > 0 && happened(Close) < 2: // after both closes, a reset only answers a stray copy
		return StateReset
	case happened(Close) > 0:
		return StateClosed
	case c.client.crashed || c.server.crashed:
		return StateCrashed
	}
	return StateOpen
}

// BySending orders packets as they left their senders. Copies of one packet are equal.
func BySending(a, b *Packet) int {
	return cmp.Or(cmp.Compare(a.SentAt, b.SentAt), cmp.Compare(a.SentStep, b.SentStep), cmp.Compare(a.From, b.From), cmp.Compare(a.Serial, b.Serial))
}
