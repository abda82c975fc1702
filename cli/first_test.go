package cli_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/harness"
)

func TestFirstMatchesTheMessage(t *testing.T) {
	scenario := toy("toy/reads", "Every seed fails, with one signature.", counts, func(r *harness.Run) {
		r.Checks.Always("linearizable").Violatef("get returned v%d", r.Plan.Seed)
	})
	for pattern, seed := range map[string]string{"returned v3": "3", `linearizable": get.*v4$`: "4", `"linearizable"$`: "1"} {
		var out strings.Builder
		dir := t.TempDir()
		args := []string{"sweep", "--seeds=1-9", "--first=" + pattern, "--findings", dir}
		require.Equal(t, 1, cli.Run(args, &out, &out, harness.NewRegistry(scenario)), out.String())
		assert.Regexp(t, "(?m)^toy/reads +"+seed+" ", out.String(), "the sweep stops at the match")
		assert.Contains(t, out.String(), "--- FAIL: toy/reads  seed="+seed+" ")
		saved, err := filepath.Glob(filepath.Join(dir, "*.json"))
		require.NoError(t, err)
		require.Len(t, saved, 1)
		assert.Contains(t, saved[0], "-seed-"+seed+".json")
	}
}
