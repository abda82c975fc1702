package simtls

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"slices"
)

// answerHello13 sends the server's whole flight. The key schedule is that of RFC 8446, section 7.1.
func (s *Server) answerHello13() error {
	clientShare := s.hello.shares[s.group.id]
	if clientShare == nil {
		return s.requestRetry()
	}
	shared, err := s.computeSharedSecret(clientShare)
	if err != nil {
		return err
	}
	s.sendServerHello13(s.random, encodeVector(2, s.ephemeral.PublicKey().Bytes()))

	c := s.suite
	zeros := make([]byte, c.hash.Size())
	earlySecret := must(hkdf.Extract(c.hash.New, zeros, nil))
	handshakeSecret := c.advanceSchedule(earlySecret, shared)
	s.in = c.deriveProtection(c.deriveSecret(handshakeSecret, "c hs traffic", s.transcript))
	s.out = c.deriveProtection(c.deriveSecret(handshakeSecret, "s hs traffic", s.transcript))

	const signaturePadding, signatureContext = 64, "TLS 1.3, server CertificateVerify\x00"
	noContext, noExtensions := encodeVector(1), encodeVector(2)
	s.sendMessage(typeEncryptedExtensions, noExtensions)
	s.sendMessage(typeCertificate, noContext, encodeVector(3, encodeVector(3, s.certify(s.hello.serverName)), noExtensions))
	s.sendMessage(typeCertificateVerify,
		encodeSignature(bytes.Repeat([]byte(" "), signaturePadding), []byte(signatureContext), c.computeDigest(s.transcript)))
	s.sendMessage(typeFinished, c.computeFinished13(s.out.secret, s.transcript))

	masterSecret := c.advanceSchedule(handshakeSecret, zeros)
	in := c.deriveProtection(c.deriveSecret(masterSecret, "c ap traffic", s.transcript))
	s.out = c.deriveProtection(c.deriveSecret(masterSecret, "s ap traffic", s.transcript))
	s.expectFinished(c.computeFinished13(s.in.secret, s.transcript), func() { s.in = in })
	return nil
}

// requestRetry asks for a second ClientHello, with a key of the chosen group.
func (s *Server) requestRetry() error {
	if s.retried {
		return errAlgorithms
	}
	s.transcript = encodeMessage(typeMessageHash, s.suite.computeDigest(s.transcript))
	marker := sha256.Sum256([]byte("HelloRetryRequest"))
	s.sendServerHello13(marker[:], nil)
	s.retried = true
	return nil
}

func (s *Server) sendServerHello13(random, share []byte) {
	s.sendServerHello(random, s.hello.sessionID,
		encodeExtension(extensionVersions, encodeInt(2, version13)), encodeExtension(extensionKeyShare, encodeInt(2, s.group.id), share))
	if len(s.hello.sessionID) > 0 && !s.retried { // middlebox compatibility mode
		s.sendChangeCipherSpec()
	}
}

func (s *Server) handleKeyUpdate(body []byte) error {
	const notRequested, requested = 0, 1
	if s.suite.version != version13 || len(body) != 1 {
		return errUnexpected
	}
	s.in.updateKey()
	if body[0] == requested {
		s.sendMessage(typeKeyUpdate, []byte{notRequested})
		s.out.updateKey()
	}
	return nil
}

func (p *protection) updateKey() {
	c := p.suite
	*p = c.deriveProtection(c.expandLabel(p.secret, "traffic upd", nil, c.hash.Size()))
}

func (c suite) expandLabel(secret []byte, label string, context []byte, length int) []byte {
	info := slices.Concat(encodeInt(2, length), encodeVector(1, []byte("tls13 "+label)), encodeVector(1, context))
	return must(hkdf.Expand(c.hash.New, secret, string(info), length))
}

func (c suite) deriveSecret(secret []byte, label string, transcript []byte) []byte {
	return c.expandLabel(secret, label, c.computeDigest(transcript), c.hash.Size())
}

func (c suite) advanceSchedule(secret, input []byte) []byte {
	return must(hkdf.Extract(c.hash.New, input, c.deriveSecret(secret, "derived", nil)))
}

func (c suite) deriveProtection(secret []byte) protection {
	p := c.newProtection(c.expandLabel(secret, "key", nil, c.keyBytes), c.expandLabel(secret, "iv", nil, nonceBytes))
	p.secret = secret
	return p
}

func (c suite) computeFinished13(secret, transcript []byte) []byte {
	return c.computeHMAC(c.expandLabel(secret, "finished", nil, c.hash.Size()), c.computeDigest(transcript))
}
