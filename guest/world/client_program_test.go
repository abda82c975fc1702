package world

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// openLines returns the scenario of one server of testdata/lines, which keeps its data in memory.
func openLines(t *testing.T, bug, rest string) *harness.Scenario {
	t.Helper()
	w := mustReadText(t, "program: .\nnodes: 1\nrecovery: 10s\nargs: server "+bug+"\n"+
		"faults: {time: 5s, without: [crash, restart, rolling_restart, stop, lose_unsynced, torn_write]}\n"+rest)
	w.Folder = "testdata/lines"
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return s
}

const linesClient = "clients:\n  program: .\n  operations: [get, put]\n  timeout: 1s\n  args: client"

func TestAClientProgramIsCheckedAndShrunk(t *testing.T) {
	testtier.Long(t)
	correct, enabled := openLines(t, "", linesClient), false
	for seed := range uint64(5) {
		r := correct.RunSeed(seed, harness.Options{})
		require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %s: %s", seed, r.Property, r.Detail)
		assert.Equal(t, int64(r.Plan.Clients), r.Contents.Get("clients"), "each logical client has a place in the history")
		enabled = enabled || r.Checks.Sometimes("a site is enabled").Held > 0
		if seed == 0 {
			assert.Equal(t, r.Hash, correct.RunSeed(seed, harness.Options{}).Hash)
		}
	}
	assert.True(t, enabled, "sdk.Buggify is true in some runs")

	broken := openLines(t, "keeps-first", linesClient)
	var r harness.Result
	for seed := uint64(1); seed <= 5 && r.Verdict != checkers.Invalid; seed++ { // some plans have no put
		r = broken.RunSeed(seed, harness.Options{})
	}
	require.Equal(t, `always "linearizable"`, r.Property)
	small, err := broken.Shrink(t.Context(), &r, harness.ShrinkOptions{Runs: 150})
	require.NoError(t, err)
	assert.Empty(t, small.Plan().Faults)
	assert.LessOrEqual(t, len(small.Plan().Ops), 4, "of %d", len(r.Plan.Ops))
}

func TestPinsLeaveTheClientProgramAlone(t *testing.T) {
	testtier.Long(t)
	w := mustReadText(t, "program: .\nnodes: 1\n"+linesClient)
	w.Folder, w.With = "testdata/lines", []string{"absent:v1.0.0"}
	_, err := w.Scenario(t.Context(), os.Stderr)
	require.ErrorContains(t, err, "requires no module")
	assert.False(t, mustResolve(w).cluster.Bystanders[0].Source.Pinned)
}

func TestFaultsStrikeTheClientMachine(t *testing.T) {
	testtier.Long(t)
	s, struck := openLines(t, "", linesClient+"\n  faults: [crash, kill, pause, isolate]"), int64(0)
	for seed := range uint64(6) {
		r := s.RunSeed(seed, harness.Options{})
		require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %s: %s", seed, r.Property, r.Detail)
		struck += r.Contents.Get("crashes") // the server is exempt
	}
	assert.Positive(t, struck)
}

func TestTheClientMachineIsNoPeerOfASingleServer(t *testing.T) {
	testtier.Long(t)
	tally := sweepSeeds(t, openLines(t, "", linesClient+"\n  faults: [pause]"), 2)
	assert.Empty(t, summaries(tally))
	assert.True(t, tally.AsExpected())
}

func TestTheClientProgramPerformsActions(t *testing.T) {
	testtier.Long(t)
	s := openLines(t, "", linesClient+"\noperators: {compact: {client: true}}\noutput: [{match: 'operator: compact n1 through n1', fact: Compacted}]")
	var succeeded, printed int64
	for seed := range uint64(4) {
		r := s.RunSeed(seed, harness.Options{})
		require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %s: %s", seed, r.Property, r.Detail)
		succeeded += r.Coverage.Get("the action compact succeeds")
		printed += r.Coverage.Get("output[0] matches: operator: compact n1 through n1")
	}
	assert.Positive(t, succeeded)
	assert.Equal(t, succeeded, printed)
}

