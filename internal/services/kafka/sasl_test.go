package kafka

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

// logIn runs franz-go's side of a mechanism until it is done, or the broker closes the connection.
func (p *pipe) logIn(m sasl.Mechanism, handshakeVersion int16) {
	t := p.cluster.t
	p.expect(model.None, &kmsg.SASLHandshakeRequest{Version: handshakeVersion, Mechanism: m.Name()})
	session, token, err := m.Authenticate(t.Context(), "kafka1")
	require.NoError(t, err)
	for done := false; !done; {
		var reply []byte
		if handshakeVersion == 0 {
			p.output = nil
			p.write(withSize(token))
			reply, _ = cutFrame(p.output)
		} else {
			reply = p.call(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: token}).(*kmsg.SASLAuthenticateResponse).SASLAuthBytes
		}
		if p.closed {
			return
		}
		done, token, err = session.Challenge(reply)
		require.NoError(t, err)
	}
}

func TestOnlyTheRightPasswordLogsIn(t *testing.T) {
	settings := smallConfig()
	settings.SASL = &saslConfig{Users: map[string]string{"a,=": "b"}}
	runCluster(t, settings, func(c *testCluster) {
		for credentials, valid := range map[plain.Auth]bool{{User: "a,=", Pass: "b"}: true, {User: "a,=", Pass: "c"}: false, {User: "z", Pass: "b"}: false} {
			salted := scram.Auth{User: credentials.User, Pass: credentials.Pass, Nonce: []byte("nonce")}
			for _, m := range []sasl.Mechanism{credentials.AsMechanism(), salted.AsSha256Mechanism(), salted.AsSha512Mechanism()} {
				for version := range int16(2) {
					p := c.connect(1)
					p.logIn(m, version)
					require.Equal(t, !valid, p.closed, "%s v%d as %v", m.Name(), version, credentials)
					if valid {
						p.expect(model.None, produce("a", "x"))
					}
				}
			}
		}
		assert.Contains(t, c.unsupported, "SASL with an unknown user or a wrong password; see services.kafka.sasl")
	})
}

func TestAMismatchOfSASLNamesItsSetting(t *testing.T) {
	settings := smallConfig()
	handshake := &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: plainMechanism}
	runCluster(t, settings, func(c *testCluster) {
		c.connect(1).expect(illegalSASLState, handshake)
		assert.Equal(t, []string{"SASL PLAIN, which needs services.kafka.sasl"}, c.unsupported)
	})
	settings.SASL = &saslConfig{Users: map[string]string{"a": "b"}, Mechanisms: []string{scramSHA256}}
	runCluster(t, settings, func(c *testCluster) {
		c.connect(1).expect(unsupportedSASLMechanism, handshake)
		p := c.connect(1)
		p.expect(model.None, &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: scramSHA256})
		p.expect(model.None, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte("n,,n=a,r=nonce")})
		assert.Nil(t, p.call(produce("a", "x")), "the proof is missing")
		assert.Equal(t, []string{
			"SASL PLAIN, which is not in services.kafka.sasl.mechanisms", "a request without SASL, which services.kafka.sasl requires",
		}, c.unsupported)
	})
}
