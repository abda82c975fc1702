package build_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/txtar"

	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// unpack writes the files of an archive of testdata into a new folder.
func unpack(t *testing.T, name string) string {
	t.Helper()
	archive, err := txtar.ParseFile("testdata/" + name + ".txtar")
	require.NoError(t, err)
	files, err := txtar.FS(archive)
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, files))
	return dir
}

// contents has the text of each file below a folder.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			all[file] = ""
			return err
		}
		text, err := os.ReadFile(file)
		all[file] = string(text)
		return err
	}))
	return all
}

// TestModulesWithFilesForLinux builds a program each way in which a module can come to it. None changes a file of it.
func TestModulesWithFilesForLinux(t *testing.T) {
	testtier.Long(t)
	t.Setenv("GOFLAGS", "-mod=mod") // would have the go command write go.mod
	goCommand := func(dir string, args ...string) {
		c := exec.Command("go", args...)
		c.Dir, c.Env = dir, append(os.Environ(), "GOFLAGS=")
		said, err := c.CombinedOutput()
		require.NoError(t, err, "%s", said)
	}
	try := func(name string, prepare func(t *testing.T, app string)) {
		t.Run(name, func(t *testing.T) {
			dir := unpack(t, "database")
			app := filepath.Join(dir, "app")
			prepare(t, app)
			before := contents(t, dir)
			p, err := build.Build(t.Context(), build.Options{Dir: app, Output: filepath.Join(t.TempDir(), "app.wasm")})
			require.NoError(t, err)
			assert.Equal(t, "example.com/app", p.Package)
			assert.Equal(t, before, contents(t, dir))
		})
	}
	try("replaced by a folder", func(*testing.T, string) {})
	try("vendored", func(_ *testing.T, app string) { goCommand(app, "mod", "vendor") })
	try("in a workspace", func(_ *testing.T, app string) {
		goCommand(app, "mod", "edit", "-dropreplace=github.com/boltdb/bolt")
		goCommand(filepath.Dir(app), "work", "init", "./app", "./bolt")
	})
	for _, workspace := range []bool{false, true} {
		name := map[bool]string{false: "downloaded", true: "downloaded in a workspace"}[workspace]
		try(name, func(t *testing.T, app string) {
			publish(t, filepath.Join(filepath.Dir(app), "bolt"), "github.com/boltdb/bolt", "v1.3.1")
			goCommand(app, "mod", "edit", "-dropreplace=github.com/boltdb/bolt")
			goCommand(app, "mod", "tidy")
			if workspace {
				goCommand(filepath.Dir(app), "work", "init", "./app")
			}
		})
	}
}

// publish puts a module into a proxy of its own, and has the go command ask nobody else.
func publish(t *testing.T, dir, module, version string) {
	proxy := t.TempDir()
	to := filepath.Join(proxy, module, "@v", version)
	require.NoError(t, os.MkdirAll(filepath.Dir(to), 0o755))
	require.NoError(t, os.WriteFile(to+".info", []byte(`{"Version": "`+version+`"}`), 0o644))
	manifest, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(to+".mod", manifest, 0o644))
	file, err := os.Create(to + ".zip")
	require.NoError(t, err)
	defer file.Close()
	w := zip.NewWriter(file)
	for name, text := range contents(t, dir) {
		if text != "" {
			f, err := w.Create(module + "@" + version + strings.TrimPrefix(name, dir))
			require.NoError(t, err)
			_, err = f.Write([]byte(text))
			require.NoError(t, err)
		}
	}
	require.NoError(t, w.Close())
	t.Setenv("GOPROXY", "file://"+proxy)
	t.Setenv("GONOSUMDB", "*")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Cleanup(func() { _ = exec.Command("go", "clean", "-modcache").Run() }) // its files cannot be removed otherwise
}

func TestOneProgramIsTheSameEverywhere(t *testing.T) {
	testtier.Long(t)
	output := func() []byte {
		t.Setenv("XDG_CACHE_HOME", t.TempDir())
		dir := unpack(t, "database")
		publish(t, filepath.Join(dir, "bolt"), "github.com/boltdb/bolt", "v1.3.1")
		app := filepath.Join(dir, "app")
		require.NoError(t, os.WriteFile(filepath.Join(app, "go.mod"), []byte("module example.com/app\n\ngo 1.22\n\nrequire github.com/boltdb/bolt v1.3.1\n"), 0o644))
		tidy := exec.Command("go", "mod", "tidy")
		tidy.Dir = app
		require.NoError(t, tidy.Run())
		p, err := build.Build(t.Context(), build.Options{Dir: app})
		require.NoError(t, err)
		program, err := os.ReadFile(p.File)
		require.NoError(t, err)
		return program
	}
	compiled, err := exec.Command("go", "env", "GOCACHE").Output() // would move with the user's cache folder
	require.NoError(t, err)
	t.Setenv("GOCACHE", strings.TrimSpace(string(compiled)))
	one, other := output(), output()
	assert.True(t, bytes.Equal(one, other), "the same program, in other folders")
}

