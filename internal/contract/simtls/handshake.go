package simtls

import (
	"bytes"
	"crypto"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	_ "crypto/sha512" // for crypto.SHA384
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/authority"
)

// Types of handshake messages.
const (
	typeClientHello         = 1
	typeServerHello         = 2
	typeEncryptedExtensions = 8
	typeCertificate         = 11
	typeServerKeyExchange   = 12
	typeServerHelloDone     = 14
	typeCertificateVerify   = 15
	typeClientKeyExchange   = 16
	typeFinished            = 20
	typeKeyUpdate           = 24
	typeMessageHash         = 254
)

const signatureP256SHA256 = 0x0403

var (
	errVersion    = &alertError{alertProtocolVersion, "TLS before version 1.2"}
	errAlgorithms = &alertError{alertHandshakeFailure, "TLS without AES-GCM, ECDSA on P-256, and ECDHE on X25519 or a NIST curve"}
)

// group is a curve for key exchange.
type group struct {
	id          int
	curve       ecdh.Curve
	scalarBytes int
}

// groups are in the order of preference.
var groups = []group{{29, ecdh.X25519(), 32}, {23, ecdh.P256(), 32}, {24, ecdh.P384(), 48}, {25, ecdh.P521(), 66}}

// handshake is the state of the negotiation.
type handshake struct {
	expected byte // the only type of message that may arrive next
	handle   func(body []byte) error

	transcript []byte // all messages so far, including the one that is being handled
	hello      *clientHello
	suite      suite
	group      group
	random     []byte
	ephemeral  *ecdh.PrivateKey
	retried    bool        // a HelloRetryRequest was sent
	pendingIn  *protection // takes effect at the client's ChangeCipherSpec
}

func (h *handshake) expect(kind byte, handle func(body []byte) error) {
	h.expected, h.handle = kind, handle
}

// handleFragment handles the messages that a record completes.
func (s *Server) handleFragment(fragment []byte) error {
	s.fragments = append(s.fragments, fragment...)
	for {
		p := newParser(s.fragments)
		kind := byte(p.readInt(1))
		body := p.readVector(3).rest
		if *p.truncated {
			return nil
		}
		if kind != s.expected {
			return errUnexpected
		}
		s.transcript = append(s.transcript, encodeMessage(kind, body)...)
		s.fragments = p.rest
		if err := s.handle(body); err != nil {
			return err
		}
	}
}

// sendMessage starts a new record, on which Decrypt relies.
func (s *Server) sendMessage(kind byte, parts ...[]byte) {
	message := encodeMessage(kind, parts...)
	s.transcript = append(s.transcript, message...)
	s.sendRecords(recordHandshake, message)
}

func (s *Server) sendServerHello(random, sessionID []byte, extensions ...[]byte) {
	noCompression := []byte{0}
	s.sendMessage(typeServerHello, encodeInt(2, version12), random, encodeVector(1, sessionID), encodeInt(2, s.suite.id), noCompression,
		encodeVector(2, extensions...))
}

func (s *Server) sendChangeCipherSpec() { s.sendRecords(recordChangeCipherSpec, []byte{1}) }

func (s *Server) handleClientHello(body []byte) (err error) {
	s.hello, err = parseClientHello(body)
	if err != nil {
		return err
	}
	if err := s.chooseAlgorithms(); err != nil {
		return err
	}
	// The client's random number comes from the run's seed, and is the only source of ours.
	s.random = must(hkdf.Expand(sha256.New, s.hello.random, "random", randomBytes))
	scalar := must(hkdf.Expand(sha256.New, s.hello.random, "ephemeral key", s.group.scalarBytes))
	scalar[0] = 0 // below the order of each NIST curve
	s.ephemeral = must(s.group.curve.NewPrivateKey(scalar))
	if s.suite.version == version13 {
		return s.answerHello13()
	}
	s.answerHello12()
	return nil
}

func (h *handshake) chooseAlgorithms() error {
	offer := h.hello
	if !slices.Contains(offer.versions, version13) && !slices.Contains(offer.versions, version12) {
		return errVersion
	}
	suiteIndex := slices.IndexFunc(suites, func(c suite) bool {
		return slices.Contains(offer.versions, c.version) && slices.Contains(offer.suites, c.id)
	})
	// A group for which the client has sent a key saves a round trip.
	groupIndex := slices.IndexFunc(groups, func(g group) bool { return offer.shares[g.id] != nil })
	if groupIndex < 0 {
		groupIndex = slices.IndexFunc(groups, func(g group) bool { return slices.Contains(offer.groups, g.id) })
	}
	if suiteIndex < 0 || groupIndex < 0 || !slices.Contains(offer.signatures, signatureP256SHA256) {
		return errAlgorithms
	}
	h.suite = suites[suiteIndex]
	h.group = groups[groupIndex]
	return nil
}

func (h *handshake) computeSharedSecret(clientShare []byte) ([]byte, error) {
	public, err := h.group.curve.NewPublicKey(clientShare)
	if err != nil {
		return nil, errMalformed
	}
	shared, err := h.ephemeral.ECDH(public)
	if err != nil {
		return nil, errMalformed
	}
	return shared, nil
}

// expectFinished awaits the client's last message. switchKeys must leave both directions ready for application data.
func (s *Server) expectFinished(want []byte, switchKeys func()) {
	s.expect(typeFinished, func(body []byte) error {
		if s.pendingIn != nil {
			return errUnexpected
		}
		if !bytes.Equal(body, want) {
			return errCorrupt
		}
		switchKeys()
		s.established = true
		s.expect(typeKeyUpdate, s.handleKeyUpdate)
		s.Send(s.held)
		s.held = nil
		return nil
	})
}

// deriveSigningKey returns the key that all services share.
func deriveSigningKey() authority.Key { return authority.DeriveKey("every service") }

// encodeSignature signs content, and puts the algorithm before the result.
func encodeSignature(content ...[]byte) []byte {
	digest := sha256.Sum256(slices.Concat(content...))
	signature := must(deriveSigningKey().Sign(nil, digest[:], crypto.SHA256))
	return append(encodeInt(2, signatureP256SHA256), encodeVector(2, signature)...)
}

func (c suite) computeDigest(data []byte) []byte {
	h := c.hash.New()
	h.Write(data)
	return h.Sum(nil)
}

func (c suite) computeHMAC(key, data []byte) []byte {
	h := hmac.New(c.hash.New, key)
	h.Write(data)
	return h.Sum(nil)
}
