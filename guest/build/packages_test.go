package build_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestPackages(t *testing.T) {
	dir := unpack(t, "obstacles")
	list, err := build.Packages(t.Context(), build.Options{Dir: dir}, []string{"./clean", "./fails", "./gone"})
	require.NoError(t, err)
	require.Len(t, list, 3)
	assert.Equal(t, build.Package{Path: "example.com/obstacles/clean", Folder: filepath.Join(dir, "clean"), Module: dir}, list[0])
	assert.True(t, list[1].Tests)
	assert.ErrorContains(t, list[2].Err, "directory not found")
}

func TestTestsThatCannotBeCompiled(t *testing.T) {
	testtier.Long(t)
	dir := unpack(t, "obstacles")
	for pkg, want := range map[string]string{
		"./clean": "example.com/obstacles/clean has no tests",
		"./cgo":   "example.com/obstacles/cgo needs cgo",
		"./wrong": "example.com/obstacles/wrong does not compile: wrong_test.go:5:30: undefined: gone",
		"./fails": `example.com/obstacles/forks does not compile: forks.go:6:14: undefined: syscall.Kqueue (and 1 more); imported by example.com/obstacles/fails → example.com/obstacles/between
example.com/obstacles/windows has no files for Linux; imported by example.com/obstacles/fails → example.com/obstacles/between
example.com/obstacles/cgo needs cgo; imported by example.com/obstacles/fails`,
	} {
		_, err := build.Build(t.Context(), build.Options{Dir: dir, Package: pkg, Tests: true, Output: filepath.Join(t.TempDir(), "x.wasm")})
		assert.EqualError(t, err, want, pkg)
	}
}
