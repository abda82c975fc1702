package tcp

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
	"github.com/seedbed-sim/seedbed/guest/internal/wasierr"
)

// backlog is how many connections of one family wait for Accept. Diallers beyond it try again, as if their packets were lost.
const backlog = 128

// Listener takes connections at a port.
type Listener struct {
	stack    *Stack
	port     uint16
	families []Family // of addresses that it has
	bindings []*inet.Binding
	arrivals []*tcp.Listener // for each pending connection in order, the inner listener that holds it
	inner    []*tcp.Listener // one for each family
	closed   bool
}

// Listen takes connections at a port, or at a free one if port is 0. It fails with EADDRINUSE if somebody listens there.
func (s *Stack) Listen(port uint16) (*Listener, error) { return s.ListenBy(port, Four, Six) }

// ListenBy is Listen for connections that are made by an address of these kinds.
func (s *Stack) ListenBy(port uint16, families ...Family) (*Listener, error) {
	l := &Listener{stack: s, port: port, families: families}
	for _, f := range slices.Compact(slices.Sorted(slices.Values(families))) {
		if err := l.addFamily(f); err != nil {
			l.Close()
			return nil, wasierr.Translate(err)
		}
	}
	return l, nil
}

func (l *Listener) addFamily(f Family) error {
	b := &inet.Binding{Addr: inet.Addr{IP: l.stack.nodeIP(f, l.stack.id), Port: l.port}, ReuseAddr: true}
	if err := l.stack.inner.Bind(b); err != nil {
		return err
	}
	l.port, l.bindings = b.Port, append(l.bindings, b)
	inner, err := l.stack.inner.Listen(b, backlog, connOptions)
	if err != nil {
		return err
	}
	inner.Notify = func() { l.arrivals = append(l.arrivals, inner) }
	l.inner = append(l.inner, inner)
	return nil
}

// Port is where it listens.
func (l *Listener) Port() uint16 { return l.port }

// Families are the kinds of addresses that it has.
func (l *Listener) Families() []Family { return l.families }

// Pending is the number of connections that wait for Accept.
func (l *Listener) Pending() int { return len(l.arrivals) }

// Accept returns the connection that has waited longest, or nil.
func (l *Listener) Accept() *Conn {
	if len(l.arrivals) == 0 {
		return nil
	}
	inner := l.arrivals[0]
	l.arrivals = l.arrivals[1:]
	return l.stack.wrap(inner.Accept())
}

// Close frees the port, and resets the connections that wait for Accept.
func (l *Listener) Close() {
	for _, inner := range l.inner {
		inner.Close()
	}
	for _, b := range l.bindings {
		l.stack.inner.Unbind(b)
	}
	l.arrivals, l.closed = nil, true
}

// IsClosed reports whether Close was called.
func (l *Listener) IsClosed() bool { return l.closed }
