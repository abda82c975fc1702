package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/cli/internal/inspect"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

func runCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "run RUN|DIR [--step K] [--stacks] [--trace FILE] [--report FILE] [--out FILE] [--json]",
		Short: "Run and check one seed, one plan or a directory of plans.",
		Long: `Run one seed, or a plan from a file, and check its properties. A failing run is rerun twice, with a trace and a hash of
all state. If the runs are identical, the failure is printed with the steps that led to it; otherwise a determinism
failure is reported.

A plan may come from "plan --out", possibly edited, or from shrink. Given a directory, run executes all its *.json files
in order of name and summarizes them. A file from another build may produce a different run, so it gets a warning.`,
		Example: a.Examples(
			"run {scenario} --seed 7", "",
			"run {scenario} --seed 7 --step 1893", "stop at that step and print the steps before it",
			"run {scenario} --seed 7 --trace 7.trace", "record a trace, for the trace command",
			"run {scenario} --seed 7 --report 7.html", "write an HTML report",
			"run findings/some-finding.json", "reproduce a sweep's finding",
			"run testdata/seedbed/TestKV", "run every plan in a corpus"),
	}
	which := a.NewChoice(c)
	until := flags.New(c, "step", "K", "stop after this step and its handler's other effects, and check the run so far", flags.Ordinal("step")).
		Alias(c, "until-step")
	withStacks := flags.NewBool(c, "stacks", "also show the goroutines of real programs after the last step")
	record := flags.New(c, "trace", "FILE", "record a trace in this file", flags.Path)
	page := flags.New(c, "report", "FILE", "write an HTML report to this file", flags.Path)
	asJSON := flags.NewJSON(c, "print JSON: one object")
	c.RunE = func(c *cobra.Command, args []string) error {
		source, err := which.ParseSource(args)
		if err != nil {
			return err
		}
		if isFolder(source.File) {
			for _, flag := range []string{until.Name, withStacks.Name, record.Name, page.Name} {
				if c.Flags().Changed(flag) {
					return fmt.Errorf("--%s applies to a single run, but %s is a directory; name a plan file", flag, source.File)
				}
			}
			return runCorpus(a, source, asJSON.Value)
		}
		in, err := a.OpenSource(source, app.ResolvePlan)
		if err != nil {
			return err
		}
		r := runner{Input: in, until: until.Value, trace: record.Value, page: page.Value}
		if err := r.run(); err != nil {
			return err
		}
		r.suggestVerify()
		if withStacks.Value {
			return r.printWithStacks(asJSON.Value)
		}
		if asJSON.Value {
			return a.PrintJSON(r.json())
		}
		return r.print()
	}
	return a.WithOut(c, app.OutRoute{Extension: ".trace", Flag: record}, app.OutRoute{Extension: ".html", Flag: page})
}

// runner is one run of the run command.
type runner struct {
	app.Input
	until uint64 // 0 for the whole run
	trace string // where to; empty for nowhere
	page  string // likewise

	result  *harness.Result
	wall    time.Duration
	failure *harness.Failure // of a run that was confirmed; nil otherwise
}

// run runs the plan, and again if the first run says more than "valid".
func (r *runner) run() error {
	o := harness.Options{UntilStep: r.until, Deep: true, Watchdog: r.Watchdog}
	run := func(w io.Writer) (err error) {
		start := time.Now()
		if w == nil {
			result := r.Scenario.Run(r.Plan, o)
			r.result = &result
		} else {
			r.result, err = r.Scenario.Record(r.Plan, o, w)
		}
		r.wall = time.Since(start)
		return err
	}
	var recorded bytes.Buffer
	var err error
	if err = cmp.Or(r.CheckOutput("trace", r.trace), r.CheckOutput("report", r.page)); err != nil {
		return err
	}
	beside, _ := report.Linear(r.page, nil)
	if r.page != "" && r.Scenario.Linear != nil {
		if err = r.CheckOutput("report", beside); err != nil {
			return err
		}
	}
	if r.page != "" && r.trace != "" {
		switch trace := filepath.Clean(r.trace); trace {
		case filepath.Clean(r.page), filepath.Clean(beside):
			return fmt.Errorf("--trace: %s would be overwritten by --report; choose another path", r.trace)
		}
	}
	switch {
	case r.trace == "" && r.page == "":
		err = run(nil)
	case r.trace == "":
		err = run(&recorded)
	default:
		err = app.WriteFile("trace", r.trace, func(w io.Writer) error { return run(io.MultiWriter(w, &recorded)) })
	}
	if err != nil {
		return err
	}
	if r.result.Verdict != checkers.Valid || r.result.Stopped {
		if r.failure, err = r.Scenario.Confirm(r.result); err != nil {
			return err
		}
	}
	if r.page != "" {
		if err := r.writePages(recorded.Bytes()); err != nil {
			return err
		}
	}
	r.warnOfMissedEvents(r.result.Missed)
	r.escalateForVerdict()
	return nil
}

func (r *runner) warnOfMissedEvents(missed []nemesis.MissedEvent) {
	for _, m := range missed {
		r.Warnf("%s: %s", cmp.Or(r.File, r.Arguments()), m)
	}
}

func (r *runner) escalateForVerdict() {
	switch {
	case r.failure != nil && r.failure.Divergence != nil:
		r.Escalate(app.ExitNondeterministic)
	case !r.result.Expected:
		r.Escalate(app.ExitViolated)
	}
}

