package harness

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// Evidence states how runs show that a declared part of a scenario, such as a workload or an upgrade, was exercised. Runs that
// violate nothing are a pass only with their scenario's evidence. Every command that gives a verdict on several runs adds them to a
// Tally, and asks for its Gaps.
type Evidence struct {
	// Point is the coverage point that shows it. Every run declares the point, and counts it with Run.Situation. An obligation that
	// was excused must not be counted.
	Point string
	// Given, unless empty, is another coverage point. Only the runs that reach it are expected to reach Point.
	Given string
	// Expect says how many runs may miss Point before that is a failure.
	Expect Frequency

	// Summary and Detail are those of the Remark if no run reaches Point.
	Summary, Detail string
	// Causes, unless empty, is the prefix of the counts in Contents that explain a miss, such as error codes. The remark lists them.
	Causes string
	// Properties hold vacuously without this evidence. They are written as checkers.Property prints them.
	Properties []string
}

// Frequency is how often a scenario that works reaches a coverage point.
type Frequency uint8

const (
	// InEveryRun is for a point without which no sweep is a pass, however small.
	InEveryRun Frequency = iota
	// InMostRuns is for a point that faults may prevent. Ten runs without it are a failure.
	InMostRuns
	// InSomeRuns is for a point that depends on the plan. MinSeeds seeds without it are a failure.
	InSomeRuns
	// Optionally is for a point whose absence weakens a pass, and never fails it.
	Optionally
)

// fewRuns is the number of runs of which at least one reaches a point of InMostRuns.
const fewRuns = 10

// coverEvidence declares the points before Build, so that a point which nothing counts is missing, and not overlooked.
func (r *Run) coverEvidence() {
	for i := range r.Scenario.Evidence {
		r.declareCoverage(r.Scenario.Evidence[i].Point)
	}
}

// Add counts a run of the tally's scenario.
func (t *Tally) Add(r *Result) { t.addResult(r) }

// Gaps returns the reasons why the runs are no pass even if none violates a property: the remarks that fail, and Missing.
func (t *Tally) Gaps() []Remark {
	gaps := slices.DeleteFunc(t.Remarks(), func(r Remark) bool { return !r.Fails })
	for _, name := range t.Missing() {
		gaps = append(gaps, Remark{
			Summary: "never observed: " + name,
			Detail:  fmt.Sprintf("in %d seeds, this never happened: %s", t.Seeds, name),
			Fails:   true,
		})
	}
	return gaps
}

// GapsFor returns the reasons why the runs do not show that one property holds, however few they are. The property is written as in
// Result.Property.
func (t *Tally) GapsFor(property string) []Remark {
	var gaps []Remark
	for _, e := range t.Scenario.Evidence {
		concernsAll := len(e.Properties) == 0 && e.Expect == InEveryRun
		if (concernsAll || slices.Contains(e.Properties, property)) && t.misses(e) {
			gap := t.describeMiss(e)
			gap.Fails = true
			gaps = append(gaps, gap)
		}
	}
	if t.Scenario.isTripwire(property) {
		return gaps
	}
	tallies := t.Checks.Tallies()
	i := slices.IndexFunc(tallies, func(p checkers.Tally) bool { return p.String() == property })
	switch {
	case i < 0:
		gaps = append(gaps, Remark{Fails: true, Summary: "the property is not checked", Detail: "no run checks " + property})
	case isUnchecked(tallies[i]):
		gaps = append(gaps, Remark{Fails: true, Summary: "the property had no case", Detail: "no run had a case of " + property})
	}
	return gaps
}

func isUnchecked(p checkers.Tally) bool { return p.Held == 0 && p.Violated == 0 }

// isTripwire includes the engine's own properties, which every step checks and no run registers.
func (s *Scenario) isTripwire(property string) bool {
	for _, name := range []string{sim.PropertyNoPanic, sim.PropertyStepBudget} {
		if property == (checkers.Tally{Quantifier: checkers.Always, Name: name}).String() {
			return true
		}
	}
	return slices.Contains(s.Tripwires, property)
}

