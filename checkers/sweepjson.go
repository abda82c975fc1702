package checkers

import (
	"encoding/json"
	"fmt"
	"slices"
)

// sweepJSON is a Sweep that another process merges with its own.
type sweepJSON struct {
	Runs       int         `json:"runs"`
	Properties []tallyJSON `json:"properties"`
}

type tallyJSON struct {
	Quantifier string `json:"quantifier"`
	Name       string `json:"name"`
	Held       uint64 `json:"held"`
	Runs       int    `json:"runs"`
	Violated   int    `json:"violated,omitempty"`
	Undecided  int    `json:"undecided,omitempty"`
}

// MarshalJSON writes all that Merge needs: equal sweeps have equal texts.
func (w *Sweep) MarshalJSON() ([]byte, error) {
	j := sweepJSON{w.runs, make([]tallyJSON, len(w.tallies))}
	for i, t := range w.tallies {
		j.Properties[i] = tallyJSON{t.Quantifier.String(), t.Name, t.Held, t.Runs, t.Violated, t.Undecided}
	}
	return json.Marshal(j)
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (w *Sweep) UnmarshalJSON(data []byte) error {
	var j sweepJSON
	if err := json.Unmarshal(data, &j); err != nil {
		return err
	}
	*w = Sweep{runs: j.Runs}
	for _, p := range j.Properties {
		q := slices.Index([]string{Always.String(), Sometimes.String(), Eventually.String()}, p.Quantifier)
		if q < 0 {
			return fmt.Errorf("a property has the unknown quantifier %q", p.Quantifier)
		}
		t := w.tally(Quantifier(q), p.Name)
		t.Held, t.Runs, t.Violated, t.Undecided = p.Held, p.Runs, p.Violated, p.Undecided
	}
	return nil
}
