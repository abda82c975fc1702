package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

func (a *app) runCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "run SCENARIO --seed N [--nodes N] [--against REV] | --plan FILE|DIR [--until-step K] [--stacks] [--trace FILE] [--report FILE] [--json]",
		Short: "Run and check one seed, one plan or a directory of plans.",
		Long: `Run one seed, or a plan from a file, and check its properties. A failing run is rerun twice, with a trace and a hash of
all state. If the runs are identical, the failure is printed with the steps that led to it; otherwise a determinism
failure is reported.

A plan file names its scenario, so SCENARIO is optional. The file may come from "plan --json", possibly edited, from a
sweep's findings or from shrink. Given a directory, run executes all its *.json files in order of name and summarizes
them. A plan from another build may produce a different run, so it gets a warning.`,
		Example: a.examples(
			"run {scenario} --seed 7", "",
			"run {scenario} --seed 7 --until-step 1893", "stop at that step and print the steps before it",
			"run {scenario} --seed 7 --trace 7.trace", "record a trace, for the trace command",
			"run {scenario} --seed 7 --report 7.html", "write an HTML report",
			"run --plan findings/some-finding.json", "reproduce a sweep's finding",
			"run --plan testdata/seedbed/TestKV", "run every plan in a corpus"),
		ValidArgsFunction: a.completeScenarios,
	}
	which := newChoice(c, "run", "this file, or every plan in this directory")
	until := newOption(c, "until-step", "K", "stop after this step and its handler's other effects, and check the run so far", ordinal("step"))
	withStacks := newFlag(c, "stacks", "also show the goroutines of real programs after the last step")
	record := newOption(c, "trace", "FILE", "record a trace in this file", path)
	page := newOption(c, "report", "FILE", "write an HTML report to this file", path)
	asJSON := newSwitch(c, "print JSON: one object")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := which.check(); err != nil {
			return err
		}
		if plan := which.plan; plan.given && isFolder(plan.value) {
			for _, flag := range []string{until.name, withStacks.name, record.name, page.name} {
				if c.Flags().Changed(flag) {
					return fmt.Errorf("--%s applies to a single run, but %s is a directory; name a plan file", flag, plan.value)
				}
			}
			return a.runCorpus(args, plan.value, asJSON.value)
		}
		r := runner{app: a, until: until.value, trace: record.value, page: page.value}
		if err := r.from(which, args); err != nil {
			return err
		}
		if err := r.run(); err != nil {
			return err
		}
		r.suggestVerify()
		if withStacks.value {
			return r.printWithStacks(asJSON.value)
		}
		if asJSON.value {
			return a.printJSON(r.json())
		}
		return r.print()
	}
	return c
}

// runner is one run of the run command.
type runner struct {
	*app
	scenario *harness.Scenario
	plan     nemesis.Plan
	source   string   // what of the command line says which run it is: "raft/kv --seed 7"
	file     string   // the plan's; empty for a seed's
	finding  *finding // in the file, if it is one
	until    uint64   // 0 for the whole run
	trace    string   // where to; empty for nowhere
	page     string   // likewise

	result  *harness.Result
	wall    time.Duration
	failure *harness.Failure // of a run that was confirmed; nil otherwise
}

// from takes the plan of a file, or of a seed.
func (r *runner) from(which *choice, args []string) error {
	command, plan := which.command.Name(), which.plan
	if err := which.check(); err != nil {
		return err
	}
	switch {
	case plan.given && isFolder(plan.value):
		return fmt.Errorf("%s takes one plan, but %s is a directory; name a plan file in it", command, plan.value)
	case plan.given:
		return r.fromFile(args, plan.value)
	case which.seed.given:
		return r.fromSeed(which.sized(args), which.seed.value)
	}
	if _, err := r.app.scenario(args); err != nil {
		return err
	}
	return fmt.Errorf("%s needs --seed N or --plan FILE", command)
}

func (r *runner) fromSeed(args []string, seed uint64) (err error) {
	if r.scenario, err = r.app.scenario(args); err != nil {
		return err
	}
	r.plan = r.scenario.Plan(seed)
	if err := r.scenario.Check(r.plan); err != nil { // of a size that was asked for
		return fmt.Errorf("%s: %w", r.scenario.Name, err)
	}
	r.source = fmt.Sprintf("%s --seed %d", cmdline.Quote(r.scenario.Name), seed)
	return nil
}

