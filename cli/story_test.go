package cli_test

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
)

// checkStory checks the size of a story, and returns it with single spaces, so that patterns need not know where lines break.
func checkStory(t *testing.T, text string) string {
	t.Helper()
	assert.LessOrEqual(t, strings.Count(text, "\n"), 40, text)
	timeline := text[:strings.LastIndex(text, "\n\n")] // commands are not wrapped
	for line := range strings.SplitSeq(timeline, "\n") {
		assert.LessOrEqual(t, utf8.RuneCountInString(line), 140, line)
	}
	assert.NotRegexp(t, `\btcp \d+ (data|ack|probe|syn)`, text)
	return strings.Join(strings.Fields(timeline), " ")
}

func newSpecRegistry(t *testing.T) *harness.Registry {
	registry := harness.NewRegistry()
	registry.OpenFiles(func(file string) (*harness.Scenario, error) {
		w, err := world.Read(file)
		if err != nil {
			return nil, err
		}
		return w.Scenario(t.Context(), io.Discard)
	})
	return registry
}

// The patterns name the cause that docs/bugs gives, and no time or step, so that a plan can be renewed.
func TestStoriesOfFoundBugs(t *testing.T) {
	testtier.Nightly(t)
	t.Chdir("..")
	registry := newSpecRegistry(t)
	data, err := os.ReadFile("docs/bugs/bugs.yaml")
	require.NoError(t, err)
	var bugs []struct{ Name, Cause string }
	require.NoError(t, yaml.Unmarshal(data, &bugs))
	for _, bug := range bugs {
		if bug.Cause == "" {
			continue
		}
		t.Run(bug.Name, func(t *testing.T) {
			var stdout, stderr strings.Builder
			code := cli.Run([]string{"explain", "--plan", "docs/plans/found/" + bug.Name + ".json", "--branches", "0"}, &stdout, &stderr, registry)
			require.Equal(t, 1, code, "%s%s", &stdout, &stderr)
			t.Log("\n" + stdout.String())
			assert.Regexp(t, bug.Cause, checkStory(t, stdout.String()))
		})
	}
}

func TestStoryOfALostWrite(t *testing.T) {
	testtier.Long(t)
	s := newProgramSession(t, "seedbed.yaml", powerFailure)
	page := filepath.Join(t.TempDir(), "page.html")
	text := checkStory(t, s.run(1, "explain", "--plan", s.file, "--branches", "12", "--report", page))
	assert.Regexp(t, `LoseUnsynced\{n1\}: the machine crashes, and boots at 2.000s .*`+
		`index: 5 unsynced bytes lost, never synced written at main.main \(main.go:34\) .*`+
		`logs: \[ERR\] only 2 files are whole \(in no passing run\) at main.main \(main.go:25\) .*the violation is logged at main.main \(main.go:26\)$`, text)
	assert.Contains(t, text, "from 12 runs")
	assert.NotContains(t, text, "[WARN]", "passing runs log it too")
	assert.Equal(t, 1, strings.Count(text, "inconsistent"))

	var j struct {
		Story  []report.Sentence
		Events []struct {
			Kind  string
			File  struct{ Path string }
			Stack []struct{ Function string }
		}
	}
	require.NoError(t, json.Unmarshal([]byte(s.run(1, "explain", "--plan", s.file, "--branches", "12", "--json")), &j))
	require.Len(t, j.Story, len(j.Events))
	html, err := os.ReadFile(page)
	require.NoError(t, err)
	var lost []string
	for i, e := range j.Events {
		if e.Kind == "loss" {
			lost = append(lost, e.File.Path, e.Stack[len(e.Stack)-1].Function)
		}
		sentence, err := json.Marshal(j.Story[i])
		require.NoError(t, err)
		assert.Contains(t, string(html), string(sentence))
	}
	assert.Equal(t, []string{"index", "main.main"}, lost)

	s.run(1, "run", "--plan", s.file, "--trace", s.trace)
	assert.Contains(t, checkStory(t, s.run(0, "explain", s.trace)), "index: 5 unsynced bytes lost, never synced written at main.go:34")
}

