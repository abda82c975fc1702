// Package udp gives the programs of a simulated world UDP: datagrams that get lost, doubled and out of order, as their links have it.
//
// A datagram arrives whole or not at all, and its receiver may read less of it than there is. What a node sends to itself arrives at
// once. Nobody answers at addresses that no node has, which is no error: whoever sends a datagram does not learn what came of it.
//
// Deprecated: Real programs get UDP from package guest. In a model, use the Send method of [sim.Env].
package udp

import (
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/udp"
	"github.com/seedbed-sim/seedbed/guest/internal/wasierr"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// Largest is the most data of a datagram.
const Largest = 65507

// Addr is an address as programs see it.
type Addr struct {
	Host uint32 // as a number of IPv4, also if it is written as one of IPv6
	Port uint16
	Six  bool // it is written as one of IPv6
}

func (a Addr) toInet() inet.Addr {
	if a.Six {
		return inet.Addr{IP: inet.IPv6(a.Host), Port: a.Port}
	}
	return inet.Addr{IP: inet.IPv4(a.Host), Port: a.Port}
}

// Directory tells nodes and their addresses apart.
type Directory interface {
	// Find returns whose address this is.
	Find(host uint32) (sim.NodeID, error)
	// Source is from which address a node sends to this one.
	Source(host uint32) uint32
}

// Stack is the UDP of one incarnation of a node.
type Stack struct {
	inner     *udp.Stack
	directory Directory
}

// New returns the UDP of a node that has just started.
func New(p *sim.Proc, d Directory) *Stack { return &Stack{udp.New(p), d} }

// Receive takes a message that has come from a node; false if it is not UDP's.
func (s *Stack) Receive(from sim.NodeID, msg sim.Message) bool { return s.inner.Receive(from, msg) }

// Socket sends and receives datagrams at a port.
type Socket struct {
	inner     *udp.Socket
	directory Directory
	local     Addr
	remote    Addr // the only one that it talks to; none if the port is 0
}

// Open opens a socket at an address, whose host may be 0 for each that the node has, and port 0 for a free one. With both, it has
// addresses of IPv4 and IPv6. It fails with EADDRINUSE if the port is taken.
func (s *Stack) Open(local Addr, both bool) (*Socket, error) {
	inner := s.inner.NewSocket()
	inner.Local = inet.Binding{Addr: inet.Addr{IP: inet.Any6, Port: local.Port}, V6Only: !both}
	if !both && !local.Six {
		inner.Local.IP = inet.Any4
	}
	if err := inner.Bind(); err != nil {
		return nil, wasierr.Translate(err)
	}
	local.Port = inner.Local.Port
	return &Socket{inner: inner, directory: s.directory, local: local}, nil
}

// Connect has the socket talk to one address only.
func (k *Socket) Connect(to Addr) {
	k.remote, k.inner.Remote = to, inet.Addr{}
	if to.Port != 0 {
		k.inner.Remote = to.toInet()
	}
	if k.local.Host == 0 {
		k.local.Host = k.directory.Source(to.Host)
	}
	k.local.Six = to.Six
}

// Local is where the socket is.
func (k *Socket) Local() Addr { return k.local }

// Remote is whom it talks to; with port 0 if that is anybody.
func (k *Socket) Remote() Addr { return k.remote }

// Close frees the port.
func (k *Socket) Close() { k.inner.Close() }

// Send sends a datagram: EMSGSIZE if it is too large, and ECONNREFUSED if nobody was there for an earlier one of a connected socket.
func (k *Socket) Send(to Addr, b []byte) error {
	if err := k.inner.TakeError(); err != nil {
		return wasierr.Translate(err)
	}
	if len(b) > Largest {
		return wasi.EMSGSIZE
	}
	node, err := k.directory.Find(to.Host)
	if err != nil {
		return nil // it is lost
	}
	from := Addr{Host: k.local.Host, Six: to.Six}
	if from.Host == 0 {
		from.Host = k.directory.Source(to.Host)
	}
	return wasierr.Translate(k.inner.Send(from.toInet().IP, to.toInet(), b, node))
}

// Readable reports whether Receive would return anything but EAGAIN.
func (k *Socket) Readable() bool { return k.inner.Peek() != nil || k.inner.HasError() }

// Receive takes the datagram that has waited longest: as much of it as there is room for, and the rest is lost. EAGAIN if there is none.
func (k *Socket) Receive(b []byte) (n int, from Addr, err error) {
	if err := k.inner.TakeError(); err != nil {
		return 0, Addr{}, wasierr.Translate(err)
	}
	m := k.inner.Peek()
	if m == nil {
		return 0, Addr{}, wasi.EAGAIN
	}
	k.inner.Consume()
	return copy(b, m.Data), Addr{m.From.IP.Low32(), m.From.Port, !m.From.IP.Is4()}, nil
}
