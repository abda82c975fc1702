// Package build compiles a Go program for a node of a simulated world. The program stays as it is: no file of its module changes.
//
// The result is WebAssembly, but it is made of the files that the program, its dependencies and the standard library have for
// linux/amd64. Only the runtime is that of wasip1, with additions that pass system calls to the node. A package that needs assembly
// or cgo falls back to other files of its own.
//
// [Build] makes the program, and [Inspect] says which packages of it cannot run on a node, and who imports them.
package build

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/provenance"
	"github.com/seedbed-sim/seedbed/internal/host/codecover"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// Options say what to build.
type Options struct {
	Dir     string    // a folder of the program's module; "" is the working directory
	Package string    // such as "./cmd/server", or an import path; "" is the package in Dir
	Output  string    // the file to write; "" is one in the cache, to be read right away
	Tags    string    // build tags, with commas between them
	Ldflags string    // flags for the linker, of which only -X has an effect
	Tests   bool      // build the program that runs the package's tests, as "go test -c" does
	Native  bool      // build an executable for linux/amd64, with cgo, instead of WebAssembly
	Race    bool      // build with the race detector, which implies Native
	Stderr  io.Writer // gets what the go command reports while it works, such as downloads; nil: nobody

	// Counters, unless nil, instrument the program for code coverage.
	//
	// Deprecated: For seedbed's own use. Measure coverage with "seedbed sweep --coverprofile".
	Counters *codecover.Counters
}

// A Program is one that Build has made.
type Program struct {
	File    string        // WebAssembly, unless Options.Native
	Package string        // its import path
	Module  string        // the module of that package
	Release string        // of Go, such as "go1.26.8"
	Took    time.Duration // little, if the program was there and had not changed

	Assertions    []Assertion // that some run must come to
	OwnAssertions []Assertion // those of them in the package itself, or in its tests
	Tripwires     []Assertion // that no run needs to reach
	Deviations    []Obstacle  // packages that are built otherwise than in production

	// Modules are those of its packages.
	//
	// Deprecated: For seedbed's own use. "go list -deps" reports the same modules.
	Modules []provenance.Module
}

// Build compiles a program. If it cannot be compiled, the error is a [ReleaseError], a list of [Obstacles], or what the go
// command says. A program in the cache is returned without a build if none of its inputs has changed.
func Build(ctx context.Context, o Options) (_ *Program, err error) {
	defer func() { err = cmp.Or(shortage.Find(err), err) }()
	t, err := startBuild(ctx, o)
	if err != nil {
		return nil, err
	}
	key := t.makeRecordKey(o)
	if key != nil {
		if program := t.reuseProgram(key); program != nil {
			t.cache.unpin()
			return program, nil
		}
	}
	defer t.cache.release()
	p, err := t.prepareBuild(ctx, o)
	if err != nil {
		return nil, err
	}
	if key == nil {
		return p.build(ctx, o.Output)
	}
	return p.buildAndRecord(ctx, key)
}

func (p *preparation) build(ctx context.Context, file string) (_ *Program, err error) {
	if file == "" {
		key := fmt.Appendf(nil, "%q", []string{p.goroot, p.manifest(), p.main.ImportPath, p.main.Dir, p.tags, fmt.Sprint(p.ldflags, p.goflags.passed)})
		if p.counters != nil {
			key = append(key, " covered"...)
		}
		name := filepath.Base(p.main.ImportPath)
		if p.native {
			key = fmt.Append(key, " native", p.race)
		} else {
			name += ".wasm"
		}
		compile := func(file string) error { return p.compile(ctx, file) }
		file, p.checksum, err = p.cache.updateProgram(name, key, compile)
	} else if file, err = filepath.Abs(file); err == nil {
		err = p.compile(ctx, file)
	}
	if err != nil {
		return nil, err
	}
	assertions, own, err := p.findAssertions(file)
	if err != nil {
		return nil, err
	}
	tripwires := slices.DeleteFunc(slices.Clone(assertions), Assertion.mustBeReached)
	assertions = slices.DeleteFunc(assertions, func(a Assertion) bool { return !a.mustBeReached() })
	return &Program{
		File: file, Package: p.main.ImportPath, Module: p.main.modulePath(), Release: p.release, Took: time.Since(p.start),
		Assertions: assertions, OwnAssertions: own, Tripwires: tripwires, Deviations: p.listDeviations(), Modules: p.listModules(),
	}, nil
}

// compile runs the go command, which leaves the file alone if it is up to date. Packages that fail get their next target.
func (p *preparation) compile(ctx context.Context, file string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if p.native {
		return p.compileNatively(ctx, file)
	}
	p.warnOfUntestedRelease()
	command, mode := p.chooseCommand()
	h, err := p.replayHistory(ctx)
	if err != nil {
		return err
	}
	for {
		flags, err := p.prepareFlags(ctx)
		if err != nil {
			return err
		}
		output := []string{"-o", file, p.path}
		compiler, complaints := p.forWebAssembly(), new(bytes.Buffer)
		compiler.stderr = complaints // errors that a fallback overcomes are not the user's
		_, failure := compiler.runGo(ctx, command, slices.Concat(flags, p.ldflags, mode, output)...)
		if failure == nil {
			p.report(complaints)
			return cmp.Or(p.refuseStubs(file), p.saveHistory(h), p.appendTimeZones(file))
		}
		if ctx.Err() != nil || shortage.Find(failure) != nil { // a fallback would make the program depend on the host
			return failure
		}
		failed, err := p.listFailures(ctx, flags)
		if err != nil {
			return err
		}
		p.noteFailures(h, failed)
		if again, err := p.fallBack(failed); err != nil || !again {
			p.report(complaints)
			return cmp.Or(err, p.explainFailures(failed), failure)
		}
	}
}

