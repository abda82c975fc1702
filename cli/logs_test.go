package cli_test

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// programSession runs commands on one plan of testdata/forgetful.
type programSession struct {
	*testing.T
	registry    *harness.Registry
	scenario    *harness.Scenario
	plan        nemesis.Plan
	file, trace string // of the plan
}

func newProgramSession(t *testing.T, spec string, faults ...nemesis.Event) *programSession {
	s := &programSession{T: t, registry: harness.NewRegistry(), file: filepath.Join(t.TempDir(), "plan.json"), trace: filepath.Join(t.TempDir(), "run.trace")}
	s.registry.OpenFiles(func(file string) (*harness.Scenario, error) {
		w, err := world.Read(file)
		if err != nil {
			return nil, err
		}
		return w.Scenario(t.Context(), io.Discard)
	})
	var err error
	s.scenario, err = s.registry.Find("testdata/forgetful/" + spec)
	require.NoError(t, err)
	s.plan = s.scenario.Calm(s.scenario.Space.Nodes.Min, faults...)
	text, err := s.plan.JSON()
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(s.file, text, 0o666))
	return s
}

// run returns the standard output of a command, or its error if it must fail with code 2.
func (s *programSession) run(code int, args ...string) string {
	s.Helper()
	var stdout, stderr strings.Builder
	require.Equal(s, code, cli.Run(args, &stdout, &stderr, s.registry), "%v: %s%s", args, &stdout, &stderr)
	if code == 2 {
		return stderr.String()
	}
	return stdout.String()
}

var powerFailure = nemesis.Event{At: time.Second, Until: 2 * time.Second, Fault: nemesis.LoseUnsynced{Crash: nemesis.Crash{Target: nemesis.Target{Node: 1}}}}

func TestACrashSaysWhatItLost(t *testing.T) {
	testtier.Long(t)
	const loss = "index: 5 unsynced bytes lost, written at main.go:34, never synced"
	s := newProgramSession(t, "seedbed.yaml", powerFailure)
	failure := s.run(1, "run", "--plan", s.file, "--trace", s.trace)
	assert.Regexp(t, `logged in this run, but not in \d passing runs:\n +2\.\d+s n1  \[ERR\] only 2 files are whole\n`, failure)
	assert.NotRegexp(t, `s n1  \[WARN\]`, failure, "passing runs log it too")
	assert.Contains(t, failure, loss)
	assert.Regexp(t, `(?s)write schema: 5 bytes at offset 0, at main.go:34.*sync\n +n1  disk +sync schema, at main.go:36.*crash\n +n1  disk +`+loss, s.run(0, "trace", s.trace))
	assert.Contains(t, s.run(0, "trace", s.trace, "--json"), `"op":"write","path":"index","bytes":5,"site":"main.go:34","lost":true,"why":"never synced"`)

	var log []runlog.Entry
	observed := runlog.Replay(s.scenario, s.plan, harness.Options{Deep: true}, func(e runlog.Entry) { log = append(log, e) })
	assert.Equal(t, s.scenario.Run(s.plan, harness.Options{Deep: true}).DeepHash, observed.DeepHash, "looking must not change the run")
	assert.True(t, slices.ContainsFunc(log, func(e runlog.Entry) bool { return e.File != nil && e.File.String() == loss }))

	assert.Equal(t, s.run(0, "logs", "--plan", s.file, "--files"), s.run(0, "logs", s.trace, "--files"))
	assert.Regexp(t, `^.* n1 \| .*only 2 files are whole\n$`, s.run(0, "logs", s.trace, "--level", "error", "--only-output"))
	assert.Regexp(t, `^.*\*\*\* LoseUnsynced.*\n.*crashes\n.*`+loss+`\n$`, s.run(0, "logs", s.trace, "--from", "1s", "--to", "1s"))
	assert.Regexp(t, `(?s)create index.*write index.*crashes.*`+loss, s.run(0, "files", s.trace, "--history", "/index"))

	for flags, content := range map[string]string{"--at 500ms": "whole", "--at 500ms --durable": "", "--at 1s": "", "": ""} {
		dir := filepath.Join(t.TempDir(), "disk")
		s.run(0, append([]string{"files", s.trace, "--node", "n1", "--extract", dir}, strings.Fields(flags)...)...)
		assert.Equal(t, map[string]string{"index": content, "journal": "whole", "schema": "whole"}, readFiles(t, dir), flags)
		assert.Contains(t, s.run(2, "files", s.trace, "--extract", dir), "already exists")
	}
	assert.Contains(t, s.run(2, "files", s.trace, "--step", "100000"), "beyond the end")
	assert.Contains(t, s.run(2, "files", s.trace, "--history", "nothing"), "no program changed")
	assert.Contains(t, s.run(2, "logs", s.trace, "--node", "n1,n7"), `no node "n7"`)
}

