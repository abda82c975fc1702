package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/findings"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/search/perturb"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/nemesis"
)

func verifyCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify RUN [--schedules N] [--record] [--out FILE] [--scenario NAME] [--json]",
		Short: "Check whether a saved failure is fixed, under many schedules.",
		Long: `Run the faults and operations of a run under many schedules, and compare how often its failure (property
and symptom) occurs now with how often it did. Any edit changes a real program's schedule, so one passing replay proves
little. Each schedule has another root seed, and every second one also shifts the faults in time.

If all pass, the edit may only have moved the bug. So verify then runs variants of the plan, whose faults wait for other
syncs, events and times, fresh seeds with the same kinds of faults, and a sweep of up to 300 seeds. For a finding of
crashes or explore it repeats the search. "Fixed" also needs evidence that the property was checked, and that the plan's
faults took effect.

The earlier rate is in the file: shrink measures it, and --record adds it. Record it before you fix the bug. If the plan's
own schedule no longer fails, --record also replaces it by one that does. If the file names no failure, the first one that
occurs is verified. Other failures are listed separately.

Exit codes: 0 fixed, or saved as requested; 1 the property is violated, or the plan has another failure; 2 a usage or I/O
error; 3 the failure is not deterministic; 4 cannot tell: evidence is missing, or the earlier rate is unknown or too low;
130 interrupted before any failure.`,
		Example: a.Examples(
			"verify findings/some-finding.json --record", "before the fix: measure the rate",
			"verify findings/some-finding.json", "after the fix",
			"verify small.json --out again.json", "keep a schedule that fails on this build"),
	}
	which := a.NewChoice(c)
	schedules := flags.New(c, "schedules", "N", fmt.Sprintf("run this many other schedules (default: as the earlier rate requires, or else %d, and %d for a model)",
		verify.ProgramSchedules, verify.ModelSchedules), flags.Number(1, 100_000))
	jitter := flags.New(c, "jitter", "D", fmt.Sprintf("change the time between faults by at most this much (default: as recorded, or else %v)",
		perturb.DefaultJitter), jitterSpan)
	match := flags.New(c, "match", "REGEXP", "verify the first failure whose text matches, not the recorded one", flags.Regexp)
	scenario := flags.New(c, "scenario", "NAME", "run the plan on this scenario or cluster spec instead of its own", flags.Path)
	regression := flags.NewBool(c, "regression", "run the plan as go test does: under fewer schedules, and without other seeds")
	record := flags.NewBool(c, "record", "write this build's identity, failure and rate into the file")
	save := flags.New(c, "out", "FILE", "save a schedule that fails on this build, with its rate, as a plan", flags.Path).Alias(c, "save")
	workers := flags.NewWorkers(c)
	asJSON := flags.NewJSON(c, "print JSON: one object")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := flags.Exclude(c, "record", save.Name, "--record updates the file itself, and --"+save.Name+" writes another"); err != nil {
			return err
		}
		in, err := which.Open(args, app.ReadOnly)
		if err != nil {
			return err
		}
		v := verifier{runner: &runner{Input: in}, record: record.Value, out: save}
		if err := v.prepare(scenario.Value); err != nil {
			return err
		}
		o := verify.Defaults(v.Scenario, v.Plan.Baseline)
		if regression.Value {
			o.Regression = true
			o.Schedules = verify.RegressionSchedules(v.Scenario, v.Plan.Baseline)
		}
		if record.Value && v.Plan.Baseline.Schedules > 0 {
			o.Schedules = v.Plan.Baseline.Schedules // or else it would grow with each recording
		}
		o.Schedules, o.Match, o.Workers = cmp.Or(schedules.Value, o.Schedules), match.Value, workers.Value
		o.Sweep = !o.Regression && (!schedules.Given || schedules.Value >= verify.ProgramSchedules)
		if jitter.Given {
			o.Jitter = jitter.Value
		}
		if err := v.run(o); err != nil {
			return err
		}
		if asJSON.Value {
			return a.PrintJSON(v.json())
		}
		v.print()
		return nil
	}
	return c
}

func jitterSpan(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%q is not a duration; use a number with a unit, such as 20ms, or 0 for none", text)
	}
	return d, nil
}

// verifier is one run of the verify command.
type verifier struct {
	*runner // of the plan to verify
	record  bool
	out     *flags.Option[string]

	report      *verify.Report
	saved       string // the file that was written, if any
	interrupted bool
}

// prepare checks the flags and resolves the plan. Unlike other commands, verify expects another build and does not warn of it.
func (v *verifier) prepare(scenario string) error {
	if v.record && (v.File == "" || v.Recorded != nil) {
		return errors.New("--record updates a plan or a finding; for a seed or a trace, use --out FILE")
	}
	if scenario != "" {
		v.Plan.Scenario = scenario
		v.Scenario = nil
	}
	if err := v.CheckOutput(v.out.Name, v.out.Value); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Dir(v.out.Value)); err != nil {
		return fmt.Errorf("--%s: %w; name a file in an existing directory", v.out.Name, err)
	}
	if err := v.Resolve(); err != nil {
		return err
	}
	v.WarnOfChangedFiles()
	bare := v.Plan
	bare.Build, bare.Baseline = "", nemesis.Baseline{}
	for _, text := range v.Scenario.Warnings(bare) {
		v.Warnf("%s: %s", v.Run, text)
	}
	return nil
}

