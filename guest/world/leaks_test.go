package world

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// findLeaks returns the remark on a server of testdata/habits, or "". The tally is saved and merged first, as in a sharded sweep.
func findLeaks(t *testing.T, server string) string {
	t.Helper()
	s := sweepHabits(t, "nodes: 1\nworkload: {program: ., args: 'send-bytes=n1:80 sleep=9s exit=0'}\n"+server, 1).Scenario
	result := s.Run(s.Calm(1), harness.Options{})
	require.Empty(t, result.Detail)
	shard, loaded, merged := harness.NewTally(s), harness.NewTally(s), harness.NewTally(s)
	shard.Add(&result)
	saved, err := json.Marshal(shard)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(saved, loaded))
	merged.Merge(loaded)
	for _, remark := range merged.Remarks() {
		if remark.Summary == "possible leaks" || remark.Summary == "goroutine leaks" {
			assert.False(t, remark.Fails)
			return remark.Detail
		}
	}
	return ""
}

func TestLeaksAreReportedWithTheirLine(t *testing.T) {
	for mode, want := range map[string]string{
		"goroutine": "goroutines created by main.serveBytes (leaks.go:20), in chan receive at leaks.go:20 (about 120 remain",
		"orphan":    "(leaks.go:30), in chan send at leaks.go:30 (1 in all",
		"file":      "files, opened at leaks.go:23 (about 12",
		"sender":    "(leaks.go:27), in chan send at leaks.go:27 (about 6 remain",
	} {
		assert.Contains(t, findLeaks(t, "args: serve-bytes="+mode), want)
	}
}

func TestBoundedResourcesAreNoLeaks(t *testing.T) {
	for _, mode := range []string{"pool", "producers", "sleeper", "timeout"} {
		assert.Empty(t, findLeaks(t, "args: serve-bytes="+mode), mode)
	}
}

func TestDescriptorLeaksOfNativePrograms(t *testing.T) {
	testtier.Long(t)
	if err := native.CheckHost(); err != nil {
		t.Skip(err)
	}
	assert.Contains(t, findLeaks(t, "native: true\nargs: serve-bytes=file"), "files, opened at leaks.go:23")
	assert.Empty(t, findLeaks(t, "native: true\nargs: serve-bytes=pool"))
}
