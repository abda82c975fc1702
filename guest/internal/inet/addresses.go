package inet

import "github.com/seedbed-sim/seedbed/sim"

// The second byte of a node's address counts its moves, and the last two are its id.
const (
	moveShift = 16
	idMask    = 1<<moveShift - 1
	maxMoves  = 254 // then addresses are reused
)

// Addresses has the current address of each node of a world: see sim.Shared. In the zero value and in nil, each has its first.
type Addresses struct{ moves map[sim.NodeID]uint32 }

// Move gives a node another address.
func (a *Addresses) Move(id sim.NodeID) {
	if a.moves == nil {
		a.moves = map[sim.NodeID]uint32{}
	}
	a.moves[id] = a.moves[id]%maxMoves + 1
}

func (a *Addresses) countMoves(id sim.NodeID) uint32 {
	if a == nil {
		return 0
	}
	return a.moves[id]
}

// Current returns a node's IPv4 or IPv6 address.
func (a *Addresses) Current(id sim.NodeID, is4 bool) IP {
	ip := NodeIP(id, is4)
	ip.lo |= uint64(a.countMoves(id)) << moveShift
	return ip
}

// FindOwner returns the node that has or had an address, if such a node exists. For other addresses it returns sim.Nobody.
func (a *Addresses) FindOwner(ip IP) sim.NodeID {
	id := sim.NodeID(ip.lo & idMask)
	moves := ip.Low32() & hostMask >> moveShift
	ip.lo -= uint64(moves) << moveShift
	if ip != NodeIP(id, ip.Is4()) || moves > a.countMoves(id) {
		return sim.Nobody
	}
	return id
}

// IsAbandoned reports whether a node has moved away from an address. Packets to it are lost.
func (a *Addresses) IsAbandoned(ip IP) bool {
	id := a.FindOwner(ip)
	return id != sim.Nobody && ip != a.Current(id, ip.Is4())
}
