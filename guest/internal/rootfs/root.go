// Package rootfs shows files of the host as the root file system of a node, below its simulated disk. It never writes to the host.
//
// Files are read on demand and then cached, so that all runs see one version. Symbolic links are passed on as text, and resolve
// inside the node. Devices, FIFOs and sockets are left out. Every file belongs to root, and only regular files keep their
// modification time, by which Python validates its bytecode. An indexed directory, such as a container image, keeps all attributes.
package rootfs

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

// Root is an immutable tree of files. It is safe for concurrent use, and its users share one cache.
type Root struct {
	top     vfs.LowerFile
	sources []*source // of all host files in the tree
}

// Directory returns a root with all files in a directory of the host, or with those of its index: see [WriteIndex].
func Directory(hostPath string) (*Root, error) {
	top, err := new(source).openTop(hostPath)
	if err != nil {
		return nil, err
	}
	if !top.stat.IsDir() {
		return nil, fmt.Errorf("%s is not a directory", hostPath)
	}
	tree, err := applyIndex(top)
	if err != nil {
		return nil, err
	}
	return &Root{top: tree, sources: []*source{top.source}}, nil
}

// With returns a root that also shows a file or directory of the host, in place of whatever r has at nodePath. All users may read
// it, whatever the host's umask was. A single file has a fixed modification time, so that a rebuild or a checkout changes no run.
func (r *Root) With(nodePath, hostPath string) (*Root, error) {
	file, err := (&source{readableByAll: true}).openTop(hostPath)
	if err != nil {
		return nil, err
	}
	file.info.Modified = 0
	parent, base := path.Split(path.Clean("/" + nodePath))
	if base == "" {
		return nil, fmt.Errorf("%s cannot replace the node's root directory: give a path below it", hostPath)
	}
	names, err := r.resolve(parent)
	if err != nil {
		return nil, err
	}
	return &Root{top: graftFile(r.top, append(names, base), file), sources: append(slices.Clip(r.sources), file.source)}, nil
}

// Top implements vfs.Layer. A nil root is no layer.
func (r *Root) Top() vfs.LowerFile {
	if r == nil {
		return nil
	}
	return r.top
}

// Err returns the first failure to read from the host, as when a file has changed since its first use. A program has then seen EIO or
// an incomplete directory, so the outcome of its run says nothing about it.
func (r *Root) Err() error {
	for _, s := range r.sources {
		if err := s.failure.Load(); err != nil {
			return *err
		}
	}
	return nil
}

// Digest returns the SHA-256 of the regular file at a path of the node, in hexadecimal. It is computed once. The error is
// fs.ErrNotExist if the root has no such file.
func (r *Root) Digest(nodePath string) (string, error) {
	names, err := r.resolve(nodePath)
	if err != nil {
		return "", err
	}
	switch file := r.find(names).(type) {
	case textFile:
		return computeDigest(strings.NewReader(string(file)))
	case *indexedFile:
		if file.content != nil {
			return file.content.digest()
		}
	case *hostFile:
		if file.stat.Mode().IsRegular() {
			return file.digest()
		}
	}
	return "", fmt.Errorf("%s: %w", nodePath, fs.ErrNotExist)
}

// Has reports whether there is a file at a path of the node.
func (r *Root) Has(nodePath string) bool {
	names, err := r.resolve(nodePath)
	return err == nil && r.find(names) != nil
}

// List returns the names in a directory of the node, in ascending order. The caller must not change them.
func (r *Root) List(nodePath string) []string {
	names, err := r.resolve(nodePath)
	dir := r.find(names)
	if err != nil || dir == nil {
		return nil
	}
	return dir.Names()
}

// find returns the file at a path without symbolic links, or nil.
func (r *Root) find(names []string) vfs.LowerFile {
	file := r.top
	for i := 0; i < len(names) && file != nil; i++ {
		file = file.Child(names[i])
	}
	return file
}

// resolve returns the elements of a path, after following the symbolic links in it. The path need not exist.
func (r *Root) resolve(nodePath string) (names []string, err error) {
	symlinks := 0
	for rest := nodePath; rest != ""; {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		switch name {
		case "", ".":
			continue
		case "..":
			names = names[:max(len(names)-1, 0)]
			continue
		}
		names = append(names, name)
		file := r.find(names)
		if file == nil || file.Info().Target == "" {
			continue
		}
		symlinks++
		if symlinks > vfs.MaxSymlinks {
			return nil, fmt.Errorf("%s: too many levels of symbolic links", nodePath)
		}
		rest = file.Info().Target + "/" + rest
		names = names[:len(names)-1]
		if path.IsAbs(rest) {
			names = nil
		}
	}
	return names, nil
}

// graft is a directory with one entry added or replaced.
type graft struct {
	vfs.LowerFile
	name  string
	child vfs.LowerFile
}

// graftFile returns dir, which may be nil, with a file at a path below it. Missing directories are added.
func graftFile(dir vfs.LowerFile, names []string, file vfs.LowerFile) vfs.LowerFile {
	if len(names) == 0 {
		return file
	}
	if dir == nil || dir.Info().Mode&linux.S_IFMT != linux.S_IFDIR {
		dir = emptyDirectory{}
	}
	return &graft{LowerFile: dir, name: names[0], child: graftFile(dir.Child(names[0]), names[1:], file)}
}

func (g *graft) Child(name string) vfs.LowerFile {
	if name == g.name {
		return g.child
	}
	return g.LowerFile.Child(name)
}

func (g *graft) Names() []string {
	names := g.LowerFile.Names()
	i, found := slices.BinarySearch(names, g.name)
	if found {
		return names
	}
	return slices.Insert(slices.Clone(names), i, g.name)
}

type emptyDirectory struct{}

func (emptyDirectory) Info() vfs.LowerInfo        { return vfs.LowerInfo{Mode: linux.S_IFDIR | 0o755} }
func (emptyDirectory) Child(string) vfs.LowerFile { return nil }
func (emptyDirectory) Names() []string            { return nil }
func (emptyDirectory) Fill([]byte, int64) error   { return linux.EISDIR }

// textFile is a generated regular file.
type textFile string

func (textFile) Child(string) vfs.LowerFile { return nil }
func (textFile) Names() []string            { return nil }

func (t textFile) Info() vfs.LowerInfo {
	return vfs.LowerInfo{Mode: linux.S_IFREG | 0o644, Size: int64(len(t))}
}

func (t textFile) Fill(b []byte, off int64) error {
	copy(b, t[min(off, int64(len(t))):])
	return nil
}
