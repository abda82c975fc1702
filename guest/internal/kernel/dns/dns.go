// Package dns answers the queries that reach a machine's name server. It knows only the wildcard aliases, which /etc/hosts cannot
// express, and denies every other name at once.
package dns

import (
	"encoding/binary"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/sim"
)

// WildcardPrefix begins an alias that matches all names below a domain.
const WildcardPrefix = "*."

// The numbers of RFC 1035.
const (
	headerSize       = 12
	typeAndClassSize = 4

	flagResponse           = 0x8000
	flagRecursionDesired   = 0x0100
	flagRecursionAvailable = 0x0080 // without it, resolvers take an empty answer for a referral, and retry
	codeNameError          = 3

	typeA       = 1
	classIN     = 1
	namePointer = 0xc000
)

type header struct{ ID, Flags, Questions, Answers, Authorities, Additionals uint16 }

type addressRecord struct {
	Name, Type, Class uint16
	TTL               uint32
	Length            uint16
	Address           uint32
}

// Answer returns the response to a query, or nil if the query is malformed. A known name has records of type A only.
func Answer(query []byte, aliases map[string][]sim.NodeID) []byte {
	var asked header
	_, err := binary.Decode(query, binary.BigEndian, &asked)
	labels, nameEnd := decodeName(query)
	questionEnd := nameEnd + typeAndClassSize
	if err != nil || questionEnd > len(query) || asked.Flags&flagResponse != 0 {
		return nil
	}
	h := header{ID: asked.ID, Flags: flagResponse | flagRecursionAvailable | asked.Flags&flagRecursionDesired, Questions: 1}
	nodes := matchWildcard(labels, aliases)
	switch {
	case nodes == nil:
		h.Flags |= codeNameError
	case binary.BigEndian.Uint16(query[nameEnd:]) == typeA:
		h.Answers = uint16(len(nodes))
	}
	reply, _ := binary.Append(nil, binary.BigEndian, h) // it cannot fail for a fixed size
	reply = append(reply, query[headerSize:questionEnd]...)
	for _, id := range nodes[:h.Answers] {
		reply, _ = binary.Append(reply, binary.BigEndian, addressRecord{
			Name: namePointer | headerSize, Type: typeA, Class: classIN, Length: 4, Address: inet.NodeIP(id, true).Low32(),
		})
	}
	return reply
}

// decodeName returns the labels of the first question in lower case, and the offset after them, which may lie beyond the query.
func decodeName(query []byte) (labels []string, end int) {
	end = headerSize
	for end < len(query) && query[end] != 0 {
		start := end + 1
		end = start + int(query[end])
		labels = append(labels, strings.ToLower(string(query[start:min(end, len(query))])))
	}
	return labels, end + 1
}

// matchWildcard returns the nodes of the most specific wildcard alias that matches a name.
func matchWildcard(labels []string, aliases map[string][]sim.NodeID) []sim.NodeID {
	for i := 1; i < len(labels); i++ {
		if nodes := aliases[WildcardPrefix+strings.Join(labels[i:], ".")]; nodes != nil {
			return nodes
		}
	}
	return nil
}
