package cli

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

func diffCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "diff RUN [--without K] | FILE FILE [--report FILE] [--out FILE] [--json]",
		Short: "Compare a run with and without a fault, and show where they diverge.",
		Long: `Run one seed or plan twice, with and without some of its faults, and show where the runs diverge: the first step that
differs, and when the difference reaches each node. Everything else stays the same, since packet delays and losses, disk
latencies and each node's random numbers do not depend on other faults. Faults are numbered as "plan" prints them.

By default diff removes each fault in turn and prints one line per fault. Removing a fault changes everything after it,
so a violation may disappear by luck. In that case both plans are rerun with other root seeds, and the line shows how
often the violation occurred: a fault is necessary if the violation never occurs without it.

Given two files, of any scenarios, diff compares their runs instead.

Exit codes: 0 the runs were compared, whatever their verdicts.`,
		Example: a.Examples(
			"diff {scenario} --seed 7", "remove each fault in turn",
			"diff {scenario} --seed 7 --without 3", "remove the third fault, or several: 3,5-8",
			"diff {scenario} --seed 7 --without 3 --report 7.html", "show both runs in one HTML report",
			"diff one.trace other.trace", "compare two traces"),
	}
	which := a.NewChoice(c)
	without := flags.New(c, "without", "K", "remove these faults, such as 3 or 3,5-8", faultSet)
	page := flags.New(c, "report", "FILE", "write an HTML report of both runs to this file", flags.Path)
	asJSON := flags.NewJSON(c, "print JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		d := differ{page: page.Value}
		twoFiles := len(args) == 2 && !which.Seed.Given && !which.Plan.Given && which.NamesFile(args[0])
		var err error
		switch {
		case twoFiles && without.Given:
			err = errors.New("--without applies to one run, not to two files")
		case twoFiles:
			err = d.compareFiles(a, args)
		default:
			d.Input, err = which.Open(args, app.ResolvePlan)
		}
		switch {
		case err != nil || twoFiles:
		case without.Given:
			err = d.leaveOut(without)
		case page.Given:
			err = errors.New("--report needs --without: the report compares two runs")
		default:
			return d.each(asJSON.Value)
		}
		switch {
		case err != nil:
			return err
		case asJSON.Value:
			return a.PrintJSON(d.json())
		}
		return d.print()
	}
	return a.WithOut(c, app.OutRoute{Extension: ".html", Flag: page})
}

// faultSet reads the numbers of faults.
func faultSet(text string) (seeds.Ranges, error) {
	rs, err := seeds.Parse(text)
	if err != nil {
		return nil, fmt.Errorf(`%q is not a list of faults; use the numbers that "plan" prints, such as 3 or 3,5-8`, text)
	}
	return rs, nil
}

// differ is one run of the diff command.
type differ struct {
	app.Input                // the run with all its faults, or the second of two files
	page      string         // where to; empty for nowhere
	missing   []report.Fault // that are left out
	again     string         // the line that compares the runs again
	sides     [2]report.Side
	traces    [2]*trace.Reader
	apart     []trace.Apart
	chances   *chancesJSON // nil: they were not tried
}

// compareFiles compares the runs in two files.
func (d *differ) compareFiles(a *app.App, paths []string) (err error) {
	for i, path := range paths {
		if path == "" {
			return errors.New("the path is empty")
		}
		if d.Input, err = a.OpenSource(replay.Source{File: path}, app.PreferTrace); err != nil {
			return err
		}
		if err := d.CheckOutput("report", d.page); err != nil {
			return err
		}
		if err := d.take(i, path, d.Run); err != nil {
			return err
		}
	}
	d.again = fmt.Sprintf("%s diff %s %s", d.App.Again, cmdline.Quote(paths[0]), cmdline.Quote(paths[1]))
	return d.compare()
}

// leaveOut runs the plan, and runs it without some of its faults.
func (d *differ) leaveOut(numbers *flags.Option[seeds.Ranges]) error {
	p := d.Plan
	p.Faults = nil
	for i, e := range d.Plan.Faults {
		if n := uint64(i + 1); !slices.ContainsFunc(numbers.Value, func(r seeds.Range) bool { return r.First <= n && n <= r.Last }) {
			p.Faults = append(p.Faults, e)
			continue
		}
		d.missing = append(d.missing, d.newFault(i, e))
	}
	if uint64(len(d.missing)) != numbers.Value.Len() {
		return fmt.Errorf("--without %s: the plan has only %s", numbers.Text, app.Plural(len(d.Plan.Faults), "fault"))
	}
	if err := d.Scenario.Check(p); err != nil {
		return fmt.Errorf("--without %s leaves a plan that cannot be run: %w", numbers.Text, err)
	}
	if err := d.CheckOutput("report", d.page); err != nil {
		return err
	}
	d.again = fmt.Sprintf("%s diff %s --without %s", d.App.Again, d.Arguments(), numbers.Text)
	if err := d.record(0, "with", d.Plan); err != nil {
		return err
	}
	if err := d.record(1, "without", p); err != nil {
		return err
	}
	if h, other := d.traces[0].Header(), d.traces[1].Header(); h.Violated() && other.Property != h.Property {
		n := countTrials(2, max(h.Steps, other.Steps))
		d.chances = &chancesJSON{n, d.countViolations(d.Plan, h.Property, n), d.countViolations(p, h.Property, n)}
	}
	return d.compare()
}

