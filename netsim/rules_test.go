package netsim

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// within five standard deviations of a share of n trials
func requireShare(t *testing.T, share sim.PPM, n, hits int) {
	t.Helper()
	p := float64(share) / float64(sim.Million)
	sigma := math.Sqrt(float64(n) * p * (1 - p))
	require.InDelta(t, float64(n)*p, hits, 5*sigma)
}

func TestShares(t *testing.T) {
	testtier.Long(t)
	const n = 100_000
	for _, share := range []sim.PPM{0, 100, 10_000, 500_000, 990_000, sim.Million} {
		count := func(link Link, rules ...Rule) (lost, doubled, late int) {
			link.Latency = uniform.Latency
			net := New(1, Config{Link: link})
			for _, r := range rules {
				net.Install(r)
			}
			for range n {
				d := send(net, 1, 2, 0)
				switch {
				case len(d) == 0:
					lost++
				case d[0] > 10*ms:
					late++
				}
				if len(d) == 2 && d[0] != d[1] {
					doubled++
				}
			}
			return lost, doubled, late
		}
		lost, _, _ := count(Link{Loss: share})
		requireShare(t, share, n, lost)
		_, doubled, _ := count(Link{Duplicate: share})
		requireShare(t, share, n, doubled)
		_, _, late := count(Link{Reorder: share, ReorderBy: longest})
		requireShare(t, share, n, late)
		_, _, late = count(Link{Loss: share, FIFO: true})
		require.Equal(t, lost+late == 0, share == 0)

		lost, _, _ = count(Link{}, Lossy{PPM: share})
		requireShare(t, share, n, lost)
		_, doubled, _ = count(Link{}, Duplicating{PPM: share})
		requireShare(t, share, n, doubled)
		_, _, late = count(Link{}, Reordering{PPM: share, By: longest})
		requireShare(t, share, n, late)

		lost, doubled, _ = count(Link{Loss: share}, Lossy{PPM: 100_000}, Duplicating{PPM: share})
		alive := share + (sim.Million-share)/10 // lost by either
		requireShare(t, alive, n, lost)
		requireShare(t, (sim.Million-alive)*share/sim.Million, n, doubled)
	}
}

// Of rules of one name, the weaker one's choices are among the stronger one's;
// Named sets them apart.
func TestRulesOfOneName(t *testing.T) {
	losses := func(rules ...Rule) map[int]bool {
		n := New(1, Config{})
		for _, r := range rules {
			n.Install(r)
		}
		lost := map[int]bool{}
		for k := range 10_000 {
			if len(send(n, 1, 2, 0)) == 0 {
				lost[k] = true
			}
		}
		return lost
	}
	weak, strong := losses(Lossy{PPM: 100_000}), losses(Lossy{PPM: 200_000})
	require.Subset(t, strong, weak)
	require.Equal(t, strong, losses(Lossy{PPM: 100_000}, Lossy{PPM: 200_000}))
	requireShare(t, 280_000, 10_000, len(losses(Lossy{PPM: 100_000}, Named("more", Lossy{PPM: 200_000}))))
}

func TestRulesApplyInInstallOrder(t *testing.T) {
	n := New(1, Config{Link: Link{Latency: Latency{Min: ms}}})
	remove := n.Install(Slow{Factor: 3})
	n.Install(Slow{Extra: ms})
	require.Equal(t, 4*ms, send(n, 1, 2, 0)[0])
	remove()
	n.Install(Slow{Factor: 3})
	require.Equal(t, 6*ms, send(n, 1, 2, 0)[0])
	require.Equal(t, ms, send(n, 1, 1, 0)[0], "no rule reaches a node's link to itself")
	n.Install(Slow{Factor: math.MaxInt64, Extra: math.MaxInt64})
	require.Equal(t, forever, send(n, 1, 2, 0)[0])
}

func TestRulesPrintThemselves(t *testing.T) {
	for text, r := range map[string]Rule{
		"Lossy{0.5% n1→*}":              Lossy{5000, From(1)},
		"Duplicating{0.5% all}":         Duplicating{5000, 0, All()},
		"Duplicating{0.5% ≤2ms n1|n2}":  Duplicating{5000, 2 * ms, Groups(ids(1), ids(2))},
		"Reordering{100% ≤1s n1 alone}": Reordering{sim.Million, time.Second, Isolate(1)},
		"Slow{×1+3ms all}":              Slow{0, 3 * ms, All()},
		"Slow{×5+0s *→n2}":              Named("mine", Slow{5, 0, To(2)}),
	} {
		require.Equal(t, text, fmt.Sprint(r))
	}
}
