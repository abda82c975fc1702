package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/mutants"
	"github.com/seedbed-sim/seedbed/trace"
)

// leastRanges is how many ranges of seeds a measurement to be written down needs.
const leastRanges = 5

func mutantsCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "mutants [MODEL|NAME…] [--ranges N] [--seeds N] [--shrink N] [--workers N] [--out FILE] [--mixes] [--json]",
		Short: "Inject known bugs into the models and count the seeds needed to find each.",
		Long: `Inject known bugs into the models, one at a time, and count the seeds that a sweep needs to find each. This tests the
testbed: the command fails if a bug goes undetected, or is detected only by a property that its mutant does not name.

A mutant is a file mutants/NAME.txtar in the module's root, in a top-level package or in a package under models. It holds
a description, a source, the properties that may catch it, a scenario, and the old and new lines. Names may be patterns,
such as 'raft/vote-*'.

Each mutant is swept in several ranges of seeds, each up to its first detection. The result is the median over the ranges,
where a range without a detection counts as the longest. A mutant whose median exceeds ` + strconv.Itoa(mutants.HardSeeds) + ` is called hard. The first
detection is shrunk. The unmodified models, listed as "none", must pass the same seeds.

The go command rebuilds this program with each mutant's lines as an overlay, so run the command in the module's directory.
No source file is changed.

Exit codes: 0 all mutants were found as expected; 1 some were not; 2 a mutant's old lines do not occur exactly once, or
it does not compile; 130 interrupted.`,
		Example: a.Examples(
			"mutants raft/figure8", "one mutant",
			"mutants raft wal", "the mutants of two models",
			"mutants --out mutants.md", "all mutants, with a Markdown report",
			"mutants raft --out mutants.md", "update one model's rows in that report",
			"mutants --mixes --out swarm-mixes.md", "compare swarm testing with other fault mixes"),
	}
	ranges := flags.New(c, "ranges", "N", fmt.Sprintf("sweep this many ranges of seeds per mutant (default %d)", leastRanges), flags.Number(1, 1000))
	seeds := flags.New(c, "seeds", "N", "give up on a range after this many seeds (default 5000)", flags.Number(1, 1_000_000))
	shrink := flags.New(c, "shrink", "N", "shrink the first detection in at most this many runs; 0 disables shrinking (default 1000)", flags.Number(0, 1_000_000))
	workers := flags.NewWorkers(c)
	page := flags.New(c, "write", "FILE", "write a Markdown report to this file, keeping the rows of mutants that are not named", flags.Path).Alias(c, "out")
	mixes := c.Flags().Bool("mixes", false, "compare the swarm with other mixes of faults")
	asJSON := flags.NewJSON(c, "print JSON: one object")
	c.RunE = func(_ *cobra.Command, patterns []string) error {
		b := &mutants.Bench{Ranges: leastRanges, Seeds: 5000, Shrink: 1000, Workers: cmp.Or(workers.Value, runtime.GOMAXPROCS(0))}
		if ranges.Given {
			b.Ranges = uint64(ranges.Value)
		}
		if seeds.Given {
			b.Seeds = uint64(seeds.Value)
		}
		if shrink.Given {
			b.Shrink = shrink.Value
		}
		switch {
		case *mixes && shrink.Given:
			return errors.New("--mixes and --shrink cannot be combined: a comparison shrinks nothing")
		case *mixes:
			return compareMixes(a, b, patterns, page.Value, asJSON.Value)
		case page.Given && b.Ranges < leastRanges:
			return fmt.Errorf("--%s needs medians over at least %d ranges, not %d", page.Name, leastRanges, b.Ranges)
		}
		return runMutants(a, b, patterns, page.Value, asJSON.Value)
	}
	return c
}

func runMutants(a *app.App, b *mutants.Bench, patterns []string, page string, asJSON bool) error {
	ctx, stop := app.InterruptContext()
	defer stop()
	list, err := plantable(ctx, b, patterns)
	if err != nil {
		return err
	}
	done := showBench(a, b)
	outcomes, err := b.Run(ctx, list)
	done()
	if err != nil {
		return err
	}

	var broken []string
	for _, o := range outcomes {
		if o.Error != "" {
			broken = append(broken, o.Name+": "+o.Error)
		}
		if !o.Verdict.Good() {
			a.Escalate(app.ExitViolated)
		}
	}
	report := b.Report(commandLine(a), outcomes)
	if asJSON {
		err = a.PrintJSON(report)
	} else {
		err = printMutants(a, report)
	}
	switch {
	case err != nil:
		return err
	case len(broken) > 0:
		return errors.New(strings.Join(broken, "; "))
	case ctx.Err() != nil:
		fmt.Fprintf(a.Stderr, "%s: interrupted: these are the results so far\n", a.Name)
		if a.Code == app.ExitExpected {
			a.Escalate(app.ExitInterrupted)
		}
	case page != "":
		return writeMutants(b, report, page, len(patterns) > 0)
	}
	return nil
}

