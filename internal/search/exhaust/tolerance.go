package exhaust

import (
	"slices"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
)

// Tolerance is what a scenario claims to survive, judging by the faults that its sweeps inject.
type Tolerance struct {
	Crashes, Delays, Drops, Duplicates bool
	// ClientFaults is set if the clients' links lose or duplicate messages. No fault of a plan affects these links.
	ClientFaults bool
}

// ToleranceOf returns the tolerance of a scenario's space.
func ToleranceOf(s *nemesis.Space) Tolerance {
	injects := func(kinds ...string) bool {
		return slices.ContainsFunc(s.Faults, func(k nemesis.FaultKind) bool { return slices.Contains(kinds, k.Kind) })
	}
	loses := func(l nemesis.Range[netsim.Link]) bool { return l.Max.Loss > 0 && !l.Max.FIFO }
	duplicates := func(l nemesis.Range[netsim.Link]) bool { return l.Max.Duplicate > 0 && !l.Max.FIFO }
	links := slices.Concat(s.Links, s.ClientLinks)
	return Tolerance{
		Crashes:      injects("crash", "lose_unsynced", "torn_write"),
		Delays:       injects("clog", "swizzle_clog", "slow", "reordering", "heavy_tail", "backlog"),
		Drops:        injects("lossy", "partition", "isolate", "flaky") || slices.ContainsFunc(links, loses),
		Duplicates:   injects("duplicating") || slices.ContainsFunc(links, duplicates),
		ClientFaults: slices.ContainsFunc(s.ClientLinks, loses) || slices.ContainsFunc(s.ClientLinks, duplicates),
	}
}
