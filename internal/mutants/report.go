package mutants

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// Verdict is what an outcome comes to. Those in capitals are failures.
type Verdict string

const (
	Found      Verdict = "found"
	Hard       Verdict = "hard" // found, but the median range takes more than HardSeeds seeds
	Equivalent Verdict = "equivalent"
	Clean      Verdict = "clean"

	Unfound       Verdict = "UNFOUND"    // by a property that it names, in the median range
	ByAnother     Verdict = "BY ANOTHER" // only
	NotEquivalent Verdict = "NOT EQUIVALENT"
	NotClean      Verdict = "NOT CLEAN"
	Broken        Verdict = "ERROR"
)

// HardSeeds is up to how many seeds a mutant may take without being called hard.
const HardSeeds = 20

// Good reports whether all is as it should be.
func (v Verdict) Good() bool { return v == Found || v == Hard || v == Equivalent || v == Clean }

// judge sets the median and the verdict.
func (o *Outcome) judge() {
	expected := slices.ContainsFunc(o.Caught, func(c Catch) bool { return c.Expected })
	wanted := o.wanted()
	if wanted && o.Error == "" {
		o.Median = median(o.Ranges)
	}
	switch {
	case o.Error != "":
		o.Verdict = Broken
	case o.Mutant == nil && len(o.Caught) == 0:
		o.Verdict = Clean
	case o.Mutant == nil:
		o.Verdict = NotClean
	case !wanted && len(o.Caught) == 0:
		o.Verdict = Equivalent
	case !wanted:
		o.Verdict = NotEquivalent
	case !expected && len(o.Caught) > 0:
		o.Verdict = ByAnother
	case !expected || len(o.Ranges) > 0 && o.Median == 0:
		o.Verdict = Unfound
	case o.Median > HardSeeds:
		o.Verdict = Hard
	default:
		o.Verdict = Found
	}
}

// median is the middle of what the ranges took, of two the larger; 0 if that one, or none, found anything.
func median(ranges []Range) uint64 {
	var all []uint64
	for _, r := range ranges {
		if r.Found {
			all = append(all, r.Seeds)
		}
	}
	slices.Sort(all)
	if middle := len(ranges) / 2; middle < len(all) {
		return all[middle]
	}
	return 0
}

// Report is what a bench came to.
type Report struct {
	Command  string     `json:"command"` // that was typed
	Ranges   uint64     `json:"ranges"`
	Seeds    uint64     `json:"seeds"`
	Workers  int        `json:"workers"`
	Shrink   int        `json:"shrink"`
	Summary  Summary    `json:"summary"`
	Outcomes []*Outcome `json:"outcomes"`
}

// Summary sums mutants up. Medians of nothing are 0.
type Summary struct {
	Mutants  int             `json:"mutants"`
	Verdicts map[Verdict]int `json:"verdicts"` // of mutants

	Median uint64 `json:"seeds_to_find_median"` // over the mutants that are found in a sweep, as is the next
	Most   uint64 `json:"seeds_to_find_most"`
	Swept  int    `json:"swept"` // mutants that are looked for in sweeps
	Hard   int    `json:"hard"`  // of those

	Shrunk        int     `json:"shrunk"` // mutants; the medians are over them
	Faults        int     `json:"faults_median"`
	Operations    int     `json:"operations_median"`
	Early         Size    `json:"early_median"` // after the first hundred runs
	StructureRuns int     `json:"structure_runs_median"`
	Seconds       float64 `json:"shrink_seconds_median"`
	CPU           float64 `json:"cpu_seconds"` // of all sweeps and tests
}

// Report sums up outcomes.
func (b *Bench) Report(command string, outcomes []*Outcome) *Report {
	r := &Report{Command: command, Ranges: b.Ranges, Seeds: b.Seeds, Workers: b.Workers, Shrink: b.Shrink, Outcomes: outcomes}
	s := &r.Summary
	s.Verdicts = make(map[Verdict]int)
	var seeds []uint64
	var faults, operations, earlyFaults, earlyOperations, runs []int
	var seconds []float64
	for _, o := range outcomes {
		s.CPU += o.CPU
		if o.Mutant == nil {
			continue
		}
		s.Mutants++
		s.Verdicts[o.Verdict]++
		if o.Mutant.Scenario != "" && o.Mutant.Equivalent == "" {
			s.Swept++
		}
		if o.Median > 0 {
			seeds = append(seeds, o.Median)
		}
		if k := o.Shrunk; k != nil {
			s.Shrunk++
			faults, operations, runs = append(faults, k.Faults), append(operations, k.Operations), append(runs, k.StructureRuns)
			earlyFaults, earlyOperations = append(earlyFaults, k.Early.Faults), append(earlyOperations, k.Early.Operations)
			seconds = append(seconds, k.Seconds)
		}
	}
	s.Hard = s.Verdicts[Hard]
	s.Median, s.Most = middle(seeds), slices.Max(append(seeds, 0))
	s.Faults, s.Operations, s.StructureRuns, s.Seconds = middle(faults), middle(operations), middle(runs), middle(seconds)
	s.Early = Size{middle(earlyFaults), middle(earlyOperations)}
	return r
}

