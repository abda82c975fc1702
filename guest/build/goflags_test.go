package build_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// buildMarkers builds testdata/flags.txtar, which must stay unchanged, and lists which of its marker strings the program has.
func buildMarkers(t *testing.T, dir string, o build.Options) string {
	t.Helper()
	before := contents(t, dir)
	o.Dir = filepath.Join(dir, "app")
	p, err := build.Build(t.Context(), o)
	require.NoError(t, err)
	assert.Equal(t, before, contents(t, dir))
	program, err := os.ReadFile(p.File)
	require.NoError(t, err)
	var found []string
	for _, marker := range []string{"version-one", "version two", "edition-special", "origin-fork", "origin-vendor"} {
		if bytes.Contains(program, []byte(marker)) {
			found = append(found, marker)
		}
	}
	return strings.Join(found, ", ")
}

// setGoEnvFile puts GOFLAGS into the file that "go env -w" writes, and not into the environment.
func setGoEnvFile(t *testing.T, flags string) {
	file := filepath.Join(t.TempDir(), "env")
	require.NoError(t, os.WriteFile(file, []byte("GOFLAGS="+flags+"\n"), 0o644))
	t.Setenv("GOENV", file)
	t.Setenv("GOFLAGS", "")
}

func mustRunGo(t *testing.T, dir string, args ...string) {
	t.Helper()
	c := exec.Command("go", args...)
	c.Dir = dir
	said, err := c.CombinedOutput()
	require.NoError(t, err, "%s", said)
}

func TestGoFlagsAreHonoured(t *testing.T) {
	testtier.Long(t)
	dir := unpack(t, "flags")
	for _, c := range []struct {
		goflags string
		options build.Options
		want    string
	}{
		{},
		{goflags: "-ldflags=-X=main.version=version-one -tags=special", want: "version-one, edition-special"},
		{goflags: `"-ldflags=all=-s -linkmode external -X 'main.version=version two'"`, want: "version two"},
		{goflags: "-ldflags=example.com/other=-X=main.version=version-one"},
		{goflags: "-modfile=other.mod", want: "origin-fork"},
		{
			goflags: "-ldflags=-X=main.version=version-one -tags=special",
			options: build.Options{Ldflags: `-X "main.version=version two"`, Tags: "other"}, want: "version two",
		},
	} {
		t.Setenv("GOFLAGS", c.goflags)
		assert.Equal(t, c.want, buildMarkers(t, dir, c.options), c.goflags)
	}
	setGoEnvFile(t, "--ldflags=-X=main.version=version-one -tags=special -modfile=other.mod")
	assert.Equal(t, "version-one, edition-special, origin-fork", buildMarkers(t, dir, build.Options{}))
}

// A downloaded module with files for Linux gets a replace directive, which must go into the file that the go command reads.
func TestModfileWithADownloadedModule(t *testing.T) {
	testtier.Long(t)
	dir := unpack(t, "flags")
	app := filepath.Join(dir, "app")
	publish(t, filepath.Join(dir, "fork"), "example.com/lib", "v1.0.0")
	t.Setenv("GOFLAGS", "-modfile=other.mod")
	mustRunGo(t, app, "mod", "edit", "-dropreplace=example.com/lib")
	mustRunGo(t, app, "mod", "tidy")
	assert.Equal(t, "origin-fork", buildMarkers(t, dir, build.Options{}))
}

// A world builds its program and then reads the file, while another one may build the same package with other flags.
func TestProgramsWithOtherLinkerFlagsHaveOtherFiles(t *testing.T) {
	testtier.Long(t)
	app := filepath.Join(unpack(t, "flags"), "app")
	one, err := build.Build(t.Context(), build.Options{Dir: app, Ldflags: "-X main.version=1"})
	require.NoError(t, err)
	two, err := build.Build(t.Context(), build.Options{Dir: app, Ldflags: "-X main.version=2"})
	require.NoError(t, err)
	assert.NotEqual(t, one.File, two.File)
}

func TestInvalidLinkerFlags(t *testing.T) {
	app := filepath.Join(unpack(t, "flags"), "app")
	for flags, want := range map[string]string{
		"-X":                 `ldflags: -X needs importpath.name=value, not ""`,
		"-X version=1":       `ldflags: -X needs importpath.name=value, not "version=1"`,
		"main.version=1":     `ldflags: "main.version=1" does not begin with a flag; for example: -X main.version=1.2`,
		"-X 'main.version=1": "ldflags: the quote ' is not closed",
	} {
		_, err := build.Build(t.Context(), build.Options{Dir: app, Ldflags: flags})
		assert.EqualError(t, err, want)
	}
}

func TestModModInTheEnvFileWritesNothing(t *testing.T) {
	dir := unpack(t, "flags")
	app := filepath.Join(dir, "app")
	publish(t, filepath.Join(dir, "lib"), "example.com/lib", "v1.0.0")
	mustRunGo(t, app, "mod", "edit", "-dropreplace=example.com/lib") // now it needs a go.sum
	setGoEnvFile(t, "-mod=mod")
	before := contents(t, dir)
	_, err := build.Build(t.Context(), build.Options{Dir: app})
	assert.ErrorContains(t, err, "missing go.sum entry")
	assert.Equal(t, before, contents(t, dir))
}

func TestAWorkspaceWithAVendorDirectory(t *testing.T) {
	testtier.Long(t)
	dir := unpack(t, "flags")
	t.Setenv("GOFLAGS", "")
	mustRunGo(t, dir, "work", "init", "./app")
	mustRunGo(t, dir, "work", "vendor")
	patched := []byte("package lib\n\nconst Origin = \"origin-vendor\"\n")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "vendor/example.com/lib/lib_linux.go"), patched, 0o644))
	t.Setenv("GOPROXY", "off")
	for goflags, want := range map[string]string{"": "origin-vendor", "-mod=vendor": "origin-vendor", "-mod=readonly": ""} {
		t.Setenv("GOFLAGS", goflags)
		assert.Equal(t, want, buildMarkers(t, dir, build.Options{}), goflags)
	}
}
