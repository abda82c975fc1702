package kernel

import (
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/authority"
)

// provideCertificates makes the machine trust the simulation's authority, and gives it a certificate. Each directory is filled at
// its first use, so a program without TLS neither pays for the files nor sees them.
func (fs *fileSystem) provideCertificates() {
	fs.provideDefault("etc/ssl", directoryMode, "")
	fs.fillOnFirstUse("etc/ssl", func() {
		fs.trustAuthorityIn(authority.BundlePath)
		fs.trustAuthorityIn("etc/ssl/cert.pem") // Alpine and LibreSSL
		// Go and OpenSSL also search the directory, which matters if a spec replaces the bundle.
		fs.trustAuthorityIn("etc/ssl/certs/" + authority.HashedName)
		fs.provideDefault(identityDirectory, directoryMode, "")
		fs.fillOnFirstUse(identityDirectory, fs.provideIdentity)
	})
	fs.fillOnFirstUse("etc/pki", func() { // Red Hat
		if fs.HasLayer() {
			fs.trustAuthorityIn("etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem")
		}
	})
}

// fillOnFirstUse does nothing if there is no such directory.
func (fs *fileSystem) fillOnFirstUse(path string, fill func()) {
	dir, err := fs.Lookup(fs.Root, path, vfs.Follow)
	if err == nil && dir.IsDir() {
		dir.Populate = func(*vfs.Node) { fill() }
	}
}

// trustAuthorityIn adds the root to a bundle of Config.Root, which may have private roots of its own, or else creates the bundle.
func (fs *fileSystem) trustAuthorityIn(path string) {
	root := authority.Root().PEM()
	bundle, err := fs.Lookup(fs.Root, path, vfs.Follow)
	if err != nil {
		fs.Provide(path, regularMode, root)
		return
	}
	bundle.ExtendLower("\n" + root)
}

const identityDirectory = "etc/ssl/seedbed"

// provideIdentity adds the files of a Kubernetes TLS secret, and the authority's key for programs that need other certificates.
func (fs *fileSystem) provideIdentity() {
	key := authority.DeriveKey(fs.machine.config.Name)
	fs.Provide(identityDirectory+"/tls.crt", regularMode, authority.Issue(key, fs.machine.listOwnNames()...).PEM())
	fs.Provide(identityDirectory+"/tls.key", regularMode, key.PEM())
	fs.Provide(identityDirectory+"/ca.crt", regularMode, authority.Root().PEM())
	fs.Provide(identityDirectory+"/ca.key", regularMode, authority.RootKey().PEM())
}

// listOwnNames returns the host name, the address, and every other name that resolves to the machine.
func (m *Machine) listOwnNames() []string {
	names := []string{m.config.Name, m.net.host.IPv4().Format4()}
	for _, name := range slices.Sorted(maps.Keys(m.config.Hosts)) {
		if m.config.Hosts[name] == m.ID() {
			names = append(names, name)
		}
	}
	for _, alias := range slices.Sorted(maps.Keys(m.config.Aliases)) {
		if slices.Contains(m.config.Aliases[alias], m.ID()) {
			names = append(names, alias)
		}
	}
	return names
}
