// Package authority is the certificate authority that simulated nodes trust. Its keys derive from public labels, so that every run on
// every host sees the same bytes. It therefore protects nothing, and no real machine may trust it.
package authority

//seedbed:ok-file sync the root is a constant that concurrent runs compute once

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"math/big"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
)

const (
	// BundlePath is where every node has its trusted roots.
	BundlePath = "/etc/ssl/certs/ca-certificates.crt"
	// HashedName is the name under which OpenSSL looks for the root in a directory: the output of "openssl x509 -subject_hash".
	HashedName = "2ed2f1ab.0"

	rootName = "seedbed simulation CA"
)

// Env returns the variables that point libraries with roots of their own, such as Python's certifi and Node.js, to BundlePath.
// AWS_CA_BUNDLE is not among them, because Go's SDK then rejects custom HTTP clients.
func Env() map[string]string {
	return map[string]string{"SSL_CERT_FILE": BundlePath, "REQUESTS_CA_BUNDLE": BundlePath, "NODE_EXTRA_CA_CERTS": BundlePath}
}

// Key is a P-256 key with deterministic signatures.
type Key struct{ private *ecdsa.PrivateKey }

// DeriveKey returns the key that belongs to a label.
func DeriveKey(label string) Key {
	scalar := sha256.Sum256([]byte("seedbed key of " + label))
	scalar[0] >>= 1 // below the order of the curve
	return Key{must(ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar[:]))}
}

// Public implements crypto.Signer.
func (k Key) Public() crypto.PublicKey { return k.private.Public() }

// Sign signs as in RFC 6979. Given any reader, crypto/ecdsa would use the host's randomness in its place.
func (k Key) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return k.private.Sign(nil, digest, opts)
}

// PEM returns the private key in PKCS #8.
func (k Key) PEM() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(k.private))}))
}

// Certificate is an X.509 certificate in DER.
type Certificate []byte

// PEM returns the content of a .crt file.
func (c Certificate) PEM() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c}))
}

// Root returns the authority's own certificate, which the caller must not modify.
func Root() Certificate { return root().Raw }

// RootKey returns the key that signs all certificates.
func RootKey() Key { return rootKey() }

var rootKey = sync.OnceValue(func() Key { return DeriveKey(rootName) })

var root = sync.OnceValue(func() *x509.Certificate {
	key := RootKey()
	template := newTemplate(key, []string{rootName})
	template.IsCA = true
	template.KeyUsage |= x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	return must(x509.ParseCertificate(must(x509.CreateCertificate(nil, template, template, key.Public(), key))))
})

// Issue returns a certificate for servers and clients. It is valid for the given host names and IP addresses, of which the first is
// its common name, and for the loopback interface. Names that X.509 cannot hold are left out.
func Issue(key Key, names ...string) Certificate {
	names = slices.Concat(names, []string{"localhost", "127.0.0.1", "::1"})
	names = slices.DeleteFunc(names, func(name string) bool {
		return name == "" || strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII })
	})
	template := newTemplate(key, names)
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	for i, name := range names {
		address, err := netip.ParseAddr(name)
		switch {
		case slices.Contains(names[:i], name):
		case err == nil:
			template.IPAddresses = append(template.IPAddresses, address.AsSlice())
		default:
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	return must(x509.CreateCertificate(nil, template, root(), key.Public(), RootKey()))
}

// newTemplate sets the fields for which crypto/x509 has a random default, or one that differs between Go releases.
func newTemplate(key Key, names []string) *x509.Certificate {
	const idBytes = 16
	keyID := sha256.Sum256(must(key.private.PublicKey.Bytes()))
	serial := sha256.Sum256(append(keyID[:], strings.Join(names, " ")...))
	return &x509.Certificate{
		Subject:      pkix.Name{CommonName: names[0]},
		SerialNumber: new(big.Int).SetBytes(serial[:idBytes]),
		SubjectKeyId: keyID[:idBytes],
		// This covers every date of a Linux clock. RFC 5280 reserves the end for certificates that never expire.
		NotBefore:             time.Date(1970, time.January, 1, 0, 0, 0, 0, time.UTC),
		NotAfter:              time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		BasicConstraintsValid: true,
	}
}

// must is for calls whose arguments are valid by construction.
func must[T any](value T, err error) T {
	if err != nil {
		panic("authority: " + err.Error())
	}
	return value
}
