//go:build linux && amd64

package cli

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

const delve = "github.com/go-delve/delve/cmd/dlv@v1.27.2"

// enterCounter changes to a new module that has testdata/counter, a spec with these fields, and plan.json without faults.
func enterCounter(t *testing.T, fields string) {
	t.Helper()
	if _, err := guest.OpenCommand("counter"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/counter")))
	t.Chdir(dir)
	const plan = `{"format": 2, "scenario": "seedbed.yaml", "seed": "1", "nodes": 1, "clients": 0, "duration": "5s",
		"link": {"latency": "constant", "min": "1ms"}, "disk": {"sync_min": "1ms", "sync_max": "1ms"}, "faults": [], "ops": []}`
	require.NoError(t, os.WriteFile("go.mod", []byte("module counter\ngo 1.26"), 0o666))
	require.NoError(t, os.WriteFile("seedbed.yaml", []byte("program: .\nnodes: 1\n"+fields), 0o666))
	require.NoError(t, os.WriteFile("plan.json", []byte(plan), 0o666))
}

func TestDelveReadsALocalVariableFromACore(t *testing.T) {
	testtier.Long(t)
	enterCounter(t, "native: true")
	printed := runOnSpec(t, 0, "stacks plan.json --at 3.5s --core core")
	_, arguments, found := strings.Cut(strings.TrimSpace(printed), "open it with: dlv ")
	require.True(t, found, printed)
	debugger := exec.CommandContext(t.Context(), "sh", "-c", "go run "+delve+" --allow-non-terminal-interactive "+arguments)
	debugger.Env = append(os.Environ(), "CGO_ENABLED=0")
	debugger.Stdin = strings.NewReader("goroutine 1 frame 2 locals\nexit\n")
	out, err := debugger.CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Contains(t, string(out), "seconds = 3")
	assert.Contains(t, runOnSpec(t, 2, "stacks plan.json --core core --grep absent"), "no native thread matches")
}

func TestADataRaceIsAFinding(t *testing.T) {
	testtier.Long(t)
	t.Run("correct", func(t *testing.T) {
		enterCounter(t, "race: true")
		runOnSpec(t, 0, "run plan.json")
	})
	t.Run("racy", func(t *testing.T) {
		enterCounter(t, "race: true\nargs: racy")
		assert.Regexp(t, `(?s)data race between main.go:13 .* and main.go:16 .*Previous write`, runOnSpec(t, 1, "run plan.json"))
	})
}

func runOnSpec(t *testing.T, wantCode int, line string) string {
	t.Helper()
	program := Program{Open: func(file string, progress io.Writer) (*harness.Scenario, error) {
		w, err := world.Read(file)
		if err != nil {
			return nil, err
		}
		return w.Scenario(t.Context(), progress)
	}}
	var out strings.Builder
	require.Equal(t, wantCode, program.run(strings.Fields(line), &out, &out, harness.NewRegistry()), "%s\n%s", line, &out)
	return out.String()
}
