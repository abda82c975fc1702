package world

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// openFleet opens a spec of testdata/fleet, in which every line of output is a fact.
func openFleet(t *testing.T, spec string) *harness.Scenario {
	t.Helper()
	w := mustReadText(t, "program: .\n"+spec)
	w.Folder = "testdata/fleet"
	return openWithOutput(t, w)
}

func openWithOutput(t *testing.T, w *World) *harness.Scenario {
	t.Helper()
	w.Output = append(w.Output, mustReadText(t, head+"output: [{match: .}]").Output...)
	s, err := w.Scenario(t.Context(), os.Stderr)
	require.NoError(t, err)
	return s
}

// runLogged returns a run's result, and its output as lines such as "store1: ready".
func runLogged(t *testing.T, s *harness.Scenario, p nemesis.Plan) (r harness.Result, lines []string) {
	t.Helper()
	require.NoError(t, s.Check(p))
	r = s.Run(p, harness.Options{Started: func(w *sim.World) {
		w.Watch(func(step *sim.Step) {
			if said, ok := step.Payload.(Printed); ok {
				lines = append(lines, s.Rename(p, step.Node.String())+": "+said.Line)
			}
		})
	}})
	return r, lines
}

// planOf has these faults, five seconds apart, and no others.
func planOf(s *harness.Scenario, faults ...nemesis.Fault) nemesis.Plan {
	p := s.Calm(s.Space.Nodes.Min)
	p.Duration = time.Duration(len(faults)+1) * 5 * time.Second
	for i, f := range faults {
		p.Faults = append(p.Faults, nemesis.Event{At: time.Duration(i+1) * 5 * time.Second, Fault: f})
	}
	return p
}

func assertInOrder(t *testing.T, lines []string, want ...string) {
	t.Helper()
	rest := lines
	for _, line := range want {
		i := slices.Index(rest, line)
		require.GreaterOrEqual(t, i, 0, "%q is missing or too early in:\n%s", line, strings.Join(lines, "\n"))
		rest = rest[i+1:]
	}
}

func TestANodeMayHaveItsOwnProgram(t *testing.T) {
	testtier.Long(t)
	w, err := Read("testdata/two-programs/seedbed.yaml")
	require.NoError(t, err)
	s := openWithOutput(t, w)
	p := s.Plan(1)
	r, lines := runLogged(t, s, p)
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	for _, name := range []string{"app1", "app2"} {
		assert.Regexp(t, name+`: \S+ \S+ got \d+`, strings.Join(lines, "\n"))
	}
	for _, name := range []string{"app1", "app2", "broker"} {
		assert.Contains(t, s.Rename(p, p.String()), "Crash{"+name)
	}
}

const tiers = `
groups:
  app: {nodes: 2, args: "-look-up store -peers {store:{name}}", after: store, independent_nodes: true}
  store: {nodes: 3, args: "-warm-up %s -peers {peers:{name}}", ready: %s}
`

func TestGroupsStartInOrderAndFindEachOther(t *testing.T) {
	testtier.Long(t)
	for _, ready := range []string{"{port: 80}", "{log: ^ready}"} {
		s := openFleet(t, fmt.Sprintf(tiers, "2s", ready))
		r, lines := runLogged(t, s, planOf(s))
		assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
		assertInOrder(t, lines, "store2: starts on an empty disk with -warm-up 2s -peers store1,store3", "store2: ready",
			"app1: found [10.0.0.3 10.0.0.4 10.0.0.5]")
		assert.Contains(t, lines, "app2: starts on an empty disk with -look-up store -peers store1,store2,store3")
		assert.Empty(t, s.RemarksOn(&r))
	}
}

func TestADependencyThatNeverGetsReady(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, fmt.Sprintf(tiers, "0s", "{port: 81}")+"recovery: 5s")
	r, _ := runLogged(t, s, planOf(s))
	assert.Contains(t, r.Detail, "app1 has not started, because the group store never became ready: store1 has not listened on port 81")
}

func TestGroupsHaveTheirOwnFaults(t *testing.T) {
	testtier.Long(t)
	space := mustReadText(t, `
program: .
output: [{match: leads, role: leader}]
groups:
  cache: {nodes: 3, faults: none}
  app: {nodes: 2, faults: {only: [pause, sync_error]}}
  store: {nodes: 5, tolerates: 1}
  log: {nodes: 3}
`).faultSpace()
	lost := map[string]int{}
	for seed := range uint64(200) {
		p := space.Draw(seed)
		require.NoError(t, p.Check())
		require.NoError(t, space.Beyond(p))
		for _, e := range p.Faults {
			if kind := nemesis.KindName(e.Fault); e.Until != nemesis.Forever {
				assert.NotRegexp(t, `\bn[123]\b`, e.Fault.String())
				assert.False(t, strings.Contains(e.Fault.String(), "n4") && kind != "pause" && kind != "sync_error", e)
				assert.False(t, strings.Contains(e.Fault.String(), "n6") && kind == "sync_error", e)
			}
		}
		for _, g := range space.Groups {
			outside := slices.DeleteFunc(slices.Clone(g.Nodes), func(id sim.NodeID) bool { return p.Core == nil || slices.Contains(p.Core, id) })
			lost[g.Name] = max(lost[g.Name], len(outside))
		}
	}
	assert.Equal(t, map[string]int{"cache": 0, "app": 0, "store": 1, "log": 1}, lost)

	p := space.Draw(1)
	p.Core, p.Faults = nil, []nemesis.Event{{At: 1, Until: 2, Fault: nemesis.Lossy{Rate: 1}}}
	assert.ErrorContains(t, space.Beyond(p), "n1 is exempt from lossy")
	p.Core, p.Faults = []sim.NodeID{1, 2, 3, 4, 5, 8, 9, 10, 11, 12, 13}, nil
	assert.ErrorContains(t, space.Beyond(p), "the group store does not tolerate the loss of n6,n7")
}

