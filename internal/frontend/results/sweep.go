package results

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/seeds"
)

// MaxParts is more than anybody has machines: a larger number is a typo.
const MaxParts = 100_000

// A Sweep is the whole of which a file may hold one part. It is what lets a merge tell that something is missing.
type Sweep struct {
	Scenarios []string `json:"scenarios"`
	Seeds     string   `json:"seeds,omitempty"`        // of all parts together; empty for a sweep by time
	First     uint64   `json:"first,omitempty,string"` // seed of a sweep by time
	Parts     uint64   `json:"parts"`
}

// FirstOfPart is where part k of a sweep by time starts. Its seeds have no end, so each part gets a range of its own.
func FirstOfPart(first, k uint64) uint64 { return first + (k-1)<<40 }

func (s Sweep) validate() error {
	count := uint64(MaxParts)
	if s.First == 0 {
		all, err := seeds.Parse(s.Seeds)
		if err != nil {
			return err
		}
		count = all.Len()
	}
	if s.Parts < 1 || s.Parts > min(count, MaxParts) {
		return fmt.Errorf("%d seeds cannot be split into %d parts", count, s.Parts)
	}
	return nil
}

// requiredSeeds returns the seeds that each part must have run. A part of a sweep by time promises only its first one.
func (s Sweep) requiredSeeds() (parts []seeds.Ranges) {
	all, _ := seeds.Parse(s.Seeds) // check has parsed it
	for k := uint64(1); k <= s.Parts; k++ {
		if first := FirstOfPart(s.First, k); s.First > 0 {
			parts = append(parts, seeds.Ranges{{First: first, Last: first}})
		} else {
			parts = append(parts, all.Part(k, s.Parts))
		}
	}
	return parts
}

func compareSweeps(a, b Sweep) int {
	return cmp.Or(
		slices.Compare(a.Scenarios, b.Scenarios), cmp.Compare(a.Seeds, b.Seeds), cmp.Compare(a.First, b.First),
		cmp.Compare(a.Parts, b.Parts))
}

// Expect records that the results are meant to cover a sweep.
func (r *Results) Expect(s Sweep) {
	s.Scenarios = slices.Sorted(slices.Values(s.Scenarios))
	if i, found := slices.BinarySearchFunc(r.Sweeps, s, compareSweeps); !found {
		r.Sweeps = slices.Insert(r.Sweeps, i, s)
	}
}

// Missing describes each expected sweep that the results do not cover. It goes by seeds and not by part numbers, so it
// sees parts that were interrupted, and accepts parts 3/4 and 4/4 in place of 2/2.
func (r *Results) Missing() (gaps []string) {
	ran := map[string]seeds.Ranges{}
	for _, p := range r.Parts {
		ran[p.Scenario.Name] = p.Seeds
	}
	for _, s := range r.Sweeps {
		required := s.requiredSeeds()
		whole := seeds.Ranges{}.With(slices.Concat(required...))
		var lacking []string
		var absent seeds.Ranges
		for _, name := range s.Scenarios {
			if rest := whole.Without(ran[name]); len(rest) > 0 {
				lacking, absent = append(lacking, name), absent.With(rest)
			}
		}
		if len(lacking) > 0 {
			gaps = append(gaps, s.describeGap(required, absent, lacking))
		}
	}
	return gaps
}

// describeGap returns a text such as "part 2 of 2 (seeds 151-300) of raft/kv".
func (s Sweep) describeGap(required []seeds.Ranges, absent seeds.Ranges, scenarios []string) string {
	const mostNames = 3
	names := strings.Join(scenarios[:min(len(scenarios), mostNames)], ", ")
	if more := len(scenarios) - mostNames; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	what := "seeds " + absent.String()
	if s.First > 0 {
		what = fmt.Sprintf("a timed sweep from seed %d", s.First)
	}
	if s.Parts == 1 {
		return fmt.Sprintf("%s of %s", what, names)
	}
	var numbers seeds.Ranges // of parts, which print as seeds do
	for i, part := range required {
		if k := uint64(i + 1); part.Without(absent).Len() < part.Len() {
			numbers = append(numbers, seeds.Range{First: k, Last: k})
		}
	}
	noun := "parts"
	if len(numbers) == 1 {
		noun = "part"
	}
	return fmt.Sprintf("%s %s of %d (%s) of %s", noun, numbers.With(nil), s.Parts, what, names)
}
