package checkout

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		file := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	}
}

func mustRun(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	output, err := run(t.Context(), dir, outsideWorkspace, name, args...)
	require.NoError(t, err)
	return output
}

// listFiles names the Go files of a package as the module in dir sees it.
func listFiles(t *testing.T, dir, pkg string) string {
	t.Helper()
	return mustRun(t, dir, "go", "list", "-f", "{{.GoFiles}}", pkg)
}

func TestRevisionKeepsRelativeReplacements(t *testing.T) {
	testtier.Long(t)
	t.Setenv(cache.DirVariable, t.TempDir())
	top := t.TempDir()
	writeFiles(t, top, map[string]string{
		"outside/go.mod": "module outside\n", "outside/a.go": "package outside",
		"repo/inside/go.mod": "module inside\n", "repo/inside/old.go": "package inside",
		"repo/app/go.mod": "module app\nrequire (\ninside v0.0.0\noutside v0.0.0\n)\nreplace inside => ../inside\nreplace outside => ../../outside\n",
	})
	app := filepath.Join(top, "repo/app")
	mustRun(t, filepath.Dir(app), "git", "init")
	mustRun(t, app, "git", "add", "-A")
	mustRun(t, app, "git", "-c", "user.name=a", "-c", "user.email=a@example.com", "-c", "commit.gpgsign=false", "commit", "-m", "first")
	mustRun(t, app, "git", "mv", "../inside/old.go", "../inside/new.go")
	before := mustRun(t, app, "git", "status", "--short")

	tree, err := Revision(t.Context(), app, "HEAD")
	require.NoError(t, err)
	defer tree.Release()
	assert.Equal(t, "[old.go]", listFiles(t, tree.Dir, "inside"))
	assert.Equal(t, "[a.go]", listFiles(t, tree.Dir, "outside"))
	assert.Equal(t, before, mustRun(t, app, "git", "status", "--short"))

	_, err = Revision(t.Context(), app, "v9")
	assert.ErrorContains(t, err, `git knows no commit "v9"`)
}

// serveModule has the go command find two versions of example.com/lib, each with a file that is named after it.
func serveModule(t *testing.T) {
	t.Helper()
	const modFile = "module example.com/lib\n"
	proxy := t.TempDir()
	for _, version := range []string{"v1.0.0", "v1.1.0"} {
		var archive bytes.Buffer
		w := zip.NewWriter(&archive)
		for name, text := range map[string]string{"go.mod": modFile, version + ".go": "package lib"} {
			f, err := w.Create("example.com/lib@" + version + "/" + name)
			require.NoError(t, err)
			_, err = f.Write([]byte(text))
			require.NoError(t, err)
		}
		require.NoError(t, w.Close())
		writeFiles(t, filepath.Join(proxy, "example.com/lib/@v"), map[string]string{
			version + ".mod": modFile, version + ".zip": archive.String(), version + ".info": `{"Version":"` + version + `"}`,
		})
	}
	for name, value := range map[string]string{
		"GOPROXY": "file://" + proxy, "GOSUMDB": "off", "GOMODCACHE": t.TempDir(), "GOFLAGS": "-modcacherw", cache.DirVariable: t.TempDir(),
	} {
		t.Setenv(name, value)
	}
}

func TestModuleVersions(t *testing.T) {
	serveModule(t)
	app := t.TempDir()
	writeFiles(t, app, map[string]string{"go.mod": "module app\n", "main.go": `package main; import _ "example.com/lib"`})
	assert.False(t, Requires(t.Context(), app, "example.com/lib"))
	mustRun(t, app, "go", "get", "example.com/lib@v1.1.0")
	assert.True(t, Requires(t.Context(), app, "example.com/lib/cmd"))

	copied, err := WithDependency(t.Context(), app, "example.com/lib@v1.0.0")
	require.NoError(t, err)
	defer copied.Release()
	assert.Equal(t, "[v1.0.0.go]", listFiles(t, copied.Dir, "example.com/lib"))
	assert.Equal(t, "[v1.1.0.go]", listFiles(t, app, "example.com/lib"))

	pinned, err := WithPins(t.Context(), app, []string{"lib:v1.0.0"})
	require.NoError(t, err)
	defer pinned.Release()
	assert.Equal(t, "[v1.0.0.go]", listFiles(t, pinned.Dir, "example.com/lib"))
	for pin, want := range map[string]string{"lib": "not MODULE:VERSION", "ib:v1.0.0": "requires no module", "lib:v1.9.0": "v1.9.0"} {
		_, err = WithPins(t.Context(), app, []string{pin})
		assert.ErrorContains(t, err, want)
	}

	published, err := Published(t.Context(), "example.com/lib@v1.0.0")
	require.NoError(t, err)
	defer published.Release()
	assert.Equal(t, "[v1.0.0.go]", listFiles(t, published.Dir, "example.com/lib"))
}
