package simtls

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/contract/authority"
)

const greeting = "hello, "

// echoConn is a client's connection to a Server that greets it and then echoes. The server runs within Write.
type echoConn struct {
	net.Conn
	server   *Server
	up, down []byte
	read     int
	err      error
}

func newEchoConn() *echoConn {
	c := &echoConn{server: NewServer("s3", "*.s3", "10.0.0.7")}
	c.server.Send([]byte(greeting))
	return c
}

func (c *echoConn) Write(b []byte) (int, error) {
	c.up = append(c.up, b...)
	for part := range slices.Chunk(b, 3) { // splits every header
		var plain []byte
		plain, c.err = c.server.Receive(nil, part)
		c.server.Send(plain)
		c.down = append(c.down, c.server.TakeOutput()...)
	}
	return len(b), nil
}

func (c *echoConn) Read(b []byte) (int, error) {
	n, err := bytes.NewReader(c.down[c.read:]).Read(b)
	c.read += n
	return n, err
}

func (c *echoConn) SetWriteDeadline(time.Time) error { return nil }

func dial(config *tls.Config) (*tls.Conn, *echoConn) {
	if config.RootCAs == nil {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(authority.Root().PEM()))
	}
	if config.ServerName == "" {
		config.ServerName = "s3"
	}
	c := newEchoConn()
	return tls.Client(c, config), c
}

func exchange(t *testing.T, config *tls.Config, request []byte) *echoConn {
	client, c := dial(config)
	_, err := client.Write(request)
	require.NoError(t, err)
	require.NoError(t, client.CloseWrite())
	require.Equal(t, io.EOF, c.err)
	response, err := io.ReadAll(client)
	require.NoError(t, err)
	require.Equal(t, greeting+string(request), string(response))
	return c
}

func joinData(records []Record) (data string) {
	for _, r := range records {
		data += string(r.Data)
	}
	return data
}

func TestClientsExchangeDataThatDecryptRecovers(t *testing.T) {
	for name, config := range map[string]*tls.Config{
		"default":  {},
		"1.2":      {MaxVersion: tls.VersionTLS12},
		"AES-256":  {MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384}},
		"P-256":    {CurvePreferences: []tls.CurveID{tls.CurveP256}},
		"P-521":    {CurvePreferences: []tls.CurveID{tls.CurveP521}},
		"retry":    {CurvePreferences: []tls.CurveID{tls.X25519MLKEM768, tls.CurveP384}},
		"wildcard": {ServerName: "my.logs.s3"},
		"address":  {ServerName: "10.0.0.7"},
		"loopback": {ServerName: "localhost"},
		"in 1970":  {Time: func() time.Time { return time.Unix(0, 0) }},
		"in 2514":  {Time: func() time.Time { return time.Unix(1<<34, 0) }},
	} {
		t.Run(name, func(t *testing.T) {
			request := bytes.Repeat([]byte("abc\x00"), 10_000)
			c := exchange(t, config, request)
			assert.Equal(t, name == "retry", c.server.retried)
			up, down := Decrypt(c.up, c.down)
			assert.Equal(t, string(request), joinData(up))
			assert.Equal(t, greeting+string(request), joinData(down))
		})
	}
}

func TestFailedHandshakesAreNamed(t *testing.T) {
	for want, config := range map[string]*tls.Config{
		"before version 1.2":      {MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11},
		"without AES-GCM":         {MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256}},
		"use the service's name":  {ServerName: "kafka"},
		"rejects the certificate": {RootCAs: x509.NewCertPool()},
	} {
		client, c := dial(config)
		assert.Error(t, client.Handshake(), want)
		assert.ErrorContains(t, c.err, want)
	}
	_, err := NewServer().Receive(nil, []byte("GET /"))
	assert.Equal(t, ErrPlaintext, err)
}

func TestOutputDependsOnlyOnInput(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		first := exchange(t, &tls.Config{MaxVersion: version}, []byte("ping"))
		var workers sync.WaitGroup
		for range 8 {
			workers.Go(func() {
				again := newEchoConn()
				_, _ = again.Write(first.up)
				assert.Equal(t, first.down, again.down)
			})
		}
		workers.Wait()
	}
}

// The digest covers the certificates, the ephemeral key and a signature. If it changes, so do all saved runs with TLS.
func TestAnAbandonedHandshakeIsTheSameOnEveryHostAndLeavesNoGoroutine(t *testing.T) {
	x25519 := encodeInt(2, groups[0].id)
	hello := encodeMessage(typeClientHello, encodeInt(2, version12), make([]byte, randomBytes), encodeVector(1),
		encodeVector(2, encodeInt(2, suites[0].id)), encodeVector(1, []byte{0}), encodeVector(2,
			encodeExtension(extensionVersions, encodeVector(1, encodeInt(2, version13))),
			encodeExtension(extensionSignatures, encodeVector(2, encodeInt(2, signatureP256SHA256))),
			encodeExtension(extensionKeyShare, encodeVector(2, x25519, encodeVector(2, bytes.Repeat([]byte{9}, 32))))))
	goroutines := runtime.NumGoroutine()
	c := newEchoConn()
	_, _ = c.Write(new(protection).sealRecord(nil, recordHandshake, hello))
	require.NoError(t, c.err)
	assert.LessOrEqual(t, runtime.NumGoroutine(), goroutines)
	assert.Equal(t, "ed51ff8c756b7d60", fmt.Sprintf("%.8x", sha256.Sum256(slices.Concat(authority.Root(), c.down))))
}

func TestDamagedInputYieldsNoWrongData(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		first := exchange(t, &tls.Config{MaxVersion: version, CurvePreferences: []tls.CurveID{tls.X25519}}, []byte("ping"))
		for i := 0; i < len(first.up); i += 4 {
			damaged := slices.Clone(first.up)
			damaged[i] ^= 0x11
			plain, _ := newEchoConn().server.Receive(nil, damaged)
			assert.Contains(t, []string{"", "ping"}, string(plain))
		}
	}
}
