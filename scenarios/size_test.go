package scenarios_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios"
)

// Ten times the nodes make more steps, and each step takes no more memory than before: nothing is copied for each node, or
// looked at for each step. Where a scenario refuses the size, Check says why.
func TestStepsOfLargeClustersCostNoMore(t *testing.T) {
	testtier.Nightly(t)
	if testing.Short() {
		t.Skip("runs 35 clusters of ten times their size")
	}
	for _, s := range scenarios.Catalogue().All() {
		if s.Name == "gossip/scuttlebutt" || s.Name == "gossip/swim" {
			continue // whose messages tell of all sites, or in syncs of all members
		}
		t.Run(s.Name, func(t *testing.T) {
			usual, large := perStep(t, s, 1), perStep(t, s, 10)
			require.LessOrEqual(t, large, 2*usual, "bytes per step, of ten times the nodes and of the usual ones")
		})
	}
}

// perStep is how many bytes a run of so many times the nodes allocates for each of its steps; 0 if there is no such run.
func perStep(t *testing.T, s *harness.Scenario, times int) uint64 {
	s, err := scenarios.Catalogue().Find(fmt.Sprintf("%s@%d", s.Name, times*s.Space.Nodes.Max))
	require.NoError(t, err)
	p := s.Plan(1)
	if s.Check(p) != nil {
		return 0
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r := s.Run(p, harness.Options{})
	runtime.ReadMemStats(&after)
	require.True(t, r.Expected, r.Line())
	return (after.TotalAlloc - before.TotalAlloc) / r.Steps
}
