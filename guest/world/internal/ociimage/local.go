package ociimage

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

var archiveSuffixes = []string{".tar", ".tar.gz", ".tgz", ".tar.zst"}

// parsePath splits PATH[:TAG]. A directory that merely has the name of an image, such as postgres, does not hide that image.
func (l Loader) parsePath(reference string) (file, tag string, isLocal bool) {
	name, tag, _ := strings.Cut(reference, ":")
	if filepath.IsAbs(name) {
		return name, tag, true
	}
	file = filepath.Join(l.Dir, name)
	_, err := os.Stat(filepath.Join(file, "oci-layout"))
	isArchive := slices.ContainsFunc(archiveSuffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
	return file, tag, strings.HasPrefix(name, ".") || isArchive || err == nil
}

func (l Loader) openLocal(ctx context.Context, reference, file, tag string) (*Image, error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, fmt.Errorf("%w; name an OCI layout or an archive of docker save, relative to this file", err)
	}
	var files bundle
	switch {
	case info.IsDir():
		files = func(name string) (io.ReadCloser, error) { return os.OpenInRoot(file, name) }
	case info.Mode().IsRegular():
		files = func(name string) (io.ReadCloser, error) { return openMember(file, name) }
	default:
		return nil, errNoImage
	}
	packed, err := files.selectImage(tag)
	if err != nil {
		return nil, err
	}
	return l.install(ctx, reference, packed)
}

var errNoImage = errors.New("this is neither an OCI layout nor an archive of docker save; for a directory of plain files, use root")

// bundle opens the files of a directory or an archive.
type bundle func(name string) (io.ReadCloser, error)

func (b bundle) readManifest(digest v1.Hash) ([]byte, error) { return readDocument(b.openBlob(digest)) }

func (b bundle) openBlob(digest v1.Hash) (io.ReadCloser, error) {
	return b(path.Join("blobs", digest.Algorithm, digest.Hex))
}

// candidate is one image of a bundle.
type candidate struct {
	names []string
	open  func() (*packedImage, error)
}

// hasTag takes a tag, or a name with a tag. The empty tag matches all.
func (c candidate) hasTag(tag string) bool {
	return tag == "" || slices.ContainsFunc(c.names, func(name string) bool {
		return name == tag || strings.HasSuffix(name, ":"+tag) || strings.HasSuffix(name, "/"+tag)
	})
}

// selectImage returns the only image that has the tag and that a node can run.
func (b bundle) selectImage(tag string) (*packedImage, error) {
	candidates, err := b.listSavedImages()
	if errors.Is(err, fs.ErrNotExist) {
		candidates, err = b.listLayoutImages()
	}
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(candidates) == 0 {
		return nil, errNoImage
	}
	if err != nil {
		return nil, err
	}
	var names []string
	var matches []*packedImage
	var failure error
	for _, c := range candidates {
		names = append(names, c.names...)
		if !c.hasTag(tag) {
			continue
		}
		packed, err := c.open()
		if err == nil {
			_, err = parseConfigFile(packed.config)
		}
		switch {
		case errors.Is(err, errPlatform):
			failure = err
		case err != nil:
			return nil, err
		case len(matches) == 0 || !slices.Equal(packed.config, matches[0].config): // an image may have several tags
			matches = append(matches, packed)
		}
	}
	switch len(matches) {
	case 0:
		return nil, cmp.Or(failure, fmt.Errorf("it has no image %q, only %q", tag, names))
	case 1:
		return matches[0], nil
	}
	return nil, fmt.Errorf("it has several images; write PATH:NAME with one of %q", names)
}

// savedImage is an item of the manifest.json that "docker save" writes. Config and Layers are names of files.
type savedImage struct {
	Config           string
	RepoTags, Layers []string
}

func (b bundle) listSavedImages() (candidates []candidate, err error) {
	content, err := readDocument(b("manifest.json"))
	if err != nil {
		return nil, err
	}
	images, err := decodeDocument[[]savedImage]("manifest.json", content)
	for _, saved := range images {
		candidates = append(candidates, candidate{saved.RepoTags, func() (*packedImage, error) { return b.openSavedImage(saved) }})
	}
	return candidates, err
}

func (b bundle) openSavedImage(saved savedImage) (*packedImage, error) {
	config, err := readDocument(b(saved.Config))
	packed := &packedImage{config: config}
	for _, layer := range saved.Layers {
		packed.layers = append(packed.layers, func() (io.ReadCloser, error) { return b(layer) })
	}
	return packed, err
}

func (b bundle) listLayoutImages() (candidates []candidate, err error) {
	content, err := readDocument(b("index.json"))
	if err != nil {
		return nil, err
	}
	index, err := decodeDocument[manifest]("index.json", content)
	if err != nil || len(index.Manifests) == 0 {
		return nil, err
	}
	supported, err := selectPlatform(index.Manifests)
	for _, entry := range supported {
		name := cmp.Or(entry.Annotations["io.containerd.image.name"], entry.Annotations["org.opencontainers.image.ref.name"], entry.Digest.String())
		candidates = append(candidates, candidate{[]string{name}, func() (*packedImage, error) { return findImage(b, entry.Digest) }})
	}
	return candidates, err
}

// openMember opens a file in an archive. It follows links, by which "docker save" stores a repeated layer.
func openMember(archive, name string) (io.ReadCloser, error) {
	for range vfs.MaxSymlinks {
		header, content, err := findMember(archive, name)
		if err != nil {
			return nil, err
		}
		switch header.Typeflag {
		case tar.TypeSymlink:
			name = path.Join(path.Dir(name), header.Linkname)
		case tar.TypeLink:
			name = header.Linkname
		default:
			return content, nil
		}
		content.Close()
	}
	return nil, fmt.Errorf("%s: %w", name, errLinkLoop)
}

func findMember(archive, name string) (*tar.Header, io.ReadCloser, error) {
	stream, err := decompress(os.Open(archive))
	if err != nil {
		return nil, nil, err
	}
	members := tar.NewReader(stream)
	for {
		header, err := members.Next()
		if err != nil {
			stream.Close()
			if errors.Is(err, io.EOF) {
				return nil, nil, fmt.Errorf("%s: %w", name, fs.ErrNotExist)
			}
			return nil, nil, fmt.Errorf("it is no complete tar archive: %w; write one with docker save", err)
		}
		if path.Clean(header.Name) == path.Clean(name) {
			return header, readCloser{members, stream}, nil
		}
	}
}
