package aurora

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// What a demonstration is about is what it takes: the volume as it should be survives the same plans.
func TestDemonstrationsHaveTheirCause(t *testing.T) {
	testtier.Long(t)
	for _, demonstration := range []*harness.Scenario{threeOfSix, unfenced} {
		failed := 0
		for seed := uint64(1); seed <= 20; seed++ {
			p := demonstration.Plan(seed)
			if demonstration.Run(p, harness.Options{}).Verdict == checkers.Invalid {
				failed++
			}
			r := volume.Run(p, harness.Options{})
			require.Equal(t, checkers.Valid, r.Verdict, "%s seed %d: %s", demonstration.Name, seed, r.Line())
		}
		require.Positive(t, failed, demonstration.Name)
	}
}

func TestPlansByHand(t *testing.T) {
	p := volume.Plan(1)
	require.NoError(t, volume.Check(p))
	p.Ops = []nemesis.Op{{Kind: "estrange", Arg: "long"}}
	require.EqualError(t, volume.Check(p), `ops[0].arg: "long" of estrange is not a number from 1 to 60000`)
	p.Ops = []nemesis.Op{{Kind: "limit", Arg: "1"}}
	require.EqualError(t, volume.Check(p), `ops[0].arg: "1" of limit is not a number from 2 to 60000`)
	p.Nodes = 9
	require.EqualError(t, volume.Check(p), "nodes: a volume needs 12 (three zones, each with three storage nodes and an instance), not 9")
}

// In this plan a zone is cut off while two other members of a group wait for gossip that comes every 9.6 s.
func TestZoneOutageWithGapsIsNoViolation(t *testing.T) {
	r := zones.RunSeed(376, harness.Options{})
	require.Equal(t, checkers.Valid, r.Verdict, r.Line())
}