// writePages writes the page of the run, and that of its history, if there is one.
func (r *runner) writePages(recorded []byte) error {
	linear, err := r.Scenario.LinearPage(r.result, recorded)
	if err != nil {
		return err
	}
	beside, links := report.Linear(r.page, linear)
	t, err := trace.Open(bytes.NewReader(recorded), int64(len(recorded)))
	if err != nil {
		return err
	}
	var programs *story.Story
	if story.Applies(t) && !r.result.Stopped { // its replays would go beyond --until-step
		if programs, _, err = r.tellStory(t, nil); err != nil {
			return err
		}
	}
	page, err := story.Page(recorded, programs, report.About{Commands: r.commands(), Links: links})
	if err != nil {
		return err
	}
	if linear != nil {
		if err := app.WriteBytes("report", beside, linear); err != nil {
			return err
		}
	}
	return app.WriteBytes("report", r.page, page)
}

// commands are what a page says to type.
func (r *runner) commands() []report.Command {
	list := []report.Command{{For: "reproduce", Line: r.repeat()}}
	if r.result.Verdict == checkers.Invalid {
		list = append(list, app.ExplainCommands(r.Again, r.Arguments(), r.Plan)...)
	}
	file := r.trace
	if file == "" { // which is no more than a command away
		file = strings.TrimSuffix(r.page, ".html") + ".trace"
		list = append(list, report.Command{For: "record a trace", Line: fmt.Sprintf("%s run %s --trace %s", r.Again, r.Arguments(), cmdline.Quote(file))})
	}
	return append(list, app.TraceCommands(r.Again, file)...)
}

// print says what came of the run: a line, and for a failure all there is to say.
func (r *runner) print() error {
	res := r.result
	verdict := res.Line()
	switch {
	case r.failure != nil && r.failure.Divergence != nil:
		verdict = "not deterministic"
	case res.Verdict == checkers.Unknown:
		verdict = "undecided, which counts as a failure: " + verdict
	case res.Verdict == checkers.Invalid && res.Expected:
		verdict = "as expected of this demonstration: " + verdict
	case res.Stopped && res.Verdict == checkers.Valid:
		verdict = "no violation so far, stopped by --step"
	}
	fmt.Fprintf(r.Stdout, "%s seed=%d  %s; %d steps, %s virtual, %s wall, hash %016x\n", res.Scenario, res.Plan.Seed, verdict,
		res.Steps, res.Virtual, r.wall.Round(100*time.Microsecond), res.Hash)
	if text := r.Finding.Compare(res); text != "" {
		fmt.Fprintln(r.Stdout, text)
	}
	switch {
	case r.failure == nil:
		// One plan may well exercise little, for example after shrinking, so only a sweep fails for that.
		for _, remark := range r.Scenario.RemarksOn(res) {
			if remark.Fails {
				fmt.Fprintln(r.Stderr, app.RemarkText("warning", r.Scenario.Name, remark))
			}
		}
		return nil
	case r.failure.Divergence == nil && res.Verdict == checkers.Valid:
		return r.failure.WriteLast(r.Stdout, res.Steps)
	}
	return r.failure.Write(r.Stdout, r.repeat())
}

// printWithStacks prints a run, and the goroutines at its last step.
func (r *runner) printWithStacks(asJSON bool) error {
	programs, texts, err := inspect.CaptureGoroutines(r.Input, r.until)
	if err != nil {
		return fmt.Errorf("--stacks: %w", err)
	}
	if asJSON {
		return r.PrintJSON(struct {
			runJSON
			Programs []inspect.ProgramJSON `json:"programs"`
		}{r.json(), programs})
	}
	if err := r.print(); err != nil {
		return err
	}
	_, err = fmt.Fprint(r.Stdout, "\n", strings.Join(texts, "\n"))
	return err
}

// repeat is the line that repeats the run.
func (r *runner) repeat() string {
	line := r.Again + " run " + r.Arguments()
	if r.until > 0 {
		return fmt.Sprintf("%s --until-step %d", line, r.until)
	}
	return line + app.UntilStep(r.Scenario, r.result, r.failure)
}

type runJSON struct {
	replay.Result
	Expected      bool             `json:"expected"`
	Stopped       bool             `json:"stopped,omitempty"`       // by --until-step
	Deterministic *bool            `json:"deterministic,omitempty"` // of a run that was repeated
	Divergence    string           `json:"divergence,omitempty"`    // the first step that differs
	Wall          float64          `json:"wall_seconds"`
	Contents      harness.Contents `json:"contents"`
	Again         string           `json:"again"`
	Plan          json.RawMessage  `json:"plan,omitempty"` // of a run that is not valid
}

func (r *runner) json() runJSON {
	j := runJSON{
		Result: replay.NewResult(r.result), Expected: r.result.Expected, Stopped: r.result.Stopped,
		Wall: r.wall.Seconds(), Contents: r.result.Contents, Again: r.repeat(),
	}
	if r.failure != nil {
		same := r.failure.Divergence == nil
		j.Deterministic, j.Note = &same, r.failure.Note
		if !same {
			j.Expected, j.Divergence = false, r.failure.Divergence.String()
		}
	}
	if r.result.Verdict != checkers.Valid {
		j.Plan, _ = r.Plan.JSON() // it has run, so it is valid
	}
	return j
}
