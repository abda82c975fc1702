package tcp

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// Timing says how a stack retransmits, and when it gives up.
type Timing struct {
	InitialRTO    time.Duration // the retransmission timeout of the handshake
	MaxRTO        time.Duration // the timeout doubles up to this
	DialTimeout   time.Duration
	AnswerTimeout time.Duration // of the listener's side of the handshake
	DataTimeout   time.Duration // how long an open connection retransmits to a silent peer
	OrphanTimeout time.Duration // how long a closed one retransmits without progress
}

// Linux is the timing that results from Linux's default tcp_syn_retries, tcp_synack_retries, tcp_retries2 and tcp_orphan_retries.
var Linux = Timing{
	InitialRTO: time.Second, MaxRTO: 2 * time.Minute,
	DialTimeout: 127 * time.Second, AnswerTimeout: 63 * time.Second,
	DataTimeout: 924600 * time.Millisecond, OrphanTimeout: 102200 * time.Millisecond,
}

// minRTO is the least time that a sender waits for an acknowledgement, on top of the round trip.
const minRTO = 200 * time.Millisecond

// timers is a connection's state of retransmission, after RFC 6298, and of keep-alive.
type timers struct {
	expectsAck bool          // retryAt is for a retransmission or a window probe, rather than for keep-alive
	retryAt    time.Duration // when to retransmit or probe
	retries    int           // retransmissions and window probes without progress
	stalledAt  time.Duration // when the connection last made progress, or began to expect an acknowledgement
	heardAt    time.Duration // when the latest packet arrived

	keepAliveFrom time.Duration // when keep-alive was enabled
	probes        int           // keep-alive probes since heardAt

	rtt, rttVar time.Duration

	duplicateAcks int
	recoverTo     uint64 // during fast recovery, gaps before this position are losses
	retransmitted int
}

func (c *Conn) retransmitTimeout() time.Duration {
	timing := &c.stack.timing
	rto := timing.InitialRTO
	if c.state == open {
		rto = min(c.rtt+max(minRTO, 4*c.rttVar), timing.MaxRTO)
	}
	return min(rto<<min(c.retries, 10), timing.MaxRTO)
}

// sampleRTT caps a sample, because a longer one comes from a paused node. It would stretch later timeouts beyond the length of the
// faults, which is the grace that liveness checks allow.
func (t *timers) sampleRTT(rtt time.Duration) {
	// A handler that is paused midway reads the clock as of its resumption. If the clock then freezes, that reading lies in the future.
	if rtt < 0 {
		return
	}
	rtt = min(rtt, time.Second)
	if t.rtt == 0 {
		t.rtt, t.rttVar = rtt, rtt/2
		return
	}
	off := rtt - t.rtt
	t.rtt += off / 8
	t.rttVar += (max(off, -off) - t.rttVar) / 4
}

// armRetransmit starts the retransmission timer, unless it is running.
func (c *Conn) armRetransmit(now time.Duration) {
	if !c.expectsAck {
		c.expectsAck = true
		c.retries = 0
		c.stalledAt = now
		c.scheduleRetry(now)
	}
}

func (c *Conn) scheduleRetry(now time.Duration) {
	c.retryAt = now + c.retransmitTimeout()
	if c.options.UserTimeout > 0 && c.state != answering {
		c.retryAt = min(c.retryAt, c.stalledAt+c.options.UserTimeout)
	}
}

// armKeepAlive sets the timer of a connection that has nothing to send.
func (c *Conn) armKeepAlive() {
	c.expectsAck = false
	switch {
	case !c.options.KeepAlive:
		c.retryAt = never
		c.probes = 0
	case c.probes == 0:
		c.retryAt = max(c.heardAt, c.keepAliveFrom) + c.options.KeepIdle
	}
}

// handleAck takes what a packet says about the outgoing stream.
func (c *Conn) handleAck(m *packet, now time.Duration) {
	out := &c.out
	inFlight := out.acked < out.sent
	if m.has > out.acked {
		c.sampleRTT(now - m.echo)
	}
	c.heardAt = now
	c.probes = 0
	switch progress := out.handleAck(m.has, m.has+uint64(m.room)); {
	case progress:
		c.expectsAck = false
		c.retries = 0
		c.duplicateAcks = 0
		if out.acked < c.recoverTo {
			c.retransmit()
		}
	case inFlight && m.kind == carries && len(m.data) == 0:
		// The peer gets packets, but not the one that it needs. Three may overtake it; then it is lost.
		c.duplicateAcks++
		if c.duplicateAcks == 3 {
			c.recoverTo = out.sent
			c.retransmit()
		}
	}
}

// retransmit resends the first unacknowledged packet.
func (c *Conn) retransmit() {
	if data, last := c.out.packet(c.out.acked); len(data) > 0 || last {
		c.sendData(c.out.acked, data, last)
		c.expectsAck = false
	}
}

// handleTimer retransmits, probes or gives up if that is due. A delayed acknowledgement comes last, since any other
// packet carries it.
func (c *Conn) handleTimer(now time.Duration) {
	switch {
	case c.retryAt > now:
	case c.expectsAck && c.hasTimedOut(now):
		c.becomeFailed(linux.ETIMEDOUT)
		return
	case c.expectsAck:
		c.retry(now)
	case c.hasKeepAliveFailed(now):
		c.reset(linux.ETIMEDOUT)
		return
	default:
		c.probes++
		c.retryAt = now + c.options.KeepInterval
		c.send(probes, c.out.next, nil)
	}
	if c.ackAt <= now {
		c.send(carries, c.out.next, nil)
	}
	c.flushAndSchedule(now)
}

func (c *Conn) hasTimedOut(now time.Duration) bool {
	timing, stalled := &c.stack.timing, now-c.stalledAt
	switch {
	case c.retries == 0 && c.options.UserTimeout == 0: // the node itself was paused
		return false
	case c.state == answering:
		return stalled >= timing.AnswerTimeout
	case c.options.UserTimeout > 0 && stalled >= c.options.UserTimeout:
		return true
	case c.state == dialling:
		return stalled >= timing.DialTimeout
	case c.closed:
		return stalled >= timing.OrphanTimeout
	}
	// A peer that answers window probes is alive, however long its program takes to read.
	return c.options.UserTimeout == 0 && now-max(c.stalledAt, c.heardAt) >= timing.DataTimeout
}

func (c *Conn) hasKeepAliveFailed(now time.Duration) bool {
	if c.options.UserTimeout > 0 {
		return c.probes > 0 && now-c.heardAt >= c.options.UserTimeout
	}
	return c.probes >= c.options.KeepCount
}

// retry resends the handshake, probes a closed window, or rewinds the stream so that flushAndSchedule retransmits.
func (c *Conn) retry(now time.Duration) {
	c.retries++
	c.scheduleRetry(now)
	if c.state != open {
		c.sendHandshake()
		return
	}
	c.out.next = c.out.acked
	c.recoverTo = 0
	if data, last := c.out.packet(c.out.next); len(data) == 0 && !last {
		c.send(probes, c.out.next, nil)
	}
}
