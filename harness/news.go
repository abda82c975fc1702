package harness

import (
	"math/bits"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// News is what some runs have shown that others had not.
//
// Deprecated: campaigns no longer schedule by novelty, and nothing replaces this type.
type News struct {
	Findings int // ways to fail, but for the anomaly of a demonstration
	Firsts   int // a sometimes, or another thing that can come, which came for the first time
	States   int // counts in another order of magnitude, such as 16 to 31 crashes
}

// News compares what came of other runs of the scenario with this tally.
//
// Deprecated: compare Findings and Coverage instead.
func (t *Tally) News(other *Tally) (n News) {
	known := make(map[string]bool)
	for _, f := range t.Findings {
		known[f.Signature] = true
	}
	n.Findings += collect.Count(other.Findings, func(f Finding) bool { return !known[f.Signature] && !f.Expected })
	clear(known)
	for _, p := range t.Checks.Tallies() {
		known[p.Name] = p.Quantifier == checkers.Sometimes && p.Held > 0
	}
	for _, c := range t.covered {
		known["came: "+c.Name] = c.Times > 0
	}
	n.Firsts += collect.Count(other.Checks.Tallies(), func(p checkers.Tally) bool {
		return p.Quantifier == checkers.Sometimes && p.Held > 0 && !known[p.Name]
	})
	n.Firsts += collect.Count(other.covered, func(c Covered) bool { return c.Times > 0 && !known["came: "+c.Name] })
	for name, d := range other.counts {
		n.States += bits.OnesCount64(d.magnitudes() &^ collect.Entry(t.counts, name).magnitudes())
	}
	return n
}

// magnitudes has a bit for each length, in bits, of a value that came.
func (d *Distribution) magnitudes() (set uint64) {
	for _, v := range d.values {
		set |= 1 << min(bits.Len64(uint64(v.value)), 63)
	}
	return set
}
