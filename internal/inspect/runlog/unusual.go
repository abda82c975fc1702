package runlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	mostSeeds      = 6         // that are tried for passing runs
	enoughPassing  = 5         // runs to compare with
	mostStepsSpent = 2_000_000 // on those seeds; the run that exceeds it is the last
	leastShown     = 3         // Induced fills up to so many lines
	mostShown      = 6         // lines
	mostRunes      = 220       // of each
)

// UnusualLine is a template that only the failed run logged, with its first occurrence.
type UnusualLine struct {
	Entry
	Template string   `json:"template"`
	Count    int      `json:"count"`
	Nodes    []string `json:"nodes"` // in the order of their first occurrence
}

// Unusual is the result of comparing a failure's log with those of passing runs.
type Unusual struct {
	Lines   []UnusualLine `json:"lines"`        // in the order of their first occurrence
	Passing int           `json:"passing_runs"` // that it was compared with
	// Induced are the errors that passing runs with faults log too, but the failure's plan without its faults does not.
	Induced []UnusualLine `json:"induced,omitempty"`
}

// Baseline knows the errors and warnings of a scenario's passing runs. It runs them when it first needs them, and is safe for
// concurrent use. Its answers do not depend on earlier questions.
type Baseline struct {
	scenario *harness.Scenario
	seeds    [mostSeeds]func() sample
}

// sample is what one run logged.
type sample struct {
	passed    bool
	steps     uint64
	templates map[string]bool
}

// NewBaseline returns the baseline of a scenario.
func NewBaseline(s *harness.Scenario) *Baseline {
	b := &Baseline{scenario: s}
	for i := range b.seeds {
		b.seeds[i] = sync.OnceValue(func() sample { return b.takeSample(s.Plan(uint64(i + 1))) })
	}
	return b
}

func (b *Baseline) takeSample(p nemesis.Plan) sample {
	templates := map[string]bool{}
	r := b.replayOutput(p, harness.Options{}, func(e Entry) { templates[logline.Template(e.Text)] = true })
	return sample{r.Verdict == checkers.Valid, r.Steps, templates}
}

// replayOutput calls visit with the errors and warnings of a run.
func (b *Baseline) replayOutput(p nemesis.Plan, o harness.Options, visit func(Entry)) harness.Result {
	c := newCollector(b.scenario, p, func(e Entry) {
		if e.IsTrouble() {
			visit(e)
		}
	})
	o.Observer = outputObserver{c}
	return b.scenario.Run(p, o)
}

// outputObserver hides ObserveFile, which takes a stack for each write, and cuts lines that would take long to classify.
type outputObserver struct{ sim.Observer }

func (o outputObserver) Log(id sim.NodeID, text string) {
	const maxLineBytes = 8 << 10
	o.Observer.Log(id, text[:min(len(text), maxLineBytes)])
}

// FindUnusual replays a failure, and returns the errors and warnings whose templates occur in no passing run. The passing runs are
// the failure's plan without faults, and the first few seeds, which have the errors that any fault causes.
func (b *Baseline) FindUnusual(failed *harness.Result) Unusual {
	u := Unusual{Lines: b.listTemplates(failed)}
	var induced []UnusualLine
	subtract := func(s sample) {
		if s.passed {
			u.Passing++
			u.Lines = slices.DeleteFunc(u.Lines, func(l UnusualLine) bool { return s.templates[l.Template] })
		}
	}
	if calm := failed.Plan; len(u.Lines) > 0 && len(calm.Faults) > 0 {
		calm.Faults = nil
		if subtract(b.takeSample(calm)); u.Passing > 0 {
			induced = slices.Clone(u.Lines)
		}
	}
	needsMore := func() bool { return len(u.Lines) > 0 && u.Passing < enoughPassing }
	for i, steps := 0, uint64(0); i < mostSeeds && steps < mostStepsSpent && needsMore(); i++ {
		s := b.seeds[i]()
		steps += s.steps
		subtract(s)
	}
	u.Induced = collect.Filter(induced, func(l UnusualLine) bool {
		return l.Level >= logline.Error && !slices.ContainsFunc(u.Lines, func(rare UnusualLine) bool { return rare.Template == l.Template })
	})
	return u
}

