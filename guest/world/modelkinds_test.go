package world

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This package cannot import the models, so the manual's last two tables of faults stand in for them.
func TestModelKindsMatchTheManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/faults.md")
	require.NoError(t, err)
	_, tables, _ := strings.Cut(string(page), "| operator | effect |")
	tables, _, _ = strings.Cut(tables, "\n#")
	var documented []string
	for _, cell := range regexp.MustCompile("\\| `(\\w+)` \\|").FindAllStringSubmatch(tables, -1) {
		documented = append(documented, cell[1])
	}
	require.ElementsMatch(t, documented, modelKinds)
}
