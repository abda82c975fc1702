//go:build unix

package build

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/txtar"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/host/codecover"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// project is a copy of testdata/inputs.txtar, with a cache of its own.
type project struct {
	*testing.T
	root    string
	options Options
}

func newProject(t *testing.T) *project {
	archive, err := txtar.ParseFile("testdata/inputs.txtar")
	require.NoError(t, err)
	files, err := txtar.FS(archive)
	require.NoError(t, err)
	root := t.TempDir()
	require.NoError(t, os.CopyFS(root, files))
	t.Setenv(cache.DirVariable, t.TempDir())
	t.Setenv("GOENV", filepath.Join(root, "goenv"))
	t.Setenv("GOFLAGS", "")
	t.Setenv("GOWORK", "")
	return &project{t, root, Options{Dir: filepath.Join(root, "app")}}
}

func (p *project) runShell(script string) {
	c := exec.Command("sh", "-ec", script)
	c.Dir = p.root
	said, err := c.CombinedOutput()
	require.NoError(p, err, "%s", said)
}

func (p *project) startBuild() *toolchain {
	t, err := startBuild(p.Context(), p.options)
	require.NoError(p, err)
	p.Cleanup(t.cache.unpin)
	return t
}

func (p *project) isUpToDate() bool {
	t := p.startBuild()
	key := t.makeRecordKey(p.options)
	return key != nil && t.reuseProgram(key) != nil
}

func (p *project) buildProgram() *Program {
	program, err := Build(p.Context(), p.options)
	require.NoError(p, err)
	require.True(p, p.isUpToDate())
	return program
}

func (p *project) programContains(text string) bool {
	code, err := os.ReadFile(p.buildProgram().File)
	require.NoError(p, err)
	return bytes.Contains(code, []byte(text))
}

func TestAnUnchangedProgramIsNotBuilt(t *testing.T) {
	p := newProject(t)
	first := p.buildProgram()
	p.runShell("mkdir app/findings; touch app/run.trace app/seedbed.yaml app/main_test.go")
	overlays := cache.Cache{Dir: cache.Dir()}.Path(cache.Overlays)
	require.NoError(t, os.RemoveAll(overlays))
	second := p.buildProgram()
	assert.NoDirExists(t, overlays, "each build writes them")
	second.Took = first.Took
	assert.Equal(t, first, second)

	require.NoError(t, os.WriteFile(first.File, []byte("another program"), 0o644))
	assert.True(t, p.programContains("main-1"))
}

func TestChangedFilesAreBuilt(t *testing.T) {
	testtier.Long(t)
	p := newProject(t)
	p.buildProgram()
	for _, step := range []struct{ script, added, removed string }{
		// The size, the inode and the modification time stay the same.
		{script: "sed s/main-1/main-2/ app/main.go >new; touch -r app/main.go new; cp -p new app/main.go", added: "main-2"},
		{script: `echo 'package main; func init() { println("new-file") }' >app/new.go`, added: "new-file"},
		{script: "rm app/new.go", removed: "new-file"},
		{script: "echo page-2 >app/static/deep/page", added: "page-2"},
		{script: "echo page-3 >app/static/deep/other", added: "page-3"},
		{script: "echo query-2 >app/second.sql", added: "query-2"},
		{script: "echo table-2 >app/internal/sum/table", added: "table-2"},
		{script: `echo 'package lib; const Origin = "lib-2"' >lib/lib.go`, added: "lib-2"},
		{script: "cd app; go mod edit -replace example.com/lib=../fork", added: "fork-1"},
		{script: "echo 'go 1.21' >>unused/go.mod"},
		{script: "echo GOFLAGS=-ldflags=-X=main.version=goenv-1 >goenv", added: "goenv-1"},
		{script: "echo GOPRIVATE=example.com >>goenv"},
		{script: "go work init app"},
		{script: "go work edit -replace example.com/lib=./lib", added: "lib-2"},
		{script: "cd app; go mod edit -go=1.23"},
		{script: "rm go.work", added: "fork-1"},
		{script: "cd app; go mod vendor"},
		{script: `echo 'package lib; const Origin = "vendor-1"' >app/vendor/example.com/lib/lib.go`, added: "vendor-1"},
	} {
		p.runShell(step.script)
		require.False(t, p.isUpToDate(), step.script)
		require.Equal(t, step.removed == "", p.programContains(step.added+step.removed), step.script)
	}
	p.runShell("echo module other >app/internal/go.mod")
	for range 2 {
		_, err := Build(t.Context(), p.options)
		assert.Error(t, err)
	}
}

