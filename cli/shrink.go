package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/findings"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/nemesis"
)

func shrinkCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "shrink RUN [--runs R] [--out FILE] [--workers N] [--json]",
		Short: "Minimize the plan of a failing run.",
		Long: fmt.Sprintf(`Search for a smaller plan that violates the same property as a failing seed or plan: first with fewer faults,
operations, nodes and clients, then with simpler numbers. The result depends only on the plan and the limit on runs
(--runs, by default %d), not on the machine. It is rerun, printed, and saved in
SCENARIO-seed-N.shrunk.json, or in the file named by --out.

The smaller plan may have a different root seed, and therefore different delays and losses. Faults beyond those that the
model is meant to tolerate do not count as failures. Ctrl-C stops the search and saves the smallest plan so far.

Exit codes: 0 the plan was shrunk or is already minimal; 2 the plan does not fail; 3 the failure is not deterministic;
130 interrupted before a smaller plan was found.`, harness.DefaultShrinkRuns),
		Example: a.Examples(
			"shrink {scenario} --seed 76", "",
			"shrink findings/some-finding.json", "shrink a sweep's finding",
			"shrink {scenario} --seed 76 --runs 200 --out small.json", "",
			"run small.json", "run the result"),
	}
	which := a.NewChoice(c)
	runs := flags.New(c, "runs", "R", fmt.Sprintf("try at most this many runs (default %d)", harness.DefaultShrinkRuns), flags.Number(1, 1_000_000))
	out := flags.New(c, "out", "FILE", "save the smallest plan in this file", flags.Path)
	workers := flags.NewWorkers(c)
	asJSON := flags.NewJSON(c, "print JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		in, err := which.Open(args, app.ResolvePlan)
		if err != nil {
			return err
		}
		s := shrinker{runner: &runner{Input: in}, budget: cmp.Or(runs.Value, harness.DefaultShrinkRuns), workers: workers.Value, out: out.Value}
		if err := s.run(); err != nil {
			return err
		}
		if asJSON.Value {
			return a.PrintJSON(s.json())
		}
		return s.print()
	}
	return c
}

// shrinker is one run of the shrink command.
type shrinker struct {
	*runner // of the plan to shrink
	budget  int
	workers int // 0 for one per core
	out     string

	small       *harness.Shrunk
	baseline    nemesis.Baseline // of the smallest plan
	wall        time.Duration
	interrupted bool
}

func (s *shrinker) run() error {
	if s.out == "" {
		s.out = fmt.Sprintf("%s-seed-%d.shrunk.json", findings.EscapeScenario(s.Scenario.Name), s.Plan.Seed)
	}
	if err := s.CheckOutput("out", s.out); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Dir(s.out)); err != nil {
		return fmt.Errorf("--out: %w; name a file in an existing directory", err)
	}
	ctx, stop := app.InterruptContext()
	defer stop()
	dog := s.Watchdog
	first := s.Scenario.Watched(s.Plan, harness.Options{}, dog)
	show, done := s.progress()
	start := time.Now()
	var err error
	s.small, err = s.Scenario.Shrink(ctx, &first, harness.ShrinkOptions{
		Runs: s.budget, Workers: s.workers, Watchdog: dog, Progress: show,
	})
	s.wall, s.interrupted = time.Since(start), ctx.Err() != nil
	done()
	if err != nil {
		return err
	}
	plan, err := verify.Measure(ctx, s.Scenario, &s.small.Failure.First, verify.Options{Workers: s.workers, Watchdog: dog})
	if err != nil {
		return err
	}
	s.baseline = plan.Baseline
	s.warnIfFragile(s.out, plan.Baseline)
	data, err := plan.JSON()
	if err != nil {
		return err
	}
	if err := app.WriteBytes("out", s.out, data); err != nil {
		return err
	}
	switch {
	case s.small.Failure.Divergence != nil:
		s.Escalate(app.ExitNondeterministic)
	case s.interrupted && s.small.StructureRuns == 0:
		s.Escalate(app.ExitInterrupted)
	}
	return nil
}

// progress tells how far the search is: a bar on a terminal, and else a line now and then.
func (s *shrinker) progress() (show func(runs int, smallest *nemesis.Plan), done func()) {
	if !app.IsTerminal(s.Stderr) {
		logProgress := s.NewProgressLog()
		return func(runs int, smallest *nemesis.Plan) {
			logProgress("%d of %d runs; %s", runs, s.budget, planSize(smallest))
		}, func() {}
	}
	bar := progressbar.NewOptions(s.budget, progressbar.OptionSetWriter(s.Stderr), progressbar.OptionSetWidth(30),
		progressbar.OptionShowCount(), progressbar.OptionClearOnFinish(), progressbar.OptionThrottle(app.BarEvery))
	return func(runs int, smallest *nemesis.Plan) {
		bar.Describe(planSize(smallest))
		bar.Set(min(runs, s.budget-1)) // the bar is full when all is over, and not before
	}, func() { bar.Finish() }
}

