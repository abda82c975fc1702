package ociimage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// resolution is the meaning that a reference had when it was pulled; see Image.
type resolution struct{ ID, Digest v1.Hash }

const resolutionName = "resolution.json"

// openRemote contacts the registry only if the cache lacks the image, as "docker run" does. A tag that moves thus changes no run.
func (l Loader) openRemote(ctx context.Context, reference string) (*Image, error) {
	ref, err := name.ParseReference(reference)
	if err != nil {
		return nil, errors.New("this is neither NAME:TAG or NAME@DIGEST in lower case, nor a path that begins with ./")
	}
	if image, err := l.openPulled(ref); err == nil {
		return image, nil
	}
	puller, err := remote.NewPuller(remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithUserAgent("seedbed"))
	if err != nil {
		return nil, err
	}
	top, err := puller.Get(ctx, ref)
	if err != nil {
		return nil, explainPullFailure(err)
	}
	packed, err := findImage(repository{ctx, puller, ref.Context(), top}, top.Digest)
	if err != nil {
		return nil, err
	}
	image, err := l.install(ctx, reference, packed)
	if err != nil {
		return nil, err
	}
	image.Digest = top.Digest.String()
	r := resolution{ID: computeDigest(packed.config), Digest: top.Digest}
	return image, errors.Join(l.saveResolution(ref, r), l.saveResolution(ref.Context().Digest(image.Digest), r))
}

func explainPullFailure(err error) error {
	advice := "the cache does not have it, so connect to the registry, or name an archive of docker save"
	if refusal, answered := errors.AsType[*transport.Error](err); answered {
		switch refusal.StatusCode {
		case http.StatusNotFound:
			advice = "check the name and the tag"
		case http.StatusUnauthorized, http.StatusForbidden:
			advice = "check the name, and the credentials in Docker's config.json"
		}
	}
	return fmt.Errorf("cannot pull it: %w; %s", err, advice)
}

func (l Loader) acquireResolution(ref name.Reference) (*cache.Entry, error) {
	return cache.Acquire(filepath.Join(l.Cache.Path(cache.ImageNames), computeDigest([]byte(ref.Name())).Hex))
}

func (l Loader) saveResolution(ref name.Reference, r resolution) error {
	content, err := json.Marshal(&r)
	if err != nil {
		return err
	}
	entry, err := l.acquireResolution(ref)
	if err != nil {
		return err
	}
	defer entry.Release()
	_, err = entry.Put(resolutionName, content)
	return err
}

// openPulled fails unless the cache has the image intact.
func (l Loader) openPulled(ref name.Reference) (*Image, error) {
	entry, err := l.acquireResolution(ref)
	if err != nil {
		return nil, err
	}
	defer entry.Release()
	content, _ := os.ReadFile(filepath.Join(entry.Dir, resolutionName)) // a missing file is as good as a malformed one
	var r resolution
	if json.Unmarshal(content, &r) != nil || r.ID.Hex == "" {
		return nil, fs.ErrNotExist
	}
	image, err := l.openCached(r.ID, func(string) error { return fs.ErrNotExist })
	if err != nil {
		return nil, err
	}
	image.Digest = r.Digest.String()
	return image, nil
}

// repository is the store of one pull. It ignores the URLs that a manifest may give for a layer.
type repository struct {
	ctx    context.Context
	puller *remote.Puller
	name   name.Repository
	top    *remote.Descriptor // fetched already; registries ration the requests for manifests
}

func (r repository) readManifest(digest v1.Hash) ([]byte, error) {
	if digest == r.top.Digest {
		return r.top.Manifest, nil
	}
	found, err := r.puller.Get(r.ctx, r.name.Digest(digest.String()))
	if err != nil {
		return nil, err
	}
	return found.Manifest, nil
}

func (r repository) openBlob(digest v1.Hash) (io.ReadCloser, error) {
	blob, err := r.puller.Layer(r.ctx, r.name.Digest(digest.String()))
	if err != nil {
		return nil, err
	}
	return blob.Compressed()
}
