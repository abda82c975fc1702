package monitor_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/nemesis"
)

func TestAWipeExcusesOneBoot(t *testing.T) {
	disk := disksim.New(1, 1, disksim.Config{})
	losses := monitor.NewLosses(&harness.Run{Plan: nemesis.Plan{Nodes: 1}, Disks: []*disksim.Disk{disk}})
	require.False(t, losses.AtBoot(1))
	disk.Wipe()
	require.True(t, losses.AtBoot(1))
	require.False(t, losses.AtBoot(1))
}
