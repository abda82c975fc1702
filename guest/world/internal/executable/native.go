package executable

import (
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// installDirectory is where a node has the Go programs that were built natively.
const installDirectory = "/usr/local/bin"

// openCommand opens a program that its node has to find. That is not tried yet.
func (b *Builder) openCommand(name, field string) (*Program, error) {
	code, err := guest.OpenCommand(name)
	if err != nil {
		return nil, b.ErrorAt(field, "%v", err)
	}
	return &Program{Code: code, Field: field, Checksum: crc32.ChecksumIEEE([]byte(name))}, nil
}

// installProgram opens a Go program that was built natively. Runs read its file on demand, so they get a copy that is named by its
// content, which no later build replaces, and that stays pinned until this process exits.
func (b *Builder) installProgram(built *build.Program, field string) (*Program, error) {
	content, err := os.ReadFile(built.File)
	if err != nil {
		return nil, err
	}
	// A server and its sidecar may be different packages of the same name.
	nodePath := path.Join(installDirectory, path.Base(built.Package))
	if other, taken := b.installed[nodePath]; taken && other != built.Package {
		nodePath = path.Join(installDirectory, strings.ReplaceAll(built.Package, "/", "_"))
	}
	b.installed[nodePath] = built.Package
	p, err := b.openCommand(nodePath, field)
	if err != nil {
		return nil, err
	}
	hostPath, err := cache.PinExecutable(content)
	p.Mounts = map[string]string{nodePath: hostPath}
	return p, err
}

// HostPath returns the file that a path in the spec names.
func (b *Builder) HostPath(name string) string { return joinPath(b.Dir, name) }

// OpenRoot is guest.OpenRoot, for a directory as the spec names it. Equal roots are shared, and so are their caches.
func (b *Builder) OpenRoot(directory string, mounts map[string]string) (*guest.Root, error) {
	if directory != "" {
		directory = b.HostPath(directory)
		if !isDirectory(directory) {
			return nil, fmt.Errorf("%s is not a directory; name one with the node's files, relative to this file", directory)
		}
	}
	key := fmt.Sprintf("%q %q", directory, mounts)
	if root := b.roots[key]; root != nil {
		return root, nil
	}
	for _, nodePath := range slices.Sorted(maps.Keys(mounts)) {
		b.digestMountedFile(mounts[nodePath])
	}
	root, err := guest.OpenRoot(directory, mounts)
	b.roots[key] = root
	return root, err
}

// digestMountedFile makes an edited script or a rebuilt executable another build of the scenario. Directories may be huge, so only
// findings record the files that were read from them. An unreadable file is an error once a node reads it.
func (b *Builder) digestMountedFile(hostPath string) {
	if info, err := os.Stat(hostPath); err != nil || !info.Mode().IsRegular() {
		return
	}
	if f, err := os.Open(hostPath); err == nil {
		defer f.Close()
		_, _ = io.Copy(b.Digest, f)
	}
}
