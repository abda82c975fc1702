package nemesis

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/sim"
)

// ofLinks are the kinds whose faults strike the links of nodes, or of whoever has a role.
var ofLinks = []string{"backlog", "clog", "duplicating", "flaky", "heavy_tail", "lossy", "reordering", "slow"}

func TestLinkFaultsOfRoles(t *testing.T) {
	whole := [4][4]int{1: {2: 1, 3: 1}, 2: {1: 1, 3: 1}, 3: {1: 1, 2: 1}}
	for _, c := range []struct {
		role     string
		step     string
		arrivals [4][4]int // from the second second on
	}{
		{"second", "1.000s fault Lossy{second 100%}", [4][4]int{1: {3: 1}, 3: {1: 1}}},
		{"next third", "1.500s fault Lossy{next third 100%}", [4][4]int{1: {2: 1}, 2: {1: 1}}},
		{"fourth", "1.000s fault Lossy{fourth 100%} is moot: nobody is fourth", whole},
	} {
		p := Plan{Seed: 1, Nodes: 3, Duration: 10 * s, Faults: []Event{{At: 1 * s, Until: 4 * s, Fault: Lossy{Role: c.role, Rate: sim.Million}}}}
		r := newRun(p)
		assert.Equal(t, c.step, r.faults()[0])
		assert.Equal(t, c.arrivals, r.perSecond(2*s), c.role)
		assert.Equal(t, whole, r.perSecond(6*s), c.role)

		text, err := p.JSON()
		require.NoError(t, err)
		again, err := ReadPlan("plan", text)
		require.NoError(t, err)
		assert.Equal(t, p, again)
	}
	both := Plan{Nodes: 3, Duration: 10 * s, Faults: []Event{{At: 1 * s, Until: 2 * s, Fault: Clog{Nodes: []sim.NodeID{1}, Role: "leader"}}}}
	assert.EqualError(t, both.Check(), "plan: faults[0].fault: select links either by nodes or by role, not both")
}

// A space says whether faults of links strike roles. If it does not, its plans are what they were before there was a choice.
func TestSpacesAimLinkFaultsAtRoles(t *testing.T) {
	for _, kind := range ofLinks {
		space := faultSpace(kind, 20)
		space.Roles, space.Facts = []string{"leader", "next leader"}, []string{"Voted"}
		count := map[string]int{}
		for seed := range uint64(20) {
			for _, e := range space.Draw(seed).Faults {
				require.Empty(t, Role(e.Fault))
			}
			aimed := space
			aimed.LinkRoles = true
			p := aimed.Draw(seed)
			require.NoError(t, p.Check())
			for _, e := range p.Faults {
				count[Role(e.Fault)]++
			}
		}
		assert.Greater(t, count["leader"], 100, kind)
		assert.Greater(t, count[Emitter], 30, kind)
		assert.Greater(t, count[""], 100, kind)
	}
}
