package kernel

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/sim"
)

// nameServer is the address in /etc/resolv.conf. Unless the program has bound it, the kernel answers there. It knows only the wildcard
// aliases, which /etc/hosts cannot express.
var nameServer = inet.Addr{IP: inet.IPv4(127<<24 | 53), Port: 53}

const wildcardPrefix = "*."

// answerQuery returns the response to a DNS query, or nil if the query is malformed.
func (m *Machine) answerQuery(query []byte) []byte {
	const header, typeAndClass, typeA, classIN = 12, 4, 1, 1
	const response, recursionDesired, recursionAvailable, nxdomain = 0x80, 0x01, 0x80, 3
	var labels []string
	end := header
	for end < len(query) && query[end] != 0 {
		next := end + 1 + int(query[end])
		labels, end = append(labels, strings.ToLower(string(query[end+1:min(next, len(query))]))), next
	}
	if end += 1 + typeAndClass; end > len(query) || query[2]&response != 0 {
		return nil
	}
	reply := slices.Clone(query[:end])
	copy(reply[2:], []byte{response | query[2]&recursionDesired, recursionAvailable, 0, 1, 0, 0, 0, 0, 0, 0})
	switch nodes := m.matchWildcard(labels); {
	case nodes == nil:
		reply[3] |= nxdomain
	case binary.BigEndian.Uint16(query[end-typeAndClass:]) == typeA:
		binary.BigEndian.PutUint16(reply[6:], uint16(len(nodes)))
		for _, id := range nodes { // each record points to the question's name, and has no time to live
			reply = inet.NodeIP(id, true).Append4(append(reply, 0xc0, header, 0, typeA, 0, classIN, 0, 0, 0, 0, 0, 4))
		}
	}
	return reply
}

// matchWildcard returns the nodes of the most specific wildcard alias that matches a name.
func (m *Machine) matchWildcard(labels []string) []sim.NodeID {
	for i := 1; i < len(labels); i++ {
		if nodes := m.config.Aliases[wildcardPrefix+strings.Join(labels[i:], ".")]; nodes != nil {
			return nodes
		}
	}
	return nil
}