func TestRolesAndFaultsOfAllNodesRespectExemptions(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, "independent_nodes: true\ngroups:\n  a: {}\n  b: {faults: none, output: [{match: ready, role: leader}]}")
	p := planOf(s, nemesis.Crash{Target: nemesis.Target{Role: "b.leader"}}, nemesis.Crash{Target: nemesis.Target{All: true}})
	for i := range p.Faults {
		p.Faults[i].Until = p.Faults[i].At + time.Second
	}
	r, lines := runLogged(t, s, p)
	assert.EqualValues(t, 1, r.Contents.Get("crashes"))
	assert.Contains(t, lines, "a1: starts on a used disk with ")
}

func TestSettingsAreDrawnAndShrunk(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, `
nodes: 1
args: -batch {batch} -warm-up {pause} -status {status}
settings: {batch: 1..99, pause: 0s..1s, status: [200, 201, 202]}
output: [{match: overflow, never: no overflow}]
`)
	failed := findViolation(s, 20)
	require.NotNil(t, failed)
	assert.Regexp(t, `settings  batch=\d+ pause=\S+s status=20\d\n`, failed.Plan.String())
	data, err := failed.Plan.JSON()
	require.NoError(t, err)
	read, err := nemesis.ReadPlan("plan", data)
	require.NoError(t, err)
	assert.Equal(t, failed.Plan.Settings, read.Settings)

	shrunk, err := s.Shrink(t.Context(), failed, harness.ShrinkOptions{Workers: 1})
	require.NoError(t, err)
	require.Len(t, shrunk.Plan().Settings, 1)
	assert.Regexp(t, `^(4[1-9]|[5-9]0)$`, shrunk.Plan().Settings["batch"])

	read.Settings["batch"] = "100"
	assert.ErrorContains(t, s.Check(read), `settings.batch: "100" is not among the spec's values: 1..99`)
}

func TestContradictionsGetOneClearError(t *testing.T) {
	const one = "program: .\ngroups:\n  a: "
	const join = "operators: {join: {effect: join}}\n"
	for text, want := range map[string]string{
		"nodes: 3":                                "line 1: program: missing; for example: program: ./cmd/server",
		"program: .":                              "line 1: nodes: missing; for example: nodes: 3",
		head + "groups: {a: {}}":                  "line 2: nodes: a spec has either nodes or groups",
		"groups: {a: {nodes: 2}}":                 "groups.a.program: missing",
		one + "{}\nspares: 1":                     "spares: spares belong to a group",
		one + "{nodes: 2}\n  a1: {}":              "groups.a.nodes.a1: a1 is also the name of a group",
		one + "{}\n  b: {nodes: {a1: {}}}":        "line 4: groups.b.nodes.a1: the group a already has a node a1",
		one + "{after: b}":                        `groups.a.after: there is no group "b"; the groups are: a`,
		one + "{after: b}\n  b: {after: a}":       "none can start: a after b after a",
		one + "{nodes: 3, tolerates: 3}":          "the group a has 3 nodes, so at most 2 may stay broken",
		one + "{tolerates: most}":                 `"most" is neither minority nor a number`,
		one + "{ready: {port: 1, log: up}}":       "needs exactly one of port, log",
		one + "{faults: {with: [upgrade]}}":       "upgrade cannot be added here",
		one + "{faults: {only: [crsh]}}":          `groups.a.faults.only[0]: there is no fault "crsh"`,
		one + "{}\nsettings: {a: [1]}":            "{a} is already a placeholder",
		one + "{}\nmaelstrom: echo":               "remove either groups or maelstrom",
		head + "settings: {x: 1..2s}":             "a range has two integers or two durations",
		head + "versions: [.]":                    "an upgrade needs at least two versions",
		head + "versions: [., ./b]\nupgrade: ./c": "keep either upgrade or versions",
		head + "upgrade: {module: a.b/c}":         `"a.b/c" has no version`,
		head + "spares: 1":                        "its spares would never start",
		head + join:                               "the cluster has no node that could join",
		one + "{spares: 1}\n  b: {}\n" + join:     "operators.join.group: missing; the groups are: a, b",

		one + "{faults: {with: [wipe], without: [wipe]}}":         "wipe is also listed under without",
		one + "{faults: {only: [crash], without: [pause]}}":       "excludes with and without",
		one + "{nodes: 2}\noperators: {x: {effect: remove}}":      "must keep 2 voters, so no node could be removed",
		head + "operators: {x: {}}":                               "needs one of request, signal and client",
		head + "operators: {x: {signal: HOP}}":                    `"HOP" is unknown`,
		head + "operators: {x: {signal: HUP, client: true}}":      "more than one of request, signal and client",
		head + "operators: {x: {client: true}}":                   "there is no client program",
		head + "operators: {x: {request: POST /x}}":               "operators.x.port: missing",
		head + "operators: {x: {request: 'GET /{id}', port: 80}}": "{id} is not a placeholder here",
		head + "operators: {x: {effect: replace}}":                "needs an action with effect: remove and one with effect: join",
	} {
		_, err := readText(t, text)
		assert.ErrorContains(t, err, want, text)
	}
}
