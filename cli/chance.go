package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/chance"
	"github.com/seedbed-sim/seedbed/internal/verify"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

// branching holds the flags with which explain branches a failure.
type branching struct {
	budget  *option[int]
	workers int
}

// measureChance branches the run, of which t is the trace. It returns nil if there is no violation or no budget. Ctrl-C ends the
// search, and keeps the branches so far.
func (r *runner) measureChance(t *trace.Reader, b branching) (*chance.Curve, error) {
	budget := verify.DefaultBranches(r.scenario, r.result)
	if b.budget.given {
		budget = b.budget.value
	}
	if r.plan.Branch != nil && b.budget.value > 0 {
		return nil, errors.New("--branches: the plan has a branch already, and can have only one; omit the flag")
	}
	if budget == 0 || r.result.Verdict != checkers.Invalid || r.plan.Branch != nil {
		return nil, nil
	}
	ctx, stop := interruptContext()
	defer stop()
	curve, err := verify.Chance(ctx, r.scenario, r.result, t, budget, verify.Options{
		Workers: b.workers, Watchdog: harness.ExitWatchdog(r.stderr), Progress: r.countRuns("branches", budget),
	})
	if err != nil || curve.Runs == 0 {
		return nil, err
	}
	return curve, nil
}

// printChance prints a curve, which may be nil, in the columns of a story.
func (r *runner) printChance(c *chance.Curve) {
	if c != nil {
		fmt.Fprintf(r.stdout, "%-20s  %s, from %s\n%-20s  %s\n", "chance of failing", c.Plot(), plural(c.Runs, "run"), "", c.Summary())
	}
}

// writeChancePage writes the page of the run, with a curve that may be nil.
func (r *runner) writeChancePage(t *trace.Reader, recorded []byte, curve *chance.Curve) error {
	about, err := report.Describe(t)
	if err != nil {
		return err
	}
	about.Commands, about.Chance = r.commands(), curve
	return writeFile("report", r.page, func(w io.Writer) error { return report.Write(w, recorded, about) })
}
