package inet

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// The range of ephemeral ports, as on Linux.
const (
	FirstEphemeral = 32768
	LastEphemeral  = 60999

	ephemeralCount = LastEphemeral - FirstEphemeral + 1
)

// Binding is a socket's claim to a local address. It must not be copied while it is bound.
type Binding struct {
	Addr
	V6Only    bool // the address :: does not include IPv4
	ReuseAddr bool
	ReusePort bool
	Listening bool // a TCP listener, with which ReuseAddr does not allow sharing

	slot int // in its port's list, from 1; 0 if it is not bound
}

// IsBound reports whether the binding holds its port.
func (b *Binding) IsBound() bool { return b.slot != 0 }

// Covers reports whether the binding includes a local address.
func (b *Binding) Covers(ip IP) bool {
	return b.IP == ip || b.IP == Any4 && ip.Is4() || b.IP == Any6 && !(b.V6Only && ip.Is4())
}

// Specificity ranks the bindings that cover an address: a packet goes to the highest.
func (b *Binding) Specificity() int {
	switch b.IP {
	case Any6:
		return 0
	case Any4:
		return 1
	}
	return 2
}

func (b *Binding) conflictsWith(other *Binding) bool {
	mayShare := b.ReusePort && other.ReusePort || b.ReuseAddr && other.ReuseAddr && !other.Listening
	return b != other && !mayShare && (b.Covers(other.IP) || other.Covers(b.IP))
}

// Ports is the table of one protocol's bindings.
type Ports struct {
	bound map[uint16][]*Binding
	last  uint16 // the latest ephemeral port; 0 before the first
	draw  func() uint64
}

// NewPorts returns an empty table. It calls draw once, for its first ephemeral port, so that a restarted node uses other ports.
func NewPorts(draw func() uint64) *Ports {
	return &Ports{bound: map[uint16][]*Binding{}, draw: draw}
}

// Bind claims b's address, with an ephemeral port if its port is 0. It fails with EADDRINUSE.
func (p *Ports) Bind(b *Binding) error {
	if b.Port == 0 {
		b.Port = p.findFreePort()
	}
	if b.Port == 0 || p.HasConflict(b) {
		return linux.EADDRINUSE
	}
	p.Share(b)
	return nil
}

// HasConflict reports whether another binding excludes b.
func (p *Ports) HasConflict(b *Binding) bool {
	return slices.ContainsFunc(p.bound[b.Port], b.conflictsWith)
}

// Share claims b's address whoever else has it, as an accepted connection does.
func (p *Ports) Share(b *Binding) {
	p.bound[b.Port] = append(p.bound[b.Port], b)
	b.slot = len(p.bound[b.Port])
}

// Release gives up b's claim, if it has one.
func (p *Ports) Release(b *Binding) {
	if !b.IsBound() {
		return
	}
	list := p.bound[b.Port]
	last := len(list) - 1
	list[last].slot = b.slot
	list[b.slot-1], list[last] = list[last], nil
	b.slot = 0
	if last == 0 {
		delete(p.bound, b.Port)
	} else {
		p.bound[b.Port] = list[:last]
	}
}

// findFreePort returns 0 if all ephemeral ports are taken.
func (p *Ports) findFreePort() uint16 {
	if p.last == 0 {
		p.last = FirstEphemeral + uint16(p.draw()%ephemeralCount)
	}
	for range ephemeralCount {
		p.last++
		if p.last > LastEphemeral {
			p.last = FirstEphemeral
		}
		if p.bound[p.last] == nil {
			return p.last
		}
	}
	return 0
}

// Spread picks one of n sockets that share a port through ReusePort. One peer always gets the same one.
func Spread(peer Addr, n int) int {
	const golden = 0x9e3779b97f4a7c15
	return int((peer.IP.lo<<16 | uint64(peer.Port)) * golden >> 32 % uint64(n))
}
