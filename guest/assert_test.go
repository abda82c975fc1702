package guest

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/sim"
)

// TestAssertionsNeedNoFile runs a program that opens AssertFile before main. It is heard after each start.
func TestAssertionsNeedNoFile(t *testing.T) {
	built, err := build.Build(t.Context(), build.Options{Dir: "world/testdata/ledger", Stderr: os.Stderr})
	require.NoError(t, err)
	p, err := Open(built.File, "")
	require.NoError(t, err)
	defer p.Close()
	assert.True(t, p.Mentions(AssertFile))
	assert.False(t, p.Mentions("what no program mentions"))

	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
	defer w.Close()
	heard := 0
	w.Add(p.Nodes(Options{Args: []string{"ledger"}, Assert: func(sim.Env, string) { heard++ }}))
	w.RunUntil(clock.Time(time.Second))
	assert.Equal(t, 2, heard)
	w.Crash(1)
	w.Restart(1)
	w.RunUntil(clock.Time(2 * time.Second))
	assert.Equal(t, 4, heard)
}