// record runs a plan.
func (d *differ) record(i int, label string, p nemesis.Plan) error {
	return d.take(i, label, &replay.Run{Scenario: d.Scenario, Plan: p})
}

func (d *differ) take(i int, label string, run *replay.Run) error {
	t, err := run.Trace()
	if err != nil {
		return err
	}
	d.traces[i] = t.Reader
	file, err := t.Bytes()
	if err == nil {
		d.sides[i], err = report.NewSide(label, file)
	}
	return err
}

func (d *differ) compare() (err error) {
	if d.apart, err = trace.Diff(d.traces[0], d.traces[1]); err != nil || d.page == "" {
		return err
	}
	return app.WriteFile("report", d.page, func(w io.Writer) error {
		for i := range d.sides {
			d.sides[i].Commands = []report.Command{{For: "compare again", Line: d.again}}
		}
		return report.WritePair(w, d.sides[0], d.sides[1], d.missing, d.apart)
	})
}

// print says what came of both runs, where they come apart first, and how that spreads.
func (d *differ) print() error {
	h, other := d.traces[0].Header(), d.traces[1].Header()
	subject := seedLine(&h)
	if second := seedLine(&other); second != subject { // recordings are of whatever they are
		subject += ", and " + second
	}
	width := max(len(d.sides[0].Label), len(d.sides[1].Label))
	fmt.Fprintln(d.Stdout, subject)
	for i, t := range d.traces {
		h := t.Header()
		fmt.Fprintf(d.Stdout, "  %-*s  %s\n", width, d.sides[i].Label, runLine(&h))
	}
	for _, fault := range d.missing {
		fmt.Fprintf(d.Stdout, "  left out: %s\n", faultText(fault))
	}
	if c := d.chances; c != nil {
		fmt.Fprintf(d.Stdout, "  with other seeds the violation occurred in %d of %d runs with %s, and in %d without\n", c.With, c.Chances, pronounFor(len(d.missing)), c.Without)
	}
	if len(d.apart) == 0 {
		_, err := fmt.Fprintln(d.Stdout, "no step differs up to the end of the shorter run")
		return err
	}
	first := &d.apart[0]
	fmt.Fprintf(d.Stdout, "first difference, at %s on %s:\n", first.At(), h.Name(first.Node))
	for i, s := range []*trace.Step{first.A, first.B} {
		text, err := stepLine(d.traces[i], s)
		if err != nil {
			return err
		}
		fmt.Fprintf(d.Stdout, "  %-*s  %s\n", width, d.sides[i].Label, text)
	}
	var spread []string
	for _, x := range d.apart[1:] {
		spread = append(spread, fmt.Sprintf("%s at %s", h.Name(x.Node), x.At()))
	}
	if len(spread) > 0 {
		fmt.Fprintf(d.Stdout, "it spreads to %s\n", app.ListSome(spread))
	}
	return nil
}

// stepLine is a step as the trace command prints it.
func stepLine(t *trace.Reader, s *trace.Step) (string, error) {
	if s == nil {
		return "no more steps of this node", nil
	}
	var b strings.Builder
	err := trace.Print(&b, t.Header(), trace.Steps(*s))
	return strings.TrimRight(b.String(), "\n"), err
}

