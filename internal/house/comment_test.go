package house

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEveryPackageHasAComment(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "-find", "-f", "{{.ImportPath}} {{.Doc}}", "./...")
	list.Dir = root
	out, err := list.Output()
	require.NoError(t, err)
	require.NotEmpty(t, out)
	for line := range strings.Lines(string(out)) {
		pkg, synopsis, _ := strings.Cut(strings.TrimSpace(line), " ")
		assert.NotEmpty(t, synopsis, "%s has no package comment", pkg)
	}
}