func TestMistakesOfAClientProgramAreReported(t *testing.T) {
	testtier.Long(t)
	for bug, want := range map[string]string{
		"panics":  `"the client program keeps running": it exited with code 2 after printing: panic: no connection`,
		"hangs":   `"clients are served": .*n1: the client program has not returned after 2s; its get does not succeed`,
		"asserts": `"the client is sane": .*main.go:\d+, in main.perform: \{"kind":`,
	} {
		r := openLines(t, "", linesClient+" "+bug).RunSeed(1, harness.Options{})
		assert.Regexp(t, want, r.Property+": "+r.Detail)
	}
	r := openLines(t, "", "clients: {program: ., args: client}").RunSeed(1, harness.Options{})
	assert.ErrorContains(t, r.Err, "clients.program: it does not support the operation")

	w := &World{Name: "plain", Folder: "testdata/leader", Program: ".", Nodes: Count(1), Clients: Clients{Program: "."}}
	_, err := w.Scenario(t.Context(), os.Stderr)
	assert.ErrorContains(t, err, "clients.program: . does not call Serve")
}

func TestAPrintedHistoryIsChecked(t *testing.T) {
	testtier.Long(t)
	run := func(bug, workload string) harness.Result {
		s := openLines(t, bug, "workload: {program: ., history: register, "+workload+"}")
		p := s.Plan(1)
		p.Faults, p.Core = nil, nil
		return s.Run(p, harness.Options{})
	}
	for _, format := range []string{"json", "edn"} {
		r := run("", "args: "+format)
		assert.Equal(t, checkers.Valid, r.Verdict, "%s: %s %v", format, r.Detail, r.Err)
		r = run("keeps-first", "args: "+format)
		assert.Equal(t, `always "the printed history is valid": stale read`, r.Signature())
		require.NotEmpty(t, r.Ops, "stories and pages show the operations")
		last := r.Ops[len(r.Ops)-1]
		assert.Equal(t, "process 0 read: 1", fmt.Sprintf("%v: %v", last.Input, last.Output))
	}
	assert.Equal(t, checkers.Valid, run("keeps-first", "args: json, consistency: eventual").Verdict)
	assert.ErrorContains(t, run("", "args: silent").Err, "the program printed no entry of a history")
}

func TestTheLoadIsAsTheSpecSays(t *testing.T) {
	p := mustReadText(t, "program: .\nnodes: 1\nfaults: {time: 10s, calm: 5s}\nclients: {program: ., count: 7, rate: 30, keys: 9}").faultSpace().Draw(1)
	assert.Equal(t, 7, p.Clients)
	assert.Len(t, p.Ops, 300)
	assert.Equal(t, "i", slices.Max(names(p.Ops, func(op nemesis.Op) string { return op.Key })))
}

func TestWrongClientsGetOneClearError(t *testing.T) {
	for spec, want := range map[string]string{
		"clients: {program: ., port: 80}":                                               "line 3: clients.port: this is for HTTP clients",
		"clients: {program: ., operations: {get: GET /}}":                               "clients.operations.get: a client program makes its own requests",
		"clients: {program: ., operations: [get, set]}":                                 "clients.operations: the model keys has no such operation",
		"clients: {program: ., consistency: serializable}":                              "clients.consistency: \"serializable\" is not a level of this model; the choices are: lin",
		"clients: {program: ., lease: 1s}":                                              "clients.lease: only the model lock has leases",
		"clients: {port: 80, operations: [get]}":                                        "clients.operations: without a client program, each operation needs a request",
		"clients: {port: 80, model: [set, keys]}":                                       "clients.model: HTTP clients run one model",
		"clients: {program: ., faults: [crashes]}":                                      "clients.faults[0]: there is no fault",
		"clients: {program: ., group: a}":                                               "clients.group: the spec has no groups",
		"clients: {args: x}":                                                            "clients.program: missing",
		"workload: {program: ., history: registers}":                                    "workload.history: unknown model",
		"workload: {program: ., history: list-append, consistency: x}":                  "workload.consistency: \"x\" is not a level of this model; the choices are: strict",
		"clients: {port: 80, model: bank, operations: {transfer: 'POST /{from}/{to}'}}": "must send {from}, {to} and {amount}",
	} {
		_, err := readText(t, "program: .\nnodes: 1\n"+spec)
		assert.ErrorContains(t, err, want)
	}
}

func TestAMistypedListGetsAWarning(t *testing.T) {
	warnings := mustResolve(mustReadText(t, "groups:\n  store: {program: ., args: '{store:{name}:1} {stor:{name}:1}'}")).warnings()
	require.Len(t, warnings, 1)
	assert.ErrorContains(t, warnings[0], "{stor:{name}:1} is passed on literally")
}
