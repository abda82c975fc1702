package executable

import (
	"context"
	"fmt"

	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/guest/world/internal/ociimage"
	"github.com/seedbed-sim/seedbed/internal/contract/provenance"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// OpenImage returns a container image as the spec names it. OpenRoot takes its Dir.
func (b *Builder) OpenImage(ctx context.Context, reference string) (*ociimage.Image, error) {
	if image := b.images[reference]; image != nil {
		return image, nil
	}
	if err := native.CheckHost(); err != nil { // before a long download
		return nil, err
	}
	c, err := cache.Default()
	if err != nil {
		return nil, err
	}
	image, err := ociimage.Loader{Cache: c, Dir: b.Dir, Progress: b.Progress}.Open(ctx, reference)
	if err != nil {
		return nil, err
	}
	b.images[reference] = image
	fmt.Fprint(b.Digest, image.ID)
	b.Provenance = append(b.Provenance, provenance.Program{Image: reference, Digest: image.Digest, Modules: []provenance.Module{}})
	return image, nil
}
