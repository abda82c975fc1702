package build_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestCatalogListsLiveAssertions(t *testing.T) {
	testtier.Long(t)
	want := map[string][]string{
		"Always":    {"literal", "in a range function", "in a type switch", "SDK comparison"},
		"Sometimes": {"initializer", "first init", "second init", "several lines", "SDK with a type argument", "SDK list"},
		"Reachable": {
			`raw "literal"`, "constant", "repeated constant", "local constant", "constant expression", "constant of another package",
			"typed constant", "constant from a third package 1", "dot imports", "package-level closure", "closure in a table",
			"generic method", "generic method of a pointer", "generic function", "method behind an interface", "inlined function",
			"deferred", "goroutine", "closure in an exported table",
		},
	}
	for _, tags := range []string{"enable_antithesis_sdk", ""} {
		var expected []build.Assertion
		for kind, messages := range want {
			for _, message := range messages {
				if tags != "" || !strings.HasPrefix(message, "SDK") {
					expected = append(expected, build.Assertion{Kind: kind, Message: "live: " + message})
				}
			}
		}
		var stderr strings.Builder
		p, err := build.Build(t.Context(), build.Options{Dir: "testdata/asserts", Tags: tags, Stderr: &stderr})
		require.NoError(t, err)
		assert.ElementsMatch(t, expected, p.Assertions, "tags %q", tags)
		assert.Equal(t, tags == "", strings.Contains(stderr.String(), "not checked without the build tag enable_antithesis_sdk"))
	}
}
