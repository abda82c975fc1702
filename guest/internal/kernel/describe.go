package kernel

import (
	"encoding/binary"
	"fmt"
	"net/netip"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// DescribeDescriptor names what a file descriptor refers to, for people. It changes nothing.
func (p *Process) DescribeDescriptor(number int32) string {
	switch f := p.lookUp(number).(type) {
	case *openFile:
		return describePath(p.nodeOf(number))
	case socket:
		if peer, _ := f.peerName(nil); len(peer) > 0 {
			return "a connection to " + describeSocketName(peer)
		}
		return "a socket at " + describeSocketName(f.localName(nil))
	}
	if names := []string{"standard input", "standard output", "standard error"}; number >= 0 && int(number) < len(names) {
		return names[number]
	}
	return fmt.Sprint("descriptor ", number)
}

// IsSocket reports whether a file descriptor refers to a socket.
func (p *Process) IsSocket(number int32) bool {
	_, ok := p.lookUp(number).(socket)
	return ok
}

// describeSocketName formats a struct sockaddr.
func describeSocketName(name []byte) string {
	var ip netip.Addr
	switch {
	case len(name) >= 8 && familyOf(name) == linux.AF_INET:
		ip = netip.AddrFrom4([4]byte(name[4:8]))
	case len(name) >= 24 && familyOf(name) == linux.AF_INET6:
		ip = netip.AddrFrom16([16]byte(name[8:24])).Unmap()
	default:
		return "a local address"
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(name[2:])).String()
}
