// Package ociimage unpacks container images into seedbed's cache, from OCI layouts, archives of "docker save" and registries. It
// runs nothing.
//
// No name in a layer becomes a path on the host. Layers are applied to a tree in memory, which is saved as the index of package
// rootfs, and the content of regular files goes to numbered files beside it.
package ociimage

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/seedbed-sim/seedbed/guest/internal/rootfs"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// Image is an unpacked image. It stays in the cache until this process exits.
type Image struct {
	Config
	// ID is the digest of the configuration, which has those of the layers. It is the same in every format.
	ID string
	// Digest is the one under which a registry has the image. For a local image it is the ID.
	Digest string
	// Dir has the files, for rootfs.Directory, which returns the equivalent of Files.
	Dir   string
	Files *rootfs.Root
}

// Loader opens images.
type Loader struct {
	Cache    cache.Cache // its limit is also that of one unpacked image
	Dir      string      // paths are relative to it
	Progress io.Writer   // gets a line if an image has to be unpacked; may be nil
}

// The contents of an image's cache entry.
const (
	filesName    = "files"
	configName   = "config.json" // in filesName
	checksumName = "checksum"    // of filesName; written last
)

// Open returns the linux/amd64 image that a path or a registry reference names.
func (l Loader) Open(ctx context.Context, reference string) (image *Image, err error) {
	if file, tag, isLocal := l.parsePath(reference); isLocal {
		image, err = l.openLocal(ctx, reference, file, tag)
	} else {
		image, err = l.openRemote(ctx, reference)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", reference, err)
	}
	return image, nil
}

// packedImage is an image whose layers have not been read yet.
type packedImage struct {
	config []byte
	layers []func() (io.ReadCloser, error) // lowest first; each may be compressed
}

// install unpacks an image, unless the cache has it.
func (l Loader) install(ctx context.Context, reference string, packed *packedImage) (*Image, error) {
	config, err := parseConfigFile(packed.config)
	if err != nil {
		return nil, err
	}
	return l.openCached(computeDigest(packed.config), func(dir string) error {
		if l.Progress != nil {
			fmt.Fprintf(l.Progress, "unpacking the image %s into the cache\n", reference)
		}
		if err := unpackLayers(ctx, packed, config, dir, l.Cache.LimitBytes); err != nil {
			return err
		}
		defer l.Cache.Trim()
		return os.WriteFile(filepath.Join(dir, configName), packed.config, 0o644)
	})
}

// pins keeps the entries of opened images reachable: a collected one would lose its lock.
var pins sync.Map

// openCached first has unpack fill an empty directory if the image is missing or damaged.
func (l Loader) openCached(id v1.Hash, unpack func(dir string) error) (*Image, error) {
	entry, err := cache.Acquire(filepath.Join(l.Cache.Path(cache.Images), id.Hex))
	if err != nil {
		return nil, err
	}
	if err := fillEntry(entry, unpack); err != nil {
		entry.Release()
		return nil, err
	}
	if _, pinned := pins.LoadOrStore(entry.Dir, entry); pinned {
		entry.Release()
	}
	image := &Image{ID: id.String(), Digest: id.String(), Dir: filepath.Join(entry.Dir, filesName)}
	image.Config, err = readConfig(filepath.Join(image.Dir, configName))
	if err != nil {
		return nil, err
	}
	image.Files, err = rootfs.Directory(image.Dir)
	return image, err
}

func fillEntry(entry *cache.Entry, unpack func(dir string) error) error {
	defer entry.Lock()()
	dir := filepath.Join(entry.Dir, filesName)
	recorded, _ := os.ReadFile(filepath.Join(entry.Dir, checksumName)) // a missing checksum matches nothing
	if sum, err := checksumDirectory(dir); err == nil && string(sum) == string(recorded) {
		return nil
	}
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
		return err
	}
	if err := unpack(dir); err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	sum, err := checksumDirectory(dir)
	if err != nil {
		return err
	}
	_, err = entry.Put(checksumName, sum)
	return err
}

func checksumDirectory(dir string) ([]byte, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	total := sha256.New()
	for _, file := range files {
		sum, err := cache.Checksum(filepath.Join(dir, file.Name()))
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(total, "%s %s", file.Name(), sum)
	}
	return total.Sum(nil), nil
}

func computeDigest(content []byte) v1.Hash {
	return v1.Hash{Algorithm: "sha256", Hex: fmt.Sprintf("%x", sha256.Sum256(content))}
}

// maxDocumentBytes bounds an index, a manifest or a configuration.
const maxDocumentBytes = 16 << 20

// readDocument takes the results of a call that opens one.
func readDocument(r io.ReadCloser, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer r.Close()
	content, err := io.ReadAll(io.LimitReader(r, maxDocumentBytes+1))
	if len(content) > maxDocumentBytes {
		return nil, fmt.Errorf("a manifest or configuration is larger than %d MiB", maxDocumentBytes>>20)
	}
	return content, err
}

func decodeDocument[T any](kind string, content []byte) (document T, err error) {
	if err := json.Unmarshal(content, &document); err != nil {
		return document, fmt.Errorf("its %s is malformed: %w", kind, err)
	}
	return document, nil
}
