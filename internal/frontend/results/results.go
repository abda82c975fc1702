// Package results is what came of seeds, in a form that other processes and machines merge: in any order, to the same bytes.
package results

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
)

// Format is the version of the files. A build reads those of its own and of earlier formats.
const Format = 1

// Results are those of one build.
type Results struct {
	Build string
	Parts []*Part // by scenario
	// Sweeps are those that the parts belong to. Campaigns and earlier versions do not record them.
	Sweeps []Sweep
}

// Part is what came of some seeds of a scenario.
type Part struct {
	Scenario   *harness.Scenario
	Seeds      seeds.Ranges
	Tally      *harness.Tally
	Divergence string        // where one seed gave two runs; empty: it did not
	Wall       time.Duration // of all who have run them
}

type resultsJSON struct {
	Format int         `json:"tally"`
	Build  string      `json:"build"`
	Sweeps []Sweep     `json:"sweeps,omitempty"`
	Parts  []*partJSON `json:"parts"`
}

type partJSON struct {
	Scenario   string         `json:"scenario"`
	Digest     string         `json:"digest,omitempty"`
	Seeds      string         `json:"seeds"`
	Wall       float64        `json:"wall_seconds"`
	Divergence string         `json:"divergence,omitempty"`
	Tally      *harness.Tally `json:"results"`
}

// Add merges a part. Seeds that count already are refused, and nothing changes then.
func (r *Results) Add(p *Part) error {
	i, found := slices.BinarySearchFunc(r.Parts, p.Scenario.Name, func(e *Part, name string) int { return strings.Compare(e.Scenario.Name, name) })
	if !found {
		r.Parts = slices.Insert(r.Parts, i, &Part{Scenario: p.Scenario, Tally: harness.NewTally(p.Scenario)})
	}
	return r.Parts[i].Merge(p)
}

// Merge adds what came of other seeds of the scenario.
func (p *Part) Merge(o *Part) error {
	if rest := o.Seeds.Without(p.Seeds); rest.Len() != o.Seeds.Len() {
		return fmt.Errorf("seeds %s of %s would be counted twice", o.Seeds.Without(rest), p.Scenario.Name)
	}
	p.Seeds = p.Seeds.With(o.Seeds)
	p.Tally.Merge(o.Tally)
	p.Wall += o.Wall
	if p.Divergence == "" || o.Divergence != "" && o.Divergence < p.Divergence {
		p.Divergence = o.Divergence
	}
	return nil
}

// JSON is the file, or the message.
func (r *Results) JSON() ([]byte, error) {
	j := resultsJSON{Format: Format, Build: r.Build, Sweeps: r.Sweeps, Parts: []*partJSON{}}
	for _, p := range r.Parts {
		j.Parts = append(j.Parts, &partJSON{
			p.Scenario.Name, p.Scenario.Digest, p.Seeds.String(), p.Wall.Seconds(), p.Divergence, p.Tally,
		})
	}
	return json.Marshal(j)
}

// Read reads results of this build; find knows the scenarios.
func Read(data []byte, build string, find func(name string) (*harness.Scenario, error)) (*Results, error) {
	var j resultsJSON
	if err := json.Unmarshal(data, &j); err != nil {
		return nil, fmt.Errorf("not a tally file: %w", err)
	}
	switch {
	case j.Format == 0:
		return nil, fmt.Errorf("not a tally file: write one with sweep --tally")
	case j.Format > Format:
		return nil, fmt.Errorf("tally: %d is too new; this build reads formats up to %d", j.Format, Format)
	case j.Build != build:
		return nil, fmt.Errorf("build: these results are from %s, and this is %s", j.Build, build)
	}
	r := &Results{Build: j.Build}
	for _, s := range j.Sweeps {
		if err := s.validate(); err != nil {
			return nil, fmt.Errorf("sweeps: %w", err)
		}
		r.Expect(s)
	}
	for _, p := range j.Parts {
		part, err := p.decodePart(find)
		if err == nil {
			err = r.Add(part)
		}
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (p *partJSON) decodePart(find func(name string) (*harness.Scenario, error)) (*Part, error) {
	s, err := find(p.Scenario)
	if err != nil {
		return nil, err
	}
	if p.Digest != "" && p.Digest != s.Digest {
		return nil, fmt.Errorf("%s: these results are of another version of the program or its files (%s, here %s); "+
			"merge with the version that was swept, or sweep again", p.Scenario, p.Digest, s.Digest)
	}
	ran, err := seeds.Parse(p.Seeds)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.Scenario, err)
	}
	if p.Tally == nil || uint64(p.Tally.Seeds) != ran.Len() {
		return nil, fmt.Errorf("%s: results: the counts do not match the %d seeds", p.Scenario, ran.Len())
	}
	p.Tally.Scenario = s
	return &Part{Scenario: s, Seeds: ran, Tally: p.Tally, Divergence: p.Divergence, Wall: time.Duration(p.Wall * float64(time.Second))}, nil
}
