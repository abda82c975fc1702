package campaign

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/spf13/pflag"
)

// address is a NATS server, and what opens it. A token has no flag: whoever lists processes would read it.
type address struct {
	url   string
	creds string // file
	ca    string // file
	token string
	// tokenTLS says that the server is a campaign's own and has TLS, so that the token verifies it.
	tokenTLS bool
}

const tokenTLSFlag = "token-tls"

// tokenVariable has the token of the server; workers that are started here get it from there, too.
const tokenVariable = "SEEDBED_TOKEN"

func (a *address) defineFlags(f *pflag.FlagSet) {
	f.StringVar(&a.url, "nats", "", "use the NATS server (with JetStream) at this `URL`; a token is read from "+tokenVariable)
	f.StringVar(&a.creds, "creds", "", "authenticate with the credentials in this `FILE`")
	f.StringVar(&a.ca, "ca", "", "trust the certificates in this `FILE`")
	a.token = os.Getenv(tokenVariable)
}

// formatArgs are the flags that lead another process there.
func (a *address) formatArgs() (list []string) {
	for _, f := range [][2]string{{"--nats", a.url}, {"--creds", a.creds}, {"--ca", a.ca}} {
		if f[1] != "" {
			list = append(list, f[0], f[1])
		}
	}
	if a.tokenTLS {
		list = append(list, "--"+tokenTLSFlag)
	}
	return list
}

// String is the address without what opens it.
func (a *address) String() string {
	u, err := url.Parse(a.url)
	if err != nil || u.Host == "" {
		return "the NATS server"
	}
	return u.Scheme + "://" + u.Host
}

// connect logs in. Later it waits for a server that is gone, for as long as that takes, and says so once.
func (a *address) connect(name string, say io.Writer) (*nats.Conn, error) {
	options := []nats.Option{
		nats.Name(name), nats.MaxReconnects(-1), nats.ReconnectWait(time.Second), nats.Timeout(5 * time.Second),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil {
				fmt.Fprintf(say, "%s is unreachable; retrying until it is back, and no results are lost\n", a)
			}
		}),
		nats.ReconnectHandler(func(*nats.Conn) { fmt.Fprintf(say, "%s is reachable again\n", a) }),
	}
	c, err := a.dial(options...)
	// With --ca the user has said whom to trust, and without a token there is nothing to verify by.
	if sawTokenCertificate(err) && a.ca == "" && a.token != "" {
		a.tokenTLS = true
		c, err = a.dial(options...)
	}
	if err != nil {
		return nil, a.explainConnectError(err)
	}
	return c, nil
}

func (a *address) dial(options ...nats.Option) (*nats.Conn, error) {
	if a.creds != "" {
		options = append(options, nats.UserCredentials(a.creds))
	}
	if a.tokenTLS {
		// The handshake derives the key, which takes seconds on a busy machine. The server waits as long.
		options = append(options, nats.Secure(tokenClientTLS(a.token)), nats.Timeout(30*time.Second))
	} else if a.ca != "" {
		options = append(options, nats.RootCAs(a.ca))
	}
	if a.token != "" {
		options = append(options, nats.Token(a.token))
	}
	return nats.Connect(a.url, options...)
}

// explainConnectError says why a connection failed, and what to do about it.
func (a *address) explainConnectError(err error) error {
	untrusted := new(tls.CertificateVerificationError)
	switch {
	case errors.Is(err, nats.ErrAuthorization):
		return fmt.Errorf("%s requires authentication: give --creds FILE, or a token in %s", a, tokenVariable)
	case errors.Is(err, errWrongToken) && a.token == "":
		return fmt.Errorf("%s needs its token in %s", a, tokenVariable)
	case errors.Is(err, errWrongToken):
		return fmt.Errorf("%s rejected the token in %s", a, tokenVariable)
	case sawTokenCertificate(err):
		return fmt.Errorf("%s is a campaign's own server, which its token verifies: set %s, and leave out --ca",
			a, tokenVariable)
	case errors.As(err, &untrusted):
		return fmt.Errorf("%s has a certificate that is not trusted (%w): name its authority with --ca FILE, "+
			"and use a host name that it is valid for", a, untrusted.Err)
	case errors.Is(err, nats.ErrSecureConnWanted):
		return fmt.Errorf("%s has no TLS: turn it on there, or write nats:// and leave out --ca", a)
	}
	return fmt.Errorf("%s cannot be reached: %s", a, strings.ReplaceAll(err.Error(), a.url, a.String()))
}

// plaintextWarning is a line for a connection that leaves this machine unencrypted, and empty for any other.
func (a *address) plaintextWarning(c *nats.Conn) string {
	_, err := c.TLSConnectionState()
	if local, _ := isLoopback(c.ConnectedAddr()); local || !errors.Is(err, nats.ErrConnectionNotTLS) {
		return ""
	}
	return fmt.Sprintf("warning: %s has no TLS, so credentials, jobs and findings cross the network unencrypted\n", a)
}

// isLoopback reports whether only this machine reaches an address.
func isLoopback(hostPort string) (bool, error) {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		return false, fmt.Errorf("%q is not an address; for example: 127.0.0.1:4222", hostPort)
	}
	if host == "localhost" {
		return true, nil
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback(), nil
}
