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

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestEachPackageGetsTheClosestTarget(t *testing.T) {
	testtier.Long(t)
	dir := unpack(t, "targets")
	app := filepath.Join(dir, "app")
	publish(t, filepath.Join(dir, "codec"), "example.com/codec", "v1.0.0")
	firstProxy := os.Getenv("GOPROXY")
	publish(t, filepath.Join(dir, "lib"), "example.com/lib", "v1.0.0")
	t.Setenv("GOPROXY", firstProxy+","+os.Getenv("GOPROXY"))
	tidy := exec.Command("go", "mod", "tidy")
	tidy.Dir = app
	require.NoError(t, tidy.Run())

	var stderr strings.Builder
	built, err := build.Build(t.Context(), build.Options{Dir: app, Stderr: &stderr, Output: filepath.Join(t.TempDir(), "app.wasm")})
	require.NoError(t, err)
	assert.Empty(t, stderr.String(), "errors that a fallback overcomes")
	program, err := guest.Open(built.File, "")
	require.NoError(t, err)
	defer program.Close()
	assert.Equal(t, "replaced linux:/go/src/example.com/lib/system/system_linux_amd64.go:14 purego portable interpreter stub unreached tableless pushed eth0 "+
		"amd64:seedbed: modernc.org/libc needs assembly for Wrapper", runMachine(program, 1)[0])
	deviations := map[string]string{}
	for _, d := range built.Deviations {
		deviations[filepath.Base(d.Package)] = d.Why
	}
	assert.Equal(t, map[string]string{
		"tagged":      "is built without its assembly",
		"go-sockaddr": "is built with a function replaced, since it starts another program",
		"libc":        "is built without its assembly, which only other assembly calls",
		"assembly":    "is built from its portable files, not those for amd64",
		"front":       "is built from its portable files, not those for amd64",
		"tables":      "is built from its portable files, not those for amd64",
		"partial":     "is built from its files for WebAssembly, not those for Linux",
		"stubborn":    "is built from its files for WebAssembly, not those for Linux",
	}, deviations)

	again, err := build.Build(t.Context(), build.Options{Dir: app, Output: filepath.Join(t.TempDir(), "app.wasm")})
	require.NoError(t, err)
	assert.True(t, bytes.Equal(readProgram(t, built), readProgram(t, again)), "remembered failures lead to the same program")

	_, err = build.Build(t.Context(), build.Options{Dir: app, Package: "./typo", Output: filepath.Join(t.TempDir(), "typo.wasm")})
	assert.EqualError(t, err, "example.com/app/typo does not compile: run_linux.go:4:2: undefined: misspelt", "no fallback hides a mistake")
	_, err = build.Build(t.Context(), build.Options{Dir: app, Package: "./reaches", Output: filepath.Join(t.TempDir(), "reaches.wasm")})
	assert.EqualError(t, err, "example.com/lib/partial needs assembly (example.com/lib@v1.0.0); imported by example.com/app/reaches")
}

func readProgram(t *testing.T, p *build.Program) []byte {
	t.Helper()
	module, err := os.ReadFile(p.File)
	require.NoError(t, err)
	return module
}
