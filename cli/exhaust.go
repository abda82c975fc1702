package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/findings"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// exhaustive is what the commands crashes and explore share: the choice of a plan, limits, and the report.
type exhaustive struct {
	runner
	noun string // what is tried: "state" or "schedule"

	which               *app.Choice
	ops, limit, workers *flags.Option[int]
	start, spent        *flags.Option[time.Duration]
	findings            *flags.Option[string]
	asJSON              *flags.Option[bool]
}

const exhaustiveExitCodes = `Exit codes: 0 the search is complete and found nothing, or it found a demonstration's anomaly; 1 a property was
violated, or the runs lack evidence; 2 a usage or I/O error; 3 a run was not deterministic; 4 nothing was found, but the
search is incomplete or some runs were undecided; 130 it was interrupted.`

func newExhaustive(a *app.App, c *cobra.Command, noun string, ops int, startUsage string) *exhaustive {
	return &exhaustive{
		runner: runner{Input: app.Input{App: a}}, noun: noun, which: a.NewChoice(c),
		ops:      newCount(c, "ops", "use the first N operations of the seed's plan", ops, 0, 100_000),
		limit:    newCount(c, "limit", "stop after N "+noun+"s", exhaust.DefaultLimit, 1, 1<<30),
		start:    flags.New(c, "start", "TIME", startUsage, planTime),
		spent:    flags.New(c, "for", "TIME", "stop after this long, such as 10m", flags.Duration),
		workers:  flags.NewWorkers(c),
		findings: flags.New(c, "findings", "DIR", `save failing plans in this directory (default "findings")`, flags.Path).Alias(c, "out"),
		asJSON:   flags.NewJSON(c, "print JSON: one object"),
	}
}

// newCount adds a numeric flag with a default.
func newCount(c *cobra.Command, name, usage string, value, least, most int) *flags.Option[int] {
	o := flags.New(c, name, "N", fmt.Sprintf("%s (default %d)", usage, value), flags.Number(least, most))
	o.Value = value
	return o
}

// newTimeSpan adds a flag for a positive span of virtual time, with a default.
func newTimeSpan(c *cobra.Command, name, usage string, value time.Duration) *flags.Option[time.Duration] {
	o := flags.New(c, name, "TIME", fmt.Sprintf("%s (default %v)", usage, value), func(text string) (time.Duration, error) {
		if _, err := flags.Duration(text); err != nil {
			return 0, err
		}
		return planTime(text)
	})
	o.Value = value
	return o
}

func planTime(text string) (time.Duration, error) {
	t, err := flags.VirtualTime(text)
	if time.Duration(t) > nemesis.MaxDuration {
		return 0, fmt.Errorf("%s is longer than %v, the maximum duration of a plan", text, nemesis.MaxDuration)
	}
	return time.Duration(t), err
}

// smallCluster is the default size where a scenario's sweeps vary it.
const smallCluster = 3

// choosePlan reads the plan of a file or a seed, by default seed 1.
func (e *exhaustive) choosePlan(args []string) (err error) {
	seed := cmp.Or(e.which.Seed.Value, 1)
	e.which.Seed.Value = seed
	e.Input, err = e.which.Open(args, app.ResolvePlan)
	switch {
	case err != nil:
		return err
	case e.File != "" && e.ops.Given:
		return fmt.Errorf("--ops and the file %s cannot be combined: a plan lists its operations", e.File)
	case e.File != "":
		return nil
	}
	if sizes := e.Scenario.Space.Nodes; sizes.Min < sizes.Max {
		small := *e.Scenario
		size := min(max(smallCluster, sizes.Min), sizes.Max)
		small.Space.Nodes, small.Space.Small = nemesis.Range[int]{Min: size, Max: size}, 0
		e.Plan = small.Plan(seed)
	}
	if n := len(e.Plan.Ops); e.ops.Given && e.ops.Value > n {
		return fmt.Errorf("--ops: the plan of seed %d has %s; ask for at most that, or draw more with %s@operations=%d",
			seed, app.Plural(n, "operation"), e.Scenario.Name, e.ops.Value)
	}
	return nil
}

func (e *exhaustive) warnUnlessTolerated(tolerated bool, faults string) {
	if !tolerated {
		e.Warnf("sweeps of %s inject no %s, so a failure may not be a bug", e.Scenario.Name, faults)
	}
}

// searchResult is a finished search, as a command presents it.
type searchResult struct {
	outcome        *exhaust.Outcome
	bounds, report any // for JSON
	printCounts    func(w io.Writer)
}

// searchGC trades memory for time, as a sweep does: nearly all that a run allocates is garbage at its end.
const searchGC = 400

