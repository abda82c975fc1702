//go:build unix

package clustertest

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestCluster is a user's test, which the other tests run in a child process.
func TestCluster(t *testing.T) {
	spec, ok := os.LookupEnv("CLUSTERTEST_SPEC")
	if !ok {
		t.Skip("runs only in a child process")
	}
	Run(t, spec)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, name, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(name), 0o755))
	must(t, os.WriteFile(name, []byte(content), 0o755))
}

// newEnvironment puts dir first in PATH, and clears the settings of this process.
func newEnvironment(dir string) []string {
	return append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"),
		"SEEDBED_SEED=", "SEEDBED_SEEDS=", "SEEDBED_REPLAY=", "SEEDBED_STEP=", "SEEDBED_SHRINK=", "SEEDBED_SCHEDULES=")
}

func expectOutput(t *testing.T, cmd *exec.Cmd, passes bool, pattern string) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if (err == nil) != passes || !regexp.MustCompile("(?s)"+pattern).Match(out) {
		t.Fatalf("%s: got error %v, want passes=%t and output that matches %s:\n%s", cmd, err, passes, pattern, out)
	}
	return string(out)
}

// newChild prepares TestCluster with a shell script as the command. The script's arguments appear in the test's log.
func newChild(t *testing.T, script string, flags ...string) *exec.Cmd {
	binary, err := os.Executable()
	must(t, err)
	cmd := exec.Command(binary, append([]string{"-test.run=^TestCluster$", "-test.v", "-test.short"}, flags...)...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(newEnvironment(cmd.Dir), "CLUSTERTEST_SPEC=seedbed.yaml", "TMPDIR="+t.TempDir())
	writeFile(t, filepath.Join(cmd.Dir, "seedbed.yaml"), "")
	writeFile(t, filepath.Join(cmd.Dir, "seedbed"), "#!/bin/sh\n[ \"$3\" = --help ] && exit ${PROBE:-0}\necho \"$*\" >&2\n"+script)
	return cmd
}

// printSweep is a script that prints a passing sweep. Later fields override earlier ones.
func printSweep(seeds int, fields string) string {
	return fmt.Sprintf(`echo '{"seeds":%d,"valid":%[1]d,"expected":true,"scenarios":[{}]%s}';`, seeds, fields)
}

func TestVerdicts(t *testing.T) {
	const (
		plan     = `{"scenario":"elsewhere/seedbed.yaml"}`
		onlyPlan = "-test.run=TestCluster/plan="
		verified = `echo '{"verdict":"cannot tell","now":{"schedules":10},"weaknesses":["too fragile"]}';`
	)
	failSeed2 := func(runs int, explain string) string {
		findings := fmt.Sprintf(`,"findings":[{"signature":"lost","seeds":["2"],"runs":%d}]`, runs)
		return `[ $1 = explain ] && { ` + explain + `; exit; };` + printSweep(3, findings) + "exit 1"
	}
	for _, c := range []struct {
		name, script, env, flags, plan string
		passes                         bool
		want                           string
	}{
		{name: "one sweep", script: printSweep(3, ""), passes: true, want: `--seeds 1-3 .*PASS: TestCluster/seed=3`},
		{name: "run", script: printSweep(2, ""), flags: "-test.run=TestCluster/seed=[13]", passes: true, want: `--seeds 1,3 `},
		{name: "one seed", script: printSweep(1, ""), env: "SEEDBED_SEED=77 SEEDBED_SEEDS=1-5", plan: "{", passes: true, want: `--seeds 77 `},
		{name: "seeds", script: printSweep(4, ""), env: "SEEDBED_SEEDS=9,2-4,3", passes: true, want: `--seeds 2-4,9 `},
		{name: "unmatched seed", flags: "-test.run=TestCluster/seed=77", want: `matches none`},
		{name: "all skipped", flags: "-test.skip=TestCluster/seed", passes: true, want: `SKIP: TestCluster `},

		{name: "seed 0", env: "SEEDBED_SEED=0", want: `want one seed`},
		{name: "empty range", env: "SEEDBED_SEEDS=5-4", want: `ascending ranges`},
		{name: "all seeds", env: "SEEDBED_SEEDS=1-18446744073709551615", want: `at most`},
		{name: "negative", env: "SEEDBED_SCHEDULES=-1", want: `0 or more`},
		{name: "step of many", env: "SEEDBED_STEP=5", want: `a single run`},
		{name: "built-in scenario", env: "CLUSTERTEST_SPEC=raft", want: `not a cluster spec`},
		{name: "missing spec", env: "CLUSTERTEST_SPEC=gone.yaml", want: `relative to the test's directory`},

		{name: "missing command", env: "PATH=", want: `not in PATH; install`},
		{name: "old command", env: "PROBE=2", want: `too old`},
		{name: "no output", want: `no verdict.*SKIP: TestCluster/seed=1`},
		{name: "empty object", script: "echo {}", want: `no verdict`},
		{name: "killed", script: printSweep(3, "") + "kill -9 $$", want: `no verdict: signal: killed`},
		{name: "shortage", script: printSweep(3, "") + "echo out of memory >&2; exit 2", want: `no verdict.*out of memory`},
		{name: "interrupted", script: printSweep(3, "") + "exit 130", want: `no verdict`},
		{name: "too few seeds", script: printSweep(0, ""), want: `after 0 of 3 seeds`},
		{name: "unknown reason", script: printSweep(3, "") + "exit 1", want: `does not know`},
		{name: "never", script: printSweep(3, `,"scenarios":[{"never":["a retry"]}]`) + "exit 1", want: `never observed: a retry`},
		{name: "divergence", script: printSweep(3, `,"scenarios":[{"divergence":"step 7"}]`) + "exit 3", want: `not deterministic: step 7`},
		{name: "unexplained", script: failSeed2(1, "exit 2"), want: `failed: lost.*SEEDBED_SEED=2 .*FAIL: \S+seed=2.*PASS: \S+seed=3`},
		{name: "passes alone", script: failSeed2(1, `echo '{"verdict":"valid"}'`), want: `not deterministic`},
		{name: "unlisted seeds", script: failSeed2(2, "exit 2"), want: `PASS: \S+seed=1.*SKIP: \S+seed=3`},

		{name: "weak plan", script: verified + "exit 4", plan: plan, flags: onlyPlan + " -test.v=false", passes: true, want: `warning: .*too fragile`},
		{name: "schedules", script: verified, plan: plan, flags: onlyPlan, env: "SEEDBED_SCHEDULES=7", passes: true, want: `--schedules 7 `},
		{name: "failing plan", script: verified + "exit 1", plan: plan, flags: onlyPlan, want: `exit status 1`},
		{name: "unverified plan", script: "echo {}", plan: plan, flags: onlyPlan, want: `no verdict`},
		{name: "foreign plan", plan: `{"scenario":"other.yaml"}`, flags: onlyPlan, want: `a plan of other.yaml`},
		{name: "no plan", plan: "null", flags: onlyPlan, want: `not a plan`},
		{name: "missing plan", env: "SEEDBED_REPLAY=*.json", want: `no such file`},
		{name: "empty directory", env: "SEEDBED_REPLAY=.", want: `contains no plans`},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := newChild(t, c.script, strings.Fields(c.flags)...)
			cmd.Env = append(cmd.Env, strings.Fields(c.env)...)
			if c.plan != "" {
				writeFile(t, filepath.Join(cmd.Dir, "testdata/seedbed/TestCluster/saved.json"), c.plan)
			}
			expectOutput(t, cmd, c.passes, c.want)
		})
	}
}

func TestDeadlineStopsTheCommand(t *testing.T) {
	shell := command{path: "/bin/sh", deadline: time.Now().Add(50 * time.Millisecond)}
	if _, err := shell.run("-c", "sleep 60 & wait"); err == nil || !strings.Contains(err.Error(), "raise go test -timeout") {
		t.Fatalf("got %v, want an error about the deadline", err)
	}
}

func TestKilledTestLeavesNoProcess(t *testing.T) {
	cmd := newChild(t, "(sleep 60; echo survived) > fifo & wait")
	name := filepath.Join(cmd.Dir, "fifo")
	must(t, syscall.Mkfifo(name, 0o600))
	must(t, cmd.Start())
	fifo, err := os.Open(name) // blocks until the command's child runs
	must(t, err)
	defer fifo.Close()
	must(t, cmd.Process.Kill())
	_ = cmd.Wait()
	out, err := io.ReadAll(fifo) // blocks until that child has ended
	must(t, err)
	if len(out) > 0 {
		t.Fatal("a child of the command outlived the test")
	}
}
