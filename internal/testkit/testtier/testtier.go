// Package testtier marks this project's slow tests, so that "make test" and CI can skip them. A plain "go test" skips nothing.
//
// A mark belongs in the body of the Test function, or of a subtest that is written there: "make long" finds its tests in the source.
package testtier

import (
	"os"
	"slices"
	"testing"
)

// variable is the environment variable that names the slowest tier to run.
const variable = "SEEDBED_TEST_TIER"

const (
	quick   = "quick"
	long    = "long"
	nightly = "nightly"
)

// tiers is ordered by cost.
var tiers = []string{quick, long, nightly}

// Long marks a test that "make test" skips, and that "make long" and CI run.
func Long(t testing.TB) {
	t.Helper()
	skipBelow(t, long)
}

// Nightly marks a test that is too slow for CI. "make nightly" runs it.
func Nightly(t testing.TB) {
	t.Helper()
	skipBelow(t, nightly)
}

func skipBelow(t testing.TB, tier string) {
	t.Helper()
	selected := os.Getenv(variable)
	switch {
	case selected == "":
	case !slices.Contains(tiers, selected):
		t.Fatalf("%s=%q: want one of %q", variable, selected, tiers)
	case slices.Index(tiers, selected) < slices.Index(tiers, tier):
		t.Skipf("make %s runs this test", tier)
	}
}
