package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/search/chance"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/trace"
)

// branching holds the flags with which explain branches a failure.
type branching struct {
	budget  *flags.Option[int]
	workers *flags.Option[int]
}

func newBranching(c *cobra.Command, usage string) branching {
	return branching{flags.New(c, "branches", "N", usage, flags.Number(0, 100_000)),
		flags.NewWorkers(c)}
}

// measureChance branches the run, of which t is the trace. It returns nil if there is no violation or no budget. Ctrl-C ends the
// search, and keeps the branches so far.
func (r *runner) measureChance(t *trace.Reader, b branching) (*chance.Curve, error) {
	budget := verify.DefaultBranches(r.Scenario, r.result)
	if b.budget.Given {
		budget = b.budget.Value
	}
	if r.Plan.Branch != nil && b.budget.Value > 0 {
		return nil, errors.New("--branches: the plan has a branch already, and can have only one; omit the flag")
	}
	if budget == 0 || r.result.Verdict != checkers.Invalid || r.Plan.Branch != nil {
		return nil, nil
	}
	ctx, stop := app.InterruptContext()
	defer stop()
	logProgress := r.NewProgressLog()
	curve, err := verify.Chance(ctx, r.Scenario, r.result, t, budget, verify.Options{
		Workers: b.workers.Value, Watchdog: r.Watchdog,
		Progress: func(runs int) { logProgress("%d of %d branches", runs, budget) },
	})
	if err != nil || curve.Runs == 0 {
		return nil, err
	}
	return curve, nil
}

// printChance prints a curve, which may be nil, in the columns of a story.
func (r *runner) printChance(c *chance.Curve) {
	if c != nil {
		fmt.Fprintf(r.Stdout, "%-20s  %s, from %s\n%-20s  %s\n", "chance of failing", c.Plot(), app.Plural(c.Runs, "run"), "", c.Summary())
	}
}
