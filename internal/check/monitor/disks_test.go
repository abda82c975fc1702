package monitor_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestAWipeExcusesOneBoot(t *testing.T) {
	var losses *monitor.Losses
	var disk *disksim.Disk
	s := harness.Scenario{Build: func(r *harness.Run) {
		r.AddServers(func(sim.NodeID) sim.Node { return sim.Spawn(func(*sim.Proc) {}) })
		losses = monitor.NewLosses(r)
		disk = r.Disk(1)
	}}
	s.Run(s.Calm(1), harness.Options{})
	require.False(t, losses.AtBoot(1))
	disk.Wipe()
	require.True(t, losses.AtBoot(1))
	require.False(t, losses.AtBoot(1))
}
