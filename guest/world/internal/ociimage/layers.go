package ociimage

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/klauspost/compress/zstd"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/rootfs"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

const (
	whiteoutPrefix = ".wh."         // removes the rest of the name from the lower layers
	opaqueWhiteout = ".wh..wh..opq" // removes all of its directory's entries from the lower layers

	entryBytes     = 4096 // the cost of an entry besides its content, so that the size limit also bounds their number
	maxPathBytes   = 4096
	maxDepth       = 256
	maxWindowBytes = 128 << 20 // of zstd
	permissionBits = 0o7777
)

var (
	errTooLarge     = errors.New("the image is too large")
	errLinkLoop     = errors.New("too many levels of symbolic links")
	errNotDirectory = errors.New("a part of the path is no directory")
)

// unpacker applies layers to a tree.
type unpacker struct {
	top       *rootfs.Entry
	dir       string // gets the content of regular files
	contents  int    // files in dir, which are numbered from 0
	freeBytes int64
	// current has the entries of the layer that is being applied, and their ancestors. Its whiteouts spare them, in whichever order
	// they come.
	current map[*rootfs.Entry]bool
}

// unpackLayers makes dir an indexed directory with the image's files.
func unpackLayers(ctx context.Context, packed *packedImage, config *v1.ConfigFile, dir string, limitBytes int64) error {
	digests := config.RootFS.DiffIDs
	if len(digests) != len(packed.layers) {
		return fmt.Errorf("it has %d layers, but its configuration lists %d", len(packed.layers), len(digests))
	}
	u := unpacker{top: newDirectory(), dir: dir, freeBytes: limitBytes, current: map[*rootfs.Entry]bool{}}
	for i, open := range packed.layers {
		err := u.applyLayer(ctx, open, digests[i])
		if errors.Is(err, errTooLarge) {
			return fmt.Errorf("it unpacks to more than the cache's limit of %d MiB; raise %s", limitBytes>>20, cache.LimitVariable)
		}
		if err != nil {
			return fmt.Errorf("layer %d: %w", i+1, err)
		}
	}
	for _, name := range append(slices.Sorted(maps.Keys(config.Config.Volumes)), config.Config.WorkingDir) {
		if _, err := u.walkToDirectory(name, true); err != nil {
			return fmt.Errorf("its volume or working directory %q: %w", name, err)
		}
	}
	return errors.Join(u.removeUnusedContent(), rootfs.WriteIndex(dir, u.top))
}

func newDirectory() *rootfs.Entry {
	return &rootfs.Entry{Mode: linux.S_IFDIR | 0o755, Children: map[string]*rootfs.Entry{}}
}

// applyLayer verifies the digest of the uncompressed layer, so the image's ID vouches for all that the cache keeps under it.
func (u *unpacker) applyLayer(ctx context.Context, open func() (io.ReadCloser, error), digest v1.Hash) error {
	stream, err := decompress(open())
	if err != nil {
		return err
	}
	defer stream.Close()
	clear(u.current)
	hash := sha256.New()
	limited := &io.LimitedReader{R: io.TeeReader(stream, hash), N: u.freeBytes}
	err = u.applyArchive(ctx, tar.NewReader(limited))
	if err == nil {
		_, err = io.Copy(io.Discard, limited) // the digest covers the padding
	}
	switch {
	case limited.N <= 0:
		return errTooLarge
	case err == nil && hex.EncodeToString(hash.Sum(nil)) != digest.Hex:
		return fmt.Errorf("it does not match its digest %s; export the image again", digest)
	}
	return err
}

func (u *unpacker) applyArchive(ctx context.Context, archive *tar.Reader) error {
	for ctx.Err() == nil {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := u.applyEntry(header, archive); err != nil {
			return fmt.Errorf("%.200q: %w", header.Name, err)
		}
	}
	return ctx.Err()
}

