// Package udp implements UDP for a simulated machine: datagrams that are lost, duplicated and reordered as their links decide.
//
// No call blocks. A datagram from a node to itself never reaches the simulator: it is delivered before Send returns.
package udp

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	// MaxPayload4 and MaxPayload6 are the most data in a datagram over IPv4 and IPv6.
	MaxPayload4 = 65507
	MaxPayload6 = 65527

	// DefaultBuffer is the size of a socket's receive buffer. Datagrams that do not fit are dropped.
	DefaultBuffer = 208 << 10
	// Overhead is the room that a datagram takes in the buffer beyond its data, so that a flood of empty ones ends.
	Overhead = 512
)

// Stack is the UDP of one incarnation of a node.
type Stack struct {
	// LoopbackOnly, unless nil, is told of each datagram from another node that is dropped at a port with a socket on a loopback address.
	LoopbackOnly func(port uint16)

	p       *sim.Proc
	ports   *inet.Ports
	sockets map[uint16][]*Socket // in the order in which they were bound
	groups  map[inet.IP]int      // the number of members of each multicast group
}

// New returns the UDP of a node that has just started.
func New(p *sim.Proc) *Stack {
	draw := func() uint64 { return p.Rand().Uint64() }
	return &Stack{p: p, ports: inet.NewPorts(draw), sockets: map[uint16][]*Socket{}, groups: map[inet.IP]int{}}
}

// Datagram is a UDP packet. It does not change once it is sent.
type Datagram struct {
	From, To inet.Addr
	Data     []byte
	// wantsRefusal is set by connected sockets. Others would ignore a refusal, so none is sent to them.
	wantsRefusal bool
}

// Size returns the length in bytes that the datagram would have on a wire.
func (d *Datagram) Size() int { return 28 + len(d.Data) }

func (d *Datagram) String() string {
	return fmt.Sprintf("udp %d→%d %d bytes", d.From.Port, d.To.Port, len(d.Data))
}

// refusal is ICMP's "port unreachable", with the addresses of the refused datagram.
type refusal struct{ from, to inet.Addr }

// Size returns the length in bytes that the refusal would have on a wire.
func (r *refusal) Size() int { return 56 }

func (r *refusal) String() string { return fmt.Sprintf("udp %d is closed", r.to.Port) }

// Receive handles a message from a node, and reports whether it belonged to UDP.
func (s *Stack) Receive(from sim.NodeID, msg sim.Message) bool {
	switch m := msg.(type) {
	case *Datagram:
		if !sim.SharedOf[inet.Addresses](s.p).IsAbandoned(m.To.IP) {
			s.deliver(from, m)
		}
	case *refusal:
		if k := s.findSocket(m.from, m.to); k != nil && k.IsConnected() {
			k.err = linux.ECONNREFUSED
		}
	default:
		return false
	}
	return true
}

func (s *Stack) deliver(from sim.NodeID, m *Datagram) {
	if to := m.To.IP; to.IsBroadcast() || to.IsMulticast() {
		for _, k := range s.sockets[m.To.Port] {
			if k.accepts(to, m.From) && (to.IsBroadcast() || s.groups[to] > 0) {
				k.enqueue(m)
			}
		}
	} else if k := s.findSocket(m.To, m.From); k != nil {
		k.enqueue(m)
	} else {
		s.refuse(from, m)
	}
}

func (s *Stack) refuse(from sim.NodeID, m *Datagram) {
	onLoopback := func(k *Socket) bool { return k.Local.IP.IsLoopback() }
	if s.LoopbackOnly != nil && from != s.p.ID() && slices.ContainsFunc(s.sockets[m.To.Port], onLoopback) {
		s.LoopbackOnly(m.To.Port)
	}
	if m.wantsRefusal {
		s.send(from, &refusal{m.From, m.To})
	}
}

func (s *Stack) send(to sim.NodeID, m sim.Message) {
	if to == s.p.ID() {
		s.Receive(to, m)
	} else {
		s.p.Send(to, m)
	}
}

// HasReceiver reports whether a socket would get a datagram from a remote address to a local one.
func (s *Stack) HasReceiver(local, remote inet.Addr) bool { return s.findSocket(local, remote) != nil }

// findSocket returns the most specific socket for a pair of addresses, or nil. Among equals, the one bound last wins unless they
// share the port through ReusePort.
func (s *Stack) findSocket(local, remote inet.Addr) *Socket {
	best := make([]*Socket, 0, 4)
	for _, k := range s.sockets[local.Port] {
		switch {
		case !k.accepts(local.IP, remote):
		case len(best) == 0 || k.rank() > best[0].rank() || k.rank() == best[0].rank() && !k.Local.ReusePort:
			best = append(best[:0], k)
		case k.rank() == best[0].rank():
			best = append(best, k)
		}
	}
	if len(best) == 0 {
		return nil
	}
	return best[inet.Spread(remote, len(best))]
}

