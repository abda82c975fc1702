// Package tcp gives the programs of a simulated world TCP: streams over packets that get lost, doubled, late and out of order.
//
// It is TCP as programs see it, not as it looks on a wire: no packet has its format, and nobody else could talk to it. It has no
// congestion control: simulated links lose no packet for being full.
//
// # Where to begin
//
// A [Stack] is the TCP of one node. None of its calls waits, so it fits programs that wait in a way of their own: they hand it
// what arrives, and call [Stack.Tick] when [Stack.Due] says. [Client] waits for them. It is for nodes that are written in Go as a
// function, see [sim.Spawn], and [Client.Do] sends HTTP requests.
//
// # What differs from Linux
//
// Guests speak the same protocol, with Linux's timers. This package is for the nodes that test them, whose connections should
// recover soon after a partition: it retransmits at least every five seconds rather than every two minutes, gives up on a silent
// peer after a minute rather than fifteen, and always sends keep-alive probes. A failed connection returns its error from every
// call, not just once.
package tcp

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
	"github.com/seedbed-sim/seedbed/sim"
)

const never = time.Duration(1<<63 - 1)

var (
	quickTiming = tcp.Timing{
		InitialRTO: 200 * time.Millisecond, MaxRTO: 5 * time.Second,
		DialTimeout: time.Minute, AnswerTimeout: time.Minute, DataTimeout: time.Minute, OrphanTimeout: time.Minute,
	}
	connOptions = tcp.Options{KeepAlive: true, KeepIdle: 15 * time.Second, KeepInterval: 15 * time.Second, KeepCount: 3}
)

// Family is the kind of address by which a connection is made.
type Family uint8

// All kinds of addresses.
const (
	Four Family = iota // IPv4
	Six                // IPv6
	Unix               // a path of the same machine
)

// unixIP stands for the family Unix. No node has this address.
var unixIP = inet.IPv6(0)

func (s *Stack) nodeIP(f Family, id sim.NodeID) inet.IP {
	if f == Unix {
		return unixIP
	}
	return s.addresses.Current(id, f == Four)
}

// Stack is the TCP of one incarnation of a node.
type Stack struct {
	id        sim.NodeID
	inner     *tcp.Stack
	addresses *inet.Addresses
}

// New returns the TCP of a node that has just started.
func New(p *sim.Proc) *Stack {
	return &Stack{p.ID(), tcp.New(p, quickTiming), sim.SharedOf[inet.Addresses](p)}
}

// Dial begins to connect to a node's port. Connected tells how it went.
func (s *Stack) Dial(to sim.NodeID, port uint16) *Conn { return s.DialBy(Four, to, port) }

// DialBy is Dial by an address of this kind: only listeners that have one answer.
func (s *Stack) DialBy(f Family, to sim.NodeID, port uint16) *Conn {
	from := inet.Binding{Addr: inet.Addr{IP: s.nodeIP(f, s.id)}, ReuseAddr: true}
	inner, err := s.inner.Dial(from, to, inet.Addr{IP: s.nodeIP(f, to), Port: port}, connOptions)
	if err != nil {
		return &Conn{inner: s.inner.Failed(linux.EADDRINUSE), family: f, local: Addr{Node: s.id}, remote: Addr{to, port}}
	}
	return s.wrap(inner)
}

func (s *Stack) wrap(inner *tcp.Conn) *Conn {
	c := &Conn{inner: inner, local: Addr{s.id, inner.Local().Port}, remote: Addr{inner.Peer(), inner.Remote().Port}}
	if ip := inner.Local().IP; ip == unixIP {
		c.family = Unix
	} else if !ip.Is4() {
		c.family = Six
	}
	return c
}

// Receive takes a message that has come from a node; false if it is not TCP's.
func (s *Stack) Receive(from sim.NodeID, msg sim.Message) bool { return s.inner.Receive(from, msg) }

// Due is the time of Elapsed at which Tick has something to do; false if there is nothing. It may be past. So before a program
// waits, it asks and calls Tick: then it sends acknowledgements only for what it has not answered.
func (s *Stack) Due() (time.Duration, bool) { return s.inner.Due() }

// Tick does what is due.
func (s *Stack) Tick() { s.inner.Tick() }
