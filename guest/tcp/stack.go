// Package tcp gives the programs of a simulated world TCP: streams over packets that get lost, doubled, late and out of order.
//
// It is TCP as programs see it, not as it looks on a wire: no packet has its format, and nobody else could talk to it. It has no
// congestion control: simulated links lose no packet for being full.
//
// # Where to begin
//
// A [Stack] is the TCP of one node. None of its calls waits, so it fits programs that wait in a way of their own: they hand it
// what arrives, and call [Stack.Tick] when [Stack.Due] says. [Client] waits for them. It is for nodes that are written in Go as a
// function, see [sim.Spawn], and [Client.Do] sends HTTP requests.
//
// # What differs from Linux
//
// A connection whose peer does not answer is given up after a minute, rather than after fifteen, and lost packets are sent again at
// least every five seconds, rather than every two minutes. Worlds live for minutes, and connections should come back soon after a
// partition.
package tcp

import (
	"bytes"
	"time"

	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

const never = time.Duration(1<<63 - 1)

// Stack is the TCP of one incarnation of a node.
type Stack struct {
	p         *sim.Proc
	conns     map[key]*Conn
	listeners map[door]*Listener
	dialled   map[uint16]bool // ports that connections from here have now
	port      uint16          // the one that was given out last
	// number is that of the latest connection. It starts at random, so no incarnation has a number of another one.
	number    uint64
	alarms    alarms
	looped    []*packet // from this node to itself
	lingering []*Conn   // in the order in which they are forgotten
}

// key tells connections apart. Packets between a node and itself may belong to either end, so it says which.
type key struct {
	peer    sim.NodeID
	dialled bool   // this end has dialled
	number  uint64 // the dialler's
}

// door is where a listener is found.
type door struct {
	port   uint16
	family Family
}

// New returns the TCP of a node that has just started.
func New(p *sim.Proc) *Stack {
	s := &Stack{p: p, conns: map[key]*Conn{}, listeners: map[door]*Listener{}, dialled: map[uint16]bool{}, number: p.Rand().Uint64()}
	s.port = firstFree + uint16(s.number%(lastFree-firstFree))
	return s
}

// Dial begins to connect to a node's port. Connected tells how it went.
func (s *Stack) Dial(to sim.NodeID, port uint16) *Conn { return s.DialBy(Four, to, port) }

// DialBy is Dial by an address of this kind: only listeners that have one answer.
func (s *Stack) DialBy(f Family, to sim.NodeID, port uint16) *Conn {
	s.number++
	c := s.newConn(key{to, true, s.number}, dialling)
	c.family = f
	c.remote = Addr{to, port}
	free, ok := s.freePort()
	if !ok {
		c.becomeOver(wasi.EADDRINUSE)
		return c
	}
	c.local.Port = free
	s.dialled[free] = true
	c.sendHandshake()
	c.flushAndSchedule(s.p.Elapsed())
	return c
}

// Receive takes a message that has come from a node; false if it is not TCP's.
func (s *Stack) Receive(from sim.NodeID, msg sim.Message) bool {
	m, ok := msg.(*packet)
	if ok {
		s.receive(from, m)
	}
	return ok
}

func (s *Stack) receive(from sim.NodeID, m *packet) {
	c := s.conns[key{from, !m.dialler, m.number}]
	family, isOpening := m.kind.opening()
	switch {
	case isOpening:
		s.maybeAnswer(from, m, family, c)
	case c != nil && (c.answer == m.answer || c.state == dialling && m.kind == answers):
		c.receive(m)
	case m.kind != resets: // one end has crashed, or has forgotten the connection, or never had it
		s.refuse(from, m)
	}
}

// maybeAnswer begins a connection for a dialler. The listener's program sees it only once the dialler has answered: a late copy of
// a packet that opened a connection long ago opens none.
func (s *Stack) maybeAnswer(from sim.NodeID, m *packet, family Family, c *Conn) {
	l := s.listeners[door{m.port, family}]
	switch {
	case c != nil: // answers are sent until they are heard
	case l == nil:
		s.refuse(from, m)
	case l.isFull(): // the dialler tries again
	default:
		s.number++
		c = s.newConn(key{from, false, m.number}, answering)
		c.answer, c.listener, c.family = s.number, l, family
		c.local.Port, c.remote = m.port, Addr{from, m.from}
		c.echo = m.sent
		c.out.handleAck(m.has, uint64(m.room))
		l.answering++
		c.sendHandshake()
		c.flushAndSchedule(s.p.Elapsed())
	}
}

func (s *Stack) refuse(from sim.NodeID, m *packet) {
	s.send(from, &packet{kind: resets, dialler: !m.dialler, port: m.port, from: m.from, number: m.number, answer: m.answer})
}

func (s *Stack) send(to sim.NodeID, m *packet) {
	if to == s.p.ID() {
		s.looped = append(s.looped, m)
	} else {
		s.p.Send(to, m)
	}
}

// Due is the time of Elapsed at which Tick has something to do; false if there is nothing. It may be past. So before a program
// waits, it asks and calls Tick: then it sends acknowledgements only for what it has not answered.
func (s *Stack) Due() (time.Duration, bool) {
	switch {
	case len(s.looped) > 0:
		return 0, true
	case len(s.alarms) > 0:
		return s.alarms[0].alarm, true
	}
	return 0, false
}

// Tick does what is due.
func (s *Stack) Tick() {
	now := s.p.Elapsed()
	for at, due := s.Due(); due && at <= now; at, due = s.Due() {
		if len(s.looped) == 0 {
			s.alarms[0].handleTimer(now)
			continue
		}
		arrived := s.looped
		s.looped = nil
		for _, m := range arrived {
			s.receive(s.p.ID(), m)
		}
	}
}

// Ports that are given out, as on Linux.
const (
	firstFree = 32768
	lastFree  = 60999
)

func (s *Stack) freePort() (uint16, bool) {
	for range lastFree - firstFree + 1 {
		if s.port++; s.port > lastFree {
			s.port = firstFree
		}
		if !s.isTaken(s.port, Four, Six, Unix) && !s.dialled[s.port] {
			return s.port, true
		}
	}
	return 0, false
}

// enterTimeWait has a connection that is over answer packets for a while: the peer may have missed the last acknowledgement.
func (s *Stack) enterTimeWait(c *Conn, now time.Duration) {
	const lingers = time.Minute
	for len(s.lingering) > 0 && s.lingering[0].forgetAt <= now {
		s.removeConn(s.lingering[0])
		s.lingering = s.lingering[1:]
	}
	s.releasePort(c)
	c.forgetAt, c.in.unread, c.out.unheard = now+lingers, bytes.Buffer{}, nil
	s.lingering = append(s.lingering, c)
}

func (s *Stack) removeConn(c *Conn) {
	if s.conns[c.key] == c { // a late copy of its first packet may have begun another one
		delete(s.conns, c.key)
	}
	s.alarms.set(c, never)
	s.releasePort(c)
}

func (s *Stack) releasePort(c *Conn) {
	if c.key.dialled && c.forgetAt == 0 {
		delete(s.dialled, c.local.Port)
	}
}
