package codecover

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
)

// Twin measures models. They are part of the running binary, so it is that binary built again with go build -cover.
type Twin struct {
	dir      string            // temporary
	packages map[string]string // the directories of those that are measured, by import path
	startup  map[string]int    // the statements of each package that run without any scenario; nil if all packages are reported
}

const seedbedModule = "github.com/seedbed-sim/seedbed"

// builtinModels are the trees of seedbed's own module that are under test. The others are the testbed.
var builtinModels = []string{"models", "wal", "internal/kafka"}

// BuildTwin needs the binary's source in the module of the working directory. The caller must close the twin.
func BuildTwin(ctx context.Context, patterns Patterns) (*Twin, error) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil, errors.New("this binary has no build information; build it with go build")
	}
	t := &Twin{packages: map[string]string{}}
	err := t.selectPackages(ctx, info, patterns)
	if err != nil {
		return nil, fmt.Errorf("models are measured by rebuilding %s, so run the command in its module: %w", info.Path, err)
	}
	if err := patterns.CheckMatched(); err != nil {
		return nil, err
	}
	if t.dir, err = os.MkdirTemp("", "seedbed-cover"); err != nil {
		return nil, err
	}
	covered := append(slices.Sorted(maps.Keys(t.packages)), info.Path) // only an instrumented main package writes the counters
	_, err = runGo(ctx, "build", tagsFlag(info), "-covermode=set", "-coverpkg="+strings.Join(covered, ","),
		"-buildvcs=false", "-ldflags=-s", "-o="+t.binary(), info.Path)
	if err == nil && len(patterns) == 0 && info.Main.Path == seedbedModule {
		err = t.measureStartup(ctx)
	}
	if err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

func (t *Twin) binary() string { return filepath.Join(t.dir, "twin.exe") }

func tagsFlag(info *debug.BuildInfo) string {
	for _, setting := range info.Settings {
		if setting.Key == "-tags" {
			return "-tags=" + setting.Value
		}
	}
	return "-tags="
}

func (t *Twin) selectPackages(ctx context.Context, info *debug.BuildInfo, patterns Patterns) error {
	list, err := runGo(ctx, "list", tagsFlag(info), "-deps", "-f={{if .Module}}{{.Module.Path}} {{.ImportPath}} {{.Dir}}{{end}}", info.Path)
	if err != nil {
		return err
	}
	for line := range strings.Lines(list) {
		module, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		importPath, dir, _ := strings.Cut(rest, " ")
		isModel := module != seedbedModule || slices.ContainsFunc(builtinModels, func(tree string) bool {
			return strings.HasPrefix(importPath+"/", module+"/"+tree+"/")
		})
		if patterns.Select(importPath, dir, module == info.Main.Path && isModel) {
			t.packages[importPath] = dir
		}
	}
	return nil
}

// measureStartup lets the profile leave out the catalogue's other models, of which only initializers run.
func (t *Twin) measureStartup(ctx context.Context) error {
	if _, err := t.Run(ctx, "--version"); err != nil {
		return err
	}
	profile, err := t.ReadProfile(ctx)
	t.startup = profile.countReachedByPackage()
	return err
}

func (p Profile) countReachedByPackage() map[string]int {
	counts := map[string]int{}
	for name, f := range p {
		_, reached := countStatements(f.blocks)
		counts[path.Dir(name)] += reached
	}
	return counts
}

// FindingsDir returns a directory for the twin's findings, which Close removes.
func (t *Twin) FindingsDir() string { return filepath.Join(t.dir, "findings") }

// Run runs a command of the twin, and returns its standard output even if it fails.
func (t *Twin) Run(ctx context.Context, args ...string) (string, error) {
	c := exec.CommandContext(ctx, t.binary(), args...)
	c.Env = append(os.Environ(), "GOCOVERDIR="+t.dir)
	return readOutput(c)
}

// ReadProfile returns the coverage of all commands so far.
func (t *Twin) ReadProfile(ctx context.Context) (Profile, error) {
	out := filepath.Join(t.dir, "profile")
	if _, err := runGo(ctx, "tool", "covdata", "textfmt", "-i="+t.dir, "-o="+out); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(out)
	if err != nil {
		return nil, err
	}
	profile, err := parseProfile(string(text), func(name string) string {
		if dir, measured := t.packages[path.Dir(name)]; measured {
			return filepath.Join(dir, path.Base(name))
		}
		return ""
	})
	if t.startup != nil {
		reached := profile.countReachedByPackage()
		maps.DeleteFunc(profile, func(name string, _ *file) bool { return reached[path.Dir(name)] == t.startup[path.Dir(name)] })
	}
	return profile, err
}

// Close removes the twin's files.
func (t *Twin) Close() { _ = os.RemoveAll(t.dir) }

func runGo(ctx context.Context, args ...string) (string, error) {
	return readOutput(exec.CommandContext(ctx, "go", args...))
}

func readOutput(c *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		err = errors.New(cmp.Or(strings.Join(strings.Fields(stderr.String()), " "), err.Error()))
	}
	return string(out), err
}
