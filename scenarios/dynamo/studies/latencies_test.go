package studies

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/sim"
)

// So many latencies are beyond some time as the two distributions have it.
func TestLatenciesAreAsTheirDistributions(t *testing.T) {
	const draws = 100_000
	for _, p := range profiles {
		for _, m := range []mixture{p.write, p.others} {
			s := sim.NewStream(1, p.name)
			list := make([]float64, draws)
			for i := range list {
				list[i] = m.draw(&s).Seconds() * 1000
			}
			for _, ms := range []float64{m.least * 1.05, m.least * 2, m.least * 10, 1 / m.rate} {
				want := (1 - m.share) * math.Exp(-ms*m.rate)
				want += m.share * math.Pow(m.least/max(ms, m.least), m.shape)
				beyond := 0.0
				for _, latency := range list {
					if latency > ms {
						beyond++
					}
				}
				assert.InDelta(t, want, beyond/draws, 4*math.Sqrt(want*(1-want)/draws)+1e-9, "%s, beyond %v ms", p.name, ms)
			}
		}
	}
}

// Three owners get a write after 5, 1 and 9 ms. Their answers to it, and to a read, take a millisecond; reads reach them after 2, 4 and 3.
func TestTheFormula(t *testing.T) {
	ms := func(list ...time.Duration) []time.Duration {
		for i := range list {
			list[i] *= time.Millisecond
		}
		return list
	}
	l := latencies{write: ms(5, 1, 9), ack: ms(1, 1, 1), read: ms(2, 4, 3), answer: ms(1, 1, 1)}
	require.Equal(t, time.Millisecond, l.visibilityDelay(1, 1), "the write is answered after 2 ms, and the first owner to answer a read gets both after 5")
	require.Zero(t, l.visibilityDelay(1, 2), "it is answered when that owner has it")
	require.Equal(t, time.Millisecond, l.visibilityDelay(2, 1), "the third owner has it later still")
	require.Zero(t, l.visibilityDelay(3, 1))
}

// A guess saves time, and changes nothing.
func TestSearch(t *testing.T) {
	for _, at := range []time.Duration{1, 1000, time.Millisecond, time.Second, time.Minute} {
		for _, guess := range []time.Duration{0, at / 2, at, 3 * at} {
			asked := 0
			found := searchVisibility(func(after time.Duration) bool {
				asked++
				return after >= at
			}, guess)
			require.InDelta(t, at, found, 0.005*float64(at)+4)
			if guess == at {
				require.Equal(t, 3, asked)
			}
		}
	}
	require.Zero(t, searchVisibility(func(time.Duration) bool { return true }, time.Second))
}