func (v *verifier) run(o verify.Options) (err error) {
	ctx, stop := app.InterruptContext()
	defer stop()
	logProgress := v.NewProgressLog()
	o.Progress = func(runs int) { logProgress("%d runs", runs) }
	o.Watchdog = v.Watchdog
	if v.report, err = verify.Check(ctx, v.Scenario, v.Plan, o); err != nil {
		return err
	}
	v.interrupted = ctx.Err() != nil
	v.warnOfMissedEvents(v.report.Missed)
	switch r := v.report; {
	case r.Example != nil && (v.record || v.out.Given) && !v.interrupted:
		return v.save(ctx, o)
	case r.Example != nil || slices.ContainsFunc(r.Others, v.concernsPlan):
		v.Escalate(app.ExitViolated)
	case v.interrupted:
		v.Escalate(app.ExitInterrupted)
	case r.Verdict() == verify.CannotTell:
		v.Escalate(app.ExitInconclusive)
	}
	return nil
}

// concernsPlan is false for an unrelated bug that only the plan of another seed has met.
func (v *verifier) concernsPlan(o verify.Other) bool {
	return o.Method != verify.FreshSeeds && o.Method != verify.SweptSeeds || o.First.Property == v.report.Now.Property
}

// warnIfFragile follows the saving of a plan that may become a regression test.
func (r *runner) warnIfFragile(file string, b nemesis.Baseline) {
	if text := verify.DescribeFragility(b, verify.RegressionSchedules(r.Scenario, b)); text != "" {
		r.Warnf("%s: %s", file, text)
	}
}

// save writes a failing schedule with its baseline, once a replay has confirmed it.
func (v *verifier) save(ctx context.Context, o verify.Options) error {
	failure, err := v.Scenario.Confirm(v.report.Example)
	if err != nil {
		return err
	}
	if failure.Divergence != nil {
		fmt.Fprintf(v.Stderr, "%s: the failure is not deterministic: %s\n", v.Name, failure.Divergence)
		v.Escalate(app.ExitNondeterministic)
		return nil
	}
	plan, err := v.report.Plan(ctx, v.Scenario, o)
	if err != nil {
		return err
	}
	flag, file, encode := v.out.Name, v.out.Value, plan.JSON
	if v.record {
		flag, file = "record", v.File
		if v.Finding != nil {
			encode = v.renewFinding(failure, plan.Baseline).Encode
		}
	}
	data, err := encode()
	if err != nil {
		return err
	}
	v.saved = file
	v.warnIfFragile(file, plan.Baseline)
	return app.WriteBytes(flag, file, data)
}

// renewFinding returns the finding with this build's rate. If the run is no longer the same, the sweep's counts and trace do not
// describe it, and are dropped.
func (v *verifier) renewFinding(failure *harness.Failure, now nemesis.Baseline) *replay.Finding {
	f := v.Finding
	if run := failure.Again; f.Hash != replay.FormatHash(run.Hash) || f.Scenario != run.Scenario {
		run.Plan.Baseline = nemesis.Baseline{}
		f = findings.New(v.App, &run, "")
		line := fmt.Sprintf("%s run --plan %s", v.Again, cmdline.Quote(v.File))
		f.Commands = replay.Commands{Seed: line, Plan: line} // no seed draws this plan
	}
	f.Digest, f.Rate = now.Digest, replay.NewRate(now)
	f.RootFiles = replay.ListRootFiles(v.Scenario, f.Plan)
	return f
}

func (v *verifier) print() {
	r := v.report
	line := func(label, format string, args ...any) {
		fmt.Fprintf(v.Stdout, "  %-8s %s\n", label, harness.Printable(fmt.Sprintf(format, args...)))
	}
	fmt.Fprintf(v.Stdout, "%s  %s\n", v.Scenario.Name, planSize(&v.Plan))
	if r.Now.Property != "" {
		line("failure", "%s", nemesis.Baseline{Property: r.Now.Property, Symptom: r.Now.Symptom})
	}
	line("before", "%s", rateText(r.Before))
	own := "does not fail this way"
	if r.OwnFails {
		own = "fails"
	}
	line("now", "%s; the plan's own schedule %s", rateText(r.Now), own)
	if len(r.Searches) > 0 {
		line("searched", "%s", collect.Join(r.Searches, ", ", func(s verify.Search) string {
			return fmt.Sprintf("%d of %d %s", s.Failed, s.Runs, s.Method)
		}))
	}
	for _, o := range r.Others {
		line("other", "%d of the %s: %s", o.Runs, o.Method, o.First.Signature())
	}
	for _, gap := range r.Gaps {
		if gap != r.Reason() {
			line("gap", "%s", gap)
		}
	}
	if v.interrupted {
		line("stopped", "by an interrupt")
	}
	switch {
	case v.saved != "":
		line("saved", "%s", v.saved)
	case v.record || v.out.Given:
		line("saved", "nothing")
	case r.Example != nil && !r.OwnFails:
		line("next", "add --save FILE to keep a schedule that fails on this build")
	case r.Example == nil && len(r.Others) > 0:
		line("next", "add --match REGEXP --save FILE to keep a schedule with another failure")
	}
	fmt.Fprintf(v.Stdout, "%s: %s\n", r.Verdict(), harness.Printable(r.Reason()))
}

