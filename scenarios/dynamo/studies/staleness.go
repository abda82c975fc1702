package studies

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness/measure"
)

var staleness = &measure.Study{
	Name: "dynamo/staleness",
	Doc:  "The share of stale reads, by N, R, W and the time since the write was acknowledged.",
	Long: `A client writes to a quorum store with N replicas, which waits for W of them. Some time after the acknowledgment, another client reads
from R replicas. The table shows the percentage of reads that return the write, and the delay after which 99.9% do (Bailis et al.,
"Probabilistically Bounded Staleness for Practical Partial Quorums", PVLDB 2012).

Latencies follow the paper's distributions: LinkedIn with solid-state disks (LNKD-SSD) or hard disks (LNKD-DISK), Yammer (YMMR), and
three data centers 75 ms apart (WAN). There is no repair before the read, and no sloppy quorum.

The store is models/dynamo. For comparison, the paper's formula is evaluated with the same latencies.`,
	Seeds: 1,
	New:   newStaleness,
}

func newStaleness(f *pflag.FlagSet) func() (*measure.Design, error) {
	var names []string
	for i := range profiles {
		names = append(names, profiles[i].name)
	}
	chosen := f.StringSlice("profile", names, "latency `profiles` to compare")
	n := f.Int("n", 3, "`number` of replicas per key")
	rs := f.IntSlice("r", []int{1}, "read quorum `sizes` to compare")
	ws := f.IntSlice("w", []int{1}, "write quorum `sizes` to compare")
	after := f.DurationSlice("after", []time.Duration{0, time.Millisecond, 10 * time.Millisecond, 100 * time.Millisecond},
		"`delays` between a write's acknowledgment and the read")
	writes := f.Int("writes", 100_000, "`number` of writes to measure per seed")
	return func() (*measure.Design, error) {
		switch {
		case *n < 1 || *n > 20:
			return nil, fmt.Errorf("--n: %d is out of range; use 1 to 20", *n)
		case *writes < 1000 || *writes > 1_000_000:
			return nil, fmt.Errorf("--writes: %d is out of range; use 1000 to 1000000", *writes)
		case len(*chosen) == 0:
			return nil, fmt.Errorf("--profile: name one or more of %s", strings.Join(names, ", "))
		}
		for _, waits := range []struct {
			flag   string
			owners []int
		}{{"r", *rs}, {"w", *ws}} {
			for _, k := range waits.owners {
				if k < 1 || k > *n {
					return nil, fmt.Errorf("--%s: cannot wait for %d of %d owners; use 1 to %d", waits.flag, k, *n, *n)
				}
			}
		}
		d := &measure.Design{
			Labels: []string{"latencies", "N", "R", "W", "by"},
			Plot: measure.Plot{Title: "Reads that return the latest write", X: "time since the answer to the write, ms", Y: "share of the reads",
				Times: stalenessTimes(), LogX: true},
			Notes: []string{"Sampling the paper's published distributions does not exactly reproduce the paper's figures."},
		}
		for _, t := range *after {
			if t < 0 || t > time.Minute {
				return nil, fmt.Errorf("--after: %v is out of range; use 0s to 1m", t)
			}
			d.Columns = append(d.Columns, measure.Column{Name: "after " + t.String(), Unit: "%", Digits: 2})
		}
		d.Columns = append(d.Columns, measure.Column{Name: "99.9% after", Unit: "ms", Digits: 2})
		for _, name := range *chosen {
			i := slices.Index(names, name)
			if i < 0 {
				return nil, fmt.Errorf("--profile: unknown profile %q; choose from %s", name, strings.Join(names, ", "))
			}
			for _, r := range *rs {
				for _, w := range *ws {
					d.Cases = append(d.Cases, stalenessCases(&profiles[i], quorum{*n, r, w}, *after, *writes)...)
				}
			}
		}
		return d, nil
	}
}

// stalenessTimes are where curves have points: from 0.1 ms to 10 s, 20 in each power of ten.
func stalenessTimes() (list []float64) {
	for i := range 101 {
		list = append(list, math.Pow(10, float64(i)/20-1))
	}
	return list
}

// stalenessCases are the store, and the formula.
func stalenessCases(p *profile, q quorum, after []time.Duration, writes int) []measure.Case {
	words := []string{p.name, strconv.Itoa(q.n), strconv.Itoa(q.r), strconv.Itoa(q.w)}
	store := measure.Case{Words: append(slices.Clone(words), "store"), Series: strings.Join(words, " "), Run: func(seed uint64) (measure.Sample, error) {
		settled, err := q.measureVisibility(p, seed, writes)
		if err != nil {
			return measure.Sample{}, err
		}
		return stalenessSample(settled, after), nil
	}}
	if q == (quorum{3, 1, 1}) && !math.IsNaN(p.settled) {
		for _, t := range after {
			store.Published = append(store.Published, math.NaN())
			if t == 0 {
				store.Published[len(store.Published)-1] = p.fresh
			}
		}
		store.Published = append(store.Published, p.settled)
	}
	formula := measure.Case{Words: append(words, "formula"), Series: store.Series + ", formula", Run: func(seed uint64) (measure.Sample, error) {
		settled := make([]time.Duration, writes)
		for i := range settled {
			settled[i] = p.draw(seed, uint64(i), q.n).visibilityDelay(q.r, q.w)
		}
		return stalenessSample(settled, after), nil
	}}
	return []measure.Case{store, formula}
}

// stalenessSample is what comes of the times from which on reads find each write.
func stalenessSample(settled, after []time.Duration) (s measure.Sample) {
	slices.Sort(settled)
	found := func(after time.Duration) float64 {
		writes, _ := slices.BinarySearch(settled, after+1)
		return float64(writes) / float64(len(settled))
	}
	for _, t := range after {
		s.Values = append(s.Values, 100*found(t))
	}
	most := settled[(len(settled)*999+999)/1000-1]
	s.Values = append(s.Values, float64(most)/float64(time.Millisecond))
	for _, ms := range stalenessTimes() {
		s.Trace = append(s.Trace, found(time.Duration(ms*float64(time.Millisecond))))
	}
	return s
}