// runSearch runs a search within the limits of the flags, and reports it.
func (e *exhaustive) runSearch(first bool, search func(context.Context, exhaust.Options) (searchResult, error)) error {
	dir, err := findings.OpenDir(cmp.Or(e.findings.Value, "findings"))
	if err != nil {
		return err
	}
	defer dir.Close()
	defer debug.SetGCPercent(debug.SetGCPercent(searchGC))
	interrupt, stop := app.InterruptContext()
	defer stop()
	ctx, cancel := context.WithTimeout(interrupt, cmp.Or(e.spent.Value, nemesis.Forever))
	defer cancel()
	logProgress := e.NewProgressLog()
	res, err := search(ctx, exhaust.Options{
		Limit: e.limit.Value, First: first, Workers: e.workers.Value, Watchdog: e.Watchdog,
		Progress: func(tried, pending int) {
			logProgress("%s tried, at least %d to go", app.Plural(tried, e.noun), pending)
		},
	})
	if errors.Is(err, exhaust.ErrDiverged) {
		fmt.Fprintf(e.Stderr, "%s: %s: %v\n", e.Name, e.Scenario.Name, err)
		e.Escalate(app.ExitNondeterministic)
		return nil
	}
	if err != nil {
		return err
	}
	o, stoppedBy := res.outcome, ""
	switch {
	case o.Complete:
	case interrupt.Err() != nil:
		stoppedBy = "an interrupt"
	case ctx.Err() != nil:
		stoppedBy = "--for"
	case o.Tried >= e.limit.Value:
		stoppedBy = "--limit"
	default:
		stoppedBy = "the first failure"
	}
	switch {
	case o.Failed > 0: // saveFailure sets the exit code
	case interrupt.Err() != nil:
		e.Escalate(app.ExitInterrupted)
	case len(o.Tally.Gaps()) > 0:
		e.Escalate(app.ExitViolated)
	case !o.Complete || o.Undecided > 0:
		e.Escalate(app.ExitInconclusive)
	}
	return e.reportSearch(res, stoppedBy, dir)
}

type exhaustiveJSON struct {
	Scenario   string           `json:"scenario"`
	Seed       uint64           `json:"seed,string"`
	Nodes      int              `json:"nodes"`
	Operations int              `json:"operations"`
	Bounds     any              `json:"bounds"`
	Search     any              `json:"search"`
	StoppedBy  string           `json:"stopped_by,omitempty"`
	Failures   []savedFailure   `json:"failures"`
	Remarks    []harness.Remark `json:"remarks"`
}

type savedFailure struct {
	runJSON
	Count int    `json:"count"` // of states or schedules that fail alike
	File  string `json:"file"`

	replay *runner
}

func (e *exhaustive) reportSearch(res searchResult, stoppedBy string, dir *findings.Dir) error {
	p, o := &e.Plan, res.outcome
	failures := []savedFailure{}
	for _, f := range o.Failures {
		saved, err := e.saveFailure(f, dir)
		if err != nil {
			return err
		}
		failures = append(failures, saved)
	}
	remarks := []harness.Remark{}
	if o.Failed == 0 {
		remarks = append(remarks, o.Tally.Remarks()...)
	}
	if e.asJSON.Value {
		return e.PrintJSON(exhaustiveJSON{p.Scenario, p.Seed, p.Nodes, len(p.Ops), res.bounds, res.report, stoppedBy, failures, remarks})
	}
	for i, f := range failures {
		if i > 0 && f.replay.failure.Divergence == nil { // the summary lists them all
			continue
		}
		if err := f.replay.failure.Write(e.Stdout, f.Again); err != nil {
			return err
		}
		fmt.Fprintln(e.Stdout)
	}
	fmt.Fprintf(e.Stdout, "%s seed=%d: %s, %s\n", p.Scenario, p.Seed, app.Plural(p.Nodes, "node"), app.Plural(len(p.Ops), "operation"))
	res.printCounts(e.Stdout)
	for _, f := range failures {
		fmt.Fprintf(e.Stdout, "  %d failed: %s\n    %s\n", f.Count, harness.Printable(f.replay.result.Signature()), f.File)
	}
	if o.Undecided > 0 {
		fmt.Fprintf(e.Stdout, "  %d undecided, such as: %s\n", o.Undecided, o.Reason)
	}
	for _, remark := range remarks {
		label := "note"
		if remark.Fails {
			label = "not a pass"
		}
		fmt.Fprintln(e.Stdout, app.RemarkText(label, p.Scenario, remark))
	}
	fmt.Fprintln(e.Stdout, e.describeVerdict(o, stoppedBy))
	return nil
}

func (e *exhaustive) describeVerdict(o *exhaust.Outcome, stoppedBy string) string {
	extent, found := "complete within these bounds", "no violation"
	if !o.Complete {
		extent = "incomplete, stopped by " + stoppedBy
	}
	if gaps := o.Tally.Gaps(); len(gaps) > 0 {
		found = "FAILED: " + collect.Join(gaps, ", ", func(gap harness.Remark) string { return gap.Summary })
	}
	if o.Failed > 0 {
		if found = app.Plural(o.Failed, e.noun) + " failed"; e.Code == app.ExitExpected {
			found += ", as expected of this demonstration"
		}
	}
	return extent + ": " + found
}

// saveFailure confirms a failure by replaying its plan as run would, and writes the plan.
func (e *exhaustive) saveFailure(f *exhaust.Failure, dir *findings.Dir) (savedFailure, error) {
	res := &f.Result
	res.Plan.Build = harness.ThisBuild()
	res.Plan.Baseline = nemesis.Baseline{Digest: e.Scenario.Digest, Property: res.Property, Symptom: res.Symptom}
	name := findings.Name(findings.Key{Scenario: res.Scenario, Signature: res.Signature()}, res.Seed)
	file := filepath.Join(dir.Path, name+"."+e.which.Command.Name()+".json")
	data, err := res.Plan.JSON()
	if err != nil {
		return savedFailure{}, err
	}
	dir.WriteFile(file, data)
	r := &runner{Input: app.Input{App: e.App, Run: &replay.Run{Scenario: e.Scenario, Plan: res.Plan, File: file}}, result: res}
	if r.failure, err = e.Scenario.Confirm(res); err != nil {
		return savedFailure{}, err
	}
	r.escalateForVerdict()
	return savedFailure{r.json(), f.Count, file, r}, dir.Err
}
