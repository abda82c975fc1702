package guest

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// Node k has the address 10.0.0.k, and goes on with 10.0.1.0 after 10.0.0.255. It has the same one in IPv6, as fd00::10.0.0.k. A call
// has the number of IPv4 for both, and says above the port which it means.
const (
	network  = 10 << 24
	loopback = 127<<24 | 1

	portBits = 16
	onlyFour = 1 << portBits       // of a listener that has no address of IPv6
	isSix    = 1 << (portBits + 1) // of an address of IPv6, and of a listener that has no other
)

func addressOf(id sim.NodeID) uint32 {
	if id == sim.Nobody {
		return 0
	}
	return network | uint32(id)
}

// Address is the address of a node, as its programs see it.
func Address(id sim.NodeID) string {
	a := addressOf(id)
	return fmt.Sprintf("%d.%d.%d.%d", a>>24, a>>16&255, a>>8&255, a&255)
}

// Find is who has an address. The whole of 127.0.0.0/8, and 0.0.0.0, are the machine itself.
func (m *machine) Find(address uint32) (sim.NodeID, error) {
	switch id := sim.NodeID(address & 0xFFFFFF); {
	case address>>24 == 127 || address == 0:
		return m.ID(), nil
	case address>>24 == network>>24 && m.knows[id]:
		return id, nil
	}
	return sim.Nobody, wasi.EHOSTUNREACH
}

// Source is from which address the machine sends to this one.
func (m *machine) Source(address uint32) uint32 {
	if address>>24 == loopback>>24 {
		return loopback
	}
	return addressOf(m.ID())
}

// checkLocalAddress reports whether a program can listen at an address: EADDRNOTAVAIL if it is another node's, or nobody's.
func (m *machine) checkLocalAddress(address uint32) error {
	if id, err := m.Find(address); err != nil || id != m.ID() {
		return wasi.EADDRNOTAVAIL
	}
	return nil
}
