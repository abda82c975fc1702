package harness

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// tallyJSON is a Tally that another process merges with its own.
type tallyJSON struct {
	Seeds    int64                 `json:"seeds"`
	Valid    int64                 `json:"valid"`
	Invalid  int64                 `json:"invalid"`
	Unknown  int64                 `json:"unknown"`
	Expected int64                 `json:"expected"`
	Steps    int64                 `json:"steps"`
	Findings []findingJSON         `json:"findings"`
	Checks   *checkers.Sweep       `json:"checks"`
	Contents map[string][][2]int64 `json:"contents"` // each value of a count, and in how many runs it came
	Coverage []coveredJSON         `json:"coverage"`

	FirstSeeds map[string]string `json:"first_seeds,omitempty"` // by count
}

type findingJSON struct {
	Signature string   `json:"signature"`
	Verdict   string   `json:"verdict"`
	Expected  bool     `json:"expected,omitempty"`
	Runs      int64    `json:"runs"`
	Seeds     []string `json:"seeds"` // texts, since many readers of JSON round large numbers
}

type coveredJSON struct {
	Name  string `json:"name"`
	Times int64  `json:"times"`
	Runs  int64  `json:"runs"`
}

// MarshalJSON writes all that Merge needs. Equal tallies have equal texts, and so have those that were merged in another order.
func (t *Tally) MarshalJSON() ([]byte, error) {
	j := tallyJSON{
		Seeds: t.Seeds, Valid: t.Valid, Invalid: t.Invalid, Unknown: t.Unknown, Expected: t.Expected, Steps: t.Steps,
		Findings: []findingJSON{}, Checks: &t.Checks, Contents: map[string][][2]int64{}, Coverage: []coveredJSON{},
		FirstSeeds: map[string]string{},
	}
	for _, f := range t.Findings {
		one := findingJSON{f.Signature, f.Verdict.String(), f.Expected, f.Runs, nil}
		one.Seeds = collect.Map(f.Seeds, func(seed uint64) string { return strconv.FormatUint(seed, 10) })
		j.Findings = append(j.Findings, one)
	}
	for name, d := range t.counts {
		values := collect.Map(d.values, func(v valueCount) [2]int64 { return [2]int64{v.value, v.times} })
		j.Contents[name] = values
	}
	for name, seed := range t.firstSeeds {
		j.FirstSeeds[name] = strconv.FormatUint(seed, 10)
	}
	for _, c := range t.covered {
		j.Coverage = append(j.Coverage, coveredJSON(c))
	}
	return json.Marshal(j)
}

// UnmarshalJSON reads what MarshalJSON wrote. The Scenario is the caller's to find.
func (t *Tally) UnmarshalJSON(data []byte) error {
	j := tallyJSON{Checks: &checkers.Sweep{}}
	if err := json.Unmarshal(data, &j); err != nil {
		return err
	}
	*t = *NewTally(nil)
	t.Seeds, t.Valid, t.Invalid, t.Unknown, t.Expected, t.Steps = j.Seeds, j.Valid, j.Invalid, j.Unknown, j.Expected, j.Steps
	t.Checks = *j.Checks
	for _, f := range j.Findings {
		one := Finding{Signature: f.Signature, Expected: f.Expected, Runs: f.Runs}
		verdict := slices.Index([]string{checkers.Unknown.String(), checkers.Valid.String(), checkers.Invalid.String()}, f.Verdict)
		if verdict < 0 {
			return fmt.Errorf("a finding has the unknown verdict %q", f.Verdict)
		}
		one.Verdict = checkers.Verdict(verdict)
		for _, text := range f.Seeds {
			seed, err := strconv.ParseUint(text, 10, 64)
			if err != nil || seed == 0 {
				return fmt.Errorf("a finding has the invalid seed %q", text)
			}
			one.Seeds = append(one.Seeds, seed)
		}
		if len(one.Seeds) == 0 {
			return fmt.Errorf("the finding %q has no seeds", f.Signature)
		}
		t.addFinding(one)
	}
	for name, values := range j.Contents {
		for _, v := range values {
			collect.Entry(t.counts, name).addValue(v[0], v[1])
		}
	}
	for name, text := range j.FirstSeeds {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return fmt.Errorf("the count %q has the invalid seed %q", name, text)
		}
		t.keepFirstSeed(name, seed)
	}
	for _, c := range j.Coverage {
		t.mergeCoverage(Covered(c))
	}
	return nil
}
