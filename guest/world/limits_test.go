package world

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
)

func TestLimitsApplyToNodesAndWorkloads(t *testing.T) {
	const fill = "../testdata/fill"
	for want, w := range map[string]*World{
		"1 MiB on its disk":     {Args: Words{"append", "/", "99"}},
		"2 MiB in /dev/shm":     {Args: Words{"append", "/dev/shm", "99"}},
		"output exceeded 3 MiB": {Args: Words{"idle", "/", "999"}, Workload: Workload{Program: fill, Args: Words{"lines", "/", "99"}}},
	} {
		w.Name, w.Program, w.Nodes = "fill", fill, Count(1)
		w.Limits = Limits{Disk: 1 << 20, SharedMemory: 2 << 20, Output: 3 << 20}
		s, err := w.Scenario(t.Context(), t.Output())
		require.NoError(t, err)
		p := s.Plan(1)
		p.Faults = nil
		assert.Contains(t, s.Run(p, harness.Options{}).Detail, want)
	}
}
