// Package tcp implements TCP for a simulated machine: streams over packets that are lost, duplicated, delayed and reordered.
//
// It is TCP as programs see it on Linux, not as it looks on a wire. It has no congestion control, since simulated links never
// drop a packet for being full, and no Nagle's algorithm.
//
// No call blocks. The owner of a [Stack] hands it the packets that arrive, and calls [Stack.Tick] when [Stack.Due] says. Packets
// from a node to itself never reach the simulator: they are delivered before the call that caused them returns.
package tcp

import (
	"bytes"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

const never = time.Duration(1<<63 - 1)

// Stack is the TCP of one incarnation of a node.
type Stack struct {
	// LoopbackOnly, unless nil, is told of each dial from another node that is refused at a port with a listener on a loopback address.
	LoopbackOnly func(port uint16)

	p         *sim.Proc
	id        sim.NodeID
	middlebox *Middlebox
	addresses *inet.Addresses
	timing    Timing
	conns     map[key]*Conn
	listeners map[uint16][]*Listener
	ports     *inet.Ports
	// number is that of the latest connection. It starts at random, so no two incarnations use the same number.
	number   uint64
	alarms   alarms
	looped   []packet // from this node to itself
	looping  bool     // looped is being delivered
	timeWait []*Conn  // in the order in which they expire
}

// key identifies a connection. A packet from a node to itself may belong to either end, so the key says which.
type key struct {
	peer    sim.NodeID
	dialled bool   // this end has dialled
	number  uint64 // the dialler's
}

// New returns the TCP of a node that has just started.
func New(p *sim.Proc, timing Timing) *Stack {
	s := &Stack{p: p, timing: timing, conns: map[key]*Conn{}, listeners: map[uint16][]*Listener{}, number: p.Rand().Uint64()}
	s.id = p.ID()
	s.addresses = sim.SharedOf[inet.Addresses](p)
	s.middlebox = sim.SharedOf[Middlebox](p)
	s.middlebox.attach(s)
	s.ports = inet.NewPorts(func() uint64 { return s.number })
	return s
}

// Bind claims a local address for a later Listen or Dial. It fails with EADDRINUSE.
func (s *Stack) Bind(b *inet.Binding) error {
	s.expireTimeWait(s.p.Elapsed())
	return s.ports.Bind(b)
}

// Unbind releases an address that no listener or connection has taken over.
func (s *Stack) Unbind(b *inet.Binding) { s.ports.Release(b) }

// Dial starts to connect from a local address to an address of a node. The connection has a claim of its own to the local
// address, with an ephemeral port if that is 0. Dial fails with EADDRNOTAVAIL if there is no free port, or if another connection
// has both addresses.
func (s *Stack) Dial(from inet.Binding, node sim.NodeID, to inet.Addr, o Options) (*Conn, error) {
	if from.Port != 0 && s.hasConn(from.Addr, to) {
		return nil, linux.EADDRNOTAVAIL
	}
	s.number++
	c := s.newConn(key{node, true, s.number}, dialling, o)
	c.local = inheritBinding(&from, from.IP)
	c.remote = to
	c.ephemeral = from.Port == 0
	if !c.ephemeral {
		s.ports.Share(&c.local)
	} else if s.ports.Bind(&c.local) != nil {
		s.removeConn(c)
		return nil, linux.EADDRNOTAVAIL
	}
	c.sendHandshake()
	c.flush()
	return c, nil
}

func inheritBinding(b *inet.Binding, ip inet.IP) inet.Binding {
	return inet.Binding{Addr: inet.Addr{IP: ip, Port: b.Port}, ReuseAddr: b.ReuseAddr, ReusePort: b.ReusePort}
}

func (s *Stack) hasConn(local, remote inet.Addr) bool {
	//seedbed:ok map-order the answer is the same in any order
	for _, c := range s.conns {
		if c.local.Addr == local && c.remote == remote && c.forgetAt == 0 {
			return true
		}
	}
	return false
}

// Receive handles a message from a node, and reports whether it was a TCP packet.
func (s *Stack) Receive(from sim.NodeID, msg sim.Message) bool {
	switch m := msg.(type) {
	case *packet:
		if s.middlebox.forwards(from, s.id, m) {
			s.receive(from, m)
		}
	case *forgedReset:
		if c := s.conns[m.flow.keyAt(s.id)]; c != nil {
			c.handleReset()
		}
	default:
		return false
	}
	return true
}

func (s *Stack) receive(from sim.NodeID, m *packet) {
	c := s.conns[key{from, !m.dialler, m.number}]
	switch {
	case m.kind == opens:
		if c == nil { // otherwise its answer is retransmitted anyway
			s.maybeAnswer(from, m)
		}
	case c != nil && (c.answer == m.answer || c.state == dialling && m.kind == answers):
		c.receive(m)
	case m.kind != resets: // one end has crashed, or has forgotten the connection, or never had it
		s.refuse(from, m)
	}
}

// maybeAnswer starts a connection for a dialler. The listener's program sees it only once the dialler has acknowledged the
// answer, so a late copy of an old packet opens nothing.
func (s *Stack) maybeAnswer(from sim.NodeID, m *packet) {
	remote := inet.Addr{IP: m.route.from, Port: m.from}
	l := s.findListener(inet.Addr{IP: m.route.to, Port: m.port}, remote)
	switch {
	case s.addresses.IsAbandoned(m.route.to):
	case l == nil:
		onLoopback := func(l *Listener) bool { return l.local.IP.IsLoopback() }
		if s.LoopbackOnly != nil && from != s.p.ID() && slices.ContainsFunc(s.listeners[m.port], onLoopback) {
			s.LoopbackOnly(m.port)
		}
		s.refuse(from, m)
	case l.isFull(): // the dialler retries
	default:
		s.number++
		c := s.newConn(key{from, false, m.number}, answering, l.Options)
		c.answer = s.number
		c.listener = l
		c.local = inheritBinding(l.local, m.route.to)
		c.remote = remote
		s.ports.Share(&c.local)
		c.echo = m.sent
		c.out.handleAck(m.has, uint64(m.room))
		l.answering++
		c.sendHandshake()
		c.flushAndSchedule(s.p.Elapsed())
	}
}

func (s *Stack) refuse(from sim.NodeID, m *packet) {
	s.send(from, packet{kind: resets, dialler: !m.dialler, port: m.port, from: m.from, number: m.number, answer: m.answer})
}

func (s *Stack) send(to sim.NodeID, m packet) {
	if to == s.p.ID() {
		s.looped = append(s.looped, m)
		return
	}
	sent := m // only this copy escapes to the heap
	s.p.Send(to, &sent)
}

// deliverLoopback delivers the node's packets to itself, and those that they cause. Each exported method that may send ends with it.
func (s *Stack) deliverLoopback() {
	if s.looping || len(s.looped) == 0 {
		return
	}
	s.looping = true
	for i := 0; i < len(s.looped); i++ {
		m := s.looped[i]
		s.receive(s.p.ID(), &m)
	}
	clear(s.looped)
	s.looped = s.looped[:0]
	s.looping = false
}

// Due returns the time of Elapsed, possibly past, at which Tick has work to do, or false if there is none. An owner that calls Tick
// only before it waits sends acknowledgements only for data that it has not answered.
func (s *Stack) Due() (time.Duration, bool) {
	if len(s.alarms) == 0 {
		return 0, false
	}
	return s.alarms[0].alarm, true
}

// Tick runs the timers that are due.
func (s *Stack) Tick() {
	for now := s.p.Elapsed(); len(s.alarms) > 0 && s.alarms[0].alarm <= now; s.deliverLoopback() {
		s.alarms[0].handleTimer(now)
	}
}

// enterTimeWait keeps a closed connection for a while: the peer may have missed the last acknowledgement.
func (s *Stack) enterTimeWait(c *Conn, now time.Duration) {
	const timeWait = time.Minute
	s.expireTimeWait(now)
	// Linux shares an ephemeral port among connections to different peers, and so does not run out as soon as this table would.
	if c.ephemeral || c.closedSecond {
		s.ports.Release(&c.local)
	}
	c.forgetAt = now + timeWait
	c.in.unread = bytes.Buffer{}
	c.out.unacked = nil
	s.timeWait = append(s.timeWait, c)
}

func (s *Stack) expireTimeWait(now time.Duration) {
	for len(s.timeWait) > 0 && s.timeWait[0].forgetAt <= now {
		s.removeConn(s.timeWait[0])
		s.timeWait[0] = nil
		s.timeWait = s.timeWait[1:]
	}
}

func (s *Stack) removeConn(c *Conn) {
	if s.conns[c.key] == c { // a late copy of its first packet may have started another one
		delete(s.conns, c.key)
	}
	s.alarms.set(c, never)
	s.ports.Release(&c.local)
}
