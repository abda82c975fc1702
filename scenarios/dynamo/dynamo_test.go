package dynamo

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/dynamo"
)

// What a demonstration is about is what it takes: with its remedy, the store survives the same plans.
func TestDemonstrationsHaveTheirCause(t *testing.T) {
	const longer = 20 * time.Second // than any owner is gone, and the repair after that
	for _, test := range []struct {
		demonstration, remedy *harness.Scenario
	}{
		{lastWriter, withSiblings},
		{sloppy, strict},
		{sloppyReads, strict},
		{hasty, strict},
		{explosion, withSiblings},
		{resurrection, newScenario("late collection", "", setup{versions: dynamo.LastWriter, grace: longer})},
		{resurrectedSibling, newScenario("late collection of siblings", "", setup{grace: longer})},
	} {
		t.Run(test.demonstration.Name, func(t *testing.T) {
			failed := 0
			for seed := uint64(1); seed <= 30; seed++ {
				p := test.demonstration.Plan(seed)
				if test.demonstration.Run(p, harness.Options{}).Verdict == checkers.Invalid {
					failed++
				}
				r := test.remedy.Run(p, harness.Options{})
				require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %s", seed, r.Line())
			}
			require.Positive(t, failed)
		})
	}
}
