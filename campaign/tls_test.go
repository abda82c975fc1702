package campaign

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// writeCertificate writes a self-signed certificate for some names, and its key.
func writeCertificate(t *testing.T, names ...string) (certFile, keyFile string) {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	template := &x509.Certificate{DNSNames: names, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	require.NoError(t, err)
	certFile, keyFile = filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
	require.NoError(t, os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	require.NoError(t, os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600))
	return certFile, keyFile
}

// connectEncrypted fails unless the connection has TLS.
func connectEncrypted(a address) error {
	c, err := a.connect("test", io.Discard)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.TLSConnectionState()
	return err
}

func TestAServerBeyondLoopbackIsVerifiedByItsToken(t *testing.T) {
	testtier.Long(t)
	local, err := serverOptions(t.TempDir(), anyLoopbackPort, "secret", nil)
	require.NoError(t, err)
	assert.Nil(t, local.TLSConfig)

	public, err := serverOptions(t.TempDir(), "0.0.0.0:4222", "secret", nil)
	require.NoError(t, err)
	at := startNATS(t, public) // which moves it to loopback
	for _, scheme := range []string{"tls://", "nats://"} {
		assert.NoError(t, connectEncrypted(address{url: scheme + at, token: "secret"}))
	}
	url := "tls://" + at
	assert.EqualError(t, connectEncrypted(address{url: url, token: "guess"}), url+" rejected the token in SEEDBED_TOKEN")
	assert.ErrorContains(t, connectEncrypted(address{url: url}), "its token verifies: set SEEDBED_TOKEN")
	ca, _ := writeCertificate(t, "localhost")
	assert.ErrorContains(t, connectEncrypted(address{url: url, token: "secret", ca: ca}), "leave out --ca")
	assert.NotNil(t, findOwnServer(at, "guess"), "it is running all the same")
}

func TestWorkersRefuseAServerThatDoesNotKnowTheToken(t *testing.T) {
	testtier.Long(t)
	config, err := serverTLS("another", nil)
	require.NoError(t, err)
	welcoming := startNATS(t, &server.Options{TLSConfig: config, TLSTimeout: 30}) // it would accept any token
	assert.ErrorContains(t, connectEncrypted(address{url: "tls://" + welcoming, token: "secret"}), "rejected the token")
	plain := startNATS(t, &server.Options{})
	assert.ErrorContains(t, connectEncrypted(address{url: "tls://" + plain, token: "secret"}), "has no TLS")
}

func TestTheUsersCertificate(t *testing.T) {
	testtier.Long(t)
	o := options{name: "test", dir: t.TempDir(), page: pageOptions{listen: "localhost:0"}}
	o.token = "secret"
	o.certFile, o.keyFile = writeCertificate(t, "localhost")
	require.NoError(t, o.checkListeners())
	_, leave, err := o.joinQueue(t.Context(), io.Discard)
	require.NoError(t, err, "the campaign reaches its server at 127.0.0.1, for which the certificate is not valid")
	defer leave()

	byName := strings.Replace(o.url, "127.0.0.1", "localhost", 1)
	assert.NoError(t, connectEncrypted(address{url: byName, token: "secret", ca: o.certFile}))
	assert.ErrorContains(t, connectEncrypted(address{url: byName, token: "secret"}), "name its authority with --ca FILE")
	assert.ErrorContains(t, connectEncrypted(address{url: o.url, token: "secret", ca: o.certFile}), "is not trusted")
	assert.ErrorContains(t, connectEncrypted(address{url: byName, token: "guess", ca: o.certFile}), "requires authentication")

	second := options{name: "test", dir: o.dir, listen: anyLoopbackPort}
	_, _, err = second.joinQueue(t.Context(), io.Discard)
	assert.ErrorContains(t, err, "already")

	var w window
	url, shut, err := w.servePage(o.page)
	require.NoError(t, err)
	defer shut()
	roots := x509.NewCertPool()
	roots.AddCert(o.certificate.Leaf)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "localhost"}}}
	for host, want := range map[string]int{"localhost": http.StatusOK, "other.example": http.StatusForbidden} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		require.NoError(t, err)
		request.Host = host
		response, err := client.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		assert.Equal(t, want, response.StatusCode)
		assert.NotNil(t, response.TLS)
	}
}

func TestThePageAnswersOnlyItsOwnHosts(t *testing.T) {
	certificate, err := loadCertificate(writeCertificate(t, "*.ci.example"))
	require.NoError(t, err)
	machine, err := os.Hostname()
	require.NoError(t, err)
	for _, c := range []struct {
		page            pageOptions
		served, refused string
	}{
		{pageOptions{listen: "127.0.0.1:80"}, "127.0.0.1:80 127.0.0.1:9999 localhost LOCALHOST.:80 [::1]:80",
			"other.example other.example:80 localhost.other.example 127.0.0.1.other.example 192.0.2.1"},
		{pageOptions{listen: "127.0.0.1:80", hosts: []string{"Proxy.example:443"}}, "proxy.example", "a.proxy.example"},
		{pageOptions{listen: ":80", insecure: true}, "192.0.2.1:80 [2001:db8::1] " + machine, "other.example :80"},
		{pageOptions{listen: "box.example:80", insecure: true}, "box.example:80", "other.example"},
		{pageOptions{listen: "0.0.0.0:443", certificate: certificate}, "seedbed.ci.example", "ci.example other.example"},
	} {
		require.NoError(t, c.page.check())
		handler := c.page.guardHosts(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		for want, hosts := range map[int]string{http.StatusOK: c.served, http.StatusForbidden: c.refused} {
			for host := range strings.FieldsSeq(hosts) {
				r, out := httptest.NewRequest(http.MethodGet, "/status.json", nil), httptest.NewRecorder()
				r.Host = host
				handler.ServeHTTP(out, r)
				assert.Equal(t, want, out.Code, "%s at %s", host, c.page.listen)
			}
		}
	}
}
