package build

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// toolchain is the go command as the program's module selects it.
type toolchain struct {
	dir      string
	stderr   io.Writer
	start    time.Time // before any input was read
	warnings string    // printed so far

	goroot   string
	release  string // "go1.26.8"
	modcache string
	gomod    string
	gowork   string // "" without a workspace
	goflags  goFlags
	goenv    string // the file that "go env -w" writes
	toolDir  string

	missingCompiler string // of C, for a native build
	copiedWorkspace bool   // gowork is in the cache

	cache *pinnedCache // must be released
	env   []string     // what the go command gets beside the user's variables
}

func findToolchain(ctx context.Context, o Options) (_ *toolchain, err error) {
	t := &toolchain{dir: cmp.Or(o.Dir, "."), stderr: o.Stderr, start: time.Now()}
	if info, err := os.Stat(t.dir); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory", t.dir)
	}
	if t.cache, err = openCache(); err != nil {
		return nil, err
	}
	defer t.cache.releaseOnError(&err)
	out, err := t.runGo(ctx, "env", "-json", "GOROOT", "GOVERSION", "GOMODCACHE", "GOMOD", "GOWORK", "GOFLAGS", "GOENV", "GOTOOLDIR")
	if err != nil {
		return nil, err
	}
	var env struct{ GOROOT, GOVERSION, GOMODCACHE, GOMOD, GOWORK, GOFLAGS, GOENV, GOTOOLDIR string }
	if err := json.Unmarshal(out, &env); err != nil {
		return nil, fmt.Errorf("go env: %w", err)
	}
	t.goroot, t.release, t.modcache, t.gomod, t.gowork = env.GOROOT, env.GOVERSION, env.GOMODCACHE, env.GOMOD, env.GOWORK
	t.goenv, t.toolDir = env.GOENV, env.GOTOOLDIR
	if t.gowork == "off" {
		t.gowork = ""
	}
	if t.gomod == "" || t.gomod == os.DevNull {
		if t.gowork == "" {
			return nil, fmt.Errorf("%s is not in a Go module: run \"go mod init\" there", t.dir)
		}
		t.gomod = ""
	}
	if t.isDownloaded(t.goroot) {
		if err := t.linkRelease(); err != nil {
			return nil, err
		}
	}
	if t.goflags, err = parseGoFlags(env.GOFLAGS); err != nil {
		return nil, err
	}
	t.env = append(t.env, "GOOS=linux", "GOARCH=amd64", "GOAMD64=v1", "CGO_ENABLED=0", t.goflags.variable())
	if t.gowork != "" {
		return t, t.copyWorkspace(ctx)
	}
	return t, nil
}

// testedReleases are those with which the patches to the runtime are tested; recommendedToolchain is one of them.
var testedReleases = []string{"go1.26", "go1.27"}

const recommendedToolchain = "go1.27.3"

// warnOfUntestedRelease covers releases to which the patches apply, but whose runtime may have changed in other ways.
func (t *toolchain) warnOfUntestedRelease() {
	release, _, _ := strings.Cut(t.release, " ") // experiments may follow
	if !slices.Contains(testedReleases, version.Lang(release)) {
		t.warn(fmt.Sprintf("warning: seedbed is tested with %s, but not with %s, so runs may be slower or wrong; update seedbed, or set GOTOOLCHAIN=%s\n",
			strings.Join(testedReleases, " and "), t.release, recommendedToolchain))
	}
}

// forWebAssembly returns the go command that compiles. Packages are listed as for Linux.
func (t *toolchain) forWebAssembly() *toolchain {
	compiler := *t
	compiler.env = append(slices.Clip(t.env), "GOOS=wasip1", "GOARCH=wasm")
	return &compiler
}

// readImplicitTags returns the build tags that the release satisfies by itself: its versions, and its experiments.
func (t *toolchain) readImplicitTags(ctx context.Context) (release, tool []string, err error) {
	out, err := t.runGo(ctx, "list", "-f", `{{join context.ReleaseTags " "}};{{join context.ToolTags " "}}`, "unsafe")
	versions, experiments, _ := strings.Cut(string(out), ";")
	return strings.Fields(versions), strings.Fields(experiments), err
}

// isDownloaded tells whether a folder is below the module cache. The go command refuses to replace a file there.
func (t *toolchain) isDownloaded(dir string) bool {
	return strings.HasPrefix(dir, t.modcache+string(filepath.Separator))
}

