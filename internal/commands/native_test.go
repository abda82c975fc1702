//go:build linux && amd64

package commands

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// enterNativeServer changes to a new directory that has testdata/native as ./server.
func enterNativeServer(t *testing.T) {
	t.Helper()
	if _, err := guest.OpenCommand("server"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	compile := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s", "-o", filepath.Join(dir, "server"), "./testdata/native")
	compile.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := compile.CombinedOutput()
	require.NoError(t, err, "%s", out)
	t.Chdir(dir)
}

// TestNativeNodes shares one build among its subtests.
func TestNativeNodes(t *testing.T) {
	enterNativeServer(t)
	t.Run("deaths", testNativeDeaths)
	t.Run("divergence", testNativeDivergence)
	t.Run("default faults", testNativeDefaultFaults)
	t.Run("threads", testNativeThreads)
	t.Run("try", testTryCommand)
	t.Run("finding", testNativeFinding)
}

// writeNativeRun writes seedbed.yaml, and plan.json with a write, a read and some faults.
func writeNativeRun(t *testing.T, bug, fields, faults string) {
	t.Helper()
	spec := "command: ./server " + bug + "\nnodes: 1\n" +
		"clients: {port: 80, count: 1, rate: 2, operations: {put: 'PUT /{key}', get: 'GET /{key}'}}\n" + fields
	plan := `{"format": 2, "scenario": "seedbed.yaml", "seed": "1", "nodes": 1, "clients": 1, "duration": "5s",
		"link": {"latency": "constant", "min": "1ms"}, "disk": {"sync_min": "1ms", "sync_max": "1ms"}, "faults": [` + faults + `],
		"ops": [{"at": "500ms", "client": 1, "kind": "put", "key": "a", "value": "v1"}, {"at": "4s", "client": 1, "kind": "get", "key": "a"}]}`
	require.NoError(t, os.WriteFile("seedbed.yaml", []byte(spec), 0o666))
	require.NoError(t, os.WriteFile("plan.json", []byte(plan), 0o666))
}

func runSeedbed(t *testing.T, wantCode int, line string) string {
	t.Helper()
	var out strings.Builder
	registry := harness.NewRegistry()
	registry.OpenFiles(func(file string) (*harness.Scenario, error) { return OpenSpec(file, &out) })
	code := cli.Run(strings.Fields(line), &out, &out, registry)
	require.Equal(t, wantCode, code, "%s\n%s", line, &out)
	return out.String()
}

func openNativeRun(t *testing.T) (*harness.Scenario, nemesis.Plan) {
	t.Helper()
	s, err := OpenSpec("seedbed.yaml", io.Discard)
	require.NoError(t, err)
	data, err := os.ReadFile("plan.json")
	require.NoError(t, err)
	plan, err := nemesis.ReadPlan("plan.json", data)
	require.NoError(t, err)
	return s, plan
}

func testNativeDeaths(t *testing.T) {
	const (
		fullDisk  = `{"at": "400ms", "until": "800ms", "fault": {"kind": "disk_full", "node": 1, "free": 0}}`
		killChild = `{"at": "1s", "until": "2s", "fault": {"kind": "kill_process", "node": 1}}`
		killFirst = `{"at": "1s", "until": "2s", "fault": {"kind": "kill_process", "node": 1, "process": 3}}`
	)
	for _, c := range []struct {
		bug, fields, faults string
		symptom             string // empty if the run passes
		killed              int64
	}{
		{bug: "segfault", symptom: `^SIGSEGV in main.increment \(main.go:\d+\), stack`},
		{bug: "abort", symptom: `^SIGABRT in main.abortOn`},
		{bug: "panic", symptom: `^panic in main.increment`},
		{bug: "core", symptom: `^panic in main.increment`},
		{bug: "abort", fields: "allow_panics: {match: 'PANIC: unexpected EOF'}"},
		{bug: "segfault", fields: "allow_panics: {match: main.runChild}"},
		{bug: "none", faults: fullDisk},
		{bug: "segfault", faults: fullDisk, symptom: `^SIGSEGV`},
		{bug: "none", faults: killChild, killed: 1},
		{bug: "none", faults: killFirst},
	} {
		writeNativeRun(t, c.bug, c.fields, c.faults)
		s, plan := openNativeRun(t)
		r := s.Run(plan, harness.Options{})
		assert.Equal(t, c.killed, r.Contents.Get("processes killed"), "%+v", c)
		if c.symptom == "" {
			assert.Equal(t, checkers.Valid, r.Verdict, "%+v: %s", c, r.Line())
			assert.EqualValues(t, 1, r.Contents.Get("programs ended"), "%+v", c)
			continue
		}
		assert.Equal(t, `always "no program panics"`, r.Property, "%+v", c)
		assert.Regexp(t, c.symptom, r.Symptom)
		plan.Seed++
		assert.Equal(t, r.Symptom, s.Run(plan, harness.Options{}).Symptom)
	}
}

func testNativeDefaultFaults(t *testing.T) {
	for without, want := range map[string]bool{"pause": true, "kill": false, "kill_process": false} {
		writeNativeRun(t, "none", "faults: {without: ["+without+"]}", "")
		s, _ := openNativeRun(t)
		assert.Equal(t, want, slices.ContainsFunc(s.Space.Faults, func(k nemesis.FaultKind) bool { return k.Kind == "kill_process" }), without)
	}
}

func testNativeDivergence(t *testing.T) {
	writeNativeRun(t, "random", "", "")
	s, plan := openNativeRun(t)
	first := s.Run(plan, harness.Options{})
	failure, err := s.Confirm(&first)
	require.NoError(t, err)
	assert.NotEqual(t, first.Hash, failure.Again.Hash)
	require.NotNil(t, failure.Divergence)
	assert.Regexp(t, `^system call \d+ differs.* write = 8 .* n1 .*main.leakRandomness.* other data`, failure.Divergence.String())
}

func testNativeThreads(t *testing.T) {
	writeNativeRun(t, "none", "", "")
	s, plan := openNativeRun(t)
	for _, limit := range []stacks.Limit{{At: clock.Time(2 * time.Second)}, {}} {
		shot, err := stacks.Capture(s, plan, limit)
		require.NoError(t, err)
		p := &shot.Programs[0]
		groups := slices.DeleteFunc(p.Groups(), func(g stacks.Group) bool { return !g.Matches(regexp.MustCompile("superviseChild")) })
		assert.Regexp(t, `^n1: \d+ threads, 1 shown\s+1 thread of server \(pid \d+\): waitid, since 0\.`, stacks.FormatProgram(p, groups))
	}
	var syncs []stacks.Call
	shot, err := stacks.TraceCalls(s, plan, stacks.Limit{},
		func(c stacks.Call) bool { return c.Name == "fsync" }, func(c stacks.Call) { syncs = append(syncs, c) })
	require.NoError(t, err)
	require.NotEmpty(t, syncs)
	assert.Equal(t, "main.store", syncs[0].Stack.Own()[0].Function)
	assert.Equal(t, s.Run(plan, harness.Options{}).Hash, shot.Result.Hash, "looking has changed the run")
}

func testTryCommand(t *testing.T) {
	for _, c := range []struct {
		bug, want string
		code      int
	}{
		{"unsupported", "it listens on 80\n(.*\n)*  the system call ptrace.* is not supported", 0},
		{"segfault", "dies of SIGSEGV\n    at main.increment", 1},
	} {
		var out strings.Builder
		code, err := runTry([]string{"--", "./server", c.bug}, &out, &out)
		require.NoError(t, err)
		assert.Equal(t, c.code, code)
		assert.Regexp(t, c.want, out.String())
	}
	_, err := runTry([]string{"--", "./absent"}, io.Discard, io.Discard)
	assert.ErrorContains(t, err, "./absent")
}

func testNativeFinding(t *testing.T) {
	writeNativeRun(t, "segfault", "faults: {time: 2s}", "")
	runSeedbed(t, 1, "sweep seedbed.yaml --seeds 1")
	found, err := filepath.Glob("findings/*.json")
	require.NoError(t, err)
	require.Len(t, found, 1)
	story := runSeedbed(t, 0, "explain "+strings.TrimSuffix(found[0], "json")+"trace")
	assert.Regexp(t, `the violation: server \(pid \d+\) dies of SIGSEGV\s+at main.increment`, story)

	assert.NotContains(t, runSeedbed(t, 0, "logs "+found[0]), "have changed")
	executable, err := os.ReadFile("server")
	require.NoError(t, err)
	require.NoError(t, os.Remove("server"))
	require.NoError(t, os.WriteFile("server", append(executable, 0), 0o777))
	assert.Regexp(t, "another build .*\n.*have changed .*: /app/server\n", runSeedbed(t, 0, "logs "+found[0]))
}

func TestANativeLostWriteShrinksAndIsExplained(t *testing.T) {
	testtier.Long(t)
	enterNativeServer(t)
	const faults = `{"at": "100ms", "until": "200ms", "fault": {"kind": "pause", "node": 1}},
		{"at": "1s", "until": "2s", "fault": {"kind": "lose_unsynced", "node": 1}}`
	writeNativeRun(t, "unsynced", "faults: {time: 5s}", faults)
	assert.Regexp(t, `"faults": ?1\b`, runSeedbed(t, 0, "shrink plan.json --runs 40 --out small.json --json"))
	assert.Regexp(t, `a\.new: creation lost.*\s+at main.store`, runSeedbed(t, 1, "explain small.json --branches 0"))
	assert.Regexp(t, `(?s)main.store.*/app/server +sha256`, runSeedbed(t, 0, "bugreport small.json"))
	assert.Contains(t, runSeedbed(t, 1, "verify small.json --schedules 3"), "still fails")

	writeNativeRun(t, "none", "faults: {time: 5s}", faults)
	runSeedbed(t, 0, "run plan.json")
	runSeedbed(t, 0, "sweep seedbed.yaml --seeds 10")
}