// reviewEvidence returns a remark for each piece of evidence that is missing or thin.
func (t *Tally) reviewEvidence() (remarks []Remark) {
	for _, e := range t.Scenario.Evidence {
		point, _ := t.findCoverage(e.Point)
		expected := t.countExpectedRuns(e)
		switch {
		case t.misses(e):
			remarks = append(remarks, t.describeMiss(e))
		case e.Expect == InMostRuns && !t.OnePlan && point.Runs > 0 && point.Runs*fewRuns < expected:
			remarks = append(remarks, Remark{
				Summary: "little evidence that " + e.Point,
				Detail:  fmt.Sprintf("%s in only %d of %d seeds, so the others checked less", e.Point, point.Runs, expected),
			})
		}
	}
	return append(remarks, t.reviewUncheckedProperties()...)
}

// reviewUncheckedProperties stands in for Missing in a search, whose one small plan cannot be expected to exercise every property.
func (t *Tally) reviewUncheckedProperties() []Remark {
	if !t.OnePlan || t.Valid == 0 {
		return nil
	}
	var unchecked []string
	for _, p := range t.Checks.Tallies() {
		if p.Quantifier != checkers.Sometimes && isUnchecked(p) && !t.Scenario.isTripwire(p.String()) {
			unchecked = append(unchecked, p.Name)
		}
	}
	if len(unchecked) == 0 {
		return nil
	}
	return []Remark{{Summary: "some properties had no case", Detail: "this plan does not exercise these properties:\n" + strings.Join(unchecked, "\n")}}
}

// misses is false for a point that the tally does not have: an earlier release wrote it, which could not count the point.
func (t *Tally) misses(e Evidence) bool {
	point, declared := t.findCoverage(e.Point)
	return declared && point.Times == 0 && t.countExpectedRuns(e) > 0
}

// countExpectedRuns leaves out the runs that a violation or an error may have stopped before anything happened.
func (t *Tally) countExpectedRuns(e Evidence) int64 {
	if t.Err != nil {
		return 0
	}
	complete := t.Seeds - t.Invalid
	if e.Given == "" {
		return complete
	}
	given, _ := t.findCoverage(e.Given)
	return min(given.Runs, complete)
}

func (t *Tally) findCoverage(point string) (c Covered, declared bool) {
	i := slices.IndexFunc(t.covered, func(c Covered) bool { return c.Name == point })
	if i < 0 {
		return Covered{}, false
	}
	return t.covered[i], true
}

func (t *Tally) describeMiss(e Evidence) Remark {
	remark := Remark{Summary: e.Summary, Detail: e.Detail}
	switch e.Expect {
	case InEveryRun:
		remark.Fails = true
	case InMostRuns:
		remark.Fails = t.OnePlan || t.countExpectedRuns(e) >= fewRuns
	case InSomeRuns:
		remark.Fails = !t.OnePlan && t.Seeds >= MinSeeds
	}
	if causes := t.DescribeCounts(e.Causes); e.Causes != "" && len(causes) > 0 {
		remark.Detail += ":\n" + strings.Join(causes, "\n")
	}
	return remark
}

// DescribeCounts returns a line for each count whose name has a prefix, for the Detail of a remark: the rest of the name, the
// total, and in a sweep of several seeds the first that reproduces it.
func (t *Tally) DescribeCounts(prefix string) (lines []string) {
	for _, name := range t.Counts() {
		kind, ok := strings.CutPrefix(name, prefix)
		if !ok {
			continue
		}
		occurrences := fmt.Sprintf("%d×", t.Total(name))
		if seed := t.FirstSeed(name); seed != 0 && t.Seeds > 1 && !t.OnePlan {
			occurrences += fmt.Sprintf(", first in seed %d", seed)
		}
		lines = append(lines, fmt.Sprintf("%s (%s)", kind, occurrences))
	}
	return lines
}
