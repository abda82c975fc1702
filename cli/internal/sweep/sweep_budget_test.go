package sweep

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSweepSharesItsTimeFairly(t *testing.T) {
	const (
		scenarios = 100
		equal     = 300 * time.Millisecond
		total     = scenarios * equal
	)
	// sweepWith simulates a sweep whose first scenarios exceed their shares.
	sweepWith := func(slow int, overrun time.Duration) (shares []time.Duration, spent time.Duration) {
		budget := timeBudget{total: total, scenarios: scenarios}
		for i := range scenarios {
			used := budget.nextShare()
			shares = append(shares, used)
			if i < slow {
				used += overrun
			}
			budget.charge(used)
		}
		return shares, budget.spent
	}

	shares, spent := sweepWith(scenarios, equal/5)
	require.InEpsilon(t, shares[1], shares[scenarios-1], 0.01, "all scenarios pay alike for reruns")
	require.InEpsilon(t, total, spent, 0.01)

	shares, _ = sweepWith(1, total)
	require.GreaterOrEqual(t, slices.Min(shares), equal/2, "a slow scenario starves no other")

	shares, spent = sweepWith(scenarios/2, -equal)
	require.Greater(t, shares[scenarios-1], equal, "unused time goes to the remaining scenarios")
	require.InEpsilon(t, total, spent, 0.01)
}
