package world

import (
	"fmt"
	"iter"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// sweepHabits sweeps a spec of testdata/habits, whose runs are short.
func sweepHabits(t *testing.T, spec string, count uint64) *harness.Tally {
	t.Helper()
	if !strings.Contains(spec, "faults:") {
		spec += "\nfaults: {time: 100ms, all_end: true}"
	}
	w := mustReadText(t, "program: .\n"+spec)
	w.Folder = "testdata/habits"
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return sweepSeeds(t, s, count)
}

func sweepSeeds(t *testing.T, s *harness.Scenario, count uint64) *harness.Tally {
	t.Helper()
	next, stop := iter.Pull(seeds.Ranges{{First: 1, Last: count}}.All())
	defer stop()
	return s.Sweep(t.Context(), harness.SweepOptions{Seeds: next})
}

func summaries(t *harness.Tally) []string {
	return names(t.Remarks(), func(r harness.Remark) string { return r.Summary })
}

func signatures(t *harness.Tally) []string {
	return names(t.Findings, func(f harness.Finding) string { return f.Signature })
}

func TestRulesCountOnlyTheirMatches(t *testing.T) {
	testtier.Long(t)
	const spec = `
nodes: 1
args: print=elected:1
faults: {time: 1ms, without: [crash, restart, rolling_restart, stop, lose_unsynced, torn_write]}
output:
  - {match: lost, never: no data is lost}
  - {match: initialising, fact: Initialised}
  - {match: elected, fact: Elected}
  - {match: '%s:(\d+)', %s}`
	for _, rule := range []string{"one_node: one leader", "fact: Won", "role: leader"} {
		right := sweepHabits(t, fmt.Sprintf(spec, "elected", rule), 3)
		assert.Empty(t, right.Remarks(), rule)
		assert.Empty(t, slices.DeleteFunc(right.Uncovered(), func(name string) bool { return name == "Ended" || name == "role next leader" }), rule)

		typo := sweepHabits(t, fmt.Sprintf(spec, "elekted", rule), 3)
		assert.Equal(t, []string{"output[3] never matched"}, summaries(typo), rule)
		assert.True(t, typo.AsExpected(), "too few seeds to tell")
		for _, p := range typo.Checks.Tallies() {
			if p.Name == "one leader" || p.Name == "no data is lost" {
				assert.Zero(t, p.Held, p.Name)
			}
		}
	}
	assert.True(t, sweepHabits(t, fmt.Sprintf(spec, "elected", "one_node: one leader"), harness.MinSeeds).AsExpected())
	// Another rule emits the same fact, so only the rule's own count can tell.
	assert.False(t, sweepHabits(t, fmt.Sprintf(spec, "elekted", "fact: Elected"), harness.MinSeeds).AsExpected())
}

func TestAPanicIsOneFindingPerStack(t *testing.T) {
	testtier.Long(t)
	const prefix = `^always "no program panics": panic in `
	for args, want := range map[string][]string{
		"once panic":                       {`main\.panicAtRandomDepth \(main\.go:\d+\), stack [0-9a-f]{8}$`},
		"print-without-newline=busy panic": {`main\.panicAtRandomDepth `},
		"panic-here-or-there":              {`main\.main \(main\.go:\d+\)`, `main\.main \(main\.go:\d+\)`},
		"unlock":                           {`main\.main `},
		"panic-in-init":                    {`main\.init\.0 `},
	} {
		tally := sweepHabits(t, "nodes: 1\nargs: "+args, 12)
		require.Len(t, tally.Findings, len(want), "%s: %q", args, signatures(tally))
		for i, f := range tally.Findings {
			assert.Regexp(t, prefix+want[i], f.Signature)
			r := tally.Scenario.RunSeed(f.Seeds[0], harness.Options{})
			assert.Regexp(t, "^n1: (panic|fatal error): ", r.Detail)
			assert.Regexp(t, `(?s)^goroutine \d+ .*habits/main\.go:\d+`, r.Stack)
		}
	}
	quiet := sweepHabits(t, "nodes: 1\nargs: panic\nenv: {GOTRACEBACK: none}", 1)
	assert.Regexp(t, `^always "no program panics": panic: unlucky`, signatures(quiet)[0])
}

func TestAnExitIsNoPanic(t *testing.T) {
	testtier.Long(t)
	assert.Empty(t, signatures(sweepHabits(t, "nodes: 1\nargs: [once, 'print=panic: recovered', print=usage, exit=2]", 3)))
}

func TestPanicsCanBeAllowed(t *testing.T) {
	testtier.Long(t)
	const failingDisk = "args: panic-if-sync-fails\nfaults: {time: 2s, with: [sync_error, sync_error, sync_error]}\n"
	for spec, want := range map[string]string{
		"args: once panic\nallow_panics: true":                                       "",
		"args: once panic\nallow_panics: {match: unlucky}":                           "",
		"args: once panic\nallow_panics: [{match: panicAtRandomDepth}]":              "",
		"args: once panic\nallow_panics: {match: other}":                             `always "no program panics": panic in`,
		"args: once panic\nallow_panics: {excuse: disk}":                             `always "no program panics": panic in`,
		"args: once panic\noutput: [{match: ^panic, never: calm, excuse: disk}]":     `always "calm": panic in main.panicAtRandomDepth`,
		"args: '\"print=panic: 12 logged\"'\noutput: [{match: ^panic, never: calm}]": `always "calm": panic: # logged`,
		failingDisk: `always "no program panics": panic in`,
		failingDisk + "allow_panics: {excuse: disk}":                         "",
		failingDisk + "output: [{match: ^panic, never: calm, excuse: disk}]": "",
	} {
		tally := sweepHabits(t, "nodes: 1\n"+spec, 8)
		if want == "" {
			assert.Empty(t, signatures(tally), spec)
			require.Equal(t, []string{"allowed panics"}, summaries(tally), spec)
			assert.Regexp(t, `, in main\.\S+ \(\w+\.go:\d+\) \(\d+×, first in seed [1-8]\)`, tally.Remarks()[0].Detail, spec)
		} else if assert.Len(t, tally.Findings, 1, spec) {
			assert.Contains(t, tally.Findings[0].Signature, want, spec)
		}
	}
}

func TestAWrongPortIsNamed(t *testing.T) {
	testtier.Long(t)
	tally := sweepHabits(t, "nodes: 1\nargs: 'listen=:81'\nrecovery: 5s\nclients: {port: 80, operations: {put: PUT /}}", 1)
	assert.Contains(t, tally.Scenario.RunSeed(1, harness.Options{}).Detail, "(clients.port is 80, and it listens on 81)")
}

func TestRecoveredPanicsAreReported(t *testing.T) {
	testtier.Long(t)
	tally := sweepHabits(t, "nodes: 1\nargs: ['print=http: panic serving 10.0.0.2:4711: index 3 out of range']", 1)
	assert.True(t, tally.AsExpected())
	require.Equal(t, []string{"recovered panics"}, summaries(tally))
	assert.Contains(t, tally.Remarks()[0].Detail, "\nindex # out of range (")
}

func TestNodesThatNeverCommunicateAreNoPass(t *testing.T) {
	testtier.Long(t)
	for nodes, want := range map[string]string{
		"{a: {args: 'listen=:1'}, b: {args: 'dial=a:1'}}":                        "",
		"{a: {args: 'gossip=b:7000'}, b: {args: 'gossip=a:9'}}":                  "",
		"2\nindependent_nodes: true":                                             "",
		"1\nworkload: {program: ., args: 'dial=n1:1 exit=0'}\nargs: 'listen=:1'": "",
		"2": "the nodes never exchanged a packet",
		"{a: {args: 'listen=:1'}, b: {args: 'dial=a:2'}}":                 "the nodes never exchanged a packet",
		"{a: {args: 'listen=:1 dial=a:1'}, b: {args: 'gossip=a:1'}}":      "the nodes never exchanged a packet",
		"{a: {args: 'listen=:1'}, b: {args: 'dial=a:1'}, c: {args: 'x'}}": "c never exchanged a packet",
		"1\nworkload: {program: ., args: 'sleep=1s exit=0'}":              "the workload never reached a node",
	} {
		tally := sweepHabits(t, "nodes: "+nodes, 2)
		assert.Equal(t, want, strings.Join(summaries(tally), "; "), nodes)
		assert.Equal(t, !strings.Contains(want, "packet"), tally.AsExpected(), nodes)
	}
	detail := sweepHabits(t, "args: /data\nnodes: {n1: {}, n2: {args: [-join, a b]}}", 1).Remarks()[0].Detail
	assert.True(t, strings.HasSuffix(detail, ":\nn1: habits /data\nn2: habits /data -join 'a b'"), detail)
}

func TestOperationsThatCheckNothingAreReported(t *testing.T) {
	for operations, want := range map[string][]string{
		"": {"clients have no operations"},
		"    put: PUT /{key}\n    get: GET /{key}":          nil,
		"    get: GET /{key}\n    delete: DELETE /{key}":    {"nothing was written"},
		"    read: GET /{key}\n  model: set":                {"nothing was written"},
		"    put: PUT /{key}":                               {"nothing was read"},
		"    put: PUT /{key}\n    cas: GET /no/{key}/{old}": {"no cas succeeded"},
	} {
		w := mustReadText(t, clients+operations)
		tally := harness.NewTally(scenarioOfServers(w, nil))
		for seed := uint64(1); seed <= 2; seed++ {
			result := scenarioOfServers(w, serve(store{}, 1, nil)).RunSeed(seed, harness.Options{}) // runs must not share a store
			tally.Add(&result)
		}
		assert.Equal(t, want, summaries(tally), operations)
	}
	w := mustReadText(t, clients+"    put: PUT /{key}\n    get: GET /{key}")
	flaky := serve(store{}, 7, func(int, string) (int, string) { return http.StatusBadGateway, "" })
	assert.Equal(t, []string{"unknown outcomes: HTTP 502"}, summaries(sweepSeeds(t, scenarioOfServers(w, flaky), 1)))
}

func TestDifferentErrorsAreDifferentFindings(t *testing.T) {
	testtier.Long(t)
	const same = "2000/01/01 00:00:%02d.123 n%d: key %c: lost v%[1]d at 0x%[1]x"
	assert.Equal(t, "key #: lost # at #", symptom.Of(fmt.Sprintf(same, 17, 1, 'a')))
	assert.Equal(t, symptom.Of(fmt.Sprintf(same, 17, 1, 'a')), symptom.Of(fmt.Sprintf(same, 5, 3, 'c')))
	for spec, want := range map[string]string{
		"args: ['print=cannot open 7', exit=1]":                     `eventually "all programs run": exit code 1: cannot open #`,
		"args: ['print=lost 7']\noutput: [{match: lost, never: x}]": `always "x": lost #`,
		"workload: {program: ., args: ['print=read 7', exit=1]}":    `always "the workload gets right answers": read #`,
		"workload: {program: ., args: ['print=waiting for 7']}":     `eventually "the workload ends": waiting for #`,
	} {
		assert.Equal(t, []string{want}, signatures(sweepHabits(t, "nodes: 1\nrecovery: 5s\n"+spec, 2)), spec)
	}
}

func TestLinkerFlagsReachTheProgram(t *testing.T) {
	testtier.Long(t)
	tally := sweepHabits(t, "nodes: 1\nargs: print-version\nldflags: -s -X main.version=beta\noutput: [{match: ^version, never: quiet}]", 1)
	assert.Equal(t, []string{`always "quiet": version beta`}, signatures(tally))
}
