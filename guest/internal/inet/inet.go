// Package inet is the IP layer of a simulated machine: addresses, routes, and the rules by which sockets share ports.
//
// It carries no packets. TCP and UDP ask it which node has an address, and send to that node through the simulator.
//
// Node k starts with the addresses 10.0.0.k and fd00::10.0.0.k; 10.0.1.0 follows 10.0.0.255.
package inet

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// IP is an IPv6 address, or an IPv4 address in its mapped form, ::ffff:a.b.c.d. Unlike netip.Addr it holds no pointer, so packets
// that contain one can be copied and hashed.
type IP struct{ hi, lo uint64 }

const (
	mapped   = 0xffff << 32
	network4 = 10 << 24
	network6 = 0xfd00 << 48
	hostMask = 1<<24 - 1
)

// Well-known addresses.
var (
	Any4      = IPv4(0)
	Any6      = IP{}
	Loopback4 = IPv4(127<<24 | 1)
	Loopback6 = IP{lo: 1}
	// Broadcast is the broadcast address of the network that all nodes share.
	Broadcast = IPv4(network4 | hostMask)
)

// IPv4 returns the IPv4 address with this number.
func IPv4(a uint32) IP { return IP{lo: mapped | uint64(a)} }

// IPv6 returns the address in fd00::/96 that ends in this number.
func IPv6(a uint32) IP { return IP{network6, uint64(a)} }

// FromBytes decodes an address of 4 or 16 bytes.
func FromBytes(b []byte) IP {
	if len(b) == 4 {
		return IPv4(binary.BigEndian.Uint32(b))
	}
	return IP{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}
}

// NodeIP returns a node's first IPv4 or IPv6 address.
func NodeIP(id sim.NodeID, is4 bool) IP {
	if is4 {
		return IPv4(network4 | uint32(id))
	}
	return IPv6(network4 | uint32(id))
}

// Append16 appends the 16 bytes of the address.
func (ip IP) Append16(b []byte) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, ip.hi), ip.lo)
}

// Append4 appends the last 4 bytes of the address.
func (ip IP) Append4(b []byte) []byte { return binary.BigEndian.AppendUint32(b, ip.Low32()) }

// Format4 returns the last 4 bytes in dotted decimal form.
func (ip IP) Format4() string {
	b := ip.Append4(nil)
	return fmt.Sprintf("%d.%d.%d.%d", b[0], b[1], b[2], b[3])
}

// Parse4 is the inverse of Format4.
func Parse4(text string) (IP, bool) {
	var b [4]byte
	_, err := fmt.Sscanf(text, "%d.%d.%d.%d", &b[0], &b[1], &b[2], &b[3])
	ip := FromBytes(b[:])
	return ip, err == nil && ip.Format4() == text
}

// Low32 returns the last 4 bytes as a number.
func (ip IP) Low32() uint32 { return uint32(ip.lo) }

// Is4 reports whether the address is an IPv4 address.
func (ip IP) Is4() bool { return ip.hi == 0 && ip.lo>>32 == mapped>>32 }

// IsAny reports whether the address is 0.0.0.0 or ::.
func (ip IP) IsAny() bool { return ip == Any4 || ip == Any6 }

// IsLoopback reports whether the address is in 127.0.0.0/8, or is ::1.
func (ip IP) IsLoopback() bool { return ip.Is4() && ip.Low32()>>24 == 127 || ip == Loopback6 }

// IsMulticast reports whether the address is in 224.0.0.0/4 or ff00::/8.
func (ip IP) IsMulticast() bool { return ip.Is4() && ip.Low32()>>28 == 0xe || ip.hi>>56 == 0xff }

// IsBroadcast reports whether the address is 255.255.255.255 or the network's broadcast address.
func (ip IP) IsBroadcast() bool { return ip == Broadcast || ip == IPv4(1<<32-1) }

// Addr is an IP address and a port.
type Addr struct {
	IP   IP
	Port uint16
}

// Host is a node's view of the network.
type Host struct {
	ID    sim.NodeID
	Peers []sim.NodeID // the other nodes that have an address, sorted

	Addresses *Addresses
}

// Find returns the node that has an address, or false if none has. An abandoned address of another node still leads there,
// and that node drops the packets.
func (h *Host) Find(ip IP) (sim.NodeID, bool) {
	if ip.IsLoopback() {
		return h.ID, true
	}
	id := h.Addresses.FindOwner(ip)
	if id == sim.Nobody || id == h.ID && h.Addresses.IsAbandoned(ip) {
		return sim.Nobody, false
	}
	if _, isPeer := slices.BinarySearch(h.Peers, id); !isPeer && id != h.ID {
		return sim.Nobody, false
	}
	return id, true
}

// IPv4 returns the address of the host's Ethernet interface.
func (h *Host) IPv4() IP { return h.Addresses.Current(h.ID, true) }

// IsLocal reports whether the host itself has an address.
func (h *Host) IsLocal(ip IP) bool {
	id, found := h.Find(ip)
	return found && id == h.ID
}

// Source returns the address from which the host sends to a destination.
func (h *Host) Source(to IP) IP {
	switch {
	case !to.IsLoopback():
		return h.Addresses.Current(h.ID, to.Is4())
	case to.Is4():
		return Loopback4
	}
	return Loopback6
}