func (u *unpacker) applyEntry(header *tar.Header, content io.Reader) error {
	if err := u.reserveBytes(entryBytes); err != nil {
		return err
	}
	parent, base := path.Split(path.Clean("/" + header.Name))
	switch {
	case strings.HasPrefix(path.Clean(header.Name)+"/", "../"):
		return errors.New("the path leaves the image's root")
	case max(len(header.Name), len(header.Linkname)) > maxPathBytes:
		return fmt.Errorf("the path or its target is longer than %d bytes", maxPathBytes)
	case base == "", header.Typeflag == tar.TypeXGlobalHeader:
		return nil
	case strings.HasPrefix(base, whiteoutPrefix):
		u.applyWhiteout(parent, base)
		return nil
	}
	dir, err := u.walkToDirectory(parent, true)
	if err != nil {
		return err
	}
	entry, err := u.createEntry(header, content)
	if entry == nil || err != nil {
		delete(dir.Children, base)
		return err
	}
	if old := dir.Children[base]; old.IsDir() && entry.IsDir() {
		entry.Children = old.Children
	}
	dir.Children[strings.Clone(base)] = entry // a part of a string would keep the whole header in memory
	u.current[entry] = true
	return nil
}

// createEntry returns nil for a device or a FIFO.
func (u *unpacker) createEntry(header *tar.Header, content io.Reader) (entry *rootfs.Entry, err error) {
	if max(uint64(header.Uid), uint64(header.Gid)) >= math.MaxUint32 {
		return nil, fmt.Errorf("the owner %d:%d is out of range", header.Uid, header.Gid)
	}
	entry = &rootfs.Entry{
		Mode: uint32(header.Mode & permissionBits), UID: uint32(header.Uid), GID: uint32(header.Gid),
		Modified: max(header.ModTime.UnixNano(), 1), // reproducible builds use 0, which would stand for the machine's default
	}
	switch header.Typeflag {
	case tar.TypeDir:
		entry.Mode |= linux.S_IFDIR
		entry.Children = map[string]*rootfs.Entry{}
	case tar.TypeReg, tar.TypeGNUSparse:
		entry.Mode |= linux.S_IFREG
		entry.Content, err = u.storeContent(content, header.Size)
	case tar.TypeSymlink:
		if header.Linkname == "" {
			return nil, errors.New("the symbolic link has no target")
		}
		entry.Mode = linux.S_IFLNK | 0o777
		entry.Target = strings.Clone(header.Linkname)
	case tar.TypeLink:
		return u.copyLinkedEntry(header.Linkname)
	default:
		return nil, nil
	}
	return entry, err
}

// copyLinkedEntry resolves a hard link. The copy keeps its content if a later layer replaces the target.
func (u *unpacker) copyLinkedEntry(target string) (*rootfs.Entry, error) {
	parent, base := path.Split(path.Clean("/" + target))
	dir, err := u.walkToDirectory(parent, false)
	if err != nil || dir.Children[base] == nil || dir.Children[base].IsDir() {
		return nil, fmt.Errorf("the hard link's target %q is no file of the image", target)
	}
	return new(*dir.Children[base]), nil
}

