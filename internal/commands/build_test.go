package commands

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestBuildWritesToOut(t *testing.T) {
	testtier.Long(t)
	var output strings.Builder
	file := filepath.Join(t.TempDir(), "leader.wasm")
	_, err := runBuild([]string{"../../guest/world/testdata/leader", "--out", file}, &output, &output)
	require.NoError(t, err, output.String())
	assert.FileExists(t, file)
}
