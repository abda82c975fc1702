package tcp

import (
	"cmp"
	"io"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

// Conn is one end of a connection.
type Conn struct {
	stack    *Stack
	key      key
	answer   uint64 // the listener's number; 0 until the dialler knows it
	state    state
	options  Options
	listener *Listener
	local    inet.Binding
	remote   inet.Addr

	failure      error // why the connection was aborted; nil if it was not
	unreported   error // the form of failure that the program has yet to see
	closed       bool  // by the program
	closedSecond bool  // the peer's stream ended before this end's
	readClosed   bool
	ephemeral    bool // Dial chose the port

	in    incoming
	out   outgoing
	split splitter
	timers

	order    uint64        // breaks ties between alarms
	place    int           // in the stack's alarms, from 1; 0 if it has none
	alarm    time.Duration // when handleTimer must run
	echo     time.Duration // when the peer sent the packet that is acknowledged next
	ackAt    time.Duration // when an acknowledgement leaves even if no data does
	forgetAt time.Duration // the end of TIME-WAIT; 0 before it
}

type state uint8

const (
	dialling  state = iota // it has sent opens
	answering              // it has sent answers
	open
)

// Options are a connection's socket options. The zero value has no keep-alive and automatic buffer sizes.
type Options struct {
	KeepAlive    bool
	KeepIdle     time.Duration // the silence before the first probe
	KeepInterval time.Duration // between probes
	KeepCount    int           // unanswered probes after which the connection fails
	UserTimeout  time.Duration // if not 0, how long data may remain unsent or unacknowledged
	ResetOnClose bool          // SO_LINGER with a time of 0
	SendBuffer   int
	RecvBuffer   int
}

// Automatic buffer sizes. Linux grows them with the congestion window, which is large from the start on loopback.
const (
	defaultBuffer      = 256 << 10
	loopbackSendBuffer = 2565 << 10
)

func (s *Stack) newConn(k key, in state, o Options) *Conn {
	c := &Conn{stack: s, key: k, order: s.number, state: in, ackAt: never, alarm: never}
	c.retryAt = never
	c.applyOptions(o)
	s.conns[k] = c
	return c
}

// Failed returns a connection whose dial has failed before it sent a packet.
func (s *Stack) Failed(why error) *Conn {
	return &Conn{stack: s, failure: why, unreported: why, ackAt: never, alarm: never}
}

func (c *Conn) applyOptions(o Options) {
	c.options = o
	c.in.window = uint64(cmp.Or(o.RecvBuffer, defaultBuffer))
	c.out.capacity = cmp.Or(o.SendBuffer, defaultBuffer)
	if o.SendBuffer == 0 && c.isLoopback() {
		c.out.capacity = loopbackSendBuffer
	}
}

// SetOptions changes the connection's options.
func (c *Conn) SetOptions(o Options) {
	if o.KeepAlive && !c.options.KeepAlive {
		c.keepAliveFrom = c.stack.p.Elapsed()
	}
	c.applyOptions(o)
	if c.failure == nil {
		c.maybeUpdateWindow()
		c.flush()
	}
}

// Local returns this end's address.
func (c *Conn) Local() inet.Addr { return c.local.Addr }

// Remote returns the other end's address.
func (c *Conn) Remote() inet.Addr { return c.remote }

// Peer returns the node of the other end.
func (c *Conn) Peer() sim.NodeID { return c.key.peer }

func (c *Conn) isLoopback() bool { return c.key.peer == c.stack.p.ID() }

// IsConnecting reports whether the handshake is in progress.
func (c *Conn) IsConnecting() bool { return c.failure == nil && c.state != open }

// WasEstablished reports whether the handshake has succeeded, whatever happened later.
func (c *Conn) WasEstablished() bool { return c.state == open }

// IsFinished reports whether the connection has failed, or both streams have ended and been acknowledged.
func (c *Conn) IsFinished() bool { return c.failure != nil || c.in.ended && c.out.isAcked() }

// IsReadClosed reports whether Read would not wait for more data.
func (c *Conn) IsReadClosed() bool { return c.in.ended || c.readClosed || c.failure != nil }

// IsWriteClosed reports whether Write would fail.
func (c *Conn) IsWriteClosed() bool { return c.out.ended || c.failure != nil }

// Failure returns why the connection was aborted, such as ECONNREFUSED, ECONNRESET or ETIMEDOUT, or nil.
func (c *Conn) Failure() error { return c.failure }

// HasError reports whether TakeError would return an error.
func (c *Conn) HasError() bool { return c.unreported != nil }

// TakeError returns the connection's error once, as SO_ERROR does. Read and Write take it too.
func (c *Conn) TakeError() error {
	err := c.unreported
	c.unreported = nil
	return err
}

// Unread returns the data that Read would return, without consuming it. It is valid until the next call.
func (c *Conn) Unread() []byte { return c.in.unread.Bytes() }

// BytesReceived returns the length of the incoming stream so far.
func (c *Conn) BytesReceived() uint64 { return c.in.next }

// Unacked returns the number of bytes that were written and that the peer has not acknowledged.
func (c *Conn) Unacked() int { return len(c.out.unacked) }

// FreeSpace returns the number of bytes that the send buffer still takes.
func (c *Conn) FreeSpace() int { return c.out.freeSpace() }

// Readable reports whether Read would return anything but EAGAIN.
func (c *Conn) Readable() bool { return c.in.unread.Len() > 0 || c.IsReadClosed() }

// Writable reports whether Write would fail, or a third of the buffer is free.
func (c *Conn) Writable() bool {
	return c.IsWriteClosed() || c.state == open && c.out.hasAmpleRoom()
}

// Read consumes data that has arrived, even if the connection has failed since. Without data it returns EAGAIN, the connection's
// error once, or io.EOF.
func (c *Conn) Read(b []byte) (int, error) {
	if c.in.unread.Len() == 0 {
		return 0, c.ReadError()
	}
	n := copy(b, c.Unread())
	c.Consume(n)
	return n, nil
}

// ReadError returns the error of a read that finds no data.
func (c *Conn) ReadError() error {
	switch {
	case c.unreported != nil && !c.in.ended:
		return c.TakeError()
	case c.IsReadClosed():
		return io.EOF
	}
	return linux.EAGAIN
}

// Consume drops the first n bytes of Unread.
func (c *Conn) Consume(n int) {
	c.in.unread.Next(n)
	c.maybeUpdateWindow()
}

// Write sends as much of b as the buffer takes. It returns EAGAIN if that is nothing, the connection's error once, or EPIPE.
func (c *Conn) Write(b []byte) (int, error) {
	switch {
	case c.unreported != nil:
		return 0, c.TakeError()
	case c.IsWriteClosed():
		return 0, linux.EPIPE
	case c.state != open:
		return 0, linux.EAGAIN
	}
	if c.out.sent >= c.out.written {
		c.split.beginBurst(c.stack.middlebox.findSegmentSize(c.stack.id, c.key.peer))
	}
	done := 0
	for done < len(b) && c.failure == nil && c.out.freeSpace() > 0 { // on loopback, sending frees the buffer at once
		done += c.out.write(b[done:])
		c.flush()
	}
	if done == 0 && len(b) > 0 {
		return 0, linux.EAGAIN
	}
	return done, nil
}

// CloseRead makes Read return io.EOF instead of EAGAIN. As on Linux, the peer is not told, and data can still be read.
func (c *Conn) CloseRead() { c.readClosed = true }

// DiscardInput drops all data that has arrived or will arrive.
func (c *Conn) DiscardInput() {
	c.in.discard = true
	c.Consume(c.in.unread.Len())
}

// maybeUpdateWindow lets a peer continue that has waited for the program to read.
func (c *Conn) maybeUpdateWindow() {
	if c.failure == nil && c.state == open && !c.in.ended && c.in.windowEnd()-c.in.limit >= c.in.window/2 {
		c.ackAt = c.stack.p.Elapsed()
		c.flush()
	}
}

// CloseWrite ends the outgoing stream. The peer reads io.EOF after the data.
func (c *Conn) CloseWrite() {
	if !c.IsWriteClosed() {
		c.out.ended = true
		c.closedSecond = c.in.ended
		c.flush()
	}
}

// Close ends both directions. Written data still arrives, unless the program has left data unread or the peer sends more: as on
// Linux, that resets the connection, since the peer must learn that nobody reads it.
func (c *Conn) Close() {
	if c.closed {
		return
	}
	c.closed = true
	switch {
	case c.failure != nil:
	case c.state == dialling:
		c.becomeFailed(linux.ECONNABORTED)
	case !c.IsFinished() && (c.in.unread.Len() > 0 || c.options.ResetOnClose):
		c.finishBurst()
		c.reset(linux.ECONNABORTED)
		c.stack.deliverLoopback()
	case c.out.ended:
		c.flush()
	default:
		c.CloseWrite()
	}
}

// Info is a connection's state, for TCP_INFO.
type Info struct {
	RTT, RTTVar, RTO time.Duration
	Retries          int // since the peer last acknowledged anything
	Retransmitted    int // packets in all
	SendBuffer       int
	PeerClosed       bool // the incoming stream has ended
	ClosedSecond     bool // it did so before CloseWrite
	EndAcked         bool // the peer has acknowledged the end of the outgoing stream
	BytesAcked       uint64
}

// Info returns the connection's state.
func (c *Conn) Info() Info {
	return Info{
		RTT: c.rtt, RTTVar: c.rttVar, RTO: c.retransmitTimeout(), Retries: c.retries, Retransmitted: c.retransmitted,
		SendBuffer: c.out.capacity, PeerClosed: c.in.ended, ClosedSecond: c.closedSecond, EndAcked: c.out.isAcked(),
		BytesAcked: c.out.acked,
	}
}
