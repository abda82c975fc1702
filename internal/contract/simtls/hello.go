package simtls

import (
	"encoding/binary"
	"slices"
	"strings"
)

// Types of extensions.
const (
	extensionServerName           = 0
	extensionGroups               = 10
	extensionSignatures           = 13
	extensionExtendedMasterSecret = 23
	extensionVersions             = 43
	extensionKeyShare             = 51
	extensionRenegotiation        = 0xff01
)

const (
	randomBytes = 32
	// suiteRenegotiation stands for an empty extensionRenegotiation (RFC 5746).
	suiteRenegotiation = 0x00ff
)

// clientHello is what a client offers.
type clientHello struct {
	random, sessionID                    []byte
	serverName                           string
	versions, suites, groups, signatures []int
	shares                               map[int][]byte // public keys by group
	extendedMasterSecret                 bool
	secureRenegotiation                  bool
}

func parseClientHello(body []byte) (*clientHello, error) {
	p := newParser(body)
	h := &clientHello{shares: map[int][]byte{}}
	h.versions = []int{min(p.readInt(2), version12)}
	h.random = p.readBytes(randomBytes)
	h.sessionID = p.readVector(1).rest
	h.suites = p.readVector(2).readCodes()
	h.secureRenegotiation = slices.Contains(h.suites, suiteRenegotiation)
	p.readVector(1) // compression methods
	if len(p.rest) > 0 {
		for extensions := p.readVector(2); len(extensions.rest) > 0; {
			kind := extensions.readInt(2)
			h.parseExtension(kind, extensions.readVector(2))
		}
	}
	if *p.truncated {
		return nil, errMalformed
	}
	return h, nil
}

func (h *clientHello) parseExtension(kind int, p *parser) {
	switch kind {
	case extensionServerName:
		names := p.readVector(2)
		names.readInt(1) // the only type is a host name
		h.serverName = strings.ToLower(string(names.readVector(2).rest))
	case extensionGroups:
		h.groups = p.readVector(2).readCodes()
	case extensionSignatures:
		h.signatures = p.readVector(2).readCodes()
	case extensionVersions:
		h.versions = p.readVector(1).readCodes()
	case extensionKeyShare:
		for shares := p.readVector(2); len(shares.rest) > 0; {
			id := shares.readInt(2)
			h.shares[id] = shares.readVector(2).rest
		}
	case extensionExtendedMasterSecret:
		h.extendedMasterSecret = true
	case extensionRenegotiation:
		h.secureRenegotiation = true
	}
}

// parser reads big-endian integers, and vectors that begin with their length. Widths are in bytes.
type parser struct {
	rest      []byte
	truncated *bool // a read went beyond the end, and gave a zero value; shared with the parsers of nested vectors
}

func newParser(data []byte) *parser { return &parser{data, new(bool)} }

func (p *parser) readBytes(n int) []byte {
	if n > len(p.rest) {
		*p.truncated = true
		p.rest = nil
		return nil
	}
	data := p.rest[:n]
	p.rest = p.rest[n:]
	return data
}

func (p *parser) readInt(width int) (n int) {
	for _, b := range p.readBytes(width) {
		n = n<<8 | int(b)
	}
	return n
}

func (p *parser) readVector(width int) *parser {
	return &parser{p.readBytes(p.readInt(width)), p.truncated}
}

// readCodes reads the rest as 16-bit code points.
func (p *parser) readCodes() (codes []int) {
	for len(p.rest) > 0 {
		codes = append(codes, p.readInt(2))
	}
	return codes
}

func encodeInt(width, n int) []byte {
	wide := binary.BigEndian.AppendUint32(nil, uint32(n))
	return wide[len(wide)-width:]
}

func encodeVector(width int, parts ...[]byte) []byte {
	content := slices.Concat(parts...)
	return append(encodeInt(width, len(content)), content...)
}

func encodeExtension(kind int, parts ...[]byte) []byte {
	return append(encodeInt(2, kind), encodeVector(2, parts...)...)
}

func encodeMessage(kind byte, parts ...[]byte) []byte {
	return append([]byte{kind}, encodeVector(3, parts...)...)
}
