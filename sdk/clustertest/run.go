package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"
)

// run identifies the run of one seed or plan.
type run struct {
	args       []string // select it on the command line
	again      string   // the go test command that reproduces it
	shrinkRuns int      // 0 if its failure is not shrunk
}

func (r run) commandLine(subcommand string, flags ...string) []string {
	return append(append([]string{subcommand}, r.args...), flags...)
}

// verdict is the outcome of a run. A third value means that a checker could not decide, which fails the test but cannot be shrunk.
type verdict string

const (
	valid   verdict = "valid"
	invalid verdict = "invalid"
)

// runResult is the JSON of seedbed run and seedbed explain.
type runResult struct {
	Seed       string  `json:"seed"`
	Verdict    verdict `json:"verdict"`
	Property   string  `json:"property"`
	Detail     string  `json:"detail"`
	Stack      string  `json:"stack"`
	Step       uint64  `json:"step"`
	Divergence string  `json:"divergence"`
	Story      []struct {
		Step uint64        `json:"step"`
		At   time.Duration `json:"at_ns"`
		Text string        `json:"text"`
	} `json:"story"`
}

func (r *runResult) isComplete() bool { return r.Verdict != "" }

func (r *runResult) String() string {
	lines := []string{fmt.Sprintf("%s at step %d: %s: %s", r.Verdict, r.Step, r.Property, r.Detail)}
	if r.Stack != "" {
		lines = append(lines, strings.TrimRight(r.Stack, "\n"))
	}
	for _, event := range r.Story {
		step := ""
		if event.Step > 0 {
			step = strconv.FormatUint(event.Step, 10)
		}
		lines = append(lines, fmt.Sprintf("%8.3fs %6s  %s", event.At.Truncate(time.Millisecond).Seconds(), step, event.Text))
	}
	return strings.Join(lines, "\n")
}

// shrinkResult is the JSON of seedbed shrink.
type shrinkResult struct {
	planSize
	Before     planSize `json:"before"`
	Runs       int      `json:"runs"`
	File       string   `json:"file"`
	Divergence string   `json:"divergence"`
}

type planSize struct {
	Faults     int `json:"faults"`
	Operations int `json:"operations"`
}

func (r *shrinkResult) isComplete() bool { return r.File != "" }

// runOnce checks a single schedule, up to SEEDBED_STEP if that is set.
func (c *clusterTest) runOnce(t *testing.T, r run) {
	args := r.commandLine("run")
	if c.step > 0 {
		args = append(args, "--until-step", strconv.Itoa(c.step))
	}
	var outcome runResult
	code, err := c.command.query(t, &outcome, args...)
	if err != nil {
		t.Fatal(err)
	}
	failed := code != exitPassed || outcome.Verdict != valid
	if c.step == 0 {
		if failed {
			c.reportFailure(t, r, outcome.Property, outcome.Divergence)
		}
		return
	}
	out, err := c.command.run(args...) // only the text form lists the last steps
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("\n%s", out.stdout)
	if failed {
		t.Errorf("again: SEEDBED_STEP=%d %s", c.step, r.again)
	}
}

// reportFailure fails the test with the explanation of a run, and then shrinks the run. summary names the failure in case
// there is no explanation. divergence is empty unless the run is known to be nondeterministic.
func (c *clusterTest) reportFailure(t *testing.T, r run, summary, divergence string) {
	if divergence != "" {
		t.Fatalf("not deterministic: %s\nthe failure was: %s\nagain: %s", divergence, summary, r.again)
	}
	var explanation runResult
	report := filepath.Join(artifactDir(t), "report.html")
	if _, err := c.command.query(t, &explanation, r.commandLine("explain", "--branches", "0", "--report", report)...); err != nil {
		t.Fatalf("failed: %s\nagain: %s\n%v", summary, r.again, err)
	}
	if explanation.Verdict == valid {
		t.Fatalf("not deterministic: the run passes in another process\nthe failure was: %s\nagain: %s", summary, r.again)
	}
	t.Errorf("%s\nagain: %s", &explanation, r.again)
	if r.shrinkRuns > 0 && explanation.Verdict == invalid {
		c.shrink(t, r, "seed-"+explanation.Seed+".json")
	}
}

// shrink prints the smallest failing plan as a file of the corpus, with the given name.
func (c *clusterTest) shrink(t *testing.T, r run, name string) {
	var shrunk shrinkResult
	args := r.commandLine("shrink", "--runs", strconv.Itoa(r.shrinkRuns), "--out", filepath.Join(artifactDir(t), name))
	if _, err := c.command.query(t, &shrunk, args...); err != nil {
		t.Fatal(err)
	}
	if shrunk.Divergence != "" {
		t.Fatalf("the shrunk plan is not deterministic: %s", shrunk.Divergence)
	}
	plan, err := os.ReadFile(shrunk.File)
	if err != nil {
		t.Fatal(err)
	}
	destination, err := filepath.Abs(filepath.Join(c.corpusDir(), name))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("shrunk in %d runs: %d→%d faults, %d→%d operations",
		shrunk.Runs, shrunk.Before.Faults, shrunk.Faults, shrunk.Before.Operations, shrunk.Operations)
	t.Logf("to keep it as a regression test, write this to %s (-artifacts keeps it as a file):\n%s", destination, plan)
}

// formatGoTest returns the shell command that runs this test alone, with the given variable assignments.
func (c *clusterTest) formatGoTest(variables string) string {
	pkg := "."
	if info, ok := debug.ReadBuildInfo(); ok && info.Path != "" && info.Path != "command-line-arguments.test" {
		pkg = strings.TrimSuffix(info.Path, ".test")
	}
	levels := strings.Split(c.name, "/")
	for i, level := range levels {
		levels[i] = "^" + regexp.QuoteMeta(level) + "$"
	}
	return fmt.Sprintf("%s go test %s -run %s -v", variables, pkg, quote(strings.Join(levels, "/")))
}

// quote makes s one word of a shell command.
func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// artifactDir is T.ArtifactDir, which Go releases before 1.26 lack.
func artifactDir(t testing.TB) string {
	if recent, ok := t.(interface{ ArtifactDir() string }); ok {
		return recent.ArtifactDir()
	}
	return t.TempDir()
}