func (u *unpacker) storeContent(content io.Reader, size int64) (name string, err error) {
	if err := u.reserveBytes(size); err != nil { // a sparse file is larger than its part of the archive
		return "", err
	}
	name = strconv.Itoa(u.contents)
	u.contents++
	file, err := os.OpenFile(filepath.Join(u.dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return "", err
	}
	_, err = io.Copy(file, content)
	return name, errors.Join(err, file.Close())
}

func (u *unpacker) reserveBytes(count int64) error {
	if count > u.freeBytes {
		return errTooLarge
	}
	u.freeBytes -= count
	return nil
}

func (u *unpacker) applyWhiteout(parent, base string) {
	dir, err := u.walkToDirectory(parent, false)
	switch {
	case err != nil: // there is nothing to remove
	case base == opaqueWhiteout:
		for name := range dir.Children {
			u.removeLowerEntries(dir, name)
		}
	default:
		u.removeLowerEntries(dir, strings.TrimPrefix(base, whiteoutPrefix))
	}
}

// removeLowerEntries removes all that the lower layers have at and below a name.
func (u *unpacker) removeLowerEntries(dir *rootfs.Entry, name string) {
	entry := dir.Children[name]
	if !u.current[entry] {
		delete(dir.Children, name)
		return
	}
	for child := range entry.Children {
		u.removeLowerEntries(entry, child)
	}
}

// walkToDirectory follows symbolic links inside the tree, as after chroot. With create, it adds missing directories, and makes the
// path a part of the current layer.
func (u *unpacker) walkToDirectory(rest string, create bool) (*rootfs.Entry, error) {
	ancestors := []*rootfs.Entry{u.top}
	for symlinks := 0; rest != ""; {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		dir := ancestors[len(ancestors)-1]
		switch next := dir.Children[name]; {
		case name == "", name == ".":
		case name == "..":
			ancestors = ancestors[:max(len(ancestors)-1, 1)]
		case len(ancestors) > maxDepth:
			return nil, fmt.Errorf("the path is more than %d directories deep", maxDepth)
		case next.IsDir():
			ancestors = append(ancestors, next)
		case next == nil && create:
			if err := u.reserveBytes(entryBytes); err != nil {
				return nil, err
			}
			dir.Children[strings.Clone(name)] = newDirectory()
			ancestors = append(ancestors, dir.Children[name])
		case next == nil, next.Target == "":
			return nil, errNotDirectory
		case symlinks == vfs.MaxSymlinks:
			return nil, errLinkLoop
		default:
			symlinks++
			rest = next.Target + "/" + rest
			if path.IsAbs(rest) {
				ancestors = ancestors[:1]
			}
		}
	}
	if create {
		for _, dir := range ancestors {
			u.current[dir] = true
		}
	}
	return ancestors[len(ancestors)-1], nil
}

// removeUnusedContent frees the space of the files that later layers have replaced or removed.
func (u *unpacker) removeUnusedContent() (err error) {
	used := map[string]bool{}
	for pending := []*rootfs.Entry{u.top}; len(pending) > 0; pending = pending[1:] {
		used[pending[0].Content] = true
		pending = slices.AppendSeq(pending, maps.Values(pending[0].Children))
	}
	for i := 0; i < u.contents && err == nil; i++ {
		if name := strconv.Itoa(i); !used[name] {
			err = os.Remove(filepath.Join(u.dir, name))
		}
	}
	return err
}

type readCloser struct {
	io.Reader
	io.Closer
}

var (
	gzipMagic = []byte{0x1f, 0x8b}
	zstdMagic = []byte{0x28, 0xb5, 0x2f, 0xfd}
)

// decompress takes the results of a call that opens a stream. It goes by the content, since "docker save" states no media types.
func decompress(stream io.ReadCloser, err error) (io.ReadCloser, error) {
	if err != nil {
		return nil, err
	}
	buffered := bufio.NewReader(stream)
	magic, _ := buffered.Peek(len(zstdMagic)) // a shorter stream is not compressed
	var plain io.Reader = buffered
	switch seeker, canSeek := stream.(io.Seeker); {
	case bytes.HasPrefix(magic, gzipMagic):
		plain, err = gzip.NewReader(buffered)
	case bytes.HasPrefix(magic, zstdMagic): // a decoder without goroutines need not be closed
		plain, err = zstd.NewReader(buffered, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindowBytes))
	case canSeek: // package tar then skips members without reading them
		if _, err := seeker.Seek(0, io.SeekStart); err == nil {
			return stream, nil
		}
	}
	if err != nil {
		stream.Close()
		return nil, err
	}
	return readCloser{plain, stream}, nil
}
