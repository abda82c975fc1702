package service

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
	"github.com/seedbed-sim/seedbed/internal/contract/simtls"
	"github.com/seedbed-sim/seedbed/sim"
)

// Server accepts TCP connections at a port, for one incarnation of a node. No call blocks. The node creates it in Start, and offers it
// every message and timer. A node can have one.
type Server struct {
	env      sim.Env
	stack    *tcp.Stack
	listener *tcp.Listener
	accept   func(c *Conn) (readable func())
	conns    []*Conn
	armed    bool
	armedFor time.Duration
}

var (
	tcpTimer = sim.Timer{Name: "tcp"}
	// A service retransmits sooner than Linux, so that its own backoff does not add to the time that programs need to recover.
	serverTiming = tcp.Timing{
		InitialRTO: 200 * time.Millisecond, MaxRTO: 5 * time.Second,
		DialTimeout: time.Minute, AnswerTimeout: time.Minute, DataTimeout: 15 * time.Minute, OrphanTimeout: time.Minute,
	}
)

// Listen starts a server. accept is called for each connection, and returns the function to call whenever more input has arrived, and
// once when the input has ended.
func Listen(env sim.Env, port uint16, accept func(c *Conn) (readable func())) *Server {
	const backlog = 128
	s := &Server{env: env, stack: tcp.New(&sim.Proc{Env: env}, serverTiming), accept: accept}
	local := &inet.Binding{Addr: inet.Addr{IP: inet.Any6, Port: port}}
	_ = s.stack.Bind(local) // every port of a new stack is free
	s.listener, _ = s.stack.Listen(local, backlog, tcp.Options{})
	return s
}

// Receive handles a message, and reports whether it was a TCP packet.
func (s *Server) Receive(from sim.NodeID, msg sim.Message) bool {
	if !s.stack.Receive(from, msg) {
		return false
	}
	for inner := s.listener.Accept(); inner != nil; inner = s.listener.Accept() {
		c := &Conn{server: s, inner: inner}
		s.conns = append(s.conns, c)
		c.readable = s.accept(c)
	}
	s.pollConns()
	return true
}

// Timeout handles a timer, and reports whether it was the server's.
func (s *Server) Timeout(t sim.Timer) bool {
	if t != tcpTimer {
		return false
	}
	s.armed = false
	s.stack.Tick()
	s.pollConns()
	return true
}

func (s *Server) pollConns() {
	for _, c := range s.conns {
		c.flushOutput()
		c.readInput()
	}
	s.conns = slices.DeleteFunc(s.conns, func(c *Conn) bool { return c.released })
	s.stack.Tick() // acknowledges the input that no response has
	s.armTimer()
}

// armTimer leaves an earlier deadline in place: most deadlines are cancelled by an acknowledgement, and would be set in vain.
func (s *Server) armTimer() {
	if due, waits := s.stack.Due(); waits && (!s.armed || due < s.armedFor) {
		s.armed, s.armedFor = true, due
		s.env.SetTimer(tcpTimer, due-s.env.Elapsed())
	}
}

// Conn is an accepted connection, with unbounded buffers in both directions. Its methods may be called in any handler of the node.
type Conn struct {
	server        *Server
	inner         *tcp.Conn
	readable      func()
	input, output []byte
	ended         bool // no more input will arrive
	closed        bool // by the service
	released      bool // inner is closed

	tls       *simtls.Server // if set, input is plaintext and output is ciphertext
	tlsFailed func(reason string)
}

// Peer returns the client's node.
func (c *Conn) Peer() sim.NodeID { return c.inner.Peer() }

// Input returns the bytes that have arrived and are not consumed. They are never overwritten, so the caller may keep them.
func (c *Conn) Input() []byte { return slices.Clip(c.input) }

// Consume drops the first n bytes of Input.
func (c *Conn) Consume(n int) { c.input = c.input[n:] }

// Ended reports whether no more input will arrive, because either side has closed the connection or it has failed.
func (c *Conn) Ended() bool { return c.ended }

// Send queues a copy of b. It does nothing on a connection that is closed or has failed.
func (c *Conn) Send(b []byte) {
	if !c.closed {
		c.appendOutput(b)
		c.flushOutput()
		c.server.armTimer()
	}
}

// Close closes the connection once the queued output is sent.
func (c *Conn) Close() {
	c.closed, c.ended, c.input = true, true, nil
	c.closeTLS()
	c.flushOutput()
	c.server.armTimer()
}

// Reset aborts the connection: queued output is discarded, and the client gets ECONNRESET.
func (c *Conn) Reset() {
	if !c.released {
		c.output = nil
		c.tls = nil // no close_notify
		c.inner.SetOptions(tcp.Options{ResetOnClose: true})
		c.Close()
	}
}

func (c *Conn) flushOutput() {
	if c.inner.IsWriteClosed() {
		c.output = nil
	}
	if len(c.output) > 0 {
		n, _ := c.inner.Write(c.output) // the rest waits for room
		c.output = c.output[n:]
	}
	if c.closed && !c.released && len(c.output) == 0 {
		c.released = true
		c.inner.Close()
	}
}

func (c *Conn) readInput() {
	if c.ended || !c.inner.Readable() {
		return
	}
	if arrived := c.inner.Unread(); len(arrived) > 0 {
		c.appendInput(arrived)
		c.inner.Consume(len(arrived))
	}
	c.ended = c.ended || c.inner.IsReadClosed()
	c.readable()
}