func TestObstacles(t *testing.T) {
	testtier.Long(t)
	dir := unpack(t, "obstacles")
	inspect := func(pkg string) string {
		found, err := build.Inspect(t.Context(), build.Options{Dir: dir, Package: pkg, Output: filepath.Join(t.TempDir(), "x.wasm")})
		require.NoError(t, err)
		return strings.ReplaceAll(found.Error(), "example.com/obstacles/", "")
	}
	assert.Equal(t, `forks does not compile: forks.go:6:14: undefined: syscall.Kqueue (and 1 more); imported by fails → between
windows has no files for Linux; imported by fails → between
cgo needs cgo; imported by fails`, inspect("./fails"))
	assert.Equal(t, `face does not work without cgo; imported by compiles
starts starts other programs: List in starts.go; imported by compiles
compiles loads plugins: load in main.go`, inspect("./compiles"))
	assert.Empty(t, inspect("./clean"), "what is imported but not used is no obstacle")

	_, err := build.Build(t.Context(), build.Options{Dir: dir, Package: "./fails", Output: filepath.Join(t.TempDir(), "x.wasm")})
	var obstacles build.Obstacles
	assert.True(t, errors.As(err, &obstacles) && len(obstacles) == 3, "%v", err)
}

func TestBadInput(t *testing.T) {
	dir := unpack(t, "obstacles")
	for _, c := range []struct {
		options build.Options
		want    string
	}{
		{build.Options{Dir: "/nowhere"}, "/nowhere is not a directory"},
		{build.Options{Dir: "/"}, `/ is not in a Go module: run "go mod init" there`},
		{build.Options{Dir: dir}, "no Go files in " + dir},
		{build.Options{Dir: dir, Package: "./go.mod"}, "./go.mod is a file, but nodes run Go programs compiled from source"},
		{build.Options{Dir: dir, Package: "./unused"}, "example.com/obstacles/unused is package unused, not a program: name a main package"},
		{build.Options{Dir: dir, Package: "./..."}, "./... matches several packages: name one main package"},
		{build.Options{Dir: dir, Package: "example.com/obstacles/gone"}, "no required module provides package example.com/obstacles/gone; to add it: go get example.com/obstacles/gone"},
	} {
		_, err := build.Build(t.Context(), c.options)
		assert.ErrorContains(t, err, c.want)
		assert.NotContains(t, err.Error(), "\n")
	}
	t.Setenv("PATH", "")
	_, err := build.Build(t.Context(), build.Options{Dir: dir, Package: "./clean"})
	assert.EqualError(t, err, "there is no go command on the PATH: install Go 1.26 or later")
}

// TestAnUnknownRelease builds with releases whose standard library is not as we know it.
func TestAnUnknownRelease(t *testing.T) {
	testtier.Long(t)
	for _, c := range []struct{ file, text, changed, missing string }{
		{"runtime/mem_wasm.go", "sbrk(n uintptr)", "sbrk(n, m uintptr)", "func sbrk(uintptr) unsafe.Pointer in runtime/mem_wasm.go"},
		{"runtime/proc.go", "fn := main_main", "var fn = main_main", "fn := main_main in runtime/proc.go"},
		{"runtime/mem_wasm.go", "currentMemory", "memoryNow", "the declarations that seedbed needs in package runtime: "},
	} {
		t.Run(c.file, func(t *testing.T) {
			t.Setenv("GOROOT", changedRelease(t, c.file, c.text, c.changed))
			_, err := build.Build(t.Context(), build.Options{Dir: unpack(t, "obstacles"), Package: "./clean", Output: t.TempDir() + "/x.wasm"})
			var unknown *build.ReleaseError
			require.ErrorAs(t, err, &unknown)
			assert.Contains(t, unknown.Missing, c.missing)
			assert.Regexp(t, `^go1\.\S+ cannot build programs for nodes: its standard library lacks .*: set GOTOOLCHAIN=go1\.27\.3$`, err.Error())
		})
	}
}

// changedRelease makes a copy of the release that has another text in one file of a package.
func changedRelease(t *testing.T, file, text, changed string) string {
	out, err := exec.Command("go", "env", "GOROOT").Output()
	require.NoError(t, err)
	release, to := strings.TrimSpace(string(out)), t.TempDir()
	for in := "src/" + file; in != "."; in = path.Dir(in) { // links to all beside the file, and beside each folder on the way to it
		folder := path.Dir(in)
		require.NoError(t, os.MkdirAll(filepath.Join(to, folder), 0o755))
		entries, err := os.ReadDir(filepath.Join(release, folder))
		require.NoError(t, err)
		for _, e := range entries {
			if e.Name() != path.Base(in) {
				require.NoError(t, os.Symlink(filepath.Join(release, folder, e.Name()), filepath.Join(to, folder, e.Name())))
			}
		}
	}
	source, err := os.ReadFile(filepath.Join(release, "src", file))
	require.NoError(t, err)
	require.Contains(t, string(source), text)
	require.NoError(t, os.WriteFile(filepath.Join(to, "src", file), bytes.ReplaceAll(source, []byte(text), []byte(changed)), 0o644))
	return to
}

func TestASingleFileIsRefused(t *testing.T) {
	_, err := build.Build(t.Context(), build.Options{Dir: ".", Package: "build.go"})
	assert.ErrorContains(t, err, "name the directory of its package")
}
