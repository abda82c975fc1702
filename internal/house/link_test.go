package house

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// TestNobodyCompilesWhatOnlyToolsNeed looks at all that packages need, directly or not: a user waits for each of them.
func TestNobodyCompilesWhatOnlyToolsNeed(t *testing.T) {
	testtier.Long(t)
	for _, test := range []struct{ packages, never string }{
		{"harness", module + "models/ " + module + "scenarios"},
		{"harness sim checkers", "gonum.org/ github.com/chromedp/ go/types golang.org/x/tools/ net/http github.com/tetratelabs/"},
		{"cli simtest", "github.com/chromedp/ github.com/tetratelabs/ github.com/twmb/"},
		{"guest/world simtest", "github.com/spf13/ gonum.org/"},
		{"cli", "go/types"},
		{"cmd/seedbed", "github.com/stretchr/ github.com/chromedp/ github.com/nats-io/"},
	} {
		args := []string{"list", "-deps"}
		for name := range strings.FieldsSeq(test.packages) {
			args = append(args, module+name)
		}
		out, err := exec.Command("go", args...).Output()
		require.NoError(t, err)
		for needed := range strings.Lines(string(out)) {
			for never := range strings.FieldsSeq(test.never) {
				assert.False(t, strings.HasPrefix(needed, never), "%s: needs %s", test.packages, needed)
			}
		}
	}
}
