package commands

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// TestInitWritesAModelThatRuns follows a new user from an empty directory to a failure and its reproduction.
func TestInitWritesAModelThatRuns(t *testing.T) {
	testtier.Long(t)
	dir := filepath.Join(t.TempDir(), "my demo")
	var stdout strings.Builder
	_, err := runInit([]string{"--model", "clicks", dir}, &stdout, io.Discard)
	require.NoError(t, err)
	_, next, _ := strings.Cut(stdout.String(), "next: ")
	shell := func(line string) (string, error) {
		c := exec.Command("sh", "-c", line)
		c.Dir = dir
		out, err := c.CombinedOutput()
		return string(out), err
	}
	out, err := shell(next)
	require.NoError(t, err, out)

	file := filepath.Join(dir, "clicks.go")
	source, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, []byte(strings.Replace(string(source), "deduplicate = true", "deduplicate = false", 1)), 0o666))
	out, err = shell("go test")
	require.Error(t, err, out)
	again := regexp.MustCompile(`again: (SEEDBED_SEED=.*)`).FindStringSubmatch(out)
	require.NotNil(t, again, out)
	out, err = shell(again[1])
	require.Error(t, err, out)
	assert.Contains(t, out, `always "each increment counts once"`)
}

func TestJoinModelName(t *testing.T) {
	for given, want := range map[string]string{
		"--model":            "--model",
		"--model bank dir":   "--model=bank dir",
		"--model ./dir":      "--model ./dir",
		"--model --with-bug": "--model --with-bug",
	} {
		assert.Equal(t, strings.Fields(want), joinModelName(strings.Fields(given)))
	}
}
