package build

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// enableCgo has packages listed with their C code. Programs that have none need no C compiler.
func (t *toolchain) enableCgo(ctx context.Context, race bool) error {
	out, err := t.runGo(ctx, "env", "CC")
	if err != nil {
		return err
	}
	t.env = append(t.env, "CGO_ENABLED=1")
	compiler, _, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
	if _, err := exec.LookPath(compiler); err != nil {
		t.missingCompiler = compiler
	}
	if !race {
		return nil
	}
	if t.missingCompiler != "" {
		return fmt.Errorf("the race detector needs cgo, and the C compiler %s is not on the PATH: install it, or set CC", compiler)
	}
	t.goflags.passed = append(t.goflags.passed, "-race") // it also selects files
	t.env = append(t.env, t.goflags.variable())
	return nil
}

// compileNatively uses cgo only if a package outside the standard library has C code. Other programs are static, so
// that they run in any root, and do not depend on the host's C library.
func (p *preparation) compileNatively(ctx context.Context, file string) error {
	compiler := *p.toolchain
	user := slices.IndexFunc(p.packages, func(l *listed) bool { return !l.Standard && len(l.CgoFiles) > 0 })
	switch {
	case user < 0 && !p.race && !p.dependsOnCgoTag(ctx):
		compiler.env = append(slices.Clip(p.env), "CGO_ENABLED=0")
	case user >= 0 && p.missingCompiler != "":
		return fmt.Errorf("%s uses cgo, and the C compiler %s is not on the PATH: install it, or set CC", p.packages[user].path(), p.missingCompiler)
	}
	flags, err := p.prepareNativeFlags()
	if err != nil {
		return err
	}
	command, mode := p.chooseCommand()
	_, err = compiler.runGo(ctx, command, slices.Concat(p.tagFlags(), flags, mode, []string{"-trimpath", "-o", file, p.path})...)
	return err
}

// prepareNativeFlags returns the flags that add switch points and, except to tests, what a debugger needs to show variables.
func (p *preparation) prepareNativeFlags() ([]string, error) {
	flags := slices.Clone(p.ldflags)
	if !p.tests {
		for i := range flags {
			flags[i] += " -w=false -compressdwarf=false"
		}
	}
	overlay, err := p.overlayNativeLibrary()
	if unknown, ok := errors.AsType[*ReleaseError](err); ok {
		p.warn(fmt.Sprintf("warning: goroutines get no switch points, because %s lacks %s; set GOTOOLCHAIN=%s\n",
			p.release, unknown.Missing, recommendedToolchain))
		return flags, nil
	}
	for _, l := range p.packages {
		if gcflags := p.chooseNativeCompilerFlags(l); gcflags != "" {
			flags = append(flags, "-gcflags="+l.path()+"="+gcflags)
		}
	}
	return append(flags, "-overlay="+overlay), err
}

func (p *preparation) chooseNativeCompilerFlags(l *listed) string {
	const (
		callAtomics = "-d=ssa/intrinsics/off" // or they would bypass their wrappers
		hookCalls   = " -d=maymorestack=runtime.seedbedEnterFunction"
		keepLocals  = " -N -l"
	)
	switch {
	case l.Standard:
	case l.isOwn() && p.tests:
		return callAtomics + hookCalls
	case l.isOwn():
		return callAtomics + hookCalls + keepLocals
	case slices.Contains(l.Imports, "sync/atomic"):
		return callAtomics
	}
	return ""
}

// dependsOnCgoTag reports whether a program without C code of its own would differ without cgo, as with plugins, -race or files
// that have the build tag cgo.
func (p *preparation) dependsOnCgoTag(ctx context.Context) bool {
	static := *p.toolchain
	static.env = append(slices.Clip(p.env), "CGO_ENABLED=0")
	static.stderr = nil
	packages, err := static.listDependencies(ctx, p.path, append(p.tagFlags(), p.testFlags()...))
	return err != nil || !slices.Equal(listCgoSensitiveFiles(packages), listCgoSensitiveFiles(p.packages))
}

// listCgoSensitiveFiles leaves out the standard packages that work alike with and without cgo.
func listCgoSensitiveFiles(packages []*listed) (files []string) {
	for _, l := range packages {
		if !l.Standard || l.ImportPath == "plugin" {
			files = append(files, l.GoFiles...)
		}
	}
	return files
}