// writeMutants writes the page anew, or puts what was measured into the one that is there.
func writeMutants(b *mutants.Bench, r *mutants.Report, file string, some bool) error {
	if !some {
		return trace.WriteFile(file, r.WritePage)
	}
	earlier, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return trace.WriteFile(file, r.WritePage)
	}
	if err != nil {
		return err
	}
	all, err := mutants.Load(b.Root, b.Module)
	if err != nil {
		return err
	}
	return trace.WriteFile(file, func(w io.Writer) error { return r.UpdatePage(w, string(earlier), all) })
}

// compareMixes prints, or writes, how soon the mutants are found with each mix.
func compareMixes(a *app.App, b *mutants.Bench, patterns []string, page string, asJSON bool) error {
	ctx, stop := app.InterruptContext()
	defer stop()
	list, err := plantable(ctx, b, patterns)
	if err != nil {
		return err
	}
	done := showBench(a, b)
	all, err := b.Compare(ctx, list)
	done()
	if err != nil {
		return err
	}
	report := b.MixReport(commandLine(a), all)
	if asJSON {
		err = a.PrintJSON(report)
	} else {
		t := cmdline.Table{Right: len(mutants.MixColumns) - 1}
		t.Add(mutants.MixColumns...)
		for _, c := range all {
			t.Add(c.Row()...)
		}
		if err = t.Write(a.Stdout); err == nil {
			for _, against := range report.Against {
				fmt.Fprintf(a.Stdout, "\n%s.\n", against)
			}
		}
	}
	for _, c := range all {
		if c.Error != "" && err == nil {
			err = errors.New(c.Name + ": " + c.Error)
		}
	}
	switch {
	case err != nil:
		return err
	case ctx.Err() != nil:
		fmt.Fprintf(a.Stderr, "%s: interrupted: these are the results so far\n", a.Name)
		a.Escalate(app.ExitInterrupted)
	case page != "":
		return trace.WriteFile(page, report.WritePage)
	}
	return nil
}

// commandLine is what was typed.
func commandLine(a *app.App) string {
	return strings.Join(append([]string{a.Name}, os.Args[1:]...), " ")
}

// plantable returns the mutants of these patterns in the module of this program.
func plantable(ctx context.Context, b *mutants.Bench, patterns []string) ([]*mutants.Mutant, error) {
	if info, ok := debug.ReadBuildInfo(); ok {
		b.Main = info.Path
	}
	return b.Select(ctx, patterns)
}

func printMutants(a *app.App, r *mutants.Report) error {
	t := cmdline.Table{Right: mutants.Numbers}
	t.Add(mutants.Columns...)
	for _, o := range r.Outcomes {
		t.Add(o.Row()...)
	}
	if err := t.Write(a.Stdout); err != nil {
		return err
	}
	_, err := fmt.Fprintf(a.Stdout, "\n%s\n", r.Summary)
	return err
}

// showBench tells how far a bench is: with a bar on a terminal, and else with a line for each mutant. What it returns ends
// that.
func showBench(a *app.App, b *mutants.Bench) (done func()) {
	start := time.Now()
	if !app.IsTerminal(a.Stderr) {
		b.Doing = func(int, int, string) {}
		count := 0
		b.Compared = func(c *mutants.Comparison) {
			count++
			fmt.Fprintf(a.Stderr, "%s: %d: %s\n", time.Since(start).Round(time.Second), count, strings.Join(c.Row(), "  "))
		}
		b.Done = func(o *mutants.Outcome) {
			count++
			row := o.Row()
			fmt.Fprintf(a.Stderr, "%s: %d: %s %s: %s, median %s\n", time.Since(start).Round(time.Second), count, row[0], o.In, o.Verdict, row[1])
		}
		return func() {}
	}
	failures := 0
	var bar *progressbar.ProgressBar
	b.Doing = func(at, of int, what string) {
		if bar == nil {
			bar = progressbar.NewOptions(of, progressbar.OptionSetWriter(a.Stderr), progressbar.OptionSetWidth(30), progressbar.OptionShowCount(),
				progressbar.OptionClearOnFinish(), progressbar.OptionSetElapsedTime(true), progressbar.OptionSetPredictTime(true))
		}
		bar.Describe(fmt.Sprintf("%s, %d failed", what, failures))
		bar.Set(at)
	}
	b.Done = func(o *mutants.Outcome) {
		if !o.Verdict.Good() {
			failures++
		}
	}
	b.Compared = func(*mutants.Comparison) {}
	return func() {
		if bar != nil {
			bar.Finish()
		}
	}
}
