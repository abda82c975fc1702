package tcp

import "time"

const (
	firstWait = 200 * time.Millisecond // for an acknowledgement, on top of what the way takes
	lastWait  = 5 * time.Second        // it doubles up to this
	idle      = 15 * time.Second       // after which a connection is probed, as Go has it
	giveUp    = time.Minute            // without any answer
)

// patience is how long a connection waits for its peer, after RFC 6298.
type patience struct {
	asks  bool          // an answer is expected
	askAt time.Duration // when to ask again
	since time.Duration // when it was asked, or when the peer was heard last
	tries int           // how often it was asked again without news

	usual     time.Duration // how long answers take
	deviation time.Duration // and how far from that they mostly are

	repeated int    // acknowledgements that said nothing new
	mended   uint64 // up to here, what is missing was lost
}

// retransmitTimeout is how long to wait for an answer.
func (p *patience) retransmitTimeout() time.Duration {
	return min((p.usual+max(firstWait, 4*p.deviation))<<min(p.tries, 8), lastWait)
}

func (p *patience) sampleRTT(took time.Duration) {
	if p.usual == 0 {
		p.usual, p.deviation = took, took/2
		return
	}
	off := took - p.usual
	p.usual += off / 8
	p.deviation += (max(off, -off) - p.deviation) / 4
}

// armRetransmit has the connection wait for an answer, if it does not yet.
func (p *patience) armRetransmit(now time.Duration) {
	if !p.asks {
		p.asks, p.tries, p.since = true, 0, now
		p.askAt = now + p.retransmitTimeout()
	}
}

// armKeepalive has it wait for nothing but a sign of life.
func (p *patience) armKeepalive() {
	p.asks = false
	if p.tries == 0 {
		p.askAt = p.since + idle
	}
}

// handleAck takes what a packet says of the other direction.
func (c *Conn) handleAck(m *packet, now time.Duration) {
	out := &c.out
	missing := out.acked < out.sent
	if m.has > out.acked {
		c.sampleRTT(now - m.echo)
	}
	news := out.handleAck(m.has, m.has+uint64(m.room))
	if news || !c.asks {
		c.asks, c.tries = false, 0
	}
	if news || !c.closed { // a program that has gone does not wait for a peer that takes nothing
		c.since = now
	}
	switch {
	case news:
		c.repeated = 0
		if out.acked < c.mended {
			c.retransmit()
		}
	case missing && m.kind == carries && len(m.data) == 0:
		// The peer gets packets, but not the one that it needs. Three may be overtaken; then it is lost.
		if c.repeated++; c.repeated == 3 {
			c.mended = out.sent
			c.retransmit()
		}
	}
}

// retransmit sends again what the peer needs first.
func (c *Conn) retransmit() {
	if data, last := c.out.packet(c.out.acked); len(data) > 0 || last {
		c.sendData(c.out.acked, data, last)
		c.asks = false
	}
}

// askAgain sends again what was not answered, or asks whether the peer is there; false if it has not answered for too long.
func (c *Conn) askAgain(now time.Duration) bool {
	if now-c.since >= giveUp {
		return false
	}
	c.tries++
	c.askAt = now + idle
	if c.asks {
		c.askAt = now + c.retransmitTimeout()
	}
	if c.state != open {
		c.sendHandshake()
		return true
	}
	c.out.next, c.mended = c.out.acked, 0
	if data, last := c.out.packet(c.out.next); len(data) == 0 && !last {
		c.send(probes, c.out.next, nil)
	}
	return true // settle sends the rest
}
