package commands

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestTryWarnsOfAPortOnLoopback(t *testing.T) {
	testtier.Long(t)
	var stdout, stderr strings.Builder
	_, err := runTry([]string{
		"../../guest/world/testdata/habits", "--ldflags", "-X main.version=beta", "--", "listen=:80", "listen=localhost:81", "print-version",
	}, &stdout, &stderr)
	require.NoError(t, err)
	assert.Contains(t, stdout.String(), "port 81 is bound to loopback")
	assert.NotContains(t, stdout.String(), "port 80 is bound")
	assert.Contains(t, stdout.String(), "version beta")
}

func TestTrySuggestsANativeBuild(t *testing.T) {
	testtier.Long(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.com/spawn\ngo 1.24\n"), 0o666))
	require.NoError(t, os.WriteFile("main.go", []byte(`package main; import "os/exec"; func main() { exec.Command("true").Run() }`), 0o666))
	var out strings.Builder
	_, err := runTry([]string{"."}, &out, &out)
	require.NoError(t, err)
	assert.Regexp(t, "starts other programs.*\n.*native: true", out.String())
}
