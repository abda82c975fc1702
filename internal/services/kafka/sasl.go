package kafka

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/guest/service"
)

const (
	plainMechanism = "PLAIN"
	scramSHA256    = "SCRAM-SHA-256"
	scramSHA512    = "SCRAM-SHA-512"
)

type saslConfig struct {
	Users      map[string]string `yaml:"users" spec:"required" example:"{alice: secret}" doc:"The password of each user."`
	Mechanisms []string          `yaml:"mechanisms" choices:"PLAIN SCRAM-SHA-256 SCRAM-SHA-512" doc:"Default: all three."`
}

func (s *saslConfig) validate() error {
	if s == nil {
		return nil
	}
	if len(s.Users) == 0 {
		return service.Errorf("sasl.users", "no client could authenticate; for example: users: {alice: secret}")
	}
	for _, user := range slices.Sorted(maps.Keys(s.Users)) {
		if s.Users[user] == "" {
			return service.Errorf("sasl.users."+user, "needs a password; for example: %s: secret", user)
		}
	}
	return nil
}

func (s *saslConfig) listMechanisms() []string {
	if len(s.Mechanisms) == 0 {
		return []string{plainMechanism, scramSHA256, scramSHA512}
	}
	return s.Mechanisms
}

// saslStep consumes a client's token. next is nil once the client has authenticated.
type saslStep func(token string) (reply string, next saslStep, err error)

// login is the SASL state of a connection.
type login struct {
	authenticated bool
	nextStep      saslStep // non-nil from a handshake until its outcome
	bareTokens    bool     // frames are tokens instead of requests, after a handshake of version 0
}

var (
	errBadCredentials = errors.New("an unknown user or a wrong password")
	errBadToken       = errors.New("a malformed token")
)

// checkLogin returns an error for a request that needs authentication first.
func (c *connection) checkLogin(key kmsg.Key) error {
	if c.cluster.SASL == nil || c.authenticated || key == kmsg.ApiVersions || key == kmsg.SASLHandshake || key == kmsg.SASLAuthenticate {
		return nil
	}
	return fmt.Errorf("a request without SASL, which %s requires", c.cluster.nameSetting("sasl"))
}

func (x *exchange) serveSASLHandshake(in *kmsg.SASLHandshakeRequest) {
	c := x.cluster
	if c.SASL == nil {
		c.run.Unsupported(fmt.Sprintf("SASL %s, which needs %s", in.Mechanism, c.nameSetting("sasl")))
		x.respond(&kmsg.SASLHandshakeResponse{ErrorCode: int16(illegalSASLState)})
		return
	}
	out := &kmsg.SASLHandshakeResponse{SupportedMechanisms: c.SASL.listMechanisms()}
	if !slices.Contains(out.SupportedMechanisms, in.Mechanism) {
		c.run.Unsupported(fmt.Sprintf("SASL %s, which is not in %s", in.Mechanism, c.nameSetting("sasl.mechanisms")))
		out.ErrorCode = int16(unsupportedSASLMechanism)
		x.respondAndClose(out)
		return
	}
	x.login = login{nextStep: c.SASL.verifyPlain, bareTokens: in.Version == 0}
	if in.Mechanism != plainMechanism {
		x.nextStep = c.scram[in.Mechanism].begin(fmt.Sprintf("%016x", x.env.Rand().Uint64()))
	}
	x.respond(out)
}

func (x *exchange) serveSASLAuthenticate(in *kmsg.SASLAuthenticateRequest) {
	if x.nextStep == nil {
		x.cluster.run.Unsupported("SASLAuthenticate without a handshake")
		x.respondAndClose(&kmsg.SASLAuthenticateResponse{ErrorCode: int16(illegalSASLState)})
		return
	}
	reply, err := x.advanceLogin(in.SASLAuthBytes)
	if err != nil {
		x.cluster.run.Unsupported(err.Error())
		x.respondAndClose(&kmsg.SASLAuthenticateResponse{ErrorCode: int16(saslAuthenticationFailed), ErrorMessage: new(err.Error())})
		return
	}
	x.respond(&kmsg.SASLAuthenticateResponse{SASLAuthBytes: reply})
}

func (c *connection) serveBareToken(token []byte) error {
	reply, err := c.advanceLogin(token)
	if err == nil {
		c.Send(append(binary.BigEndian.AppendUint32(nil, uint32(len(reply))), reply...))
	}
	return err
}

func (c *connection) advanceLogin(token []byte) ([]byte, error) {
	reply, next, err := c.nextStep(string(token))
	if err != nil {
		return nil, fmt.Errorf("SASL with %w; see %s", err, c.cluster.nameSetting("sasl"))
	}
	c.nextStep = next
	if next == nil {
		c.login = login{authenticated: true}
		c.cluster.run.Situation(c.cluster.isLoggedInto())()
	}
	return []byte(reply), nil
}

// verifyPlain is the only step of PLAIN (RFC 4616). Like Kafka, it lets no user act as another.
func (s *saslConfig) verifyPlain(token string) (string, saslStep, error) {
	fields := strings.Split(token, "\x00")
	if len(fields) != 3 {
		return "", nil, errBadToken
	}
	actAs, user, password := fields[0], fields[1], fields[2]
	if want, known := s.Users[user]; !known || password != want || actAs != "" && actAs != user {
		return "", nil, errBadCredentials
	}
	return "", nil, nil
}
