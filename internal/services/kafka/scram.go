package kafka

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"hash"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const (
	scramIterations = 4096 // the least that Kafka and its clients accept
	scramSalt       = "seedbed's brokers"
)

// The client's messages in RFC 5802, without channel binding.
var (
	scramFirst   = regexp.MustCompile(`^([ny],(?:a=([^,]*))?,)(n=([^,]+),r=([^,]+)(?:,.*)?)$`)
	scramFinal   = regexp.MustCompile(`^(c=([^,]+),r=([^,]+)(?:,.*)?),p=([^,]+)$`)
	scramEscapes = strings.NewReplacer("=2C", ",", "=3D", "=")
)

// scramServer is one SCRAM mechanism. It is read only, and shared by all runs because salting is slow by design.
type scramServer struct {
	newHash func() hash.Hash
	salted  map[string][]byte // passwords, by user
}

func newSCRAMServers(s *saslConfig) map[string]*scramServer {
	if s == nil {
		return nil
	}
	return map[string]*scramServer{scramSHA256: newSCRAMServer(sha256.New, s.Users), scramSHA512: newSCRAMServer(sha512.New, s.Users)}
}

func newSCRAMServer(newHash func() hash.Hash, passwords map[string]string) *scramServer {
	s := &scramServer{newHash: newHash, salted: map[string][]byte{}}
	for _, user := range slices.Sorted(maps.Keys(passwords)) {
		s.salted[user], _ = pbkdf2.Key(newHash, passwords[user], []byte(scramSalt), scramIterations, newHash().Size()) // the sizes are valid
	}
	return s
}

// scramChallenge is a login that awaits the client's proof.
type scramChallenge struct {
	*scramServer
	user, header, nonce string
	transcript          string // of the first two messages
}

// begin returns the step that answers a client's first message.
func (s *scramServer) begin(serverNonce string) saslStep {
	return func(token string) (string, saslStep, error) {
		fields := scramFirst.FindStringSubmatch(token)
		if fields == nil {
			return "", nil, errBadToken
		}
		header, actAs, body, user, clientNonce := fields[1], fields[2], fields[3], fields[4], fields[5]
		c := &scramChallenge{scramServer: s, user: scramEscapes.Replace(user), header: header, nonce: clientNonce + serverNonce}
		if s.salted[c.user] == nil || actAs != "" && actAs != user {
			return "", nil, errBadCredentials
		}
		reply := fmt.Sprintf("r=%s,s=%s,i=%d", c.nonce, encodeBase64([]byte(scramSalt)), scramIterations)
		c.transcript = body + "," + reply
		return reply, c.verifyProof, nil
	}
}

func (c *scramChallenge) verifyProof(token string) (string, saslStep, error) {
	fields := scramFinal.FindStringSubmatch(token)
	if fields == nil {
		return "", nil, errBadToken
	}
	body, binding, nonce, proof := fields[1], fields[2], fields[3], fields[4]
	// A suffix suffices because older versions of librdkafka repeat their part of the nonce.
	if binding != encodeBase64([]byte(c.header)) || !strings.HasSuffix(nonce, c.nonce) {
		return "", nil, errBadToken
	}
	transcript := c.transcript + "," + body
	clientKey := c.sign(c.salted[c.user], "Client Key")
	storedKey := c.newHash()
	storedKey.Write(clientKey)
	want := c.sign(storedKey.Sum(nil), transcript)
	subtle.XORBytes(want, want, clientKey)
	if proof != encodeBase64(want) {
		return "", nil, errBadCredentials
	}
	serverKey := c.sign(c.salted[c.user], "Server Key")
	return "v=" + encodeBase64(c.sign(serverKey, transcript)), nil, nil
}

func (s *scramServer) sign(key []byte, message string) []byte {
	mac := hmac.New(s.newHash, key)
	mac.Write([]byte(message))
	return mac.Sum(nil)
}

func encodeBase64(data []byte) string { return base64.StdEncoding.EncodeToString(data) }
