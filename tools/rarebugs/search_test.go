package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestStrategiesShareOnlyEqualPlans(t *testing.T) {
	testtier.Long(t)
	scenario, err := bug{Scenario: "disk/wal", HandAimed: true}.openScenario(t.Context(), "", false)
	require.NoError(t, err)
	const seeds = 40
	shared := map[string]int{}
	s := searcher{scenario: scenario, trials: map[uint64]trial{}}
	for seed := uint64(1); seed <= seeds; seed++ {
		for _, strategy := range []string{"blind", "default", "aimed"} {
			outcome, err := s.trySeed(strategy, seed)
			require.NoError(t, err)
			assert.False(t, outcome.found)
			if outcome.strategy != strategy {
				shared[strategy]++
			}
		}
	}
	assert.InDelta(t, seeds/2, shared["default"], seeds/4)
	assert.Zero(t, shared["aimed"])
}
