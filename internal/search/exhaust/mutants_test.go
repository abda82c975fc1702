package exhaust_test

import (
	"encoding/json"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/mutants"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// Each of these mutants passes the default schedule, so only a deviation can expose it.
func TestExploreFindsRaftMutants(t *testing.T) {
	testtier.Nightly(t)
	if testing.Short() {
		t.Skip("it compiles a program")
	}
	const module = "github.com/seedbed-sim/seedbed"
	flags := map[string]string{
		"vote-forgotten":    "",
		"term-not-saved":    "",
		"votes-twice":       "--crashes 0 --reorderings 2 --depth 12",
		"replay-drops-last": "",
	}
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	all, err := mutants.Load(root, module)
	require.NoError(t, err)
	chosen := slices.DeleteFunc(all, func(m *mutants.Mutant) bool {
		_, ok := flags[strings.TrimPrefix(m.Name, "raft/")]
		return !ok
	})
	require.Len(t, chosen, len(flags))
	bench := mutants.Bench{Root: root, Main: module + "/internal/search/exhaust/testdata/raft", Workers: 1, Doing: func(int, int, string) {}}
	require.NoError(t, bench.Each(t.Context(), chosen, func(m *mutants.Mutant, run mutants.Planted) error {
		out, err := run(strings.Fields("explore raft/election --json --limit 8000 " + flags[path.Base(m.Name)])...)
		var report struct {
			Search   struct{ Tried int }
			Failures []struct{ Property, File, Hash string }
		}
		require.NoError(t, json.Unmarshal(out, &report))
		t.Logf("%s: %+v", m.Name, report)
		require.True(t, mutants.Violated(err), "%s: %v", m.Name, err)
		require.Greater(t, report.Search.Tried, 1, m.Name)
		f := report.Failures[0]
		require.Regexp(t, m.Expression(), f.Property)
		out, err = run("run", "--plan", f.File)
		require.True(t, mutants.Violated(err), "%s: %v", m.Name, err)
		require.Contains(t, string(out), f.Hash)
		out, err = run("explain", "--plan", f.File, "--branches", "40")
		require.Contains(t, string(out), f.Property, "%v", err)
		return nil
	}))
}
