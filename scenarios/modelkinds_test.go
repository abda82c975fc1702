package scenarios

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/nemesis"
)

// The manual's last two tables of faults have the kinds that an error in a cluster spec must not suggest.
func TestModelKindsMatchTheManual(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/faults.md")
	require.NoError(t, err)
	_, tables, _ := strings.Cut(string(page), "| operator | effect |")
	tables, _, _ = strings.Cut(tables, "\n#")
	var documented []string
	for _, cell := range regexp.MustCompile("\\| `(\\w+)` \\|").FindAllStringSubmatch(tables, -1) {
		documented = append(documented, cell[1])
	}
	marked := slices.DeleteFunc(nemesis.FaultNames(), func(name string) bool { return !nemesis.IsModelOnly(name) })
	require.ElementsMatch(t, documented, marked)
}
