package compat

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// user is a directory with the programs of a user, a module of its own that requires the version that is checked.
type user struct {
	t   *testing.T
	dir string
}

func newUser(t *testing.T) *user {
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("no go command here: ", err)
	}
	root, err := filepath.Abs(*source)
	require.NoError(t, err)
	watchSources(t, root)
	u := &user{t, t.TempDir()}
	require.NoError(t, os.CopyFS(u.dir, os.DirFS("testdata/module")))
	mod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	_, needs, _ := bytes.Cut(mod, []byte("\ngo "))
	const dependency = "require github.com/seedbed-sim/%[1]s v0.0.0\nreplace github.com/seedbed-sim/%[1]s => %[2]q\n"
	mod = fmt.Appendf(nil, "module example.com/lamp\n\ngo %s\n", needs)
	mod = fmt.Appendf(mod, dependency, "seedbed", root)
	if _, err := os.Stat(filepath.Join(root, "sdk")); err == nil { // since 23264b7
		mod = fmt.Appendf(mod, dependency, "seedbed/sdk", filepath.Join(root, "sdk"))
	}
	u.write("go.mod", mod)
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	require.NoError(t, err)
	u.write("go.sum", sums)
	return u
}

// watchSources lists all directories of the checked version. The go command caches a test's result until something changes
// that the test imports or has read, and these tests only build the code.
func watchSources(t *testing.T, root string) {
	require.NoError(t, filepath.WalkDir(root, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && (d.Name() == ".git" || d.Name() == "node_modules") && d.IsDir() {
			return filepath.SkipDir
		}
		return err
	}))
}

// buildCommands builds seedbed's commands and the user's programs into the directory. Without a version control stamp all
// builds call themselves "(devel)", so merge accepts the tallies of a release.
func (u *user) buildCommands() {
	build := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s", "-o", u.dir, "./cmd/...")
	build.Dir = *source
	out, err := build.CombinedOutput()
	require.NoError(u.t, err, "%s", out)
	u.command("go", "build", "-o", "lamp", ".")
	u.command("go", "test", "-vet=off", "-c", "-o", "lamp.test", ".")
	if _, err := os.Stat(filepath.Join(*source, "guest")); err == nil { // 6bf9dcc has no worlds
		u.command("go", "build", "-o", "describe-world", "./describe")
	}
}

// unpack copies the files of a directory to the user, and extracts the zip archives among them.
func (u *user) unpack(dir string) {
	require.NoError(u.t, os.CopyFS(u.dir, os.DirFS(dir)))
	archives, err := filepath.Glob(filepath.Join(dir, "*.zip"))
	require.NoError(u.t, err)
	for _, name := range archives {
		archive, err := zip.OpenReader(name)
		require.NoError(u.t, err)
		require.NoError(u.t, errors.Join(os.CopyFS(u.dir, archive), archive.Close()))
	}
}

func (u *user) write(name string, data []byte) {
	path := filepath.Join(u.dir, name)
	require.NoError(u.t, os.MkdirAll(filepath.Dir(path), 0o777))
	require.NoError(u.t, os.WriteFile(path, data, 0o666))
}

// command runs a command that must succeed.
func (u *user) command(name string, args ...string) {
	u.t.Helper()
	out, err := u.start(name, args...).CombinedOutput()
	require.NoError(u.t, err, "%s", out)
}

func (u *user) start(name string, args ...string) *exec.Cmd {
	c := exec.Command(name, args...)
	c.Dir = u.dir
	flags := strings.TrimSpace(os.Getenv("GOFLAGS") + " -mod=mod -ldflags=-s") // without symbols, programs link in two thirds of the time
	c.Env = append(os.Environ(), "GOFLAGS="+flags, "GOPROXY=off", "GOWORK=off", "PWD="+u.dir)
	return c
}

// run runs a program of the directory. Variables may stand before its name, as in a shell, and $PWD is the directory.
// "cat FILE" prints a file.
func (u *user) run(t *testing.T, words []string) result {
	if words[0] == "cat" {
		data, err := os.ReadFile(filepath.Join(u.dir, words[1]))
		require.NoError(t, err)
		return result{line: strings.Join(words, " "), words: words, stdout: string(data)}
	}
	n := slices.IndexFunc(words, func(word string) bool { return !strings.Contains(word, "=") })
	c := u.start(filepath.Join(u.dir, words[n]), words[n+1:]...)
	c.Env = append(c.Env, words[:n]...)
	for i, arg := range c.Args {
		c.Args[i] = strings.ReplaceAll(arg, "$PWD", u.dir)
	}
	var stdout, stderr strings.Builder
	c.Stdout, c.Stderr = &stdout, &stderr
	err := c.Run()
	if exit := new(exec.ExitError); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	r := result{strings.Join(words, " "), words[n:], stdout.String(), stderr.String(), c.ProcessState.ExitCode()}
	require.NotContains(t, r.stderr, "\ngoroutine ", "%s crashed", r.line) // a panic exits with 2, as wrong usage does
	if r.code == 2 {
		t.Logf("%s: %s", r.line, r.stderr)
	}
	return r
}
