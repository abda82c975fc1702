// Package dns answers the queries that reach a machine's name server, with A, PTR and SRV records. It knows the cluster alone, and
// denies every other name at once. Records have a TTL of 0.
package dns

import (
	"encoding/binary"
	"strings"
)

// The numbers of RFC 1035 and RFC 2782.
const (
	headerSize       = 12
	typeAndClassSize = 4
	maxLabelSize     = 63
	maxPlainSize     = 512  // of a response
	maxExtendedSize  = 1200 // with EDNS; Go and glibc offer at least this

	flagResponse           = 0x8000
	flagRecursionDesired   = 0x0100
	flagRecursionAvailable = 0x0080 // without it, resolvers take an empty answer for a referral, and retry
	codeServerFailure      = 2
	codeNameError          = 3

	typeA       = 1
	typePTR     = 12
	typeSRV     = 33
	classIN     = 1
	namePointer = 0xc000
)

type header struct{ ID, Flags, Questions, Answers, Authorities, Additionals uint16 }

type recordHeader struct {
	Name, Type, Class uint16
	TTL               uint32
	Length            uint16
}

// serviceData is an SRV record without the name of its target.
type serviceData struct{ Priority, Weight, Port uint16 }

// query is a decoded query with its first question.
type query struct {
	header
	name       string // in lower case, without the final dot
	recordType uint16
	question   []byte // as it was sent
}

// decodeQuery returns false if the query is malformed.
func decodeQuery(b []byte) (q query, ok bool) {
	_, err := binary.Decode(b, binary.BigEndian, &q.header)
	labels, nameEnd := decodeName(b)
	questionEnd := nameEnd + typeAndClassSize
	if err != nil || questionEnd > len(b) || q.Flags&flagResponse != 0 {
		return q, false
	}
	q.name = strings.Join(labels, ".")
	q.recordType = binary.BigEndian.Uint16(b[nameEnd:])
	q.question = b[headerSize:questionEnd]
	return q, true
}

// encodeResponse leaves out the records that do not fit. It does not mark the response as truncated, since there is no server
// for a retry over TCP.
func (q *query) encodeResponse(code uint16, records [][]byte) []byte {
	room := maxPlainSize
	if q.Additionals > 0 {
		room = maxExtendedSize
	}
	room -= headerSize + len(q.question)
	h := header{ID: q.ID, Flags: flagResponse | flagRecursionAvailable | q.Flags&flagRecursionDesired | code, Questions: 1}
	var answers []byte
	for _, data := range records {
		longer := appendFixed(answers, recordHeader{Name: namePointer | headerSize, Type: q.recordType, Class: classIN, Length: uint16(len(data))})
		longer = append(longer, data...)
		if len(longer) > room {
			break
		}
		answers = longer
		h.Answers++
	}
	return append(append(appendFixed(nil, h), q.question...), answers...)
}

func appendFixed[T header | recordHeader | serviceData](b []byte, value T) []byte {
	b, _ = binary.Append(b, binary.BigEndian, value) // it cannot fail for a fixed size
	return b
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

func appendName(b []byte, name string) []byte {
	for label := range strings.SplitSeq(name, ".") {
		b = append(append(b, byte(len(label))), label...)
	}
	return append(b, 0)
}

// IsDomainName reports whether resolvers send queries for a name. They find others only in /etc/hosts.
func IsDomainName(name string) bool {
	const digits = "0123456789"
	for label := range strings.SplitSeq(strings.ToLower(name), ".") {
		hasOtherCharacters := strings.Trim(label, "abcdefghijklmnopqrstuvwxyz_-"+digits) != ""
		if label == "" || len(label) > maxLabelSize || hasOtherCharacters || strings.Trim(label, "-") != label {
			return false
		}
	}
	return strings.Trim(name, digits+".") != ""
}
