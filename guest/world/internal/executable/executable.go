// Package executable turns the programs that a spec names into programs that a machine can run. Nodes, their later versions, client
// programs and workloads are all a [Source], and all pass through [Builder.Open].
package executable

import (
	"cmp"
	"context"
	"crypto/sha256"
	"hash"
	"hash/crc32"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/guest/world/internal/checkout"
	"github.com/seedbed-sim/seedbed/guest/world/internal/ociimage"
	"github.com/seedbed-sim/seedbed/guest/world/internal/yamlform"
	"github.com/seedbed-sim/seedbed/internal/contract/provenance"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/host/codecover"
)

// Source identifies an executable, with the defaults of its group and spec applied. Equal sources yield the same program.
type Source struct {
	Program       string // a main package, or a file that seedbed build has made; may be empty with a Release
	ModuleDir     string // has the go.mod that Program is relative to; empty means Builder.Dir
	Tags, Ldflags string
	Native        bool   // it is no WebAssembly
	Race          bool   // it has the race detector, which needs Native
	Command       string // an executable on the node, in place of Program
	ImageID       string // of the container image that has Command, if any

	// At most one of these takes the place of the working tree.
	Release  string // MODULE@VERSION, of a dependency or of a published main package
	Revision string // in git
	Pinned   bool   // Builder.Pins replace the versions in go.mod

	// InPlace builds the program from Builder.Dir even if its directory belongs to another module.
	InPlace bool
}

// Name is the program's argv[0].
func (s Source) Name() string {
	if s.Command != "" {
		return s.Command
	}
	return strings.TrimSuffix(filepath.Base(cmp.Or(s.Program, s.modulePath())), ".wasm")
}

func (s Source) modulePath() string {
	path, _, _ := strings.Cut(s.Release, "@")
	return path
}

// Fields are the paths of the spec's fields from which a Source was resolved, for errors.
type Fields struct{ Program, ModuleDir string }

// Program is an executable that is ready to run.
type Program struct {
	Code                  *guest.Program
	Assertions, Tripwires []build.Assertion // known only if it was built from source
	Field                 string            // of the spec that names it first
	SDKs                  int               // see assertions.CountSDKs; the cluster sets it
	Checksum              uint32            // of its file, or of the name and image of a command
	Mounts                map[string]string // the host's files that its node needs, by their path there
}

// Builder opens the executables of one spec, and records what they were made from.
type Builder struct {
	yamlform.Origin
	Dir      string              // of the spec
	Pins     []string            // MODULE:VERSION
	Counters *codecover.Counters // nil unless code coverage is measured
	Progress io.Writer           // gets the compiler's output

	// Digest covers the spec's file, and then the file of each call of Open. Findings record it, so the order of calls must not change.
	Digest     hash.Hash
	Provenance []provenance.Program

	opened    map[programKey]*Program // nodes, workload and clients are often one program
	installed map[string]string       // the packages of native programs, by their path on nodes
	roots     map[string]*guest.Root
	images    map[string]*ociimage.Image
}

// programKey has the build options that distinguish the programs of a spec.
type programKey struct {
	dir, pkg, tags, ldflags string
	covered, native, race   bool
}

// NewBuilder returns a builder for the spec in a directory.
func NewBuilder(origin yamlform.Origin, dir string, progress io.Writer) *Builder {
	b := &Builder{Origin: origin, Dir: dir, Progress: progress, Digest: sha256.New(), opened: map[programKey]*Program{}}
	b.installed = map[string]string{}
	b.roots = map[string]*guest.Root{}
	b.images = map[string]*ociimage.Image{}
	_, _ = b.digestFile(origin.File) // a spec without a file is part of the binary
	return b
}

// Open checks out and compiles a source, as far as it needs that, and loads the result.
func (b *Builder) Open(ctx context.Context, s Source, at Fields) (*Program, error) {
	switch {
	case s.Command != "":
		p, err := b.openCommand(s.Command, at.Program)
		if err == nil {
			p.Checksum = crc32.Update(p.Checksum, crc32.IEEETable, []byte(s.ImageID))
		}
		return p, err
	case s.Native && IsCompiled(s.Program):
		return nil, b.ErrorAt(at.Program, "%s is WebAssembly; name a main package, or set native: false", s.Program)
	case s.Native:
		if err := native.CheckHost(); err != nil {
			return nil, b.ErrorAt(at.Program, "%v", err)
		}
	}
	return b.buildSource(ctx, s, at)
}

