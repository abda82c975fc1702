package cli_test

import (
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/scenarios/objectlog"
	"github.com/seedbed-sim/seedbed/sim"
)

// savedRun is one failing run in every form that a command accepts. It has faults, views, disks and an object store.
type savedRun struct {
	*testing.T
	registry *harness.Registry
}

const savedSeed = "doomed --seed 3"

// The names of the files say nothing true about their contents.
var savedForms = []string{"plan", "finding", "trace", "bom.txt", "utf16.trace", "trace.json", "plan.yaml", "--plan trace", "doomed finding"}

func newSavedRun(t *testing.T) savedRun {
	t.Chdir(t.TempDir())
	model := objectlog.Scenarios()[0]
	doomed := *model
	doomed.Name = "doomed"
	doomed.Build = func(r *harness.Run) {
		model.Build(r)
		r.World.Watch(func(s *sim.Step) {
			r.Checks.Always("short").Check(s.N < 40, func() string { return "too long" })
		})
	}
	doomed.Views = func(r *harness.Run) []harness.View {
		return []harness.View{{Name: "steps", Log: make([]string, r.World.Steps())}}
	}
	s := savedRun{t, harness.NewRegistry(&doomed)}
	s.run(0, "plan "+savedSeed+" --out plan")
	s.run(1, "run "+savedSeed+" --trace trace")
	s.run(1, "sweep --seeds 3 --out found")
	findings, err := filepath.Glob("found/*.json")
	require.NoError(t, err)
	require.Len(t, findings, 1)
	s.write("finding", s.read(findings[0]))
	s.write("trace.json", s.read("trace"))
	s.write("plan.yaml", s.read("plan"))
	s.write("bom.txt", "\uFEFF"+strings.ReplaceAll(s.read("plan"), "\n", "\r\n"))
	wide, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\uFEFF"+s.read("finding"))))
	require.NoError(t, err)
	s.write("utf16.trace", string(wide))
	return s
}

// run returns the standard output of a command, or its error if it must fail with code 2.
func (s savedRun) run(code int, line string) string {
	s.Helper()
	return (&programSession{T: s.T, registry: s.registry}).run(code, strings.Fields(line)...)
}

func (s savedRun) read(file string) string {
	data, err := os.ReadFile(file)
	require.NoError(s, err)
	return string(data)
}

func (s savedRun) write(file, text string) {
	require.NoError(s, os.WriteFile(file, []byte(text), 0o666))
}

// inspections are the commands that take a run, except for stacks, which needs real programs and is in TestStacks. The pattern selects
// the output that must not depend on the form of the run.
var inspections = []struct {
	line    string
	code    int
	pattern string
}{
	{"run", 1, `hash \w{16}`},
	{"explain --branches 1", 1, `.* serves .*`},
	{"shrink --runs 1 --out small.json", 0, `from .* steps`},
	{"verify --schedules 1", 1, `failure .*`},
	{"bugreport", 0, `too long`},
	{"diff --without 1", 0, `(?s).+`},
	{"plan", 0, `(?s)\d+ faults\n.+`},
	{"trace", 0, `(?s).+`},
	{"export --format mermaid", 0, `(?s).+`},
	{"view --out page.html", 0, `^$`},
	{"logs", 0, `(?s).*`},
	{"files", 0, `(?s).+`},
	{"objects", 0, `(?s).+`},
	{"state", 0, `(?s).+`},
	{"crashes --limit 1", 1, `too long`},
	{"explore --limit 1", 1, `too long`},
}

func TestEveryCommandTakesEveryForm(t *testing.T) {
	s := newSavedRun(t)
	for _, c := range inspections {
		pattern := regexp.MustCompile(c.pattern)
		want := s.run(c.code, c.line+" "+savedSeed)
		require.Regexp(t, pattern, want, c.line)
		for _, form := range savedForms {
			assert.Equal(t, pattern.FindString(want), pattern.FindString(s.run(c.code, c.line+" "+form)), "%s %s", c.line, form)
		}
	}
	assert.Contains(t, s.run(0, "diff finding trace"), "no step differs")
}

