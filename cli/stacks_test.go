package cli

import (
	"encoding/json"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/cli/internal/inspect"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestStacks(t *testing.T) {
	testtier.Long(t)
	program := Program{Open: func(file string, progress io.Writer) (*harness.Scenario, error) {
		w, err := world.Read(file)
		if err != nil {
			return nil, err
		}
		return w.Scenario(t.Context(), progress)
	}}
	registry := harness.NewRegistry()
	const spec = "../internal/inspect/stacks/testdata/hang/seedbed.yaml"
	opened, err := program.Open(spec, io.Discard)
	require.NoError(t, err)
	program.Open = func(string, io.Writer) (*harness.Scenario, error) { return opened, nil }
	execute := func(line string) (code int, output string) {
		var b strings.Builder
		return program.run(append(strings.Fields(line), spec, "--seed", "1"), &b, &b, registry), b.String()
	}
	for _, c := range []struct {
		line, pattern string
		code          int
	}{
		{"stacks --node n1 --grep Mutex", `goroutines: sync.Mutex.Lock, since .*\n.*\n +main.main.func1 +example.com/case/main.go:14\n`, 0},
		{"stacks --at 1ms --all", `force gc \(idle\)`, 0},
		{"stacks --suspects", `n1: \d+ goroutines: sync.Mutex.Lock`, 0},
		{"stacks --calls", `n1: write of \d+ bytes to a connection to .*, and \d+ more from this stack`, 0},
		{"run --until-step 200 --stacks", `main.go:14`, 0},
		{"explain", `main.go:14`, 1},
		{"stacks --node c1", `--node: c1 runs no program; choose one of n1`, 2},
		{"stacks --step 99999999", `--step: the run ends with step \d+`, 2},
		{"stacks --at 9h", `--at: the run ends at `, 2},
		{"stacks --of 99999999", `--of: the run ends before step`, 2},
		{"stacks --at 1s --step 2", `cannot be combined`, 2},
	} {
		code, output := execute(c.line)
		assert.Equal(t, c.code, code, c.line)
		assert.Regexp(t, c.pattern, output, c.line)
	}
	recorded := filepath.Join(t.TempDir(), "stopped.trace")
	execute("run --step 200 --out " + recorded)
	plan := filepath.Join(t.TempDir(), "plan.json")
	execute("plan --out " + plan)
	_, want := execute("stacks --step 200")
	for _, args := range [][]string{{"stacks", recorded}, {"stacks", plan, "--step", "200"}} {
		var got strings.Builder
		require.Zero(t, program.run(args, &got, &got, registry), &got)
		assert.Equal(t, want, got.String(), args)
	}
	_, output := execute("stacks --json --grep main.go:14")
	var j struct{ Programs []inspect.ProgramJSON }
	require.NoError(t, json.Unmarshal([]byte(output), &j))
	require.Len(t, j.Programs[0].Groups, 1)
	assert.Equal(t, "net/http.(*Server).Serve", j.Programs[0].Groups[0].CreatedBy.Function)
}
