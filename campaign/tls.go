package campaign

import (
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"time"
)

// A campaign's own server needs no certificate from its user. It has a self-signed one whose key is derived from the
// token, and workers derive the same key to verify it. So a worker sends the token only to a server that knows it
// already, and only encrypted.

// tokenCertificateName is the subject of that certificate, and the server name by which a client asks for it.
const tokenCertificateName = "campaign.seedbed.invalid"

var errWrongToken = errors.New("the server does not have this token")

// tokenKey is slow and salted because anybody who connects sees the public key, and can test guesses against it.
func tokenKey(token string, serial *big.Int) (ed25519.PrivateKey, error) {
	const iterations = 600_000
	salt := append([]byte(tokenCertificateName), serial.Bytes()...)
	seed, err := pbkdf2.Key(sha256.New, token, salt, iterations, ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	return ed25519.NewKeyFromSeed(seed), nil
}

func newTokenCertificate(token string) (*tls.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 128))
	if err != nil {
		return nil, err
	}
	key, err := tokenKey(token, serial)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: tokenCertificateName},
		NotBefore: time.Now(), NotAfter: time.Now().AddDate(10, 0, 0), KeyUsage: x509.KeyUsageDigitalSignature,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// serverTLS presents the user's certificate if there is one. The campaign's own processes ask for the token's instead:
// they connect over loopback, for which the user's is rarely valid.
func serverTLS(token string, users *tls.Certificate) (*tls.Config, error) {
	derived, err := newTokenCertificate(token)
	if err != nil {
		return nil, err
	}
	choose := func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if users == nil || hello.ServerName == tokenCertificateName {
			return derived, nil
		}
		return users, nil
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: choose}, nil
}

// tokenClientTLS accepts only a server that proves, by the handshake's signature, that it holds the token's key.
func tokenClientTLS(token string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: tokenCertificateName,
		InsecureSkipVerify: true, // turns off the check of the chain; VerifyConnection takes its place
		VerifyConnection: func(state tls.ConnectionState) error {
			leaf := state.PeerCertificates[0]
			key, err := tokenKey(token, leaf.SerialNumber)
			if err == nil && !key.Public().(ed25519.PublicKey).Equal(leaf.PublicKey) {
				err = errWrongToken
			}
			return err
		},
	}
}

// sawTokenCertificate reports whether a connection failed because the server presented a token's certificate.
func sawTokenCertificate(err error) bool {
	failure := new(tls.CertificateVerificationError)
	return errors.As(err, &failure) && len(failure.UnverifiedCertificates) > 0 &&
		failure.UnverifiedCertificates[0].Subject.CommonName == tokenCertificateName
}

// loadCertificate reads what --tls-cert and --tls-key name. It returns nil if they are not given.
func loadCertificate(certFile, keyFile string) (*tls.Certificate, error) {
	if certFile == "" && keyFile == "" {
		return nil, nil
	}
	if certFile == "" || keyFile == "" {
		return nil, errors.New("--tls-cert and --tls-key go together: name the PEM files of a certificate and its key")
	}
	certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("--tls-cert %s, --tls-key %s: %w", certFile, keyFile, err)
	}
	return &certificate, nil
}
