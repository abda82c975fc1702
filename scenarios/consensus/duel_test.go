package consensus

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestChanceEndsADuel(t *testing.T) {
	decides(t, newDecreeScenario("test/chance", "Proposers that pause for as long as chance has it.", 2, func(env sim.Env) time.Duration {
		return time.Duration(env.Rand().Int64N(int64(100 * time.Millisecond)))
	}))
}

func TestALeaderHasNoDuel(t *testing.T) {
	decides(t, newDecreeScenario("test/leader", "One proposer.", 1, func(sim.Env) time.Duration { return 0 }))
}

func decides(t *testing.T, s *harness.Scenario) {
	for seed := uint64(1); seed <= 100; seed++ {
		require.Equal(t, checkers.Valid, s.RunSeed(seed, harness.Options{}).Verdict, "seed %d", seed)
	}
}
