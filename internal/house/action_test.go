package house

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The mocks log how the action calls them.
const (
	mockGo = `#!/bin/sh
case $2 in
GOVERSION) echo "$INSTALLED" ;;
GOHOSTOS | GOHOSTARCH) echo host ;;
*) echo "build with $GOFLAGS $GOWORK $GOOS $GOARCH $GOTOOLCHAIN" >&2 ;;
esac
`
	mockSeedbed = `#!/bin/sh
echo "seedbed $* with $GOFLAGS $GOTOOLCHAIN" >&2
echo '{}'
exit "${CODE:-0}"
`
)

// runAction runs the script of action.yml in a job with the given variables.
func runAction(t *testing.T, variables ...string) (log string, code int) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip(err)
	}
	action, err := filepath.Abs(root)
	require.NoError(t, err)
	script, err := os.ReadFile(filepath.Join(action, ".github", "sweep")) // read here, so that go test's cache depends on it
	require.NoError(t, err)
	dir := t.TempDir()
	for name, text := range map[string]string{"go": mockGo, "seedbed": mockSeedbed, "jq": "#!/bin/sh\n"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755))
	}
	c := exec.CommandContext(t.Context(), "bash", "-c", string(script))
	c.Dir = dir
	c.Env = append([]string{
		"PATH=" + dir + ":" + os.Getenv("PATH"), "RUNNER_TEMP=" + dir, "GITHUB_ACTION_PATH=" + action,
		"GITHUB_SHA=abc123", "GITHUB_STEP_SUMMARY=summary", "INSTALLED=go1.100.0", "GOTOOLCHAIN=local",
		"SWEEP_SCENARIOS=a.yaml", "SWEEP_COMMAND=", "SWEEP_MINUTES=1",
	}, variables...)
	out, err := c.CombinedOutput()
	require.NotNil(t, c.ProcessState, err)
	return string(out), c.ProcessState.ExitCode()
}

func TestActionReadsAllLinesOfItsInputs(t *testing.T) {
	log, code := runAction(t, "SWEEP_SCENARIOS=\na.yaml\r\nb.yaml\tc.yaml\n", "SWEEP_COMMAND=seedbed\n-v\n")
	assert.Contains(t, log, "seedbed -v sweep a.yaml b.yaml c.yaml --for 1m ")
	assert.Zero(t, code)
	log, _ = runAction(t, "SWEEP_SCENARIOS=\n")
	assert.Contains(t, log, "::warning::")
}

func TestActionFailsUnlessASweepPasses(t *testing.T) {
	for variable, want := range map[string]int{"CODE=1": 1, "SWEEP_COMMAND=true": 2} {
		log, code := runAction(t, variable)
		assert.Equal(t, want, code, log)
	}
}

func TestActionBuildsSeedbedWithItsOwnSettings(t *testing.T) {
	log, _ := runAction(t, "GOFLAGS=-mod=vendor", "GOWORK=/go.work", "GOOS=plan9", "GOARCH=arm")
	assert.Contains(t, log, "build with -mod=readonly off host host local\n")
	assert.Contains(t, log, "--json with -mod=vendor local\n")
	log, _ = runAction(t, "INSTALLED=go1.25.10")
	assert.Regexp(t, `build with .* go1\.[\d.]+\+auto\nseedbed .* go1\.[\d.]+\+auto\n`, log)
}

func TestActionGivesEachJobItsOwnSeeds(t *testing.T) {
	findOrigin := func(variable string) string {
		log, _ := runAction(t, variable)
		origin := regexp.MustCompile(`--seed-from [0-9a-f]{4,64} `).FindString(log)
		require.NotEmpty(t, origin, log)
		return origin
	}
	first := findOrigin("GITHUB_RUN_ATTEMPT=1")
	assert.Equal(t, first, findOrigin("GITHUB_RUN_ATTEMPT=2"))
	for _, variable := range []string{"GITHUB_SHA=def456", "GITHUB_RUN_ID=2", "GITHUB_JOB=other", "SWEEP_JOB_INDEX=1"} {
		assert.NotEqual(t, first, findOrigin(variable), variable)
	}
}
