package tcp

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

// Listener accepts connections at an address.
type Listener struct {
	// Backlog is the number of connections that may wait for Accept. Further diallers retry, as if their packets were lost.
	Backlog int
	Options Options // of new connections
	Notify  func()  // if not nil, called when a connection is ready for Accept

	Arrivals uint64 // connections that have become ready so far

	stack     *Stack
	local     *inet.Binding
	pending   []*Conn
	answering int // connections whose dialler has not acknowledged the answer yet
	closed    bool
}

// Listen accepts connections at an address that the caller has bound, and unbinds after Close. It fails with EADDRINUSE if a
// socket that shares the address listens already.
func (s *Stack) Listen(b *inet.Binding, backlog int, o Options) (*Listener, error) {
	if s.ports.HasConflict(b) {
		return nil, linux.EADDRINUSE
	}
	b.Listening = true
	if !b.IP.IsLoopback() {
		sim.SharedOf[ServerPorts](s.p).add(s.id, b.Port)
	}
	l := &Listener{Backlog: backlog, Options: o, stack: s, local: b}
	s.listeners[b.Port] = append(s.listeners[b.Port], l)
	return l, nil
}

// findListener returns the most specific listener at a local address, or nil.
func (s *Stack) findListener(local, remote inet.Addr) *Listener {
	best := make([]*Listener, 0, 4)
	for _, l := range s.listeners[local.Port] {
		switch {
		case !l.local.Covers(local.IP):
		case len(best) == 0 || l.local.Specificity() > best[0].local.Specificity():
			best = append(best[:0], l)
		case l.local.Specificity() == best[0].local.Specificity():
			best = append(best, l)
		}
	}
	if len(best) == 0 {
		return nil
	}
	return best[inet.Spread(remote, len(best))]
}

// Pending returns the number of connections that wait for Accept.
func (l *Listener) Pending() int { return len(l.pending) }

// Accept returns the connection that has waited longest, or nil.
func (l *Listener) Accept() *Conn {
	if len(l.pending) == 0 {
		return nil
	}
	c := l.pending[0]
	l.pending[0] = nil
	l.pending = l.pending[1:]
	return c
}

// Close stops listening, and resets the connections that wait for Accept.
func (l *Listener) Close() {
	if l.closed {
		return
	}
	s, port := l.stack, l.local.Port
	l.closed = true
	l.local.Listening = false
	s.listeners[port] = slices.DeleteFunc(s.listeners[port], func(o *Listener) bool { return o == l })
	if len(s.listeners[port]) == 0 {
		delete(s.listeners, port)
	}
	for _, c := range l.pending {
		c.reset(linux.ECONNABORTED)
	}
	l.pending = nil
	s.deliverLoopback()
}

// IsClosed reports whether Close was called.
func (l *Listener) IsClosed() bool { return l.closed }

func (l *Listener) isFull() bool { return len(l.pending)+l.answering >= l.Backlog }

func (l *Listener) enqueue(c *Conn) {
	l.pending = append(l.pending, c)
	l.Arrivals++
	if l.Notify != nil {
		l.Notify()
	}
}

// ServerPorts records where the nodes of a world have listened for other nodes, in any incarnation: see sim.Shared.
type ServerPorts struct{ lowest map[sim.NodeID]uint16 }

func (p *ServerPorts) add(id sim.NodeID, port uint16) {
	if p.lowest == nil {
		p.lowest = map[sim.NodeID]uint16{}
	}
	p.lowest[id] = min(port, cmp.Or(p.lowest[id], port))
}

// Lowest returns the lowest port of these nodes, or 0 if none has listened.
func (p *ServerPorts) Lowest(ids ...sim.NodeID) (lowest uint16) {
	for _, id := range ids {
		if port := p.lowest[id]; port != 0 {
			lowest = min(port, cmp.Or(lowest, port))
		}
	}
	return lowest
}
