package sweep

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/counts"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/frontend/junit"
)

// print summarizes the sweep for people: failures first, then the tables, the remarks and the commands to try next.
func (s *sweep) print() {
	for _, p := range s.parts {
		for _, f := range s.failuresOf(p) {
			fmt.Fprintln(s.Stdout, f.Text)
		}
	}
	// Write errors stay in the sink, which reports the first.
	if s.isOverview() {
		s.printFamilies()
	} else {
		s.printSeeds()
		s.printContents()
	}
	s.printRemarks()
	s.printCodeCoverage()
	s.printNext()
}

// failuresOf describes the unexpected findings and determinism failures of a scenario.
func (s *sweep) failuresOf(p *part) (list []junit.Problem) {
	add := func(f *harness.Failure, signature, footer string) {
		var b strings.Builder
		again := fmt.Sprintf("%s run %s --seed %d%s", s.Again, cmdline.Quote(p.Scenario.Name), f.First.Seed, app.UntilStep(p.Scenario, &f.First, f))
		problem := junit.Problem{Type: "finding", Message: signature}
		if f.Divergence != nil {
			problem = junit.Problem{Type: "determinism", Message: "not deterministic"}
		}
		if err := f.Write(&b, again); err != nil {
			fmt.Fprintf(&b, "  cannot read the trace: %v\n  again: %s\n", err, again)
		}
		problem.Text = b.String() + footer
		list = append(list, problem)
	}
	for _, f := range p.unexpected() {
		add(f.failure, f.Signature, fmt.Sprintf("  in %s: %s\n  report: %s\n", countOf(f.Runs, p.Seeds), f.path, f.page))
	}
	if p.drift != nil {
		add(p.drift, "", "")
	} else if p.divergence != "" {
		list = append(list, junit.Problem{Type: "determinism", Message: "not deterministic",
			Text: fmt.Sprintf("--- FAIL: %s  not deterministic: %s\n  again: %s %s\n", p.Scenario.Name, p.divergence, s.Again, p.sweepArguments())})
	}
	return list
}

// shortfalls describes the reasons why a scenario fails a sweep although no single run does.
func (p *part) shortfalls() (list []junit.Problem) {
	name := p.Scenario.Name
	for _, r := range p.Remarks() {
		if r.Fails {
			list = append(list, junit.Problem{Type: "remark", Message: r.Summary, Text: app.RemarkText("not a pass", name, r)})
		}
	}
	missing := p.Missing()
	if p.Scenario.Anomaly != "" && p.Invalid == 0 && p.Seeds >= harness.MinSeeds {
		missing = append(missing, "a violation of "+p.Scenario.Anomaly)
	}
	for _, property := range missing {
		list = append(list, junit.Problem{Type: "never", Message: "never observed: " + property,
			Text: fmt.Sprintf("never: %s has not shown %s in %d seeds", name, property, p.Seeds)})
	}
	return list
}

// sweepArguments returns the arguments that sweep the same seeds of this scenario alone.
func (p *part) sweepArguments() string {
	return fmt.Sprintf("sweep %s --seeds %s", cmdline.Quote(p.Scenario.Name), p.seeds)
}

func (s *sweep) printSeeds() {
	t := cmdline.Table{Right: 11}
	t.Add("scenario", "seeds", "valid", "invalid", "unknown", "steps", "virtual", "steps/s", "seeds/s", "sometimes", "floors", "covered")
	var sum totals
	for _, p := range s.parts {
		one := p.totals()
		sum.add(one)
		held, all := p.sometimes()
		floors := len(p.Scenario.Floors)
		can := len(p.Coverage())
		t.Add(append(one.row(p.Scenario.Name), ratio(held, all), ratio(floors-len(p.BelowFloor()), floors),
			ratio(can-len(p.Uncovered()), can), p.qualifiedOutcome())...)
	}
	if len(s.parts) > 1 {
		t.Add(sum.row("all")...)
	}
	fmt.Fprint(s.Stdout, t.String(), s.describeTime(sum.wall))
}

// describeTime returns the line below a table of results.
func (s *sweep) describeTime(wall time.Duration) string {
	how := app.Plural(s.workers, "run") + " at once"
	if len(s.merged) > 0 {
		how = "summed over " + app.Plural(len(s.merged), "file")
	}
	return fmt.Sprintf("in %s, %s\n", wall.Round(time.Millisecond), how)
}