func (p *preparation) chooseCommand() (command string, flags []string) {
	if p.tests {
		return "test", []string{"-c", "-vet=off"}
	}
	return "build", []string{"-buildvcs=false"}
}

func (t *toolchain) report(said *bytes.Buffer) {
	if t.stderr != nil {
		_, _ = said.WriteTo(t.stderr)
	}
}

// warn reports text that a reuse of the build must repeat.
func (t *toolchain) warn(text string) {
	t.warnings += text
	t.report(bytes.NewBufferString(text))
}

// preemptibleLoops adds a check for preemption to every loop outside the standard library: WebAssembly has no signals that could
// interrupt a goroutine that calls no function.
const preemptibleLoops = "-d=ssa/insert_resched_checks/on"

// compilerFlags relies on the go command's rule that the last matching pattern counts.
func (p *preparation) compilerFlags() []string {
	flags := []string{"-gcflags=all=" + preemptibleLoops}
	for _, path := range p.listIncomplete() {
		flags = append(flags, "-gcflags="+path+"="+preemptibleLoops+" -complete=false")
	}
	return append(flags, "-gcflags=std=")
}

// prepareFlags writes the overlay for the current ports, and returns the flags with which packages are compiled.
func (p *preparation) prepareFlags(ctx context.Context) ([]string, error) {
	if err := p.choosePorts(ctx); err != nil {
		return nil, err
	}
	o := newOverlay()
	if err := p.overlayLibrary(o); err != nil {
		return nil, err
	}
	if err := p.overlayPackages(ctx, o); err != nil {
		return nil, err
	}
	file, err := o.writeJSON(p.cache)
	return slices.Concat(p.tagFlags(), p.compilerFlags(), []string{"-trimpath", "-overlay=" + file}), err
}

// preparation is all that the go command needs to compile one program.
type preparation struct {
	*toolchain
	tags                  string
	releaseTags, toolTags []string
	ldflags               []string
	tests                 bool
	native, race          bool
	counters              *codecover.Counters

	packages   []*listed
	ports      map[string]*port // by directory, for packages outside the standard library
	main       *listed
	path       string // of the package whose program, or whose tests, main is
	dirOfTests string // of that package

	checksum []byte // of the program, once it is in the cache
}

// startBuild returns a toolchain whose cache must be released.
func startBuild(ctx context.Context, o Options) (*toolchain, error) {
	if err := refuseFile(o); err != nil {
		return nil, err
	}
	return findToolchain(ctx, o)
}

func (t *toolchain) prepareBuild(ctx context.Context, options Options) (_ *preparation, err error) {
	p := &preparation{toolchain: t, tags: t.goflags.chooseTags(options.Tags), tests: options.Tests, ports: map[string]*port{}}
	p.counters = options.Counters
	p.native = options.Native || options.Race
	p.race = options.Race
	if p.native {
		if err := t.enableCgo(ctx, p.race); err != nil {
			return nil, err
		}
	}
	if p.ldflags, err = t.goflags.linkerFlags(options.Ldflags); err != nil {
		return nil, err
	}
	pkg := cmp.Or(options.Package, ".")
	list := func() (err error) {
		p.packages, err = t.listDependencies(ctx, pkg, append(p.tagFlags(), p.testFlags()...))
		return err
	}
	if err := list(); err != nil {
		return nil, err
	}
	if err := p.enableSDK(list); err != nil {
		return nil, err
	}
	if err := p.chooseProgram(pkg); err != nil {
		return nil, err
	}
	p.releaseTags, p.toolTags, err = t.readImplicitTags(ctx)
	return p, err
}

// refuseFile is for scripts, and for programs that are compiled already: the go command would take their names for packages.
func refuseFile(o Options) error {
	file := resolvePath(o.Dir, o.Package)
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	if filepath.Ext(file) == ".go" {
		return fmt.Errorf("%s is a single file: name the directory of its package, such as . or ./cmd/server", o.Package)
	}
	return fmt.Errorf("%s is a file, but nodes run Go programs compiled from source: name a main package, such as ./cmd/server, "+
		"or run an executable or script with command in place of program", o.Package)
}

func (p *preparation) tagFlags() []string { return tagFlags(p.tags) }

func tagFlags(tags string) []string {
	return []string{"-tags=" + strings.Join(append(splitTags(tags), seedbedTag), ",")}
}

// testFlags make the go command list the packages of tests, if those are built.
func (p *preparation) testFlags() []string {
	if p.tests {
		return []string{"-test"}
	}
	return nil
}

// chooseProgram finds the program among the packages that were listed for pkg.
func (p *preparation) chooseProgram(pkg string) error {
	var named *listed
	for _, l := range p.packages {
		switch {
		case l.DepOnly:
		case l.isTests():
			p.main = l
		case l.ForTest != "": // a package as its tests see it
		case named != nil:
			return fmt.Errorf("%s matches several packages: name one main package", pkg)
		default:
			named = l
		}
	}
	if named == nil {
		return fmt.Errorf("%s is not a package", pkg)
	}
	p.path, p.dirOfTests = named.ImportPath, named.Dir
	switch {
	case (p.tests || named.Name != "main") && named.Error != nil:
		return errors.New(firstMessage(named.Error.Err))
	case p.tests && p.main == nil:
		return fmt.Errorf("%s has no tests", named.ImportPath)
	case p.tests:
		return nil
	case named.Name != "main":
		return fmt.Errorf("%s is package %s, not a program: name a main package", named.ImportPath, named.Name)
	}
	p.main = named
	return nil
}
