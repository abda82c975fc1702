// Package simtls is the server side of TLS 1.3 (RFC 8446) and TLS 1.2 (RFC 5246) for simulated services. It offers no secrecy: its
// output is a function of its input, which makes runs deterministic and lets [Decrypt] read a recorded connection.
//
// crypto/tls cannot do this job. Its handshake blocks, so it needs a goroutine that would outlive a run, and it takes ephemeral keys
// from the host's randomness whatever Config.Rand is. Its choice of cipher also depends on the host's CPU.
//
// The server has ECDHE, ECDSA and AES-GCM. It has no resumption, renegotiation, ALPN or client certificates.
package simtls

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/authority"
)

// Server is one end of a connection. No method blocks; after each, the caller sends what TakeOutput returns.
type Server struct {
	certify func(serverName string) authority.Certificate

	in, out   protection
	input     []byte // the start of a record
	fragments []byte // the start of a handshake message
	output    []byte
	held      []byte // application data that waits for the end of the handshake

	handshake
	established bool
	readErr     error // once set, input is ignored
	writeClosed bool
}

// Errors of Receive. Like the others, they describe the client's input as a noun phrase.
var (
	ErrPlaintext = errors.New("plaintext at a TLS port")

	errMalformed  = &alertError{alertDecodeError, "a malformed TLS message"}
	errUnexpected = &alertError{alertUnexpectedMessage, "a TLS message out of order"}
	errCorrupt    = &alertError{alertBadRecordMAC, "a TLS record that fails authentication"}
)

// Descriptions of alerts.
const (
	alertCloseNotify       = 0
	alertUnexpectedMessage = 10
	alertBadRecordMAC      = 20
	alertHandshakeFailure  = 40
	alertBadCertificate    = 42
	alertUnknownCert       = 46
	alertUnknownCA         = 48
	alertDecodeError       = 50
	alertProtocolVersion   = 70
	alertUserCanceled      = 90
)

// Levels of alerts.
const (
	levelWarning = 1
	levelFatal   = 2
)

// alertError is a failure that the client is told of.
type alertError struct {
	description byte
	text        string
}

func (e *alertError) Error() string { return e.text }

// NewServer returns a server whose certificate is valid for these host names and addresses. "*.s3" matches every name that ends in ".s3".
func NewServer(names ...string) *Server {
	return newServer(func(serverName string) authority.Certificate {
		// OpenSSL rejects a wildcard directly below a top-level domain, so the certificate spells the name out.
		expanded := slices.Clone(names)
		for i, name := range names {
			suffix, isWildcard := strings.CutPrefix(name, "*")
			if isWildcard && strings.HasSuffix(serverName, suffix) {
				expanded[i] = serverName
			}
		}
		return authority.Issue(deriveSigningKey(), expanded...)
	})
}

func newServer(certify func(serverName string) authority.Certificate) *Server {
	s := &Server{certify: certify}
	s.expect(typeClientHello, s.handleClientHello)
	return s
}

// Receive takes the client's next bytes, and appends the application data that they complete to plain. The error is io.EOF if the
// client has ended its input in order. Any other ends both directions.
func (s *Server) Receive(plain, arrived []byte) ([]byte, error) {
	if s.readErr != nil {
		return plain, s.readErr
	}
	s.input = append(s.input, arrived...)
	if s.hello == nil && len(s.input) > 0 && s.input[0] != recordHandshake {
		s.endInput(ErrPlaintext)
	}
	for s.readErr == nil {
		record := peekRecord(s.input)
		if record == nil {
			break
		}
		s.input = s.input[len(record):]
		data, err := s.handleRecord(record)
		if err != nil {
			s.endInput(err)
		}
		plain = append(plain, data...)
	}
	return plain, s.readErr
}

// Send encrypts application data, at once or when the handshake is complete.
func (s *Server) Send(data []byte) {
	switch {
	case s.writeClosed:
	case s.established:
		s.sendRecords(recordData, data)
	default:
		s.held = append(s.held, data...)
	}
}

// Close ends the output in order.
func (s *Server) Close() { s.sendAlert(levelWarning, alertCloseNotify) }

// TakeOutput returns the bytes for the client since its last call.
func (s *Server) TakeOutput() []byte {
	output := s.output
	s.output = nil
	return output
}

func (s *Server) endInput(err error) {
	s.readErr = err
	if alert, ok := errors.AsType[*alertError](err); ok {
		s.sendAlert(levelFatal, alert.description)
	}
	if !errors.Is(err, io.EOF) {
		s.writeClosed = true
	}
}

func (s *Server) sendAlert(level, description byte) {
	s.sendRecords(recordAlert, []byte{level, description})
	s.writeClosed = true
}

func (s *Server) sendRecords(kind byte, content []byte) {
	if s.writeClosed {
		return
	}
	for fragment := range slices.Chunk(content, maxFragmentBytes) {
		s.output = s.out.sealRecord(s.output, kind, fragment)
	}
}

// handleRecord returns the record's application data, if it has any.
func (s *Server) handleRecord(record []byte) ([]byte, error) {
	outerKind, payload := record[0], record[headerBytes:]
	switch {
	case s.established:
	case outerKind == recordChangeCipherSpec: // meaningless in TLS 1.3
		if s.pendingIn != nil {
			s.in, s.pendingIn = *s.pendingIn, nil
		}
		return nil, nil
	case outerKind == recordAlert && len(payload) == alertBytes: // OpenSSL rejects a certificate before it starts to encrypt
		return nil, decodeAlert(payload)
	}
	kind, content, err := s.in.openRecord(record)
	switch {
	case err != nil:
		return nil, err
	case kind == recordAlert:
		return nil, decodeAlert(content)
	case kind == recordHandshake:
		return nil, s.handleFragment(content)
	case kind == recordData && s.established:
		return content, nil
	}
	return nil, errUnexpected
}

func decodeAlert(content []byte) error {
	if len(content) != alertBytes {
		return errMalformed
	}
	switch description := content[1]; description {
	case alertCloseNotify, alertUserCanceled:
		return io.EOF
	case alertBadCertificate, alertUnknownCert, alertUnknownCA:
		return errors.New("a TLS client that rejects the certificate; use the service's name, and trust " + authority.BundlePath)
	default:
		return fmt.Errorf("TLS alert %d from a client", description)
	}
}
