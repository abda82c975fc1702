package build_test

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
)

func TestEachPackageGetsTheClosestTarget(t *testing.T) {
	dir := unpack(t, "targets")
	app := filepath.Join(dir, "app")
	publish(t, filepath.Join(dir, "lib"), "example.com/lib", "v1.0.0")
	tidy := exec.Command("go", "mod", "tidy")
	tidy.Dir = app
	require.NoError(t, tidy.Run())

	built, err := build.Build(t.Context(), build.Options{Dir: app, Output: filepath.Join(t.TempDir(), "app.wasm")})
	require.NoError(t, err)
	program, err := guest.Open(built.File, "")
	require.NoError(t, err)
	defer program.Close()
	assert.Equal(t, "replaced linux:/src/example.com/lib/system/system_linux_amd64.go:14 purego portable interpreter stub "+
		"amd64:seedbed: Wrapper is assembly, which cannot run on a node", runMachine(program, 1)[0])
	deviations := map[string]string{}
	for _, d := range built.Deviations {
		deviations[filepath.Base(d.Package)] = d.Why
	}
	assert.Equal(t, map[string]string{
		"tagged":   "is built without its assembly",
		"libc":     "is built without its assembly, which only other assembly calls",
		"assembly": "is built from its portable files, not those for amd64",
		"front":    "is built from its portable files, not those for amd64",
		"stubborn": "is built from its files for WebAssembly, not those for Linux",
	}, deviations)

	_, err = build.Build(t.Context(), build.Options{Dir: app, Package: "./typo", Output: filepath.Join(t.TempDir(), "typo.wasm")})
	assert.EqualError(t, err, "example.com/app/typo does not compile: run_linux.go:4:2: undefined: misspelt", "no fallback hides a mistake")
}
