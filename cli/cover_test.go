package cli_test

import (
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

func TestCodeCoverageOfAProgram(t *testing.T) {
	testtier.Long(t)
	s := newProgramSession(t, "seedbed.yaml")
	file := filepath.Join(t.TempDir(), "new", "cover.out")
	sweep := func(code int, flags ...string) string {
		return s.run(code, append([]string{"sweep", s.scenario.Name, "--seeds", "1-20", "--findings", t.TempDir()}, flags...)...)
	}
	out := sweep(1, "--coverprofile", file)
	assert.Regexp(t, `1 function unreached, the largest first:\n +misbehave +\d+ statements +\S+/forgetful/misbehave.go:11\n`, out)
	verdicts := regexp.MustCompile(`(?m)^--- FAIL.*|^\S+seedbed.yaml( +\d+){5}`)
	require.Len(t, verdicts.FindAllString(out, -1), 2)
	assert.Equal(t, verdicts.FindAllString(sweep(1), -1), verdicts.FindAllString(out, -1), "the flag changes no run")

	profile, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Regexp(t, `main.go:2[45]\.\d+,27\.\d+ 2 1\n`, string(profile), "a process reaches this after a crash, and never exits")
	assert.Regexp(t, `main.go:3[12]\.\d+,33\.\d+ 1 0\n`, string(profile), "no fault of the spec makes Create fail")
	functions, err := exec.Command("go", "tool", "cover", "-func", file).CombinedOutput()
	require.NoError(t, err, string(functions))
	total := strings.Fields(string(functions))
	assert.Contains(t, out, "code coverage: "+total[len(total)-1]+" of")

	assert.Contains(t, sweep(1, "--coverprofile", file, "--coverpkg", "./testdata/...", "--json"), `"misbehave"`)
	assert.Contains(t, sweep(2, "--coverprofile", file, "--coverpkg", "./...,example.com/typo"), "example.com/typo matches none")
	assert.Contains(t, sweep(2, "--coverpkg", "./..."), "add --coverprofile")
	assert.Contains(t, sweep(2, "--coverprofile", file, "--junit", file), "use two files")
	assert.Contains(t, sweep(2, "--coverprofile", filepath.Join(t.TempDir(), "other.yaml")), "is the name of a cluster spec")
}

func TestCodeCoverageOfAModel(t *testing.T) {
	testtier.Nightly(t)
	dir, program := t.TempDir(), filepath.Join(t.TempDir(), "pong")
	outsideModule(t, dir)
	writeScenario := func(text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "scenario.go"), []byte(text), 0o666))
	}
	run := func(dir string, code int, name string, args ...string) string {
		c := exec.Command(name, args...)
		c.Dir, c.Env = dir, outsideEnv(dir)
		out, _ := c.CombinedOutput()
		require.Equal(t, code, c.ProcessState.ExitCode(), string(out))
		return string(out)
	}
	writeScenario(outsideScenario + "\nfunc (*player) resign(env sim.Env) { env.Emit(1); env.Emit(2) }\n")
	run(dir, 0, "go", "build", "-o", program, ".")
	sweep := []string{"sweep", "--seeds", "1-5", "--coverprofile", "cover.out"}
	assert.Regexp(t, `1 function unreached.*\n +player.resign +2 statements +example.com/outside/scenario.go:`, run(dir, 0, program, sweep...))
	assert.Regexp(t, `Receive\s+100.0%`, run(dir, 0, "go", "tool", "cover", "-func", "cover.out"))

	assert.Contains(t, run(t.TempDir(), 2, program, sweep...), "run the command in its module")
	writeScenario(strings.ReplaceAll(outsideScenario, "time.Second", "time.Minute"))
	assert.Contains(t, run(dir, 2, program, sweep...), "ping/pong runs differently")
}