// outcome is a part's verdict in a few words.
func (p *part) outcome() string {
	var words []string
	if p.diverged() {
		words = append(words, "NOT DETERMINISTIC")
	}
	if n := len(p.unexpected()); n > 0 {
		words = append(words, "FAILED: "+app.Plural(n, "finding"))
	}
	if n := len(p.Missing()); n > 0 {
		words = append(words, fmt.Sprintf("FAILED: %d never held", n))
	}
	for _, r := range p.Remarks() {
		if r.Fails {
			words = append(words, "FAILED: "+r.Summary)
		}
	}
	switch {
	case p.Scenario.Anomaly == "":
	case p.Invalid > 0:
		words = append(words, "shows its anomaly")
	case p.Seeds >= harness.MinSeeds:
		words = append(words, "FAILED: does not show its anomaly")
	default:
		words = append(words, "has not shown its anomaly yet")
	}
	if len(words) == 0 {
		return "as expected"
	}
	return strings.Join(words, ", ")
}

// qualifiedOutcome adds the remarks that do not fail the sweep, which a reader of the verdict should not miss.
func (p *part) qualifiedOutcome() string {
	text := p.outcome()
	for _, r := range p.Remarks() {
		if !r.Fails {
			text += "; " + r.Summary
		}
	}
	return text
}

// headlines are the counts that a sweep of several scenarios prints, with their columns.
var headlines = [][2]string{
	{"operations", "operations"}, {"ok", "ok"}, {"info", "info"}, {"crashes", "crashes"},
	{"crashes with unsynced data", "unsynced"}, {"planned partition", "partitions"}, {"long pauses", "long pauses"},
	{"leader changes", "leader changes"}, {"packets delivered", "packets"}, {"virtual ms", "virtual ms"},
}

// printContents prints what the runs contained: the headlines of several scenarios, all that is known of a single one.
func (s *sweep) printContents() {
	if len(s.parts) == 1 {
		s.printAll(s.parts[0])
		return
	}
	var names, columns []string
	for _, h := range headlines {
		if slices.ContainsFunc(s.parts, func(p *part) bool { return p.Total(h[0]) > 0 }) {
			names, columns = append(names, h[0]), append(columns, h[1])
		}
	}
	if len(names) == 0 {
		return
	}
	t := cmdline.Table{Right: len(columns)}
	t.Add(append([]string{"median per seed"}, columns...)...)
	for _, p := range s.parts {
		row := []string{p.Scenario.Name}
		for _, name := range names {
			row = append(row, strconv.FormatInt(p.Median(name), 10))
		}
		t.Add(row...)
	}
	fmt.Fprint(s.Stdout, "\n", t.String())
}

// printAll prints the counts of a single scenario with its floors, and how often each property was seen to hold.
func (s *sweep) printAll(p *part) {
	floors := make(map[string]string)
	for _, f := range p.Scenario.Floors {
		floors[f.Count] = strconv.FormatInt(f.Least, 10)
	}
	t := cmdline.Table{Right: 3}
	t.Add("count", "median", "floor", "total")
	for _, name := range p.Counts() {
		if strings.HasPrefix(name, counts.ForRemark) {
			continue
		}
		t.Add(name, strconv.FormatInt(p.Median(name), 10), floors[name], strconv.FormatInt(p.Total(name), 10))
	}
	fmt.Fprint(s.Stdout, "\n", t.String())
	t = cmdline.Table{Right: 3}
	t.Add("property", "held", "in seeds", "violated in")
	for _, c := range p.Checks.Tallies() {
		t.Add(c.String(), strconv.FormatUint(c.Held, 10), strconv.Itoa(c.Runs), strconv.Itoa(c.Violated))
	}
	fmt.Fprint(s.Stdout, "\n", t.String())
	t = cmdline.Table{Right: 2}
	t.Add("coverage point", "times", "in seeds")
	for _, c := range p.Coverage() {
		t.Add(c.Name, strconv.FormatInt(c.Times, 10), strconv.FormatInt(c.Runs, 10))
	}
	if len(t.Rows) > 1 {
		fmt.Fprint(s.Stdout, "\n", t.String())
	}
}

func (s *sweep) printRemarks() {
	var lines []string
	overview := s.isOverview()
	for _, p := range s.parts {
		if p.Unknown > 0 {
			lines = append(lines, fmt.Sprintf("unknown: %s could not decide %s", p.Scenario.Name, countOf(p.Unknown, p.Seeds)))
		}
		for _, problem := range p.shortfalls() {
			lines = append(lines, problem.Text)
		}
		if lines = append(lines, p.notes()...); !overview {
			lines = append(lines, p.warnings()...)
		}
	}
	if overview {
		lines = append(lines, s.countWarnings()...)
	}
	if s.interrupted {
		lines = append(lines, "interrupted: these are the results so far")
	}
	if len(lines) > 0 {
		fmt.Fprintf(s.Stdout, "\n%s\n", strings.Join(lines, "\n"))
	}
}

