package leak

import (
	"slices"
	"sort"
)

// A trend needs a process that has lived through minRequests, and has gained minGrowth resources of one kind. Growth needs
// minRises samples, since a single burst hides whether it filled a pool.
const (
	minRises    = 3
	minRequests = 36
	minGrowth   = 12
)

// series is the number of resources of one kind at each sample of a process. It ends with the last sample that had any.
type series []int

// increment counts a resource in the latest of so many samples.
func (s series) increment(samples int) series {
	for len(s) < samples {
		s = append(s, 0)
	}
	s[samples-1]++
	return s
}

func (s series) last() int { return s[len(s)-1] }
func (s series) gain() int { return s.last() - s[0] }

// countLastingRises counts the samples after which the series is higher for good.
func (s series) countLastingRises() (rises int) {
	lowest := s.last()
	for _, held := range slices.Backward(s) {
		if held < lowest {
			lowest = held
			rises++
		}
	}
	return rises
}

type trend int

const (
	unclear trend = iota
	growing       // throughout the requests
	bounded       // it grew, and then stopped although requests continued
)

// classify splits the requests into thirds, and compares the lasting gain of each: the resources that were never given back. Time
// would be the wrong axis, since faults stop requests and the end of a run has few.
func (s series) classify(requests []int) trend {
	total := requests[len(requests)-1] - requests[0]
	lasting := s.last() - slices.Min(s)
	if total < minRequests || lasting < minGrowth {
		return unclear
	}
	keptAfter := func(thirds int) int {
		// Requests come in bursts, so interpolate between the samples around the boundary.
		boundary := requests[0] + total*thirds/3
		next := sort.SearchInts(requests, boundary+1)
		before := slices.Min(s[next-1:])
		after := slices.Min(s[next:])
		return before + (after-before)*(boundary-requests[next-1])/(requests[next]-requests[next-1])
	}
	early := keptAfter(1) - slices.Min(s)
	middle := keptAfter(2) - keptAfter(1)
	late := s.last() - keptAfter(2)
	const growingShare, boundedShare = 6, 20 // a steady leak gains 1/3 in each part
	switch {
	case min(early, middle, late)*growingShare >= lasting && s.countLastingRises() >= minRises:
		return growing
	case late*boundedShare <= lasting:
		return bounded
	}
	return unclear
}