func readFiles(t *testing.T, dir string) map[string]string {
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	files := map[string]string{}
	for _, e := range entries {
		content, err := os.ReadFile(filepath.Join(dir, e.Name()))
		require.NoError(t, err)
		files[e.Name()] = string(content)
	}
	return files
}

func TestAFailedSyncNamesItsFile(t *testing.T) {
	testtier.Long(t)
	s := newProgramSession(t, "seedbed.yaml", nemesis.Event{Until: time.Second, Fault: nemesis.SyncError{Target: nemesis.Target{Node: 1}, Rate: 1_000_000}})
	assert.Contains(t, s.run(0, "logs", "--plan", s.file), "n1 *** sync schema failed: input/output error, at main.go:36\n")
}

func TestOutputAndFilesOfAProgramStayHarmless(t *testing.T) {
	testtier.Long(t)
	s := newProgramSession(t, "misbehave.yaml")
	text := s.run(0, "logs", "--plan", s.file, "--node", "n2", "--to", "5.5s", "--files")
	for _, want := range []string{
		"n2 | [ERR] \\x1b]0;title\\a<script>\uFFFD\\u202e\n", "| line 199\n", "*** the program exits with code 3\n", `create "data/\x1b[2J"`,
		"rename data/missing to data/other failed: no such file or directory", "truncate doomed to 2 bytes, discarding 3 bytes",
	} {
		assert.Contains(t, text, want)
	}
	assert.NotContains(t, text, "n1")
	var line struct{ Node, Kind, Level, Text string }
	require.NoError(t, json.Unmarshal([]byte(s.run(0, "logs", "--plan", s.file, "--node", "n2", "--to", "1s", "--grep", "scr.pt", "--only-output", "--json")), &line))
	assert.Equal(t, "n2 output error", line.Node+" "+line.Kind+" "+line.Level)
	assert.Regexp(t, `^.*create data/next.tmp.*\n.*write data/next.tmp.*\n.*rename data/next.tmp to data/key.*\n$`,
		s.run(0, "files", "--plan", s.file, "--node", "n1", "--at", "1s", "--history", "data/key"))

	dir := filepath.Join(t.TempDir(), "disks")
	assert.NotContains(t, text+s.run(0, "files", "--plan", s.file, "--at", "1s", "--extract", dir), "\x1b")
	content, err := os.ReadFile(filepath.Join(dir, "n2/data/sub/absolute"))
	require.NoError(t, err)
	assert.Equal(t, "value", string(content))
	content, err = os.ReadFile(filepath.Join(dir, "n2/mapped"))
	require.NoError(t, err)
	assert.Equal(t, "stored", string(content), "the kernel has not written the page back yet")
	target, err := os.Readlink(filepath.Join(dir, "n2/data/sub/outside"))
	require.NoError(t, err)
	assert.Equal(t, "../../etc/passwd", target)

	var harmful []string
	runlog.Replay(s.scenario, s.plan, harness.Options{}, func(e runlog.Entry) {
		if e.Node == "n1" && time.Duration(e.At) < time.Second && e.File != nil && e.File.IsDestructive() {
			harmful = append(harmful, string(e.File.Op)+" "+e.File.Path)
		}
	})
	assert.Equal(t, []string{"truncate doomed", "remove doomed"}, harmful)
}
