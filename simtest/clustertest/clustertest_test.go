package clustertest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/simtest/clustertest"
)

const specs = "../../internal/search/verify/testdata/"

// TestCluster is a user's test. TestFindShrinkAndKeep runs it in other processes, on a spec with a bug too.
func TestCluster(t *testing.T) {
	spec := "fixed.yaml"
	if other := os.Getenv("SPEC"); other != "" {
		spec = other
	}
	clustertest.Run(t, specs+spec)
}

func runTest(t *testing.T, passes bool, env ...string) string {
	c := exec.Command(os.Args[0], "-test.run=^TestCluster$", "-test.v")
	c.Env = append(os.Environ(), env...)
	out, err := c.CombinedOutput()
	require.Equal(t, passes, err == nil, "%s", out)
	return string(out)
}

func TestFindShrinkAndKeep(t *testing.T) {
	testtier.Long(t)
	out := runTest(t, false, "SPEC=buggy.yaml", "SEEDBED_SEEDS=1-20")
	assert.Regexp(t, `again: SEEDBED_SEED=\d+ `, out)
	plan := regexp.MustCompile(`(?s)\{\n\s+"format".*?\n\s+\}\n`).FindString(out)
	require.Contains(t, plan, `"baseline"`, out)

	// The test finds the bug after an edit, whichever schedule the file has.
	dir := t.TempDir()
	replay := func(passes bool, spec, seed string) string {
		edited := regexp.MustCompile(`buggy\.yaml`).ReplaceAllString(plan, spec)
		edited = regexp.MustCompile(`"seed": "\d+"`).ReplaceAllString(edited, `"seed": "`+seed+`"`)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "plan.json"), []byte(edited), 0o644))
		return runTest(t, passes, "SPEC="+spec, "SEEDBED_REPLAY="+dir)
	}
	for _, seed := range []string{"1", "2", "3"} {
		assert.Contains(t, replay(false, "verbose.yaml", seed), "acknowledged records are lost")
	}
	out = replay(true, "fixed.yaml", "1")
	assert.Regexp(t, `as expected under \d+ other schedules`, out)
	assert.NotContains(t, out, "guard")
}
