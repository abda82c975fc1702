package build

import (
	"context"
	"errors"
)

// A Package is one that may have tests.
type Package struct {
	Path   string // its import path
	Folder string
	Module string // the folder of its module; "" for the standard library
	Tests  bool   // it has some that are compiled for nodes
	Err    error  // why it cannot be read
}

// Packages are those that patterns match, as "go test" has them: ./..., or import paths. Options need no Package.
func Packages(ctx context.Context, o Options, patterns []string) ([]Package, error) {
	t, err := findToolchain(ctx, o)
	if err != nil {
		return nil, err
	}
	defer t.cache.unpin()
	if o.Native || o.Race {
		if err := t.enableCgo(ctx, o.Race); err != nil {
			return nil, err
		}
	}
	matched, err := t.matchPackages(ctx, patterns, tagFlags(t.goflags.chooseTags(o.Tags)))
	if err != nil {
		return nil, err
	}
	list := make([]Package, len(matched))
	for i, l := range matched {
		list[i] = Package{Path: l.ImportPath, Folder: l.Dir, Tests: len(l.TestGoFiles)+len(l.XTestGoFiles) > 0}
		if l.Module != nil {
			list[i].Module = l.Module.Dir
		}
		if l.Error != nil {
			list[i].Err = errors.New(firstMessage(l.Error.Err))
		}
	}
	return list, nil
}
