package monitor_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/scenarios/arithmetic"
	"github.com/seedbed-sim/seedbed/sim"
)

// extend returns a sound scenario with one more step in its Build.
func extend(build func(r *harness.Run)) *harness.Scenario {
	s := *arithmetic.Scenarios()[0]
	plain := s.Build
	s.Build = func(r *harness.Run) {
		plain(r)
		build(r)
	}
	return &s
}

func TestSendsSeesAllLinksAndLeavesTheRunUnchanged(t *testing.T) {
	fromClients := make(map[bool]int)
	tapped := extend(func(r *harness.Run) {
		monitor.Sends(r, func(p *sim.Packet) { fromClients[int(p.From) > r.Plan.Nodes]++ })
	})
	require.Equal(t, arithmetic.Scenarios()[0].RunSeed(1, harness.Options{}).Hash, tapped.RunSeed(1, harness.Options{}).Hash)
	require.Positive(t, fromClients[false])
	require.Positive(t, fromClients[true])
}

type halted struct{ Err string }

func TestAHaltNeedsAnErrorOfTheSameDisk(t *testing.T) {
	for full, want := range map[sim.NodeID]checkers.Verdict{1: checkers.Valid, 2: checkers.Invalid} {
		s := extend(func(r *harness.Run) {
			monitor.WatchHalts(r, monitor.Is[halted])
			r.World.At(clock.Time(time.Millisecond), func() {
				r.Disk(full).Limit(1)
				r.World.Do(full, func(env sim.Env) {
					require.ErrorIs(t, env.Disk().Open("too-large").WriteAt([]byte("no room"), 0), sim.ErrDiskFull)
				})
				r.Disk(full).Limit(0)
			})
			r.World.At(clock.Time(2*time.Millisecond), func() {
				r.World.Do(1, func(env sim.Env) { sim.Sub(env, "log").Emit(halted{"full"}) })
			})
		})
		p := s.Plan(1)
		p.Faults, p.Core = nil, nil
		r := s.Run(p, harness.Options{})
		require.Equal(t, want, r.Verdict, r.Line())
	}
}
