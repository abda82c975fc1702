package build

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// listToolInputs covers a toolchain that is rebuilt or replaced in place under the same version.
func (t *toolchain) listToolInputs() []input {
	return slices.Concat(
		fileInputs(t.goroot, "bin/go", "go.env", "lib/time/zoneinfo.zip"),
		fileInputs(t.toolDir, "asm", "compile", "link"),
		fileInputs("", t.goenv),
	)
}

func fileInputs(dir string, names ...string) []input {
	return collect.Map(names, func(name string) input { return input{Kind: fileInput, Path: resolvePath(dir, name)} })
}

func resolvePath(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// listModuleInputs returns the files that select the versions of modules.
func (t *toolchain) listModuleInputs(ctx context.Context) ([]input, error) {
	dir, command := filepath.Dir(t.manifest()), "mod"
	if t.gowork != "" {
		command = "work"
	}
	inputs, err := t.listManifestInputs(ctx, command, dir, t.effectiveManifest())
	return append(inputs, fileInputs(dir, "vendor", "vendor/modules.txt")...), err
}

// listManifestInputs follows a go.mod or go.work to the local modules that it names. Even one that supplies no package can raise the
// version of another.
func (t *toolchain) listManifestInputs(ctx context.Context, command, dir, file string) ([]input, error) {
	manifest, err := t.readManifest(ctx, command, file)
	if err != nil {
		return nil, err
	}
	var inputs []input
	switch {
	case command == "mod":
		inputs = fileInputs(dir, file, strings.TrimSuffix(file, ".mod")+".sum")
	case !t.copiedWorkspace: // the path of a copy is a hash of its content
		inputs = fileInputs(dir, file)
	}
	for _, r := range manifest.Replace {
		if r.New.Version == "" {
			inputs = append(inputs, fileInputs(resolvePath(dir, r.New.Path), "go.mod")...)
		}
	}
	for _, use := range manifest.Use {
		root := resolvePath(dir, use.DiskPath)
		more, err := t.listManifestInputs(ctx, "mod", root, filepath.Join(root, "go.mod"))
		if err != nil {
			return nil, err
		}
		inputs = append(inputs, more...)
	}
	return inputs, nil
}

// directives are those of a go.mod or go.work that can name directories.
type directives struct {
	Use     []struct{ DiskPath string }
	Replace []struct{ Old, New module }
}

func (t *toolchain) readManifest(ctx context.Context, command, file string) (d directives, err error) {
	out, err := t.runGo(ctx, command, "edit", "-json", file)
	if err == nil {
		err = json.Unmarshal(out, &d)
	}
	return d, err
}

// listPackageInputs includes the standard library and the module cache, where people add print statements too.
func (p *preparation) listPackageInputs() (inputs []input, err error) {
	for _, l := range p.packages {
		if l.Dir == "" {
			return nil, errors.New("a missing package could appear in any module")
		}
		kind, patterns := packageInput, l.EmbedPatterns
		ofTests := slices.Concat(l.TestEmbedPatterns, l.XTestEmbedPatterns)
		if port := p.ports[l.Dir]; port != nil && port.rung > 0 {
			if port.wasmAssembly && !p.isDownloaded(l.Dir) {
				return nil, errors.New("assembly can include any file")
			}
			fallback, _ := p.newContext(port.target).ImportDir(l.Dir, 0) // if it has errors, it is not in the program
			patterns, ofTests = fallback.EmbedPatterns, slices.Concat(fallback.TestEmbedPatterns, fallback.XTestEmbedPatterns)
		}
		if p.tests && l.Dir == p.dirOfTests {
			kind, patterns = testsInput, slices.Concat(patterns, ofTests)
		}
		inputs = append(inputs, input{Kind: kind, Path: l.Dir})
		for _, pattern := range patterns {
			inputs = append(inputs, input{Kind: embedInput, Path: l.Dir, Pattern: pattern})
		}
		if l.Module != nil && l.Module.Dir != "" && !p.isDownloaded(l.Dir) {
			for dir := l.Dir; len(dir) > len(l.Module.Dir); dir = filepath.Dir(dir) {
				inputs = append(inputs, fileInputs(dir, "go.mod")...) // a new one would take the package out of its module
			}
		}
	}
	return inputs, nil
}
