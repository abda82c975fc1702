package mutants

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// WritePage writes the page of docs, which is in a folder of the root.
func (r *Report) WritePage(w io.Writer) error {
	var rows []string
	var list []*Mutant
	for _, o := range r.Outcomes {
		rows = append(rows, o.line())
		if o.Mutant != nil {
			list = append(list, o.Mutant)
		}
	}
	return r.writePage(w, rows, r.Summary, list)
}

// UpdatePage writes the page with these outcomes, and with the rows of an earlier page for all other mutants that there are. Those that
// nobody has measured yet are left out.
func (r *Report) UpdatePage(w io.Writer, earlier string, all []*Mutant) error {
	originals, mutants := map[string]string{}, map[string]string{} // rows, by what was swept and by name
	for line := range strings.Lines(earlier) {
		cells := cellsOf(line)
		if len(cells) != len(Columns) {
			continue
		}
		if cells[0] == "none" {
			originals[cells[8]] = strings.TrimSuffix(line, "\n")
		} else {
			mutants[cells[0]] = strings.TrimSuffix(line, "\n")
		}
	}
	for _, o := range r.Outcomes {
		if o.Mutant == nil {
			originals[o.In] = o.line()
		} else {
			mutants[o.Name] = o.line()
		}
	}
	var rows []string
	sum := Summary{Verdicts: map[Verdict]int{}}
	var seeds []uint64
	var faults, operations []int
	known := slices.DeleteFunc(slices.Clone(all), func(m *Mutant) bool { return mutants[m.Name] == "" })
	for _, m := range known {
		if original, ok := originals[m.in()]; ok && !slices.Contains(rows, original) {
			rows = append(rows, original)
		}
		cells := cellsOf(mutants[m.Name])
		sum.Mutants++
		sum.Verdicts[Verdict(cells[5])]++
		if m.Scenario != "" && m.Equivalent == "" {
			sum.Swept++
		}
		if n, err := strconv.ParseUint(cells[1], 10, 64); err == nil {
			seeds = append(seeds, n)
		}
		var f, o int
		if n, _ := fmt.Sscanf(cells[4], "%d/%d", &f, &o); n == 2 {
			faults, operations = append(faults, f), append(operations, o)
		}
	}
	slices.Sort(rows)
	for _, m := range known {
		rows = append(rows, mutants[m.Name])
	}
	sum.Hard, sum.Median, sum.Most = sum.Verdicts[Hard], middle(seeds), slices.Max(append(seeds, 0))
	sum.Shrunk, sum.Faults, sum.Operations = len(faults), middle(faults), middle(operations)
	return r.writePage(w, rows, sum, known)
}

// cellsOf splits a row of a table.
func cellsOf(line string) []string {
	line, ok := strings.CutPrefix(strings.TrimSuffix(strings.TrimSpace(line), " |"), "| ")
	if !ok {
		return nil
	}
	cells := strings.Split(line, " | ")
	for i := range cells {
		cells[i] = strings.ReplaceAll(cells[i], `\|`, "|")
	}
	return cells
}

// line is an outcome as a row of the page.
func (o *Outcome) line() string {
	row := o.Row()
	for i := range row {
		row[i] = strings.ReplaceAll(row[i], "|", `\|`)
	}
	return "| " + strings.Join(row, " | ") + " |"
}

func (r *Report) writePage(w io.Writer, rows []string, sum Summary, list []*Mutant) error {
	p := &page{w: w}
	p.printf(`# Mutants

Written by `+"`%s`"+`; do not edit.

A mutant is a small change to a model's source that plants a mistake which others have made, or could. It lies as data in
the folder mutants beside the model, and is compiled in by the go command's -overlay. One program has all mutants that change
only the bodies of functions, and each run switches one of them on. Each must be found, and by a
property that it names; the source as it is, `+"`none`"+`, must be clean over the same seeds.

- **seeds to find**: a mutant is looked for in %d ranges of seeds, which begin at 1, %d, %d and so on. Each is swept until
  the first seed that violates a property which the mutant names, and given up after %d: · means not found.
  **median**: of the ranges, where one that was given up counts as more than all others.
- **verdict**: found, if the median range did; hard, if it took more than %d seeds; equivalent, not found, as nothing can
  tell it from the original. Anything else is in capitals, and a failure.
- **caught by**: what was violated on the way, the first seen first, and in how many seeds if it is several properties;
  in brackets if the mutant does not name it, as **expected** says, too.
- **faults/ops**: what is left of the first range's find, once its plan has been shrunk in at most %d runs.
- **CPU s**: processor time of all its sweeps. For a test, of building and running it.

`, r.Command, r.Ranges, r.Seeds+1, 2*r.Seeds+1, r.Seeds, HardSeeds, r.Shrink)
	p.printf("| %s |\n|%s%s\n", strings.Join(Columns, " | "), " --- |"+strings.Repeat(" ---: |", Numbers),
		strings.Repeat(" --- |", len(Columns)-1-Numbers))
	for _, row := range rows {
		p.printf("%s\n", row)
	}
	p.printf(`
%s

## What they are

In the sources, paper is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", extended version, 2014;
thesis is Ongaro, "Consensus: Bridging Theory and Practice", 2014.
`, sum)
	for _, m := range list {
		p.printf("\n**[%s](../%s)** %s  \nSource: %s\n", m.Name, m.Path, m.What, m.Source)
		if m.Rare != "" {
			p.printf("\nWhat it takes: %s\n", m.Rare)
		}
		if m.Equivalent != "" {
			p.printf("\nWhy nothing can find it: %s\n", m.Equivalent)
		}
	}
	return p.err
}

// page is a writer that keeps its first error.
type page struct {
	w   io.Writer
	err error
}

func (p *page) printf(format string, args ...any) {
	if p.err == nil {
		_, p.err = fmt.Fprintf(p.w, format, args...)
	}
}