func TestEveryCommandRejectsBadFilesAlike(t *testing.T) {
	s := newSavedRun(t)
	s.write("empty", "\uFEFF\r\n")
	s.write("commented", "// mine\n"+s.read("plan"))
	s.write("notes", "some notes")
	s.write("package.json", `{"name": "x"}`)
	for _, file := range []string{"plan", "finding", "trace"} {
		s.write("cut-"+file, s.read(file)[:200])
	}
	for arguments, want := range map[string]string{
		"":              "needs SCENARIO --seed N, or a file",
		"missing.json":  "missing.json: no such file",
		"found/missing": "found/missing: no such file",
		"commented":     "commented: line 1: invalid character",
		"empty":         "empty is empty",
		"notes":         "notes is not a plan, a finding or a trace",
		"package.json":  "package.json is not a plan, a finding or a trace",
		"cut-plan":      `cut-plan: line \d+: unexpected end`,
		"cut-finding":   `cut-finding: line \d+: unexpected end`,
		"cut-trace":     "cut-trace: trace is truncated",
		"plan --seed 1": "a plan includes its seed",
	} {
		for _, c := range inspections {
			assert.Regexp(t, "^.*"+want+".*\n$", s.run(2, c.line+" "+arguments), c.line)
		}
	}
	assert.Contains(t, s.run(2, "verify trace --record"), "use --out FILE")
}

func TestOutAndStep(t *testing.T) {
	s := newSavedRun(t)
	for _, line := range []string{"list", "explain trace", "trace plan", "state plan", "diff plan trace", "bugreport plan"} {
		assert.Empty(t, s.run(0, line+" --out text"), line)
		assert.Equal(t, s.run(0, line), s.read("text"), line)
	}
	s.run(1, "run plan --out page.html")
	assert.Contains(t, s.read("page.html"), "<html")
	s.run(0, "objects plan --out buckets")
	assert.DirExists(t, "buckets")
	s.run(0, "verify trace --schedules 1 --out again.json")
	s.run(1, "run again.json")

	s.run(0, "run plan --step 20 --out stopped.trace")
	for _, command := range []string{"state", "files", "objects"} {
		stopped := s.run(0, command+" stopped.trace")
		assert.Equal(t, stopped, s.run(0, command+" finding --step 20"))
		assert.NotEqual(t, stopped, s.run(0, command+" finding"))
		assert.Contains(t, s.run(2, command+" stopped.trace --step 39"), "beyond the end")
	}
	assert.Equal(t, s.run(0, "trace plan --to-step 20"), s.run(0, "trace plan --step 20"))

	plan := s.read("plan")
	for line, want := range map[string]string{
		"logs plan --out ./plan":               "would overwrite the input",
		"logs --plan plan --out plan":          "would overwrite the plan",
		"run plan --trace a --out a":           "both name a",
		"view plan --out plan":                 "would overwrite the plan",
		"logs missing.json --out plan":         "open missing.json",
		"run plan --trace a --out b.trace":     "cannot be combined",
		"run plan --step 1 --until-step 2":     "are the same flag",
		"files plan --history a --extract dir": "--history and --extract",
	} {
		assert.Contains(t, s.run(2, line), want)
	}
	assert.Equal(t, plan, s.read("plan"))
}

func TestTraceOfAnotherBuild(t *testing.T) {
	file := filepath.Join(t.TempDir(), "random.trace")
	run("run", "toy/random", "--seed", "7", "--out", file)
	for command, want := range map[string]int{"run": 0, "files": 2} {
		code, _, stderr := run(command, file)
		assert.Equal(t, want, code, command)
		assert.Contains(t, stderr, "does not reproduce the run", command)
	}
	for _, command := range []string{"trace", "logs", "explain"} {
		assert.Zero(t, cli.Run([]string{command, file}, io.Discard, io.Discard, harness.NewRegistry()), "%s needs no scenario", command)
	}
}
