package simtls

import "slices"

// answerHello12 sends the server's first flight of an ECDHE_ECDSA handshake (RFC 8422).
func (s *Server) answerHello12() {
	var extensions [][]byte
	if s.hello.secureRenegotiation { // OpenSSL refuses servers without it
		extensions = append(extensions, encodeExtension(extensionRenegotiation, encodeVector(1)))
	}
	if s.hello.extendedMasterSecret {
		extensions = append(extensions, encodeExtension(extensionExtendedMasterSecret))
	}
	s.sendServerHello(s.random, nil, extensions...)
	s.sendMessage(typeCertificate, encodeVector(3, encodeVector(3, s.certify(s.hello.serverName))))

	const namedCurve = 3
	parameters := slices.Concat([]byte{namedCurve}, encodeInt(2, s.group.id), encodeVector(1, s.ephemeral.PublicKey().Bytes()))
	s.sendMessage(typeServerKeyExchange, parameters, encodeSignature(s.hello.random, s.random, parameters))
	s.sendMessage(typeServerHelloDone)
	s.expect(typeClientKeyExchange, s.handleKeyExchange)
}

func (s *Server) handleKeyExchange(body []byte) error {
	shared, err := s.computeSharedSecret(newParser(body).readVector(1).rest)
	if err != nil {
		return err
	}
	c := s.suite
	master := s.deriveMasterSecret12(shared)
	keyBlock := newParser(c.computePRF(master, "key expansion", slices.Concat(s.random, s.hello.random), 2*(c.keyBytes+saltBytes)))
	clientKey := keyBlock.readBytes(c.keyBytes)
	serverKey := keyBlock.readBytes(c.keyBytes)
	in := c.newProtection(clientKey, keyBlock.readBytes(saltBytes))
	out := c.newProtection(serverKey, keyBlock.readBytes(saltBytes))

	const finishedBytes = 12
	s.pendingIn = &in
	s.expectFinished(c.computePRF(master, "client finished", c.computeDigest(s.transcript), finishedBytes), func() {
		s.sendChangeCipherSpec()
		s.out = out
		s.sendMessage(typeFinished, c.computePRF(master, "server finished", c.computeDigest(s.transcript), finishedBytes))
	})
	return nil
}

func (h *handshake) deriveMasterSecret12(shared []byte) []byte {
	const masterBytes = 48
	if h.hello.extendedMasterSecret { // RFC 7627
		return h.suite.computePRF(shared, "extended master secret", h.suite.computeDigest(h.transcript), masterBytes)
	}
	return h.suite.computePRF(shared, "master secret", slices.Concat(h.hello.random, h.random), masterBytes)
}

// computePRF is the pseudorandom function of RFC 5246, section 5.
func (c suite) computePRF(secret []byte, label string, seed []byte, length int) (output []byte) {
	seed = append([]byte(label), seed...)
	for chain := seed; len(output) < length; {
		chain = c.computeHMAC(secret, chain)
		output = append(output, c.computeHMAC(secret, slices.Concat(chain, seed))...)
	}
	return output[:length]
}