// each leaves out one fault after the other.
func (d *differ) each(asJSON bool) error {
	plan := d.Plan
	if len(plan.Faults) == 0 {
		return fmt.Errorf("%s has no faults to leave out", d.Arguments())
	}
	if err := d.record(0, "with", plan); err != nil {
		return err
	}
	h := d.traces[0].Header()
	all := eachJSON{Scenario: h.Scenario, Seed: h.Seed, sideJSON: newSideJSON(d.traces[0])}
	var t cmdline.Table
	for i, e := range plan.Faults {
		if clock.Time(e.At) > h.Virtual {
			all.Later++
			continue
		}
		p := removeFault(plan, i)
		one := leftOutJSON{Fault: d.newFault(i, e)}
		if err := d.Scenario.Check(p); err != nil {
			one.Why = err.Error()
			t.Add(strconv.Itoa(one.Number), e.When(), d.Scenario.Rename(d.Plan, e.String()), "", "cannot be left out: "+one.Why)
		} else {
			if err := d.record(1, "without", p); err != nil {
				return err
			}
			apart, err := trace.Diff(d.traces[0], d.traces[1])
			if err != nil {
				return err
			}
			side, differs := newSideJSON(d.traces[1]), "no step differs"
			if len(apart) > 0 {
				one.First = &report.Apart(&h, apart)[0]
				differs = fmt.Sprintf("%s on %s", apart[0].At(), h.Name(apart[0].Node))
			}
			one.sideJSON = &side
			verdict := side.Verdict
			switch {
			case side.Property != h.Property:
				all.Needed++
			case h.Property != "":
				verdict = "same violation"
			}
			t.Add(strconv.Itoa(one.Number), e.When(), d.Scenario.Rename(d.Plan, e.String()), differs, verdict)
		}
		all.Without = append(all.Without, one)
	}
	if h.Violated() {
		d.tryOtherSeeds(&all, &t)
	}
	if asJSON {
		return d.PrintJSON(all)
	}
	fmt.Fprintf(d.Stdout, "%s seed=%d  %s\n", h.Scenario, h.Seed, runLine(&h))
	t.Rows = slices.Insert(t.Rows, 0, all.tableHeader())
	if err := t.Write(d.Stdout); err != nil {
		return err
	}
	if all.Later > 0 {
		fmt.Fprintf(d.Stdout, "%s would be injected after the end of the run\n", app.Plural(all.Later, "more fault"))
	}
	if !h.Violated() {
		return nil
	}
	_, err := fmt.Fprintln(d.Stdout, all.describeNecessity(len(plan.Faults)))
	return err
}

func seedLine(h *trace.Header) string { return fmt.Sprintf("%s seed=%d", h.Scenario, h.Seed) }

// runLine is what came of a run.
func runLine(h *trace.Header) string {
	return fmt.Sprintf("%s; %d steps, %s virtual, hash %016x", h.Verdict, h.Steps, h.Virtual, h.Hash)
}

// newFault is a fault of a plan, with its times.
func (d *differ) newFault(i int, e nemesis.Event) report.Fault {
	return report.Fault{Number: i + 1, Text: e.When() + "  " + d.Scenario.Rename(d.Plan, e.String())}
}

func faultText(f report.Fault) string { return fmt.Sprintf("%d  %s", f.Number, f.Text) }

// eachJSON is a run, and what comes of it without each of its faults.
type eachJSON struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed,string"`
	sideJSON
	Needed  int           `json:"needed"`            // faults without which the run violates something else, or nothing
	Later   int           `json:"later"`             // faults that would strike after its end
	Chances int           `json:"chances,omitempty"` // other root seeds that were tried, with all faults and without each that is needed
	Came    int           `json:"came"`              // how often the same violation came then, with all faults
	Without []leftOutJSON `json:"without"`
}

type leftOutJSON struct {
	report.Fault
	Why string `json:"why,omitempty"` // it cannot be left out
	*sideJSON
	First *report.Difference `json:"first,omitempty"`
	Came  *int               `json:"came,omitempty"` // how often the violation came with other chances; none: it is there as it is
}

// diffJSON is two runs, and where they come apart.
type diffJSON struct {
	Scenario string              `json:"scenario"`
	Seed     uint64              `json:"seed,string"`
	Missing  []report.Fault      `json:"left_out,omitempty"`
	Runs     [2]sideJSON         `json:"runs"`
	Apart    []report.Difference `json:"apart"` // a node each, in order of time
	Again    string              `json:"again"`
	Chances  *chancesJSON        `json:"chances,omitempty"` // of a violation that is gone without the faults
}

// sideJSON is one run.
type sideJSON struct {
	Label    string  `json:"label,omitempty"`
	Verdict  string  `json:"verdict"`
	Property string  `json:"property,omitempty"` // that was violated or is undecided
	Step     uint64  `json:"step,omitempty"`     // of the violation
	Steps    uint64  `json:"steps"`
	Virtual  float64 `json:"virtual_seconds"`
	Hash     string  `json:"hash"`
}

func newSideJSON(t *trace.Reader) sideJSON {
	h := t.Header()
	return sideJSON{"", h.Verdict, h.Property, h.Step, h.Steps, time.Duration(h.Virtual).Seconds(), replay.FormatHash(h.Hash)}
}

func (d *differ) json() diffJSON {
	h := d.traces[0].Header()
	j := diffJSON{Scenario: h.Scenario, Seed: h.Seed, Missing: d.missing, Apart: report.Apart(&h, d.apart), Again: d.again, Chances: d.chances}
	for i, t := range d.traces {
		j.Runs[i] = newSideJSON(t)
		j.Runs[i].Label = d.sides[i].Label
	}
	return j
}