// Socket sends and receives datagrams.
type Socket struct {
	Local      inet.Binding // its port must not change between Bind and Unbind
	Remote     inet.Addr    // the only peer of a connected socket; otherwise the zero value
	RecvBuffer int
	Arrivals   uint64 // datagrams that were queued so far

	stack    *Stack
	queue    []*Datagram
	occupied int // bytes of the receive buffer
	groups   []inet.IP
	err      error // not yet reported
}

// NewSocket returns an unbound socket.
func (s *Stack) NewSocket() *Socket { return &Socket{stack: s, RecvBuffer: DefaultBuffer} }

// Bind claims Local, with an ephemeral port if its port is 0. It fails with EADDRINUSE.
func (k *Socket) Bind() error {
	if err := k.stack.ports.Bind(&k.Local); err != nil {
		return err
	}
	k.stack.sockets[k.Local.Port] = append(k.stack.sockets[k.Local.Port], k)
	return nil
}

// Unbind releases the socket's port, if it has one.
func (k *Socket) Unbind() {
	s, port := k.stack, k.Local.Port
	s.ports.Release(&k.Local)
	s.sockets[port] = slices.DeleteFunc(s.sockets[port], func(o *Socket) bool { return o == k })
	if len(s.sockets[port]) == 0 {
		delete(s.sockets, port)
	}
}

// Close releases the socket's port, and leaves its groups.
func (k *Socket) Close() {
	k.Unbind()
	for len(k.groups) > 0 {
		_ = k.Leave(k.groups[0]) // it is a member
	}
}

// Join makes the node receive a multicast group. It fails with EADDRINUSE if the socket is a member already.
func (k *Socket) Join(group inet.IP) error {
	if slices.Contains(k.groups, group) {
		return linux.EADDRINUSE
	}
	k.groups = append(k.groups, group)
	k.stack.groups[group]++
	return nil
}

// Leave undoes Join. It fails with EADDRNOTAVAIL if the socket is not a member.
func (k *Socket) Leave(group inet.IP) error {
	i := slices.Index(k.groups, group)
	if i < 0 {
		return linux.EADDRNOTAVAIL
	}
	k.groups = slices.Delete(k.groups, i, i+1)
	k.stack.groups[group]--
	return nil
}

// IsConnected reports whether Remote is set.
func (k *Socket) IsConnected() bool { return k.Remote != inet.Addr{} }

func (k *Socket) accepts(local inet.IP, remote inet.Addr) bool {
	return k.Local.Covers(local) && (!k.IsConnected() || k.Remote == remote)
}

func (k *Socket) rank() int {
	if k.IsConnected() {
		return 3 + k.Local.Specificity()
	}
	return k.Local.Specificity()
}

// Send sends a copy of data from one of the node's addresses to an address, by way of each of the nodes; with none, it is lost.
// The socket must be bound. Send fails with EMSGSIZE, or with the error of TakeError.
func (k *Socket) Send(from inet.IP, to inet.Addr, data []byte, nodes ...sim.NodeID) error {
	if len(data) > MaxPayload6 || len(data) > MaxPayload4 && to.IP.Is4() {
		return linux.EMSGSIZE
	}
	if err := k.TakeError(); err != nil {
		return err
	}
	m := &Datagram{From: inet.Addr{IP: from, Port: k.Local.Port}, To: to, Data: slices.Clone(data), wantsRefusal: k.IsConnected()}
	for _, node := range nodes {
		k.stack.send(node, m)
	}
	return nil
}

func (k *Socket) enqueue(m *Datagram) {
	size := Overhead + len(m.Data)
	if k.occupied > 0 && k.occupied+size > k.RecvBuffer {
		return
	}
	k.occupied += size
	k.Arrivals++
	k.queue = append(k.queue, m)
}

// Peek returns the datagram that has waited longest, or nil.
func (k *Socket) Peek() *Datagram {
	if len(k.queue) == 0 {
		return nil
	}
	return k.queue[0]
}

// Consume drops the datagram that Peek has returned.
func (k *Socket) Consume() {
	k.occupied -= Overhead + len(k.queue[0].Data)
	k.queue[0] = nil
	k.queue = k.queue[1:]
}

// HasError reports whether TakeError would return an error.
func (k *Socket) HasError() bool { return k.err != nil }

// TakeError returns ECONNREFUSED, once, after a datagram of a connected socket has found no receiver.
func (k *Socket) TakeError() error {
	err := k.err
	k.err = nil
	return err
}