// linkRelease gives a release that is itself in the module cache another name.
func (t *toolchain) linkRelease() error {
	entry, err := t.cache.acquire(cache.Toolchains, []byte(t.goroot))
	if err != nil {
		return err
	}
	link, err := entry.Link(t.release, t.goroot)
	if err != nil {
		return err
	}
	t.goroot = link
	t.env = append(t.env, "GOROOT="+link, "GOTOOLCHAIN=local")
	return nil
}

// manifest is the file whose replace directives count.
func (t *toolchain) manifest() string {
	if t.gowork != "" {
		return t.gowork
	}
	return t.gomod
}

// runGo runs the go command. Its error has what the command says, and no more.
func (t *toolchain) runGo(ctx context.Context, command string, args ...string) ([]byte, error) {
	program := "go"
	if t.goroot != "" {
		program = filepath.Join(t.goroot, "bin", "go")
	}
	c := exec.CommandContext(ctx, program, append([]string{command}, args...)...)
	var said bytes.Buffer
	c.Dir, c.Stderr = t.dir, &said
	c.Env = append(os.Environ(), t.env...)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) } // it ends its compilers, and tidies up
	c.WaitDelay = 5 * time.Second
	if t.stderr != nil {
		c.Stderr = io.MultiWriter(&said, t.stderr)
	}
	out, err := c.Output()
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return nil, errors.New("there is no go command on the PATH: install Go 1.26 or later")
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && said.Len() > 0:
		return nil, cmp.Or(shortage.FindInOutput(said.String()), errors.New(firstMessage(said.String())))
	case err != nil:
		return nil, fmt.Errorf("go %s: %w", command, err)
	}
	return out, nil
}

// firstMessage is the first thing that the go command complains about, in one line.
func firstMessage(said string) string {
	message, more := "", 0
	for line := range strings.Lines(said) {
		switch {
		case strings.HasPrefix(line, "go: downloading "), strings.HasPrefix(line, "# "), strings.TrimSpace(line) == "":
		case message == "":
			message = strings.TrimSpace(strings.TrimPrefix(line, "go: "))
		case strings.HasPrefix(line, "\t") && more == 0:
			message += " " + strings.TrimSpace(line)
		default:
			more++
		}
	}
	if more > 0 {
		message += fmt.Sprintf(" (and %d more lines)", more)
	}
	return message
}

// listed is a package as "go list" shows it.
type listed struct {
	ImportPath string
	Name       string
	Dir        string
	Standard   bool
	DepOnly    bool   // it is no match, but something depends on it
	ForTest    string // the package whose tests have this one in a version of their own
	Module     *module
	Error      *struct{ Err string }
	Imports    []string
	GoFiles    []string

	CgoFiles, IgnoredGoFiles, EmbedFiles []string

	TestGoFiles, XTestGoFiles []string // in the package, and beside it

	EmbedPatterns, TestEmbedPatterns, XTestEmbedPatterns []string
}

type module struct {
	Path, Version, Dir, GoMod string
	Replace                   *module
}

// isOwn reports whether a package is in the user's module or workspace.
func (l *listed) isOwn() bool { return l.Module == nil || l.Module.Version == "" }

func (l *listed) modulePath() string {
	if l.Module == nil {
		return ""
	}
	return l.Module.Path
}

// isTests reports whether a package is the program that the go command makes of tests.
func (l *listed) isTests() bool { return l.Name == "main" && strings.HasSuffix(l.ImportPath, ".test") }

// path is an import path without what it is a version of: "a [b.test]" is package a for the tests of b.
func (l *listed) path() string {
	path, _, _ := strings.Cut(l.ImportPath, " ")
	return path
}

// listDependencies returns a package and all that it depends on, dependencies first.
func (t *toolchain) listDependencies(ctx context.Context, pkg string, flags []string) ([]*listed, error) {
	return t.matchPackages(ctx, []string{pkg}, append(flags, "-deps"))
}

// matchPackages returns the packages that patterns match.
func (t *toolchain) matchPackages(ctx context.Context, patterns, flags []string) ([]*listed, error) {
	fields := "ImportPath,Name,Dir,Standard,DepOnly,ForTest,Module,Error,Imports,GoFiles,CgoFiles,IgnoredGoFiles,EmbedFiles,TestGoFiles,XTestGoFiles," +
		"EmbedPatterns,TestEmbedPatterns,XTestEmbedPatterns"
	out, err := t.runGo(ctx, "list", slices.Concat(flags, []string{"-e", "-json=" + fields, "--"}, patterns)...)
	if err != nil {
		return nil, err
	}
	var all []*listed
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		l := new(listed)
		if err := d.Decode(l); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		if l.Error != nil {
			if lack := shortage.FindInOutput(l.Error.Err); lack != nil {
				return nil, lack
			}
		}
		all = append(all, l)
	}
}
