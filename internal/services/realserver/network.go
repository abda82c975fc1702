package realserver

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/sim"
)

// Proxy is a node that accepts and dials connections, and runs callbacks. Its methods and those of its connections never block, and
// may be called only in its own handlers: see Supervisor.RunOn.
//
// All connections have keep-alive probes, so the proxy notices a crashed peer, and a server does not keep that peer's locks for ever.
type Proxy struct {
	Env     sim.Env      // nil until the node starts
	Servers []sim.NodeID // of its service; the run sets them before the node starts

	boot      func()
	stack     *tcp.Stack
	listeners []listener
	conns     []*Conn
	callbacks map[uint64]func() // by the key of their timer
	lastKey   uint64
	armed     bool
	armedFor  time.Duration
	buffer    [16 << 10]byte
}

type listener struct {
	*tcp.Listener
	accept func(c *Conn)
}

var tcpTimer = sim.Timer{Name: "tcp"}

// NewProxy returns a node that calls boot when it starts.
func NewProxy(boot func()) *Proxy { return &Proxy{boot: boot, callbacks: map[uint64]func(){}} }

// Start implements sim.Node.
func (p *Proxy) Start(env sim.Env) {
	p.Env = env
	p.stack = tcp.New(&sim.Proc{Env: env})
	env.Emit(Proxying{p.Servers})
	p.boot()
}

// Proxying is the fact by which the views of a trace tell a service's own traffic and files from the application's.
type Proxying struct{ Servers []sim.NodeID }

// ProxyEvent returns the form that a trace stores.
func (p Proxying) ProxyEvent() event.Proxy { return event.Proxy{Servers: p.Servers} }

// Receive implements sim.Node.
func (p *Proxy) Receive(_ sim.Env, from sim.NodeID, msg sim.Message) {
	if !p.stack.Receive(from, msg) {
		return
	}
	for _, l := range p.listeners {
		for inner := l.Accept(); inner != nil; inner = l.Accept() {
			l.accept(p.addConn(inner))
		}
	}
	p.pollConns()
}

// Timeout implements sim.Node.
func (p *Proxy) Timeout(_ sim.Env, t sim.Timer) {
	if t == tcpTimer {
		p.armed = false
		p.stack.Tick()
	} else if f := p.callbacks[t.Key]; f != nil {
		delete(p.callbacks, t.Key)
		f()
	}
	p.pollConns()
}

// Inspect implements sim.Inspector. Without it, traces would show every buffer.
func (p *Proxy) Inspect() any { return struct{ Connections int }{len(p.conns)} }

// Listen calls accept for each connection to a port, which must be free.
func (p *Proxy) Listen(port uint16, accept func(c *Conn)) {
	l, err := p.stack.Listen(port)
	if err != nil {
		panic(err)
	}
	p.listeners = append(p.listeners, listener{l, accept})
}

// Dial returns a connection that takes output at once. If it cannot be established, its input ends.
func (p *Proxy) Dial(to sim.NodeID, port uint16) *Conn {
	defer p.armTimer()
	return p.addConn(p.stack.Dial(to, port))
}

// After calls f after a delay, unless it is cancelled.
func (p *Proxy) After(delay time.Duration, f func()) (cancel func()) {
	p.lastKey++
	timer := sim.Timer{Name: "proxy", Key: p.lastKey}
	p.callbacks[timer.Key] = f
	p.Env.SetTimer(timer, delay)
	return func() {
		delete(p.callbacks, timer.Key)
		p.Env.StopTimer(timer)
	}
}

func (p *Proxy) addConn(inner *tcp.Conn) *Conn {
	c := &Conn{proxy: p, inner: inner, OnInput: func() {}}
	p.conns = append(p.conns, c)
	return c
}

func (p *Proxy) pollConns() {
	for _, c := range p.conns { // first, since it makes room for input
		c.flushOutput()
	}
	for _, c := range p.conns {
		c.readInput()
	}
	p.conns = slices.DeleteFunc(p.conns, func(c *Conn) bool { return c.released })
	p.armTimer()
}

// armTimer leaves an earlier deadline in place, since an acknowledgement cancels most deadlines.
func (p *Proxy) armTimer() {
	due, waits := p.stack.Due()
	if waits && (!p.armed || due < p.armedFor) {
		p.armed = true
		p.armedFor = due
		p.Env.SetTimer(tcpTimer, due-p.Env.Elapsed())
	}
}

// Conn is a buffered connection of a Proxy.
type Conn struct {
	// OnInput is called whenever more input has arrived, and once when the peer or a failure has ended it.
	OnInput func()
	// Sink, unless nil, is where the input is forwarded. Nothing is read while it has a backlog, so a slow reader slows the writer.
	Sink *Conn

	proxy         *Proxy
	inner         *tcp.Conn
	input, output []byte
	ended         bool // no more input will arrive
	closed        bool // by the proxy
	closesWrite   bool // CloseWrite waits for the dial or the output
	released      bool // inner is closed
}

const maxBacklogBytes = 256 << 10

// Peer returns the node of the other end.
func (c *Conn) Peer() sim.NodeID { return c.inner.Remote().Node }

// Input returns the bytes that have arrived and are not consumed. They are never overwritten, so the caller may keep them.
func (c *Conn) Input() []byte { return slices.Clip(c.input) }

// Consume drops the first n bytes of Input.
func (c *Conn) Consume(n int) { c.input = c.input[n:] }

// ForwardInput sends all of Input to the Sink.
func (c *Conn) ForwardInput() {
	c.Sink.Send(c.input)
	c.input = nil
}

// IsDown reports whether a connection that the proxy still holds has failed, or is not established yet.
func (c *Conn) IsDown() bool { return !c.released && c.inner.Connected() != nil }

// Ended reports whether no more input will arrive.
func (c *Conn) Ended() bool { return c.ended }

// Send queues a copy of b. It does nothing on a connection that is closed or has failed.
func (c *Conn) Send(b []byte) {
	if !c.closed && len(b) > 0 {
		c.output = append(c.output, b...)
		c.flushOutput()
		c.proxy.armTimer()
	}
}

// Close discards the input, and closes the connection once the queued output is sent.
func (c *Conn) Close() {
	if c.closed {
		return
	}
	c.closed = true
	c.ended = true
	c.input = nil
	c.inner.CloseRead()
	c.flushOutput()
	c.proxy.armTimer()
}

// CloseWrite ends the peer's input once the queued output is sent. Nothing may be sent afterwards.
func (c *Conn) CloseWrite() {
	c.closesWrite = true
	c.flushOutput()
	c.proxy.armTimer()
}

// Abort is Close without the queued output. It also gives up a dial.
func (c *Conn) Abort() {
	c.output = nil
	c.Close()
}

func (c *Conn) flushOutput() {
	if len(c.output) > 0 && c.inner.Writable() {
		n, err := c.inner.Write(c.output)
		if err != nil {
			n = len(c.output)
		}
		c.output = c.output[n:]
	}
	if c.closesWrite && !c.closed && len(c.output) == 0 && !c.IsDown() {
		c.closesWrite = false
		c.inner.CloseWrite()
	}
	if c.closed && !c.released && len(c.output) == 0 {
		c.released = true
		c.inner.Close()
	}
}

func (c *Conn) readInput() {
	if c.ended || !c.inner.Readable() || c.Sink != nil && len(c.Sink.output) > maxBacklogBytes {
		return
	}
	for !c.ended && c.inner.Readable() {
		n, err := c.inner.Read(c.proxy.buffer[:])
		c.input = append(c.input, c.proxy.buffer[:n]...)
		c.ended = err != nil
	}
	c.OnInput()
}
