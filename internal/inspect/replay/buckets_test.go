package replay

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/scenarios/objectlog"
)

func TestObjectsFollowTheirHistory(t *testing.T) {
	const key = "log/segments/00000000"
	s := objectlog.Scenarios()[0]
	plan := s.Plan(1)
	plan.Faults = nil
	for i := range plan.Ops { // enough for garbage collection
		plan.Ops[i].Kind, plan.Ops[i].Value = "append", "v"
	}
	run := Run{Scenario: s, Plan: plan}
	stores, last, err := run.Stores(Limit{})
	require.NoError(t, err)
	require.Equal(t, s.Run(plan, harness.Options{}).Steps, last.Step)
	var seen []string
	for _, request := range stores[0].History(key) {
		then, _, err := run.Stores(Limit{Step: request.Step})
		require.NoError(t, err)
		dir := t.TempDir()
		_, err = then[0].Extract(dir)
		require.NoError(t, err)
		content, _ := os.ReadFile(filepath.Join(dir, key))
		seen = append(seen, string(request.Op)+":"+string(content))
	}
	require.Equal(t, []string{"GetObject:", "PutObject:1 ", "DeleteObjects:"}, seen)
}

func TestKeysThatAreNoFilesAreSkipped(t *testing.T) {
	store := Store{Objects: []Object{{Path: "b/../../x"}, {Path: "b//x"}, {Path: "b/a"}, {Path: "b/a/x"}, {Path: "b/dir/"}}}
	dir := t.TempDir()
	warnings, err := store.Extract(filepath.Join(dir, "out"))
	require.NoError(t, err)
	require.Len(t, warnings, 3)
	require.NoFileExists(t, filepath.Join(dir, "x"))
	require.FileExists(t, filepath.Join(dir, "out/b/a"))
	require.DirExists(t, filepath.Join(dir, "out/b/dir"))
}