// rateText is "12 of 50 schedules (24%), build 0a1b2c3d4e5f".
func rateText(b nemesis.Baseline) string {
	text := "rate unknown"
	if b.Schedules > 0 {
		text = fmt.Sprintf("%d of %s (%.3g%%)", b.Failed, app.Plural(b.Schedules, "schedule"), 100*float64(b.Failed)/float64(b.Schedules))
	}
	if b.SearchRuns > 0 {
		text += fmt.Sprintf(", %d of %d variants and fresh seeds", b.SearchFailed, b.SearchRuns)
	}
	if b.Digest != "" {
		text += ", build " + b.Digest
	}
	return text
}

// suggestVerify follows the run of a real program's plan that was, or may have been, saved for another build.
func (r *runner) suggestVerify() {
	was, is := r.Plan.Baseline.Digest, r.Scenario.Digest
	passed := r.result.Verdict == checkers.Valid && !r.result.Stopped
	otherSeedbed := r.Plan.Build != "" && r.Plan.Build != harness.ThisBuild()
	if r.File != "" && is != "" && (was != "" && was != is || passed && otherSeedbed) {
		fmt.Fprintf(r.Stderr, "%s: one run on another build does not show whether the bug is fixed; use: %s verify %s\n",
			r.Name, r.Again, cmdline.Quote(r.File))
	}
}

type verifyJSON struct {
	Scenario     string             `json:"scenario"`
	Property     string             `json:"property"` // empty if the file names no failure and none occurred
	Symptom      string             `json:"symptom,omitempty"`
	Verdict      verify.Verdict     `json:"verdict"`
	Reason       string             `json:"reason"`
	Confidence   float64            `json:"confidence"` // that the rate has dropped
	Before       *replay.Rate       `json:"before"`     // null if unknown
	Now          *replay.Rate       `json:"now"`
	DigestBefore string             `json:"digest_before,omitempty"`
	Digest       string             `json:"digest,omitempty"`
	OwnFails     bool               `json:"own_schedule_fails"`
	Example      *replay.Result     `json:"example,omitempty"`
	Others       []otherFailureJSON `json:"others"`
	Searches     []verify.Search    `json:"searches,omitempty"`
	Gaps         []string           `json:"gaps,omitempty"`
	Clean        bool               `json:"clean"` // at most the comparison of rates keeps it from being fixed
	Saved        string             `json:"saved,omitempty"`
	Interrupted  bool               `json:"interrupted"`
	FailingPlan  json.RawMessage    `json:"failing_plan,omitempty"` // of the example, or else of another failure
	Weaknesses   []string           `json:"weaknesses,omitempty"`   // of the plan as a regression test
}

type otherFailureJSON struct {
	Signature string        `json:"signature"`
	Schedules int           `json:"schedules"`
	Seed      string        `json:"seed"` // the root seed of the first
	Detail    string        `json:"detail"`
	Method    verify.Method `json:"method"`
}

func (v *verifier) json() verifyJSON {
	r := v.report
	j := verifyJSON{
		Scenario: v.Scenario.Name, Property: r.Now.Property, Symptom: r.Now.Symptom, Verdict: r.Verdict(), Reason: r.Reason(),
		Confidence: r.Confidence(), Before: replay.NewRate(r.Before), Now: replay.NewRate(r.Now), DigestBefore: r.Before.Digest,
		Digest: r.Now.Digest, OwnFails: r.OwnFails, Others: []otherFailureJSON{}, Saved: v.saved, Interrupted: v.interrupted,
		Searches: r.Searches, Gaps: r.Gaps, Clean: r.IsClean(), Weaknesses: r.ListWeaknesses(),
	}
	if failed := r.FindUnexpected(); failed != nil {
		j.FailingPlan, _ = failed.Plan.JSON() // it has run, so it is valid
	}
	if r.Example != nil {
		example := replay.NewResult(r.Example)
		j.Example = &example
	}
	for _, o := range r.Others {
		j.Others = append(j.Others, otherFailureJSON{o.First.Signature(), o.Runs, strconv.FormatUint(o.First.Seed, 10), o.First.Detail, o.Method})
	}
	return j
}