// planSize is "3 faults, 1 operation, 3 nodes, 1 client".
func planSize(p *nemesis.Plan) string {
	return strings.Join([]string{
		app.Plural(len(p.Faults), "fault"), app.Plural(len(p.Ops), "operation"), app.Plural(p.Nodes, "node"), app.Plural(p.Clients, "client"),
	}, ", ")
}

func (s *shrinker) print() error {
	first, small, plan := s.small.First, &s.small.Failure.First, s.small.Plan()
	fmt.Fprintf(s.Stdout, "%s seed=%d  %s\n", first.Scenario, s.Plan.Seed, first.Property)
	fmt.Fprintf(s.Stdout, "  from  %s, %d steps\n", planSize(&first.Plan), first.Steps)
	fmt.Fprintf(s.Stdout, "  to    %s, %d steps\n", planSize(plan), small.Steps)
	fmt.Fprintf(s.Stdout, "  in    %s, %d of them for the structure, and %s\n",
		app.Plural(s.small.Runs, "run"), s.small.StructureRuns, s.wall.Round(10*time.Millisecond))
	if s.interrupted {
		fmt.Fprintln(s.Stdout, "  interrupted: this is the smallest plan so far")
	}
	if s.baseline.Schedules > 0 {
		fmt.Fprintf(s.Stdout, "  rate  %s\n", rateText(s.baseline))
	}
	fmt.Fprintf(s.Stdout, "  kept  %s\n\n%s\n", s.out, s.Scenario.Rename(*plan, plan.String()))
	return s.small.Failure.Write(s.Stdout, s.again())
}

// again is the line that repeats the smallest failure.
func (s *shrinker) again() string {
	return fmt.Sprintf("%s run --plan %s%s", s.App.Again, cmdline.Quote(s.out), app.UntilStep(s.Scenario, &s.small.Failure.First, s.small.Failure))
}

// shrinkJSON is the smallest failure, and how it came about.
type shrinkJSON struct {
	Scenario      string       `json:"scenario"`
	Seed          string       `json:"seed"` // of the plan that was shrunk
	Property      string       `json:"property"`
	Detail        string       `json:"detail"`
	sizeJSON                   // of the smallest plan
	Before        sizeJSON     `json:"before"`
	Early         sizeJSON     `json:"early"`          // of the smallest plan after the first hundred runs
	Rate          *replay.Rate `json:"rate,omitempty"` // of the smallest plan; absent after an interrupt
	Budget        int          `json:"budget"`         // runs
	Runs          int          `json:"runs"`
	StructureRuns int          `json:"structure_runs"` // when it last had fewer faults, operations, nodes or clients
	Seconds       float64      `json:"seconds"`        // by the wall clock
	Interrupted   bool         `json:"interrupted"`
	Deterministic bool         `json:"deterministic"`
	Divergence    string       `json:"divergence,omitempty"`
	File          string       `json:"file"` // the plan
	Hash          string       `json:"hash"`
	DeepHash      string       `json:"deep_hash"`
	Again         string       `json:"again"`
}

type sizeJSON struct {
	Faults     int    `json:"faults"`
	Operations int    `json:"operations"`
	Nodes      int    `json:"nodes"`
	Clients    int    `json:"clients"`
	Steps      uint64 `json:"steps"`
}

func sizeOf(r *harness.Result) sizeJSON {
	return sizeJSON{len(r.Plan.Faults), len(r.Plan.Ops), r.Plan.Nodes, r.Plan.Clients, r.Steps}
}

func (s *shrinker) json() shrinkJSON {
	f := s.small.Failure
	j := shrinkJSON{
		Scenario: s.Scenario.Name, Seed: strconv.FormatUint(s.Plan.Seed, 10), Property: f.First.Property, Detail: f.First.Detail,
		sizeJSON: sizeOf(&f.First), Before: sizeOf(s.small.First), Early: sizeOf(s.small.Early), Budget: s.budget, Runs: s.small.Runs,
		StructureRuns: s.small.StructureRuns, Seconds: s.wall.Seconds(), Interrupted: s.interrupted,
		Deterministic: f.Divergence == nil, File: s.out, Hash: replay.FormatHash(f.First.Hash), DeepHash: replay.FormatHash(f.Again.DeepHash),
		Again: s.again(), Rate: replay.NewRate(s.baseline),
	}
	if f.Divergence != nil {
		j.Divergence = f.Divergence.String()
	}
	return j
}
