package tcp

import (
	"io"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// Conn is one end of a connection, for a program. None of its methods waits.
type Conn struct {
	stack    *Stack
	key      key
	answer   uint64 // the listener's number; 0 until the dialler knows it
	state    state
	failure  error // why it is over; nil if it is not
	closed   bool  // by the program
	family   Family
	listener *Listener
	local    Addr
	remote   Addr

	in  incoming
	out outgoing
	patience

	order    uint64        // of connections that are woken at the same time
	place    int           // in the stack's alarms, from 1; 0 if it has none
	alarm    time.Duration // when it must be woken
	echo     time.Duration // when the peer sent what is acknowledged next
	ackAt    time.Duration // when an acknowledgement leaves even if no data does
	forgetAt time.Duration // if it lingers
}

type state uint8

const (
	dialling  state = iota // it has sent opens
	answering              // it has sent answers
	open
)

// Addr is where one end of a connection is.
type Addr struct {
	Node sim.NodeID
	Port uint16
}

func (a Addr) String() string { return a.Node.String() + ":" + strconv.Itoa(int(a.Port)) }

func (s *Stack) newConn(k key, in state) *Conn {
	c := &Conn{stack: s, key: k, order: s.number, state: in, local: Addr{Node: s.p.ID()}, ackAt: never, alarm: never}
	c.patience.askAt = never
	s.conns[k] = c
	return c
}

// Local is where this end is.
func (c *Conn) Local() Addr { return c.local }

// Remote is where the other end is.
func (c *Conn) Remote() Addr { return c.remote }

// Family is the kind of address by which the connection was made.
func (c *Conn) Family() Family { return c.family }

// Connected is nil if the connection was made and has not failed, EINPROGRESS while it is being made, and otherwise why it failed:
// ECONNREFUSED if nobody listens there, ECONNRESET, or ETIMEDOUT.
func (c *Conn) Connected() error {
	if c.failure == nil && c.state != open {
		return wasi.EINPROGRESS
	}
	return c.failure
}

// Readable reports whether Read would return anything but EAGAIN.
func (c *Conn) Readable() bool {
	return c.in.unread.Len() > 0 || c.in.over || c.in.deaf || c.failure != nil
}

// Writable reports whether Write would return anything but EAGAIN.
func (c *Conn) Writable() bool {
	return c.failure != nil || c.out.ended || c.state == open && c.out.freeSpace() > 0
}

// Read takes what has arrived: EAGAIN if that is nothing, io.EOF at the end of the stream. What arrived before a connection
// failed can still be read.
func (c *Conn) Read(b []byte) (int, error) {
	switch {
	case len(b) == 0:
		return 0, nil
	case c.in.unread.Len() > 0:
		n, _ := c.in.unread.Read(b)
		c.maybeTellRoom()
		return n, nil
	case c.in.over || c.in.deaf:
		return 0, io.EOF
	case c.failure != nil:
		return 0, c.failure
	}
	return 0, wasi.EAGAIN
}

// Write sends as much of b as there is room for: EAGAIN if there is none, EPIPE after CloseWrite.
func (c *Conn) Write(b []byte) (int, error) {
	switch {
	case c.failure != nil:
		return 0, c.failure
	case c.out.ended:
		return 0, wasi.EPIPE
	case !c.Writable():
		return 0, wasi.EAGAIN
	}
	n := c.out.write(b)
	c.flushAndSchedule(c.stack.p.Elapsed())
	return n, nil
}

// CloseRead ends reading: what has arrived and what will arrive is thrown away.
func (c *Conn) CloseRead() {
	c.in.deaf = true
	c.in.unread.Reset()
	c.maybeTellRoom()
}

// maybeTellRoom lets a peer go on that has waited for the program to read.
func (c *Conn) maybeTellRoom() {
	if c.failure == nil && c.in.windowEnd()-c.in.limit >= window/2 {
		c.ackAt = c.stack.p.Elapsed()
		c.setAlarm()
	}
}

// CloseWrite ends writing. The peer reads io.EOF behind what was written.
func (c *Conn) CloseWrite() {
	if c.failure == nil && !c.out.ended {
		c.out.ended = true
		c.flushAndSchedule(c.stack.p.Elapsed())
	}
}

// Close ends both directions. What was written still arrives, unless the program has left something unread, or the peer goes on to
// write: as on Linux, this resets the connection, since the peer must learn that nobody reads it.
func (c *Conn) Close() {
	if c.closed {
		return
	}
	c.closed = true
	switch {
	case c.failure != nil:
	case c.state == dialling:
		c.becomeOver(wasi.ECONNABORTED)
	case c.in.unread.Len() > 0:
		c.reset()
	case c.out.ended:
		c.flushAndSchedule(c.stack.p.Elapsed())
	default:
		c.CloseWrite()
	}
}

// receive takes a packet of this connection.
func (c *Conn) receive(m *packet) {
	now := c.stack.p.Elapsed()
	switch {
	case m.kind == resets:
		c.becomeOver(c.whyReset())
		return
	case m.kind == answers:
		if c.state == dialling {
			c.answer = m.answer
			c.becomeOpen(now - m.echo)
		}
		c.ackAt = now // the listener waits for it
	case c.state == answering:
		if c.listener.IsClosed() {
			c.reset()
			return
		}
		c.becomeOpen(now - m.echo)
		c.listener.pending = append(c.listener.pending, c)
	}
	if m.at <= c.in.told { // the packet that an acknowledgement now is for, or a later copy of it
		c.echo = max(c.echo, m.sent)
	}
	c.handleAck(m, now)
	if !c.receiveData(m, now) {
		c.reset()
		return
	}
	c.flushAndSchedule(now)
}

func (c *Conn) whyReset() error {
	if c.state == dialling {
		return wasi.ECONNREFUSED
	}
	return wasi.ECONNRESET
}

// receiveData takes a packet's data, and decides when it is acknowledged; false if the program has closed the connection, and nobody will
// ever read them.
func (c *Conn) receiveData(m *packet, now time.Duration) bool {
	// An answer soon follows most messages, and takes the acknowledgement along.
	const delay = 40 * time.Millisecond
	p := piece{m.at, m.data}
	switch {
	case m.kind == probes:
		c.ackAt = now
	case len(m.data) == 0 && m.kind != ends:
	case c.closed && !c.in.over && p.end() > c.in.next && len(m.data) > 0:
		return false
	case c.in.acceptData(p, m.kind == ends) && !c.closed && c.in.next-c.in.told < window/4:
		c.ackAt = min(c.ackAt, now+delay)
	default: // the peer misses an acknowledgement, or this end a packet; or no answer can follow
		c.ackAt = now
	}
	return true
}

// flushAndSchedule sends what may leave, and finds out what is to be done later. Each call and each packet ends with it.
func (c *Conn) flushAndSchedule(now time.Duration) {
	if c.state == open {
		c.maybeSend()
	}
	switch {
	case c.state != open || c.out.isWaiting():
		c.armRetransmit(now)
	case !c.closed && !(c.out.isHeard() && c.in.over):
		c.armKeepalive()
	default: // nothing more is wanted of the peer
		c.askAt = never
		if c.closed && c.forgetAt == 0 {
			c.stack.enterTimeWait(c, now)
		}
	}
	c.setAlarm()
}

// maybeSend sends what the peer has room for. After a loss that is one packet until there is news of the peer: if it cannot be
// reached, all others would be lost, too.
func (c *Conn) maybeSend() {
	out := &c.out
	for c.tries == 0 || out.next == out.acked {
		data, last := out.packet(out.next)
		if len(data) == 0 && !last {
			return
		}
		out.next = c.sendData(out.next, data, last)
		out.sent = max(out.sent, out.next)
	}
}

// sendData returns the position behind what it sends.
func (c *Conn) sendData(at uint64, data []byte, last bool) uint64 {
	if last {
		c.send(ends, at, data)
		return at + uint64(len(data)) + 1
	}
	c.send(carries, at, data)
	return at + uint64(len(data))
}

// sendHandshake sends the first packet of an end.
func (c *Conn) sendHandshake() {
	if c.state == dialling {
		c.send(c.family.greeting(), 0, nil)
	} else {
		c.send(answers, 0, nil)
	}
}

func (c *Conn) send(kind kind, at uint64, data []byte) {
	m := &packet{kind: kind, dialler: c.key.dialled, number: c.key.number, answer: c.answer, at: at, data: data}
	if m.dialler {
		m.port, m.from = c.remote.Port, c.local.Port
	} else {
		m.port, m.from = c.local.Port, c.remote.Port
	}
	m.has, m.room = c.in.buildAck()
	m.sent, m.echo = c.stack.p.Elapsed(), c.echo
	c.ackAt = never
	c.stack.send(c.remote.Node, m)
}

// handleTimer does what is due.
func (c *Conn) handleTimer(now time.Duration) {
	if c.askAt <= now && !c.askAgain(now) {
		c.becomeOver(wasi.ETIMEDOUT)
		return
	}
	if c.ackAt <= now {
		c.send(carries, c.out.next, nil)
	}
	c.flushAndSchedule(now)
}

func (c *Conn) becomeOpen(took time.Duration) {
	if c.listener != nil {
		c.listener.answering--
	}
	c.state = open
	c.sampleRTT(took)
	c.asks, c.tries = false, 0
}

// reset tells the peer that the connection is over.
func (c *Conn) reset() {
	if c.failure == nil {
		c.send(resets, 0, nil)
		c.becomeOver(wasi.ECONNABORTED)
	}
}

func (c *Conn) becomeOver(why error) {
	if c.state == answering {
		c.listener.answering--
	}
	c.failure = why
	c.out.unheard, c.in.early = nil, nil
	c.stack.removeConn(c)
}
