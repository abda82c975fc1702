package scenarios

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Nothing holds of servers that hear none of their clients, or are not there.
func TestNothingHoldsOfNothing(t *testing.T) {
	testtier.Long(t)
	clients := func(r *harness.Run) (ids []sim.NodeID) {
		for id := sim.NodeID(r.Plan.Nodes + 1); int(id) <= r.World.Nodes(); id++ {
			ids = append(ids, id)
		}
		return ids
	}
	for name, spoil := range map[string]func(r *harness.Run){
		"deaf": func(r *harness.Run) {
			r.Net.Cut(netsim.OneWay(clients(r), r.Servers()))
		},
		"dead": func(r *harness.Run) {
			r.World.At(clock.Time(1), func() {
				for _, id := range r.Servers() {
					r.World.Crash(id)
				}
			})
		},
	} {
		for _, s := range Catalogue().All() {
			if name == "deaf" && len(s.Space.OpKinds) == 0 {
				continue
			}
			t.Run(name+"/"+s.Name, func(t *testing.T) {
				spoilt := *s
				spoilt.Build = func(r *harness.Run) {
					s.Build(r)
					spoil(r)
				}
				for seed := uint64(1); seed <= 3; seed++ {
					p := s.Plan(seed)
					p.Faults, p.Core = nil, nil
					r := spoilt.Run(p, harness.Options{MaxSteps: 300_000})
					var held []string
					for _, p := range r.Checks.Properties() {
						if p.Held > 0 {
							held = append(held, p.String())
						}
					}
					require.NotEqual(t, checkers.Valid, r.Verdict, "seed %d, by %s", seed, strings.Join(held, ", "))
				}
			})
		}
	}
}