func TestStoryOfManyFaultsStaysShort(t *testing.T) {
	testtier.Long(t)
	var faults []nemesis.Event
	for i := range time.Duration(50) {
		at := 100*time.Millisecond + i*10*time.Millisecond
		faults = append(faults, nemesis.Event{At: at, Until: at + time.Millisecond, Fault: nemesis.Pause{Target: nemesis.Target{Node: 1}}})
	}
	s := newProgramSession(t, "seedbed.yaml", append(faults, powerFailure)...)
	output := s.run(1, "explain", "--plan", s.file, "--branches", "0")
	assert.Regexp(t, `43 other faults omitted.*LoseUnsynced.*index: 5 unsynced bytes lost`, checkStory(t, output))
	assert.Contains(t, output, " shrink --plan ")
}

func TestStoryOfAProgramThatKeepsExiting(t *testing.T) {
	testtier.Long(t)
	program, err := filepath.Abs("../guest/world/testdata/leader")
	require.NoError(t, err)
	spec := filepath.Join(t.TempDir(), "seedbed.yaml")
	require.NoError(t, os.WriteFile(spec, []byte("program: "+program+"\nnodes: 1\nargs: fails\nrecovery: 5s\nfaults: {time: 1s}"), 0o644))
	var stdout, stderr strings.Builder
	require.Equal(t, 1, cli.Run([]string{"explain", spec, "--seed", "1", "--branches", "0"}, &stdout, &stderr, newSpecRegistry(t)), &stderr)
	assert.Regexp(t, `logs: cannot lead at main.main \(main.go:\d+\)`, strings.Join(strings.Fields(stdout.String()), " "))
}

// stripCode returns what Markdown has outside fenced blocks, by CommonMark's rule for closing one.
func stripCode(t *testing.T, markdown string) (prose []string) {
	fence := ""
	for line := range strings.SplitSeq(markdown, "\n") {
		switch trimmed := strings.TrimSpace(line); {
		case fence == "" && strings.HasPrefix(line, "```"):
			fence = line[:len(line)-len(strings.TrimLeft(line, "`"))]
		case fence == "":
			prose = append(prose, line)
		case strings.HasPrefix(trimmed, fence):
			require.Equal(t, fence, line, "only the report's own fence may close a block")
			fence = ""
		}
	}
	require.Empty(t, fence)
	return prose
}

func TestBugReportOfAProgram(t *testing.T) {
	testtier.Long(t)
	s := newProgramSession(t, "hostile.yaml")
	directory, err := os.Getwd()
	require.NoError(t, err)
	out := filepath.Join(t.TempDir(), "bug.md")
	s.run(0, "bugreport", filepath.Join(directory, "testdata/forgetful/hostile.yaml"), "--seed", "1", "--out", out)
	data, err := os.ReadFile(out)
	require.NoError(t, err)
	text := string(data)
	prose := stripCode(t, text)
	assert.Equal(t, "# `testdata/forgetful/hostile.yaml` violates ```` always \"it prints no ``` @markup\" ````", prose[0])
	assert.NotRegexp(t, `@|<script|<img|\]\(`, strings.Join(prose[1:], "\n"))
	assert.Regexp(t, `(?s)<script>.*misbehave.go:\d+.*/forgetful +go1\.\d+.*seedbed +\(local\).*@everyone.* verify bug.json`, text)
	for _, unwanted := range []string{directory, "\x1b", "\u202e"} {
		assert.NotContains(t, text, unwanted)
	}

	_, plan, _ := strings.Cut(text, "```json\n")
	plan, _, _ = strings.Cut(plan, "```")
	require.NoError(t, os.WriteFile(s.file, []byte(plan), 0o666))
	assert.Contains(t, s.run(1, "run", "--plan", s.file), "it prints no")

	assert.Contains(t, s.run(2, "bugreport", "--plan", newProgramSession(t, "seedbed.yaml").file), "has no violation to report")
}
