// Package memnet is an in-memory network with a latency of 1 ms, for testing/synctest. As the benchmark's baseline it does as
// little as possible: it has no handshakes, flow control or future deadlines.
package memnet

import (
	"context"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

const latency = time.Millisecond

// Network connects a fixed set of listeners with their clients.
type Network struct {
	listeners map[string]*listener

	mu    sync.Mutex
	conns []conn
}

// New returns a network that listens on these addresses.
func New(addresses []string) *Network {
	n := &Network{listeners: map[string]*listener{}}
	for _, a := range addresses {
		n.listeners[a] = &listener{address: address(a), backlog: make(chan conn), closed: make(chan struct{})}
	}
	return n
}

// Listener returns the listener of an address that was passed to New.
func (n *Network) Listener(address string) net.Listener { return n.listeners[address] }

// Dial connects to an address that was passed to New.
func (n *Network) Dial(_ context.Context, _, address string) (net.Conn, error) {
	l, client := n.listeners[address], conn{in: newPipe(), out: newPipe()}
	n.mu.Lock()
	n.conns = append(n.conns, client)
	n.mu.Unlock()
	select {
	case l.backlog <- conn{in: client.out, out: client.in}:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close closes all listeners and connections.
func (n *Network) Close() {
	for _, l := range n.listeners {
		_ = l.Close()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.conns {
		_ = c.Close()
	}
}

type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

type listener struct {
	address address
	backlog chan conn
	closed  chan struct{}
	once    sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.backlog:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *listener) Addr() net.Addr { return l.address }

// A pipe is one direction of a connection.
type pipe struct {
	mu                sync.Mutex
	changed           sync.Cond
	inFlight, arrived []byte
	closed, expired   bool
}

func newPipe() *pipe {
	p := &pipe{}
	p.changed.L = &p.mu
	return p
}

func (p *pipe) update(change func()) {
	p.mu.Lock()
	change()
	p.mu.Unlock()
	p.changed.Broadcast()
}

type conn struct{ in, out *pipe }

func (c conn) Read(buffer []byte) (int, error) {
	p := c.in
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.arrived) == 0 {
		if p.closed {
			return 0, io.EOF
		}
		if p.expired {
			return 0, os.ErrDeadlineExceeded
		}
		p.changed.Wait()
	}
	n := copy(buffer, p.arrived)
	p.arrived = p.arrived[n:]
	return n, nil
}

func (c conn) Write(data []byte) (int, error) {
	p, n := c.out, len(data)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return 0, net.ErrClosed
	}
	p.inFlight = append(p.inFlight, data...)
	time.AfterFunc(latency, func() {
		p.update(func() { p.arrived, p.inFlight = append(p.arrived, p.inFlight[:n]...), p.inFlight[n:] })
	})
	return n, nil
}

func (c conn) Close() error {
	c.in.update(func() { c.in.closed = true })
	c.out.update(func() { c.out.closed = true })
	return nil
}

// SetReadDeadline supports only past deadlines, with which net/http aborts a read.
func (c conn) SetReadDeadline(t time.Time) error {
	c.in.update(func() { c.in.expired = !t.IsZero() && !t.After(time.Now()) })
	return nil
}

func (conn) SetDeadline(time.Time) error      { return nil }
func (conn) SetWriteDeadline(time.Time) error { return nil }
func (conn) LocalAddr() net.Addr              { return address("local") }
func (conn) RemoteAddr() net.Addr             { return address("remote") }