func (b *Builder) buildSource(ctx context.Context, s Source, at Fields) (*Program, error) {
	o := build.Options{Dir: b.Dir, Package: s.Program, Tags: s.Tags, Ldflags: s.Ldflags, Native: s.Native, Race: s.Race, Stderr: b.Progress}
	if s.ModuleDir != "" {
		o.Dir = joinPath(b.Dir, s.ModuleDir)
		if _, err := os.Stat(filepath.Join(o.Dir, "go.mod")); err != nil {
			return nil, b.ErrorAt(at.ModuleDir, "%s has no go.mod; name the directory of one, relative to this file", o.Dir)
		}
	}
	if dir := joinPath(o.Dir, o.Package); IsPath(o.Package) && !IsCompiled(o.Package) && isDirectory(dir) &&
		!s.InPlace && checkout.ModuleRoot(dir) != checkout.ModuleRoot(o.Dir) {
		o.Dir, o.Package = dir, "." // it is in another module
	}
	var tree *checkout.Tree
	var err error
	switch {
	case s.Pinned && (s.Revision+s.Release != "" || IsCompiled(s.Program)):
		return nil, b.ErrorAt(at.Program, "@with needs a program that is built from the working tree")
	case s.Pinned:
		tree, err = checkout.WithPins(ctx, o.Dir, b.Pins)
	case s.Revision != "":
		tree, err = checkout.Revision(ctx, o.Dir, s.Revision)
	case s.Release == "":
		if !s.Native {
			o.Counters = b.Counters // go tool cover would not find the source of other versions
		}
		return b.buildProgram(ctx, at.Program, o)
	case checkout.Requires(ctx, o.Dir, s.modulePath()):
		o.Package = cmp.Or(o.Package, s.modulePath())
		tree, err = checkout.WithDependency(ctx, o.Dir, s.Release)
	default:
		if !strings.HasPrefix(o.Package, s.modulePath()+"/") {
			o.Package = s.modulePath()
		}
		tree, err = checkout.Published(ctx, o.Package+strings.TrimPrefix(s.Release, s.modulePath()))
	}
	if err != nil {
		return nil, b.ErrorAt(at.Program, "%v", err)
	}
	defer tree.Release()
	if o.Dir = tree.Dir; IsPath(o.Package) && !isDirectory(joinPath(o.Dir, o.Package)) {
		return nil, b.ErrorAt(at.Program, "%s does not exist in %s", o.Package, cmp.Or(s.Revision+s.Release, "the module"))
	}
	return b.buildProgram(ctx, at.Program, o)
}

// buildProgram compiles a program, unless it is compiled already, and loads it.
func (b *Builder) buildProgram(ctx context.Context, field string, o build.Options) (*Program, error) {
	if err := b.checkProgramPath(field, o.Dir, o.Package); err != nil {
		return nil, err
	}
	built := &build.Program{File: joinPath(o.Dir, o.Package)}
	if !IsCompiled(o.Package) {
		var err error
		built, err = build.Build(ctx, o)
		if err != nil {
			return nil, err
		}
		b.noteProgram(built)
	}
	checksum, err := b.digestFile(built.File)
	if err != nil {
		return nil, err
	}
	key := programKey{o.Dir, o.Package, o.Tags, o.Ldflags, o.Counters != nil, o.Native, o.Race}
	if program := b.opened[key]; program != nil {
		return program, nil
	}
	program := &Program{Field: field}
	if o.Native {
		program, err = b.installProgram(built, field)
	} else {
		program.Code, err = guest.Open(built.File, CacheDir())
	}
	if err != nil {
		return nil, err
	}
	if o.Counters != nil {
		program.Code.Cover(o.Counters)
	}
	program.Assertions, program.Tripwires = built.Assertions, built.Tripwires
	program.Checksum = checksum
	b.opened[key] = program
	return program, nil
}

// digestFile adds a file to the digest, and returns a checksum of the file alone.
func (b *Builder) digestFile(file string) (checksum uint32, err error) {
	f, err := os.Open(file)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	own := crc32.NewIEEE()
	_, err = io.Copy(io.MultiWriter(b.Digest, own), f)
	return own.Sum32(), err
}

func (b *Builder) noteProgram(built *build.Program) {
	p := provenance.Program{Package: built.Package, Go: built.Release, Modules: built.Modules}
	if !slices.ContainsFunc(b.Provenance, p.Equal) {
		b.Provenance = append(b.Provenance, p)
	}
}

// checkProgramPath reports the slips that the go command would explain in terms of its own.
func (b *Builder) checkProgramPath(field, dir, program string) error {
	file := joinPath(dir, program)
	_, missing := os.Stat(file)
	switch {
	case IsPath(program) && missing != nil && !strings.Contains(program, "..."):
		return b.ErrorAt(field, "%s does not exist; name a main package relative to this file, for example: ./cmd/server", file)
	case missing == nil && strings.HasSuffix(program, ".go"):
		return b.ErrorAt(field, "%s is a file; name its package: %s", program, strings.TrimSuffix("./"+filepath.ToSlash(filepath.Dir(program)), "/."))
	case missing == nil && !IsPath(program) && !isImportPath(dir, program):
		return b.ErrorAt(field, "a directory needs a leading dot: ./%s", program)
	}
	return nil
}

// isImportPath reports whether the go command finds a package of this name, as in a module that is named like a directory in it.
func isImportPath(dir, program string) bool {
	list := exec.Command("go", "list", "-find", "--", program)
	list.Dir = dir
	return list.Run() == nil
}

// CacheDir is the directory that keeps programs compiled for this machine's CPU.
func CacheDir() string { return cache.Cache{Dir: cache.Dir()}.Path(cache.MachineCode) }

// IsPath reports whether a program is named by a file path, and not by an import path.
func IsPath(program string) bool {
	return strings.HasPrefix(program, ".") || filepath.IsAbs(program) || IsCompiled(program)
}

// IsCompiled reports whether a program is a file that seedbed build has made.
func IsCompiled(program string) bool { return strings.HasSuffix(program, ".wasm") }

func joinPath(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