func TestChangedTestsAreBuilt(t *testing.T) {
	testtier.Long(t)
	p := newProject(t)
	p.options.Tests = true
	p.buildProgram()
	p.runShell("echo golden-2 >app/testdata/golden")
	assert.True(t, p.programContains("golden-2"))
	p.runShell("echo >>app/main_test.go")
	assert.False(t, p.isUpToDate())
}

func TestChangedSettingsAreBuilt(t *testing.T) {
	testtier.Long(t)
	built := newProject(t)
	built.buildProgram()
	for name, change := range map[string]func(p *project){
		"tags":         func(p *project) { p.options.Tags = "special" },
		"ldflags":      func(p *project) { p.options.Ldflags = "-X main.version=2" },
		"tests":        func(p *project) { p.options.Tests = true },
		"package":      func(p *project) { p.options.Package = "./internal/sum" },
		"directory":    func(p *project) { p.options.Dir += "/internal/sum" },
		"output":       func(p *project) { p.options.Output = "app.wasm" },
		"coverage":     func(p *project) { p.options.Counters = new(codecover.Counters) },
		"GOFLAGS":      func(p *project) { p.Setenv("GOFLAGS", "-tags=special") },
		"GOEXPERIMENT": func(p *project) { p.Setenv("GOEXPERIMENT", "fieldtrack") },
	} {
		t.Run(name, func(t *testing.T) {
			p := &project{t, built.root, built.options}
			require.True(t, p.isUpToDate())
			change(p)
			assert.False(t, p.isUpToDate())
		})
	}
	t.Setenv("GOFLAGS", "-pgo=profile")
	assert.Nil(t, built.startBuild().makeRecordKey(built.options), "the profile is not tracked")
}

func TestAChangedToolchainBuildsAgain(t *testing.T) {
	testtier.Long(t)
	p := newProject(t)
	// A release of links, except for the directory of one package.
	p.runShell(`from=$(go env GOROOT); mkdir go; ln -s "$from"/* go; rm go/src; mkdir go/src; ln -s "$from"/src/* go/src
		rm go/src/embed; mkdir go/src/embed; cat "$from"/src/embed/embed.go >go/src/embed/embed.go`)
	p.buildProgram()
	t.Setenv("GOROOT", filepath.Join(p.root, "go"))
	require.False(t, p.isUpToDate())
	p.buildProgram()
	p.runShell(`echo 'func init() { println("library-2") }' >>go/src/embed/embed.go`)
	assert.True(t, p.programContains("library-2"))
	p.runShell("rm go/pkg")
	assert.False(t, p.isUpToDate())
}

func TestAnotherSeedbedBuildsAgain(t *testing.T) {
	testtier.Long(t)
	const dirVariable = "RECORD_TEST_DIR"
	if dir := os.Getenv(dirVariable); dir != "" {
		t.Log("up to date:", (&project{T: t, options: Options{Dir: dir}}).isUpToDate())
		return
	}
	p := newProject(t)
	p.buildProgram()
	self, err := os.Executable()
	require.NoError(t, err)
	other := filepath.Join(p.root, "other")
	require.NoError(t, exec.Command("cp", self, other).Run())
	t.Setenv(dirVariable, p.options.Dir)
	for executable, want := range map[string]string{self: "true", other: "false"} {
		said, err := exec.Command(executable, "-test.v", "-test.run="+t.Name()).CombinedOutput()
		require.NoError(t, err, "%s", said)
		assert.Contains(t, string(said), "up to date: "+want)
	}
}

func TestAnEditDuringABuildLeavesNoRecord(t *testing.T) {
	testtier.Long(t)
	p := newProject(t)
	tools := p.startBuild()
	listed, err := tools.prepareBuild(t.Context(), p.options)
	require.NoError(t, err)
	p.runShell(`echo 'package main; import _ "example.com/unused"' >app/new.go`)
	edited, err := readStamp(filepath.Join(p.options.Dir, "new.go"))
	require.NoError(t, err)
	tools.start = edited.changed.Add(-time.Nanosecond) // whatever the resolution of the file system's clock
	_, err = listed.buildAndRecord(t.Context(), tools.makeRecordKey(p.options))
	require.NoError(t, err)
	assert.False(t, p.isUpToDate(), "the record would lack the new import")
}
