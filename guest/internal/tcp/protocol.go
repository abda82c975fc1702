package tcp

import (
	"cmp"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// receive handles a packet of this connection.
func (c *Conn) receive(m *packet) {
	now := c.stack.p.Elapsed()
	switch {
	case m.kind == resets:
		c.handleReset()
		return
	case m.kind == answers:
		if c.state == dialling {
			c.answer = m.answer
			c.becomeOpen(now - m.echo)
		}
		c.ackAt = now // the listener waits for it
	case c.state == answering:
		if c.listener.closed {
			c.reset(linux.ECONNABORTED)
			return
		}
		c.becomeOpen(now - m.echo)
		c.listener.enqueue(c)
	}
	if m.at <= c.in.told { // the packet that the next acknowledgement is for, or a later copy of it
		c.echo = max(c.echo, m.sent)
	}
	c.handleAck(m, now)
	if !c.receiveData(m, now) {
		c.reset(linux.ECONNRESET)
		return
	}
	c.flushAndSchedule(now)
}

func (c *Conn) handleReset() {
	switch {
	case c.state == dialling:
		c.becomeFailed(linux.ECONNREFUSED)
	case c.IsFinished():
		c.stack.removeConn(c)
	default:
		c.becomeFailed(linux.ECONNRESET)
	}
}

// receiveData takes a packet's data, and decides when to acknowledge it. It returns false if nobody will ever read the data.
func (c *Conn) receiveData(m *packet, now time.Duration) bool {
	// A reply soon follows most messages, and carries the acknowledgement.
	const delay = 40 * time.Millisecond
	p := piece{m.at, m.data}
	switch {
	case m.kind == probes:
		c.ackAt = now
	case len(m.data) == 0 && m.kind != ends:
	case (c.closed || c.readClosed && c.out.ended) && !c.in.ended && p.end() > c.in.next && len(m.data) > 0:
		return false
	case c.in.acceptData(p, m.kind == ends) && !c.closed && !m.urgent && c.in.next-c.in.told < c.in.window/4:
		c.ackAt = min(c.ackAt, now+delay)
	default: // the peer lacks an acknowledgement or needs one soon, or this end lacks a packet, or no reply can follow
		c.ackAt = now
	}
	return true
}

// flush is flushAndSchedule for a call of the program.
func (c *Conn) flush() {
	c.flushAndSchedule(c.stack.p.Elapsed())
	c.stack.deliverLoopback()
}

// flushAndSchedule sends what may leave, and sets the timers. Each call, packet and timer ends with it.
func (c *Conn) flushAndSchedule(now time.Duration) {
	if c.state == open {
		c.maybeSend(now)
	}
	if c.ackAt != never && c.isLoopback() {
		c.send(carries, c.out.next, nil)
	}
	switch {
	case c.state != open || c.out.isWaiting():
		c.armRetransmit(now)
	case !c.closed && !c.IsFinished():
		c.armKeepAlive()
	default: // nothing more is expected of the peer
		c.retryAt = never
		if c.closed && c.forgetAt == 0 {
			c.stack.enterTimeWait(c, now)
		}
	}
	c.stack.alarms.set(c, min(c.ackAt, c.retryAt, cmp.Or(c.split.resumeAt, never)))
}

// maybeSend sends what the peer has room for. After a timeout that is one packet until the peer acknowledges it: if the peer is
// unreachable, all others would be lost too.
func (c *Conn) maybeSend(now time.Duration) {
	if c.split.resumeAt <= now {
		c.split.resumeAt = 0
	}
	out := &c.out
	for c.split.resumeAt == 0 && (c.retries == 0 || out.next == out.acked) {
		data, last := out.packet(out.next)
		if len(data) == 0 && !last {
			return
		}
		part := c.split.cut(data, now)
		out.next = c.sendData(out.next, part, last && len(part) == len(data))
		out.sent = max(out.sent, out.next)
	}
}

// finishBurst sends the data that would have left already if it had not been split.
func (c *Conn) finishBurst() {
	if c.split.resumeAt != 0 {
		c.split = splitter{}
		c.maybeSend(c.stack.p.Elapsed())
	}
}

// sendData returns the position after the data.
func (c *Conn) sendData(at uint64, data []byte, last bool) uint64 {
	if at < c.out.sent {
		c.retransmitted++
	}
	if last {
		c.send(ends, at, data)
		return at + uint64(len(data)) + 1
	}
	c.send(carries, at, data)
	return at + uint64(len(data))
}

// sendHandshake sends this end's first packet.
func (c *Conn) sendHandshake() {
	if c.state == dialling {
		c.send(opens, 0, nil)
	} else {
		c.send(answers, 0, nil)
	}
}

// send transmits one packet with the current acknowledgement and window, and so cancels a delayed acknowledgement.
func (c *Conn) send(kind kind, at uint64, data []byte) {
	m := packet{kind: kind, dialler: c.key.dialled, number: c.key.number, answer: c.answer, at: at, data: data}
	if m.dialler {
		m.port = c.remote.Port
		m.from = c.local.Port
	} else {
		m.port = c.local.Port
		m.from = c.remote.Port
	}
	if kind == opens {
		m.route = &route{c.local.IP, c.remote.IP}
	}
	if end := at + uint64(len(data)); len(data) > 0 {
		m.urgent = end == c.out.limit || end == c.out.written && !c.out.hasAmpleRoom()
	}
	m.has, m.room = c.in.buildAck()
	m.sent = c.stack.p.Elapsed()
	m.echo = c.echo
	c.ackAt = never
	c.stack.send(c.key.peer, m)
}

func (c *Conn) becomeOpen(rtt time.Duration) {
	if c.listener != nil {
		c.listener.answering--
	}
	c.state = open
	c.sampleRTT(rtt)
	c.expectsAck = false
	c.retries = 0
}

// reset aborts the connection, and tells the peer.
func (c *Conn) reset(why error) {
	if c.failure == nil {
		c.send(resets, 0, nil)
		c.becomeFailed(why)
	}
}

func (c *Conn) becomeFailed(why error) {
	if c.state == answering {
		c.listener.answering--
	}
	c.failure = why
	c.unreported = why
	if why == linux.ECONNRESET && c.in.ended && !c.out.ended { // Linux's answer in CLOSE-WAIT
		c.unreported = linux.EPIPE
	}
	c.out.unacked = nil
	c.in.early = nil
	c.stack.removeConn(c)
}
