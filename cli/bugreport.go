package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/bugreport"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
)

func bugreportCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "bugreport RUN [--branches N] [--out FILE] [--json]",
		Short: "Write a failure as Markdown, for an issue tracker.",
		Long: `Run a failing plan, and write one report with all that a maintainer needs: the violation and its explanation, stacks,
the faults and operations, the versions of Go, seedbed and the programs' modules, the cluster spec, the plan, and the
commands that reproduce the failure and verify a fix. Shrink the plan first.

Whatever programs have printed stays inside code blocks. Paths on this machine are made relative.

Exit codes: 0 the report was written; 2 the run has no violation.`,
		Example: a.Examples(
			"shrink {scenario} --seed 76 --out bug.json", "",
			"bugreport bug.json --out bug.md", "",
			"bugreport bug.json --json", "the same content for scripts"),
	}
	which := a.NewChoice(c)
	b := newBranching(c, "run this many branches, to find when the run became doomed (default 0)")
	asJSON := flags.NewJSON(c, "write JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		in, err := which.Open(args, app.ResolvePlan)
		if err != nil {
			return err
		}
		r := runner{Input: in}
		b.budget.Given = true // none by default
		bug, err := r.makeBugReport(b)
		if err != nil {
			return err
		}
		if asJSON.Value {
			return a.PrintJSON(bug)
		}
		if !bug.HasPlan() {
			a.Warnf("the plan is too long for a tracker; attach its file as %s", bugreport.PlanFile)
		}
		_, err = io.WriteString(a.Stdout, bug.Markdown())
		return err
	}
	return a.WithOut(c)
}

func (r *runner) makeBugReport(b branching) (*bugreport.Report, error) {
	t, result, err := r.Record(0)
	if err != nil {
		return nil, err
	}
	r.result = result
	if r.result.Verdict != checkers.Invalid {
		return nil, fmt.Errorf("%s seed=%d has no violation to report (%s); name a failing seed or plan", r.Scenario.Name, r.Plan.Seed, r.result.Verdict)
	}
	if !story.IsShrunk(t.Reader) {
		r.Warnf("the plan has %s; for a shorter report, first run: %s shrink %s",
			app.Plural(len(r.Plan.Faults), "fault"), r.Again, r.Arguments())
	}
	in := bugreport.Input{Scenario: r.Scenario, Result: r.result, Program: r.Name}
	if in.Chance, err = r.measureChance(t.Reader, b); err != nil {
		return nil, err
	}
	if in.Story, in.Model, err = r.tellStory(t.Reader, in.Chance); err != nil {
		return nil, err
	}
	return bugreport.New(in)
}
