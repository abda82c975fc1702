package lease

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// What a demonstration is about is what it takes: without that, nothing goes wrong.
func TestDemonstrationsHaveTheirCause(t *testing.T) {
	testtier.Long(t)
	for _, test := range []struct {
		demonstration *harness.Scenario
		causes        []string
	}{
		{unfenced, []string{"pause", "oversleep"}},
		{checked, []string{"stall"}}, // other pauses do no harm to who looks at the clock
		{drifting, []string{"drift"}},
	} {
		failed := 0
		for seed := uint64(1); seed <= 40; seed++ {
			p := test.demonstration.Plan(seed)
			if test.demonstration.Run(p, harness.Options{}).Verdict == checkers.Invalid {
				failed++
			}
			p.Ops = slices.DeleteFunc(p.Ops, func(op nemesis.Op) bool { return slices.Contains(test.causes, op.Kind) })
			r := test.demonstration.Run(p, harness.Options{})
			require.NotEqual(t, checkers.Invalid, r.Verdict, "%s seed %d without %v: %s", test.demonstration.Name, seed, test.causes, r.Line())
		}
		require.Greater(t, failed, 3, test.demonstration.Name)
	}
}

func TestPlansByHand(t *testing.T) {
	p := fenced.Plan(1)
	require.NoError(t, fenced.Check(p))
	p.Ops = []nemesis.Op{{Kind: "update", Key: "a", Arg: "soon"}}
	require.EqualError(t, fenced.Check(p), `ops[0].arg: "soon" of update is not a number from -32768 to 32767`)
}