// notes returns the remarks that do not fail the sweep.
func (p *part) notes() (lines []string) {
	for _, r := range p.Remarks() {
		if !r.Fails {
			lines = append(lines, app.RemarkText("note", p.Scenario.Name, r))
		}
	}
	return lines
}

// warnings lists unreached coverage points and medians below their floors, if enough seeds ran for that to mean something.
func (p *part) warnings() (lines []string) {
	if p.Seeds < harness.MinSeeds {
		return nil
	}
	if never := p.Uncovered(); len(never) > 0 {
		lines = append(lines, fmt.Sprintf("not covered: %s never reached: %s", p.Scenario.Name, strings.Join(never, "; ")))
	}
	for _, f := range p.BelowFloor() {
		lines = append(lines, fmt.Sprintf("warning: %s has a median of %d for %q, below its floor of %d", p.Scenario.Name, p.Median(f.Count), f.Count, f.Least))
	}
	return lines
}

// printNext ends an overview or a timed sweep, which is how most people begin, with commands that show more: of the first
// failure, or else of the last demonstration, or of any run.
func (s *sweep) printNext() {
	if s.interrupted || s.seeds != nil && !s.isOverview() {
		return
	}
	command, does := "", ""
	for _, p := range s.parts {
		name := cmdline.Quote(p.Scenario.Name)
		if found := p.unexpected(); len(found) > 0 {
			seed := s.selectSeed(p.Scenario, found[0].Finding)
			command, does = fmt.Sprintf("explain %s --seed %d", name, seed), "explain the first failure"
			break
		}
		if len(p.findings) > 0 {
			seed := s.selectSeed(p.Scenario, p.findings[0].Finding)
			command, does = fmt.Sprintf("run %s --seed %d --report run.html", name, seed), "see a demonstration fail, as an HTML report"
		} else if command == "" && len(p.seeds) > 0 {
			command, does = fmt.Sprintf("run %s --seed %d --report run.html", name, p.seeds[0].First), "see a run as an HTML report"
		}
	}
	var t cmdline.Table
	t.Add("next: "+s.Again+" "+command, "# "+does)
	if s.isOverview() {
		command, does = s.suggestDetails()
		t.Add("      "+s.Again+" "+command, "# "+does)
		t.Add("      "+s.Again+" --help", "# list all commands")
	}
	fmt.Fprint(s.Stdout, "\n", t.String())
}

// totals are what scenarios have in common.
type totals struct {
	seeds, valid, invalid, unknown, steps int64
	virtual, wall                         time.Duration
}

func (p *part) totals() totals {
	return totals{p.Seeds, p.Valid, p.Invalid, p.Unknown, p.Steps, time.Duration(p.Total("virtual ms")) * time.Millisecond, p.wall}
}

func (t *totals) add(o totals) {
	t.seeds += o.seeds
	t.valid += o.valid
	t.invalid += o.invalid
	t.unknown += o.unknown
	t.steps += o.steps
	t.virtual += o.virtual
	t.wall += o.wall
}

// per is n per second of the wall clock.
func (t totals) per(n float64) float64 { return n / max(t.wall.Seconds(), 1e-9) }

func (t totals) row(name string) []string {
	return []string{
		name, strconv.FormatInt(t.seeds, 10), strconv.FormatInt(t.valid, 10), strconv.FormatInt(t.invalid, 10),
		strconv.FormatInt(t.unknown, 10), short(float64(t.steps)), t.virtual.Round(time.Second).String(),
		short(t.per(float64(t.steps))), short(t.per(float64(t.seeds))),
	}
}

// sometimes is how many of the properties of that quantifier held in any seed.
func (p *part) sometimes() (held, all int) {
	for _, t := range p.Checks.Tallies() {
		if t.Quantifier == checkers.Sometimes {
			if all++; t.Held > 0 {
				held++
			}
		}
	}
	return held, all
}

// short is a number in at most five places: 0.43, 812, 4711, 31.4k, 2.5M.
func short(n float64) string {
	switch {
	case n < 10: // real programs take seconds for a seed
		return strconv.FormatFloat(math.Round(100*n)/100, 'f', -1, 64)
	case n < 10_000:
		return strconv.FormatFloat(n, 'f', 0, 64)
	case n < 1e6:
		return strconv.FormatFloat(n/1e3, 'f', 1, 64) + "k"
	case n < 1e9:
		return strconv.FormatFloat(n/1e6, 'f', 1, 64) + "M"
	}
	return strconv.FormatFloat(n/1e9, 'f', 1, 64) + "G"
}

func ratio(n, of int) string {
	if of == 0 {
		return "-"
	}
	return fmt.Sprintf("%d/%d", n, of)
}

func countOf(n, of int64) string { return fmt.Sprintf("%d of %s", n, app.Plural(int(of), "seed")) }
