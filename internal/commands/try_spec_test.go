package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// enterSpec changes to a new directory whose seedbed.yaml runs a program of guest/world/testdata on one node.
func enterSpec(t *testing.T, program, fields string) {
	t.Helper()
	dir, err := filepath.Abs("../../guest/world/testdata/" + program)
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	spec := fmt.Sprintf("program: %q\nnodes: 1\nrecovery: 10s\nfaults: {time: 2s}\n%s", dir, fields)
	require.NoError(t, os.WriteFile("seedbed.yaml", []byte(spec), 0o600))
}

func TestTryTellsWhichSabotagesASpecNotices(t *testing.T) {
	testtier.Long(t)
	for name, c := range map[string]struct {
		program, fields string
		code            int
		lines           []string
	}{
		"writes and reads": {
			program: "store", fields: "clients: {port: 80, operations: {put: 'PUT /{key}', get: 'GET /{key}'}}",
			lines: []string{
				"seedbed.yaml works without faults", "exercised: a read returns data", `wiped: noticed by always "linearizable"`,
				`power fails: noticed by always "linearizable"`, `frozen for good: noticed by eventually "clients are served"`,
			},
		},
		"only writes": {
			program: "store", fields: "clients: {port: 80, operations: {put: 'PUT /{key}'}}",
			lines: []string{"wiped: not noticed; add operations", "power fails: not noticed", "frozen for good: noticed"},
		},
		"stores nothing": {
			program: "habits",
			lines:   []string{"wiped: does not apply", "power fails: does not apply", "frozen for good: not noticed; add clients"},
		},
		"unchecked uploads": {
			program: "habits", fields: "args: upload=logs\nservices: {s3: {buckets: logs}}",
			lines: []string{"wiped: not noticed", "power fails: does not apply", "services unreachable for good: not noticed"},
		},
		"broken": {
			program: "habits", fields: "args: exit=1", code: 1,
			lines: []string{`fails without faults: eventually "all programs run"`, "run --plan findings/seedbed.yaml.try.json"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			enterSpec(t, c.program, c.fields)
			var out strings.Builder
			code, err := runTry([]string{"seedbed.yaml"}, &out, &out)
			require.NoError(t, err)
			assert.Equal(t, c.code, code)
			for _, line := range c.lines {
				assert.Contains(t, out.String(), line)
			}
		})
	}
}

func TestTrySabotagesTheProgramsOfADatabase(t *testing.T) {
	testtier.Nightly(t)
	if _, err := guest.OpenCommand("redis-server"); err != nil {
		t.Skip("it needs native programs and Redis")
	}
	const worker = `for id in 1 2 3 4 5 6; do echo sadd jobs $id; sleep 0.1; echo sadd done $id; sleep 1; done | redis-cli -h redis; sleep 9999`
	const spec = "command: sh ./worker.sh\nnodes: 1\nrecovery: 8s\nfaults: {time: 6s}\nservices: {redis: {%s}}"
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("worker.sh", []byte(worker), 0o600))
	for fields, want := range map[string]string{
		"pipelines: [{from: {key: jobs}, to: {key: done}}]": `noticed by eventually "every record takes effect"`,
		"": "not noticed; add",
	} {
		require.NoError(t, os.WriteFile("seedbed.yaml", fmt.Appendf(nil, spec, fields), 0o600))
		var out strings.Builder
		_, err := runTry([]string{"seedbed.yaml"}, &out, &out)
		require.NoError(t, err)
		for _, sabotage := range []string{"wiped: ", "frozen for good: ", "unreachable for good: "} {
			assert.Contains(t, out.String(), sabotage+want)
		}
	}
}

func TestTryTakesASpecWithoutFlags(t *testing.T) {
	var out strings.Builder
	_, err := runTry([]string{"seedbed.yaml", "--tags", "x"}, &out, &out)
	assert.ErrorContains(t, err, "set args, env, tags and ldflags in the spec")
}

func TestCrashesDemandsTheEvidenceOfASweep(t *testing.T) {
	testtier.Long(t)
	enterSpec(t, "store", "clients: {port: 80, operations: {get: 'GET /{key}'}}")
	var out strings.Builder
	registry := harness.NewRegistry()
	registry.OpenFiles(func(file string) (*harness.Scenario, error) { return OpenSpec(file, &out) })
	code := cli.Run([]string{"crashes", "seedbed.yaml", "--crashes", "1", "--ops", "1"}, &out, &out, registry)
	assert.Equal(t, 1, code)
	assert.Contains(t, out.String(), "complete within these bounds: FAILED: nothing was written")
}