func (r *runner) fromFile(args []string, file string) (err error) {
	if len(args) > 0 {
		if r.scenario, err = r.app.scenario(args); err != nil {
			return err
		}
	}
	if r.plan, r.finding, err = readPlan(file); err != nil {
		if world := worldOf(file); world != "" { // some kinds of faults are known only where real programs can run
			if _, err := r.registry.Find(world); err != nil {
				return err
			}
		}
		return err
	}
	if err := r.findScenario(file); err != nil {
		return err
	}
	for _, text := range r.scenario.Warnings(r.plan) {
		fmt.Fprintf(r.stderr, "%s: warning: %s: %s\n", r.name, file, text)
	}
	r.file = file
	r.source = "--plan " + cmdline.Quote(file)
	return nil
}

// findScenario finds the scenario of a plan that was read, or makes sure that it is the one asked for.
func (r *runner) findScenario(file string) (err error) {
	switch {
	case r.scenario == nil:
		if r.scenario, err = r.registry.Find(r.plan.Scenario); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	case r.plan.Scenario != r.scenario.Name:
		return fmt.Errorf("%s is a plan of %s, not of %s; omit the scenario name", file, r.plan.Scenario, r.scenario.Name)
	}
	if err := r.scenario.Check(r.plan); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// run runs the plan, and again if the first run says more than "valid".
func (r *runner) run() error {
	o := harness.Options{UntilStep: r.until, Deep: true, Watchdog: harness.ExitWatchdog(r.stderr)}
	run := func(w io.Writer) (err error) {
		start := time.Now()
		if w == nil {
			result := r.scenario.Run(r.plan, o)
			r.result = &result
		} else {
			r.result, err = r.scenario.Record(r.plan, o, w)
		}
		r.wall = time.Since(start)
		return err
	}
	var recorded bytes.Buffer
	var err error
	if err = cmp.Or(writable("trace", r.trace, "plan", r.file), writable("report", r.page, "plan", r.file)); err != nil {
		return err
	}
	beside, _ := report.Linear(r.page, nil)
	if r.page != "" && r.scenario.Linear != nil {
		if err = writable("report", beside, "plan", r.file); err != nil {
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
		err = writeFile("trace", r.trace, func(w io.Writer) error { return run(io.MultiWriter(w, &recorded)) })
	}
	if err != nil {
		return err
	}
	if r.result.Verdict != checkers.Valid || r.result.Stopped {
		if r.failure, err = r.scenario.Confirm(r.result); err != nil {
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
		fmt.Fprintf(r.stderr, "%s: warning: %s: %s\n", r.name, cmp.Or(r.file, r.source), m)
	}
}

func (r *runner) escalateForVerdict() {
	switch {
	case r.failure != nil && r.failure.Divergence != nil:
		r.escalate(exitNondeterministic)
	case !r.result.Expected:
		r.escalate(exitViolated)
	}
}

// writePages writes the page of the run, and that of its history, if there is one.
func (r *runner) writePages(recorded []byte) error {
	linear, err := r.scenario.LinearPage(r.result, recorded)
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
	write := func(path string, data []byte) error {
		return writeFile("report", path, func(w io.Writer) error { _, err := w.Write(data); return err })
	}
	if linear != nil {
		if err := write(beside, linear); err != nil {
			return err
		}
	}
	return write(r.page, page)
}

// writable refuses to replace what no earlier run has left, or the file that a command reads: its plan, its trace.
func writable(flag, file, source, path string) error {
	info, err := os.Stat(file)
	if err != nil {
		return nil // not there; if it cannot be made, making it tells why
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("--%s: %s is not a regular file; choose another path", flag, file)
	}
	if read, err := os.Stat(path); err == nil && os.SameFile(read, info) {
		return fmt.Errorf("--%s: %s would overwrite the %s; choose another path", flag, file, source)
	}
	return nil
}

// writeFile writes a file that a flag asks for.
func writeFile(flag, file string, write func(w io.Writer) error) error {
	return describeWriteError(flag, file, trace.WriteFile(file, write))
}

func describeWriteError(flag, file string, err error) error {
	if cause := new(fs.PathError); errors.As(err, &cause) {
		err = fmt.Errorf("--%s: cannot write %s: %w", flag, file, cause.Err) // the error is about a temporary file
	}
	return err
}

// commands are what a page says to type.
func (r *runner) commands() []report.Command {
	list := []report.Command{{For: "reproduce", Line: r.repeat()}}
	if r.result.Verdict == checkers.Invalid {
		list = append(list, explaining(r.again, r.source, r.plan)...)
	}
	file := r.trace
	if file == "" { // which is no more than a command away
		file = strings.TrimSuffix(r.page, ".html") + ".trace"
		list = append(list, report.Command{For: "record a trace", Line: fmt.Sprintf("%s run %s --trace %s", r.again, r.source, cmdline.Quote(file))})
	}
	return append(list,
		report.Command{For: "print the trace", Line: fmt.Sprintf("%s trace %s", r.again, cmdline.Quote(file))},
		report.Command{For: "view the trace", Line: fmt.Sprintf("%s view %s", r.again, cmdline.Quote(file))})
}

// explaining are commands that explain a violation; again calls the program, and source says which run it is.
func explaining(again, source string, p nemesis.Plan) []report.Command {
	list := []report.Command{
		{For: "shrink", Line: fmt.Sprintf("%s shrink %s", again, source)},
		{For: "explain", Line: fmt.Sprintf("%s explain %s", again, source)},
	}
	if len(p.Faults) > 0 {
		list = append(list, report.Command{For: "find the necessary faults", Line: fmt.Sprintf("%s diff %s", again, source)})
	}
	return list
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
		verdict = "no violation so far, stopped by --until-step"
	}
	fmt.Fprintf(r.stdout, "%s seed=%d  %s; %d steps, %s virtual, %s wall, hash %016x\n", res.Scenario, res.Plan.Seed, verdict,
		res.Steps, res.Virtual, r.wall.Round(100*time.Microsecond), res.Hash)
	if text := r.finding.compare(res); text != "" {
		fmt.Fprintln(r.stdout, text)
	}
	switch {
	case r.failure == nil:
		// One plan may well exercise little, for example after shrinking, so only a sweep fails for that.
		for _, remark := range r.scenario.RemarksOn(res) {
			if remark.Fails {
				fmt.Fprintln(r.stderr, remarkText("warning", r.scenario.Name, remark))
			}
		}
		return nil
	case r.failure.Divergence == nil && res.Verdict == checkers.Valid:
		return r.failure.WriteLast(r.stdout, res.Steps)
	}
	return r.failure.Write(r.stdout, r.repeat())
}

// repeat is the line that repeats the run.
func (r *runner) repeat() string {
	line := r.again + " run " + r.source
	if r.until > 0 {
		return fmt.Sprintf("%s --until-step %d", line, r.until)
	}
	return line + untilStep(r.scenario, r.result, r.failure)
}

// untilStep is the flag that stops at the step of a violation seen online. One that was found when all was over needs the
// whole run, and runs that differ have no step in common.
func untilStep(s *harness.Scenario, r *harness.Result, f *harness.Failure) string {
	if r.Step == 0 || r.Virtual >= clock.Time(r.Plan.Duration+s.Tail) || f != nil && f.Divergence != nil {
		return ""
	}
	return fmt.Sprintf(" --until-step %d", r.Step)
}

// resultJSON is a run as JSON, in the run command's output and in findings.
type resultJSON struct {
	Scenario string     `json:"scenario"`
	Seed     string     `json:"seed"`
	Verdict  string     `json:"verdict"`
	Property string     `json:"property"` // that was violated or is undecided, with its quantifier; else empty
	Detail   string     `json:"detail,omitempty"`
	Symptom  string     `json:"symptom,omitempty"`
	Stack    string     `json:"stack,omitempty"`
	Note     string     `json:"note,omitempty"` // see harness.Failure
	Step     uint64     `json:"step"`           // of the violation; 0 if there is none
	At       clock.Time `json:"at_ns,omitempty"`
	Node     string     `json:"node,omitempty"`
	Steps    uint64     `json:"steps"`
	Virtual  float64    `json:"virtual_seconds"`
	Hash     string     `json:"hash"`
	DeepHash string     `json:"deep_hash,omitempty"`
}

func newResultJSON(r *harness.Result) resultJSON {
	j := resultJSON{
		Scenario: r.Scenario, Seed: strconv.FormatUint(r.Plan.Seed, 10), Verdict: r.Verdict.String(), Property: r.Property, Detail: r.Detail, Stack: r.Stack,
		Symptom: r.Symptom, Step: r.Step, At: r.At, Steps: r.Steps, Virtual: time.Duration(r.Virtual).Seconds(), Hash: hashText(r.Hash),
	}
	if r.DeepHash != 0 {
		j.DeepHash = hashText(r.DeepHash)
	}
	switch client := int(r.Node) - r.Plan.Nodes; {
	case r.Node == sim.Nobody:
	case client > 0:
		j.Node = fmt.Sprintf("c%d", client)
	default:
		j.Node = r.Node.String()
	}
	return j
}

func hashText(hash uint64) string { return fmt.Sprintf("%016x", hash) }

type runJSON struct {
	resultJSON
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
		resultJSON: newResultJSON(r.result), Expected: r.result.Expected, Stopped: r.result.Stopped,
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
		j.Plan, _ = r.plan.JSON() // it has run, so it is valid
	}
	return j
}
