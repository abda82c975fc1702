// Package clustertest runs a cluster spec, a seedbed.yaml, under `go test`:
//
//	func TestCluster(t *testing.T) { clustertest.Run(t, "seedbed.yaml") }
//
// Importing it links the simulator into the test, and raises your module's dependencies to the versions that seedbed requires, including
// NATS and franz-go. That can change the system under test. Prefer [github.com/seedbed-sim/seedbed/sdk/clustertest], which has the same
// function and no dependencies, unless the test registers a service of its own.
//
// It is separate from package simtest so that tests of models link no WebAssembly runtime. The flags, the variables and the corpus
// are those of simtest.
package clustertest

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/simtest"
)

// Run compiles the programs of a cluster spec, whose path is relative to the test's directory, and runs it as [simtest.Run] runs a
// scenario: first the plans in testdata/seedbed/TEST, each under several schedules, and then a sweep. It shrinks what fails.
func Run(t *testing.T, spec string) {
	t.Helper()
	w, err := world.Read(spec)
	if err != nil {
		t.Fatal(err)
	}
	if err := dependOnModule(filepath.Dir(spec)); err != nil {
		t.Fatal(err)
	}
	s, err := w.Scenario(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}
	simtest.Run(t, s)
}

// dependOnModule lists every directory of the module around dir. The go command caches a test's result until a file or directory that the
// test has opened changes, and the programs' sources are opened only by the compiler, in another process.
func dependOnModule(dir string) error {
	root, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	for {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			break
		}
		if root == filepath.Dir(root) {
			return nil // the programs were compiled before, and the test opens them itself
		}
		root = filepath.Dir(root)
	}
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() && path != root && (strings.HasPrefix(d.Name(), ".") || d.Name() == "node_modules") {
			return fs.SkipDir // it holds no sources that the compiler reads
		}
		return nil
	})
}