// middle is the median, of two the larger; 0 of nothing.
func middle[T cmp.Ordered](all []T) (m T) {
	if len(all) > 0 {
		slices.Sort(all)
		m = all[len(all)/2]
	}
	return m
}

// String is the summary in sentences.
func (s Summary) String() string {
	var b strings.Builder
	separator := "1 mutant: "
	if s.Mutants != 1 {
		separator = fmt.Sprintf("%d mutants: ", s.Mutants)
	}
	for _, v := range []Verdict{Found, Hard, Equivalent, Unfound, ByAnother, NotEquivalent, Broken} {
		if n := s.Verdicts[v]; n > 0 {
			fmt.Fprintf(&b, "%s%d %s", separator, n, v)
			separator = ", "
		}
	}
	if s.Median > 0 {
		fmt.Fprintf(&b, ". Seeds to detection: median %d, maximum %d; %d of %d (%d %%) are hard",
			s.Median, s.Most, s.Hard, s.Swept, 100*s.Hard/s.Swept)
	}
	if s.Shrunk > 0 {
		fmt.Fprintf(&b, ". Median size of %d shrunk plans: %d faults and %d operations", s.Shrunk, s.Faults, s.Operations)
	}
	if s.StructureRuns > 0 { // a page that was updated in part does not know
		fmt.Fprintf(&b, " (%d and %d after 100 runs); the structure takes %d runs, and all shrinking %.1f s",
			s.Early.Faults, s.Early.Operations, s.StructureRuns, s.Seconds)
	}
	return b.String() + "."
}

// Columns head the rows of outcomes. The first is text, Numbers come after it, and text again.
var Columns = []string{"mutant", "median", "seeds to find", "CPU s", "faults/ops", "verdict", "expected", "caught by", "in", "source"}

// Numbers is how many of the columns are numbers.
const Numbers = 4

// Row is an outcome as a row of a table.
func (o *Outcome) Row() []string {
	row := []string{o.Name, "-", "-", fmt.Sprintf("%.1f", o.CPU), "-", string(o.Verdict), o.expected(), o.catches(), o.In, "-"}
	if o.Mutant != nil {
		row[9] = o.Mutant.Short()
	}
	if o.wanted() && len(o.Ranges) > 0 && o.Error == "" {
		row[1], row[2] = o.median(), o.found()
	}
	if k := o.Shrunk; k != nil {
		row[4] = fmt.Sprintf("%d/%d", k.Faults, k.Operations)
	}
	return row
}

// median is o.Median in words.
func (o *Outcome) median() string {
	if o.Median > 0 {
		return strconv.FormatUint(o.Median, 10)
	}
	most := uint64(0)
	for _, r := range o.Ranges {
		most = max(most, r.Seeds)
	}
	return fmt.Sprintf("> %d", most)
}

// found lists how many seeds the ranges took.
func (o *Outcome) found() string {
	var list []string
	for _, r := range o.Ranges {
		text := "·"
		if r.Found {
			text = strconv.FormatUint(r.Seeds, 10)
		}
		list = append(list, text)
	}
	return strings.Join(list, " ")
}

// expected tells whether the mutant names what caught it.
func (o *Outcome) expected() string {
	named := collect.Count(o.Caught, func(c Catch) bool { return c.Expected })
	switch {
	case len(o.Caught) == 0:
		return "-"
	case named == 0:
		return "NO"
	case named < len(o.Caught):
		return "and others"
	}
	return "yes"
}

// catches lists the properties, the first seen first, with how often each was violated if there are several. Those that
// the mutant does not name are in brackets.
func (o *Outcome) catches() string {
	if o.Error != "" {
		text, _, _ := strings.Cut(o.Error, "\n")
		return text
	}
	var list []string
	for _, c := range o.Caught {
		text := c.Property
		if len(o.Caught) > 1 && len(o.Ranges) > 0 {
			text += " " + strconv.FormatInt(c.Seeds, 10)
		}
		if !c.Expected {
			text = "[" + text + "]"
		}
		list = append(list, text)
	}
	if len(list) == 0 {
		return "-"
	}
	return strings.Join(list, ", ")
}
