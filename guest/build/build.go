// Package build compiles a Go program for a node of a simulated world. The program stays as it is: no file of its module
// changes. What it needs to listen, to sync its files or to get signals is added to the standard library while it is compiled.
//
// [Build] makes the program, and [Inspect] says which packages of it cannot run on a node, and who imports them.
package build

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Options say what to build.
type Options struct {
	Dir     string    // a folder of the program's module; "" is the working directory
	Package string    // such as "./cmd/server", or an import path; "" is the package in Dir
	Output  string    // the file to write; "" is one in the cache, to be read right away
	Tags    string    // build tags, with commas between them
	Tests   bool      // build the program that runs the package's tests, as "go test -c" does
	Stderr  io.Writer // gets what the go command reports while it works, such as downloads; nil: nobody
}

// A Program is one that Build has made.
type Program struct {
	File    string        // WebAssembly, for wasip1
	Package string        // its import path
	Module  string        // the module of that package
	Release string        // of Go, such as "go1.26.8"
	Took    time.Duration // little, if the program was there and had not changed

	Assertions []Assertion // that some run must come to
}

// Build compiles a program. If it cannot be compiled, the error is a [ReleaseError], a list of [Obstacles], or what the go
// command says.
func Build(ctx context.Context, o Options) (*Program, error) {
	p, err := prepareBuild(ctx, o)
	if err != nil {
		return nil, err
	}
	defer p.cache.release()
	return p.build(ctx, o.Output)
}

func (p *preparation) build(ctx context.Context, file string) (_ *Program, err error) {
	if file == "" {
		key := fmt.Appendf(nil, "%q", []string{p.goroot, p.manifest(), p.main.ImportPath, p.main.Dir, p.tags})
		compile := func(file string) error { return p.compile(ctx, file) }
		file, err = p.cache.updateProgram(filepath.Base(p.main.ImportPath)+".wasm", key, compile)
	} else if file, err = filepath.Abs(file); err == nil {
		err = p.compile(ctx, file)
	}
	if err != nil {
		return nil, err
	}
	assertions, err := p.findAssertions(file)
	if err != nil {
		return nil, err
	}
	return &Program{
		File: file, Package: p.main.ImportPath, Module: p.main.modulePath(), Release: p.release, Took: time.Since(p.start),
		Assertions: assertions,
	}, nil
}

// compile runs the go command, which leaves the file alone if it is up to date.
func (p *preparation) compile(ctx context.Context, file string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	// A reactor runs package initialisation and returns: that is where snapshots are taken. Stacks need the names of functions,
	// so only the tables for debuggers are left out.
	command, mode := "build", []string{"-buildvcs=false"}
	if p.tests {
		command, mode = "test", []string{"-c", "-vet=off"}
	}
	output := []string{"-o", file, "-trimpath", "-buildmode=c-shared", "-ldflags=-w", p.path}
	if _, err := p.runGo(ctx, command, slices.Concat(p.flags, mode, output)...); err != nil {
		return p.explainBuildError(ctx, err)
	}
	return nil
}

// preparation is all that the go command needs to compile one program.
type preparation struct {
	*toolchain
	start    time.Time
	tags     string
	tests    bool
	flags    []string // -overlay and -tags
	packages []*listed
	main     *listed
	path     string // of the package whose program, or whose tests, main is
}

func prepareBuild(ctx context.Context, options Options) (_ *preparation, err error) {
	start := time.Now()
	if err := refuseFile(options); err != nil {
		return nil, err
	}
	t, err := findToolchain(ctx, options)
	if err != nil {
		return nil, err
	}
	defer t.cache.releaseOnError(&err)
	p := &preparation{toolchain: t, start: start, tags: options.Tags, tests: options.Tests}
	pkg := options.Package
	if pkg == "" {
		pkg = "."
	}
	list := func() (err error) {
		if p.tags != "" {
			p.flags = []string{"-tags=" + p.tags}
		}
		p.packages, err = t.listDependencies(ctx, pkg, p.listFlags())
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
	added := []string{"_library"}
	if p.tests {
		added = append(added, "_testing")
	}
	o := &overlay{cache: t.cache, replace: map[string]string{}}
	if err := t.addToLibrary(o, added); err != nil {
		return nil, err
	}
	if err := t.addToModules(ctx, o, p.packages); err != nil {
		return nil, err
	}
	file, err := o.writeJSON()
	p.flags = append(p.flags, "-overlay="+file)
	return p, err
}

// refuseFile is for scripts, and for programs that are compiled already: the go command would take their names for packages.
func refuseFile(o Options) error {
	file := o.Package
	if !filepath.IsAbs(file) {
		file = filepath.Join(o.Dir, file)
	}
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || filepath.Ext(file) == ".go" {
		return nil
	}
	return fmt.Errorf("%s is a file, but nodes run Go programs compiled from source: name a main package, such as ./cmd/server", o.Package)
}

// listFlags are flags for the list of packages.
func (p *preparation) listFlags() []string {
	if p.tests {
		return append(slices.Clip(p.flags), "-test")
	}
	return p.flags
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
	p.path = named.ImportPath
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
