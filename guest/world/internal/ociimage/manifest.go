package ociimage

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// store is an OCI layout, or a repository of a registry.
type store interface {
	readManifest(digest v1.Hash) ([]byte, error)
	openBlob(digest v1.Hash) (io.ReadCloser, error)
}

// manifest is an index if it has Manifests, and otherwise describes an image. OCI's and Docker's formats agree in these fields.
type manifest struct {
	Manifests []v1.Descriptor `json:"manifests"`
	Config    v1.Descriptor   `json:"config"`
	Layers    []v1.Descriptor `json:"layers"`
}

// maxIndexDepth bounds the nesting of indexes.
const maxIndexDepth = 8

// findImage follows indexes to the image for our platform.
func findImage(s store, digest v1.Hash) (*packedImage, error) {
	for range maxIndexDepth {
		content, err := s.readManifest(digest)
		if err != nil {
			return nil, err
		}
		if err := verifyDigest(content, digest); err != nil {
			return nil, err
		}
		m, err := decodeDocument[manifest]("manifest", content)
		if err != nil {
			return nil, err
		}
		if len(m.Manifests) == 0 {
			return m.openImage(s)
		}
		supported, err := selectPlatform(m.Manifests)
		if err != nil {
			return nil, err
		}
		digest = supported[0].Digest
	}
	return nil, fmt.Errorf("its indexes are nested more than %d deep", maxIndexDepth)
}

func (m manifest) openImage(s store) (*packedImage, error) {
	if !m.Config.MediaType.IsConfig() {
		return nil, errors.New("it is no container image in OCI's format or in Docker's schema 2")
	}
	config, err := readDocument(s.openBlob(m.Config.Digest))
	if err != nil {
		return nil, err
	}
	packed := &packedImage{config: config}
	for _, layer := range m.Layers {
		packed.layers = append(packed.layers, func() (io.ReadCloser, error) { return s.openBlob(layer.Digest) })
	}
	return packed, verifyDigest(config, m.Config.Digest)
}

func verifyDigest(content []byte, digest v1.Hash) error {
	if computeDigest(content) != digest {
		return fmt.Errorf("the blob %s does not match its digest; export the image again", digest)
	}
	return nil
}

// selectPlatform returns the entries of an index that a node may be able to run. It fails if there is none.
func selectPlatform(entries []v1.Descriptor) (supported []v1.Descriptor, err error) {
	var others []string
	for _, entry := range entries {
		switch {
		case isSupported(entry.Platform):
			supported = append(supported, entry)
		case entry.Platform.OS != "unknown": // that marks an attestation
			others = append(others, entry.Platform.String())
		}
	}
	if len(supported) == 0 {
		return nil, refusePlatforms(others...)
	}
	return supported, nil
}

// isSupported accepts a platform that is not stated. A node's CPU is x86-64-v3.
func isSupported(p *v1.Platform) bool {
	return p == nil || p.OS == "linux" && p.Architecture == "amd64" && slices.Contains([]string{"", "v1", "v2", "v3"}, p.Variant)
}

var errPlatform = errors.New("build or pull it with --platform linux/amd64")

func refusePlatforms(platforms ...string) error {
	return fmt.Errorf("it is only for %q; %w", strings.Join(platforms, ", "), errPlatform)
}
