package results

import (
	"context"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios"
)

func run(t require.TestingT, name string, set seeds.Ranges) *Part {
	s, err := scenarios.Catalogue().Find(name)
	require.NoError(t, err)
	next, stop := iter.Pull(set.All())
	defer stop()
	return &Part{Scenario: s, Seeds: set, Tally: s.Sweep(context.Background(), harness.SweepOptions{Seeds: next, Workers: 1}), Wall: time.Second}
}

// Whoever runs the seeds, and whatever order their results come in: the bytes are the same, also over files.
func TestResultsMergeInAnyOrder(t *testing.T) {
	testtier.Long(t)
	build := "this"
	whole := Results{Build: build}
	names := []string{"raft/deposed", "disk/naive-torn-write"}
	var parts [][]byte
	for _, name := range names {
		for k := range uint64(5) {
			p := run(t, name, seeds.Ranges{{First: 1, Last: 61}}.Part(k+1, 5))
			one := Results{Build: build}
			require.NoError(t, one.Add(p))
			data, err := one.JSON()
			require.NoError(t, err)
			parts = append(parts, data)
		}
		all := run(t, name, seeds.Ranges{{First: 1, Last: 61}})
		all.Wall = 5 * time.Second
		require.NotEmpty(t, all.Tally.Findings, "nothing to merge")
		require.NoError(t, whole.Add(all))
	}
	want, err := whole.JSON()
	require.NoError(t, err)
	rapid.Check(t, func(t *rapid.T) {
		sum := Results{Build: build}
		for _, data := range rapid.Permutation(parts).Draw(t, "order") {
			some, err := Read(data, build, scenarios.Catalogue().Find)
			require.NoError(t, err)
			for _, p := range some.Parts {
				require.NoError(t, sum.Add(p))
			}
		}
		got, err := sum.JSON()
		require.NoError(t, err)
		require.Equal(t, string(want), string(got))
	})
}

func TestBadResults(t *testing.T) {
	good := Results{Build: "this"}
	require.NoError(t, good.Add(run(t, "raft/deposed", seeds.Ranges{{First: 1, Last: 3}})))
	require.EqualError(t, good.Add(run(t, "raft/deposed", seeds.Ranges{{First: 3, Last: 4}})), "seeds 3 of raft/deposed would be counted twice")
	require.Equal(t, int64(3), good.Parts[0].Tally.Seeds, "nothing has changed")
	data, err := good.JSON()
	require.NoError(t, err)
	for _, c := range []struct{ old, new, want string }{
		{string(data), "scenario  seeds", "not a tally file: invalid character 's' looking for beginning of value"},
		{string(data), "{}", "not a tally file: write one with sweep --tally"},
		{`"tally":1`, `"tally":2`, "tally: 2 is too new; this build reads formats up to 1"},
		{`"build":"this"`, `"build":"that"`, "build: these results are from that, and this is this"},
		{`"seeds":"1-3"`, `"seeds":"1-4"`, "raft/deposed: results: the counts do not match the 4 seeds"},
		{`"seeds":"1-3"`, `"seeds":"3-1"`, `raft/deposed: seeds "3-1": "3-1" runs backwards; write 1-3`},
		{`"seeds":"1-3"`, `"digest":"ab","seeds":"1-3"`, "raft/deposed: these results are of another version of the program"},
		{`"parts":`, `"sweeps":[{"seeds":"1-3","parts":0}],"parts":`, "sweeps: 3 seeds cannot be split into 0 parts"},
		{`"parts":`, `"sweeps":[{"seeds":"1-3","parts":4}],"parts":`, "sweeps: 3 seeds cannot be split into 4 parts"},
		{`"parts":`, `"sweeps":[{"parts":1}],"parts":`, "sweeps: seeds \"\": a seed is missing"},
		{"raft/deposed", "raft/disposed", `unknown scenario "raft/disposed"`},
		{`"quantifier":"always"`, `"quantifier":"mostly"`, `a property has the unknown quantifier "mostly"`},
	} {
		bad := strings.Replace(string(data), c.old, c.new, 1)
		require.NotEqual(t, string(data), bad, c.old)
		_, err := Read([]byte(bad), "this", scenarios.Catalogue().Find)
		require.ErrorContains(t, err, c.want)
	}
}

func TestAnInterruptedSweepIsMissingSeeds(t *testing.T) {
	var r Results
	require.NoError(t, r.Add(run(t, "raft/deposed", seeds.Ranges{{First: 1, Last: 3}})))
	require.Empty(t, r.Missing(), "files of earlier versions name no sweep")
	r.Expect(Sweep{Scenarios: []string{"raft/deposed"}, Seeds: "1-3", Parts: 1})
	require.Empty(t, r.Missing())
	r.Expect(Sweep{Scenarios: []string{"raft/deposed"}, Seeds: "1-5", Parts: 1})
	r.Expect(Sweep{Scenarios: []string{"raft/kv", "raft/deposed"}, Seeds: "1-2", Parts: 1})
	require.Equal(t, []string{"seeds 4-5 of raft/deposed", "seeds 1-2 of raft/kv"}, r.Missing())
}

func TestRefines(t *testing.T) {
	const property, panics = `always "right"`, `always "no panic": index # out of range`
	require.True(t, Refines(property, property))
	require.True(t, Refines(property+": G1a", property))
	require.True(t, Refines(panics+" in raft.step", panics))
	require.False(t, Refines(property, property+": G1a"))
	require.False(t, Refines(property+": G-single", property+": G"))
	require.False(t, Refines("", property))
}