func (b *Baseline) listTemplates(failed *harness.Result) []UnusualLine {
	var lines []UnusualLine
	index := map[string]int{}
	var o harness.Options
	if failed.Stopped {
		o.UntilStep = failed.Steps
	}
	b.replayOutput(failed.Plan, o, func(e Entry) {
		template := logline.Template(e.Text)
		i, known := index[template]
		if !known {
			i, index[template] = len(lines), len(lines)
			lines = append(lines, UnusualLine{Entry: e, Template: template})
		}
		l := &lines[i]
		l.Count++
		l.Nodes = collect.AppendUnique(l.Nodes, e.Node)
	})
	// The verdict may quote a line, and need not be followed by a copy.
	return slices.DeleteFunc(lines, func(l UnusualLine) bool {
		return l.Count == 1 && (strings.Contains(failed.Detail, l.Text) || strings.Contains(failed.Detail, fmt.Sprintf("%q", l.Text)))
	})
}

// AnnotateFailures adds the unusual lines of a failure to the notes that a scenario already makes.
func AnnotateFailures(s *harness.Scenario) {
	earlier, baseline := s.Annotate, NewBaseline(s)
	s.Annotate = func(failed *harness.Result) string {
		note := ""
		if earlier != nil {
			note = earlier(failed)
		}
		return strings.TrimSpace(note + "\n" + baseline.FindUnusual(failed).String())
	}
}

// Top returns at most n lines, in their order. It prefers severe ones, and among equals those at either end: the first tend to
// tell the cause, and the last the state that the run was left in.
func (u Unusual) Top(n int) []UnusualLine {
	order := make([]int, len(u.Lines))
	for i := range order {
		order[i] = i
	}
	fromEnd := func(i int) int { return min(i, len(order)-1-i) }
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(u.Lines[b].Level, u.Lines[a].Level), cmp.Compare(fromEnd(a), fromEnd(b)))
	})
	order = order[:min(n, len(order))]
	slices.Sort(order)
	return collect.Map(order, func(i int) UnusualLine { return u.Lines[i] })
}

// String is a few lines under headings, or empty.
func (u Unusual) String() string {
	text := u.describeLines()
	for i, l := range u.Induced[:min(len(u.Induced), max(leastShown-len(u.Lines), 0))] {
		if i == 0 {
			text += "\nfirst errors that the faults cause, also in some passing runs:"
		}
		text += "\n  " + l.String()
	}
	return strings.TrimPrefix(text, "\n")
}

func (u Unusual) describeLines() string {
	if len(u.Lines) == 0 {
		return ""
	}
	var b strings.Builder
	switch u.Passing {
	case 0:
		b.WriteString("errors and warnings (no passing run was found to compare with)")
	case 1:
		b.WriteString("logged in this run, but not in a passing run")
	default:
		fmt.Fprintf(&b, "logged in this run, but not in %d passing runs", u.Passing)
	}
	if len(u.Lines) > mostShown {
		fmt.Fprintf(&b, " (%d of %d kinds of lines)", mostShown, len(u.Lines))
	}
	b.WriteString(":")
	for _, l := range u.Top(mostShown) {
		fmt.Fprintf(&b, "\n  %s", l)
	}
	return b.String()
}

func (l UnusualLine) String() string {
	text := strings.Join(strings.Fields(logline.TrimTime(l.Text)), " ")
	if runes := []rune(text); len(runes) > mostRunes {
		text = string(runes[:mostRunes-1]) + "…"
	}
	switch {
	case len(l.Nodes) > 1:
		text += fmt.Sprintf("  (%d times on %d nodes)", l.Count, len(l.Nodes))
	case l.Count > 1:
		text += fmt.Sprintf("  (%d times)", l.Count)
	}
	return fmt.Sprintf("%s %s  %s", l.At, l.Node, text)
}
