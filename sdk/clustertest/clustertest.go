// Package clustertest runs a cluster spec, a seedbed.yaml, under go test:
//
//	func TestCluster(t *testing.T) { clustertest.Run(t, "seedbed.yaml") }
//
// It does not contain the simulator, but runs the seedbed command in PATH. Importing it therefore adds no dependencies to your module,
// and upgrades none. The go command cannot track that command's inputs, so a package's result is never cached if it calls [Run].
//
// Environment variables choose what to run. A plan takes precedence over a seed, and a seed over a set of seeds.
//
//	SEEDBED_SEED=4711       run only this seed
//	SEEDBED_SEEDS=1-500,77  run these seeds; by default 1-20, and 1-3 with -short
//	SEEDBED_REPLAY=FILE     run only this plan or finding, or all in this directory
//	SEEDBED_STEP=1893       stop one seed or plan after this step, and print the steps before it
//	SEEDBED_SHRINK=300      shrink a failure in at most this many runs; 0 disables shrinking
//	SEEDBED_SCHEDULES=50    run each saved plan under this many other schedules; 0 replays only its own
//
// # Regression tests
//
// A failure is shrunk to a plan, which the test prints. Saved as testdata/seedbed/TEST/NAME.json, it runs before the seeds. Almost any
// edit changes a program's schedule, so the plan also runs under other schedules and with its faults moved. It gets a warning if those
// runs might miss its bug. A plan that is unreadable or belongs to another spec fails the test, as does a directory without plans.
package clustertest

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seedbed-sim/seedbed/sdk"
)

// Run tests a cluster spec, whose path is relative to the test's directory. It runs the saved plans as subtests named plan=FILE, and
// then sweeps the seeds on all cores, as subtests named seed=N. A failing subtest explains its failure, prints the command that
// reproduces it, and leaves files for go test -artifacts. Like any sweep, the test also fails without evidence that its seeds
// exercised the spec.
func Run(t *testing.T, spec string) {
	t.Helper()
	if sdk.Simulated() {
		t.Skip("a simulated machine cannot start the seedbed command; run this test with go test")
	}
	c, err := newClusterTest(t.Name(), spec)
	if err != nil {
		t.Fatal(err)
	}
	if c.command, err = findCommand(t); err != nil {
		t.Fatal(err)
	}
	if err := disableResultCache(); err != nil {
		t.Fatalf("cannot keep go test from caching the result: %v", err)
	}
	plans, err := c.listPlans()
	if err != nil {
		t.Fatal(err)
	}
	selected := c.runPlans(t, plans)
	selected += c.runSeeds(t)
	if selected == 0 {
		reportEmptySelection(t)
	}
}

// clusterTest is one call of Run.
type clusterTest struct {
	settings
	name    string // of the calling test
	spec    string
	command command
}

func newClusterTest(name, spec string) (*clusterTest, error) {
	// The command would take any other name for a built-in scenario.
	if extension := strings.ToLower(filepath.Ext(spec)); extension != ".yaml" && extension != ".yml" {
		return nil, fmt.Errorf("%q is not a cluster spec; name a file such as seedbed.yaml", spec)
	}
	if _, err := os.Stat(spec); err != nil {
		return nil, explainPathError(err)
	}
	s, err := readSettings()
	return &clusterTest{settings: s, name: name, spec: spec}, err
}

func explainPathError(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w; paths are relative to the test's directory", err)
	}
	return err
}

// reportEmptySelection keeps a test that ran nothing from passing. A pattern that is meant for other tests only skips it.
func reportEmptySelection(t *testing.T) {
	t.Helper()
	pattern := flag.Lookup("test.run").Value.String()
	if strings.Contains(pattern, seedPrefix) || strings.Contains(pattern, planPrefix) {
		t.Fatalf("-run %s matches none of this test's seeds and plans; choose others with SEEDBED_SEED or SEEDBED_REPLAY", quote(pattern))
	}
	t.Skip("-run or -skip excludes all seeds and plans")
}

// packageDir is read before any test can change the working directory.
var packageDir, errPackageDir = os.Getwd()

// disableResultCache makes the test's result depend on the test binary's file, which go test deletes after each run.
//
// The go command reuses a result until a file that the test process has examined changes. Examining the true inputs is not enough: they
// include the command, other modules and git revisions, and only the command knows them all. The go command also ignores paths that do
// not begin with the module's directory, so the path must lead through that directory, and must not be cleaned.
func disableResultCache() error {
	if errPackageDir != nil {
		return errPackageDir
	}
	binary, err := os.Executable()
	if err != nil {
		return err
	}
	resolvedDir, err := filepath.EvalSymlinks(packageDir)
	if err != nil {
		return err
	}
	relative, err := filepath.Rel(resolvedDir, binary)
	if err != nil {
		return err
	}
	_, err = os.Stat(packageDir + string(filepath.Separator) + relative)
	return err
}
