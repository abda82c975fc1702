package tcp

import (
	"bufio"
	"os"
	"time"

	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// Client is the TCP of a node that is written in Go as a function, see [sim.Spawn]. Its calls wait, in virtual time. While a node
// has a client, it waits by the client's methods rather than those of its Proc: these would keep packets from the client.
type Client struct {
	p     *sim.Proc
	stack *Stack
	mail  []sim.Mail       // what has come and is not TCP's
	kept  map[Addr]*Stream // to HTTP servers that take another request

	responses bufio.Reader // reused, since its buffer is far larger than most responses
}

// NewClient returns the client of a node that has just started.
func NewClient(p *sim.Proc) *Client {
	return &Client{p: p, stack: New(p), kept: map[Addr]*Stream{}}
}

// Stream is a connection whose calls wait.
type Stream struct {
	client   *Client
	conn     *Conn
	deadline time.Duration
}

// Dial connects to a node's port. If that takes longer than timeout, which may be [sim.Forever], the error is
// os.ErrDeadlineExceeded, as it is wherever a call waits too long.
func (c *Client) Dial(to sim.NodeID, port uint16, timeout time.Duration) (*Stream, error) {
	conn := c.stack.Dial(to, port)
	err := c.await(c.deadlineAfter(timeout), func() bool { return conn.Connected() != wasi.EINPROGRESS })
	if err == nil {
		err = conn.Connected()
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return &Stream{client: c, conn: conn, deadline: never}, nil
}

// Listen takes connections at a port, or at a free one if port is 0: for servers that serve one connection after the other.
func (c *Client) Listen(port uint16) (*Listener, error) { return c.stack.Listen(port) }

// Accept waits for a connection.
func (c *Client) Accept(l *Listener, timeout time.Duration) (*Stream, error) {
	if err := c.await(c.deadlineAfter(timeout), func() bool { return l.Pending() > 0 }); err != nil {
		return nil, err
	}
	return &Stream{client: c, conn: l.Accept(), deadline: never}, nil
}

// SetTimeout has all calls of the stream end before this time has passed from now on; [sim.Forever] lets them wait.
func (s *Stream) SetTimeout(d time.Duration) { s.deadline = s.client.deadlineAfter(d) }

// Read is part of io.Reader.
func (s *Stream) Read(b []byte) (int, error) {
	if err := s.client.await(s.deadline, s.conn.Readable); err != nil {
		return 0, err
	}
	return s.conn.Read(b)
}

// Write is part of io.Writer. It returns once the connection has taken everything, which the peer may not have yet.
func (s *Stream) Write(b []byte) (int, error) {
	for done := 0; ; {
		if err := s.client.await(s.deadline, s.conn.Writable); err != nil {
			return done, err
		}
		n, err := s.conn.Write(b[done:])
		if done += n; err != nil || done == len(b) {
			return done, err
		}
	}
}

// CloseWrite tells the peer that nothing more comes. Reading goes on.
func (s *Stream) CloseWrite() { s.conn.CloseWrite() }

// Close is part of io.Closer. It does not wait.
func (s *Stream) Close() error {
	s.conn.Close()
	return nil
}

// Sleep lets time pass.
func (c *Client) Sleep(d time.Duration) {
	_ = c.await(c.deadlineAfter(d), func() bool { return false })
}

// Recv returns the next message that is no packet of TCP, such as a timer of the node; false if none came before the timeout.
func (c *Client) Recv(timeout time.Duration) (sim.Mail, bool) {
	if c.await(c.deadlineAfter(timeout), func() bool { return len(c.mail) > 0 }) != nil {
		return sim.Mail{}, false
	}
	m := c.mail[0]
	c.mail = c.mail[1:]
	return m, true
}

// deadlineAfter returns the time of Elapsed at which a timeout ends that begins now.
func (c *Client) deadlineAfter(timeout time.Duration) time.Duration {
	if timeout == sim.Forever {
		return never
	}
	return c.p.Elapsed() + timeout
}

// await waits until done, at most until a deadline. What has arrived by then counts.
func (c *Client) await(deadline time.Duration, done func() bool) error {
	for !done() {
		now := c.p.Elapsed()
		if at, due := c.stack.Due(); due && at <= now {
			c.stack.Tick()
		} else if !c.receive(deadline) && deadline <= now {
			return os.ErrDeadlineExceeded
		}
	}
	return nil
}

// receive waits for one message, until a deadline or until something is due; false if none came.
func (c *Client) receive(deadline time.Duration) bool {
	if at, due := c.stack.Due(); due {
		deadline = min(deadline, at)
	}
	timeout := sim.Forever
	if deadline != never {
		timeout = max(deadline-c.p.Elapsed(), 0)
	}
	m, came := c.p.Recv(timeout)
	if came && !c.stack.Receive(m.From, m.Msg) {
		c.mail = append(c.mail, m)
	}
	return came
}
