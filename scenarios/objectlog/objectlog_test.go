package objectlog

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/simtest"
)

func TestFenced(t *testing.T) { simtest.Run(t, fenced) }

// Each demonstration fails by name, and needs both its flaw and its faults for that.
func TestDemonstrationsHaveTheirCause(t *testing.T) {
	testtier.Long(t)
	for _, s := range Scenarios()[1:] {
		cured, failures := *s, 0
		cured.Build = fenced.Build
		for seed := uint64(1); seed <= 50; seed++ {
			p := s.Plan(seed)
			r := s.Run(p, harness.Options{})
			if require.True(t, r.Expected, r.Line()); r.Verdict != checkers.Invalid {
				continue
			}
			failures++
			require.Equal(t, checkers.Valid, cured.Run(p, harness.Options{}).Verdict, "%s seed %d", s.Name, seed)
			p.Faults = nil
			require.Equal(t, checkers.Valid, s.Run(p, harness.Options{}).Verdict, "%s seed %d", s.Name, seed)
		}
		require.Positive(t, failures, s.Name)
	}
}

func TestTheLogNeedsConditions(t *testing.T) {
	weak := *fenced
	weak.Space.Faults = []nemesis.FaultKind{nemesis.Always("s3_ignored_conditions", 2), longPauses}
	for seed := uint64(1); weak.RunSeed(seed, harness.Options{}).Verdict != checkers.Invalid; seed++ {
		require.Less(t, seed, uint64(50))
	}
}
