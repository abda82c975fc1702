package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/bugreport"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
)

func (a *app) bugreportCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "bugreport --plan FILE | SCENARIO --seed N [--nodes N] [--against REV] [--out FILE] [--branches N] [--json]",
		Short: "Write a failure as Markdown, for an issue tracker.",
		Long: `Run a failing plan, and write one report with all that a maintainer needs: the violation and its explanation, stacks,
the faults and operations, the versions of Go, seedbed and the programs' modules, the cluster spec, the plan, and the
commands that reproduce the failure and verify a fix. Shrink the plan first.

Whatever programs have printed stays inside code blocks. Paths on this machine are made relative.

Exit codes: 0 the report was written; 2 the run has no violation.`,
		Example: a.examples(
			"shrink {scenario} --seed 76 --out bug.json", "",
			"bugreport --plan bug.json --out bug.md", "",
			"bugreport --plan bug.json --json", "the same content for scripts"),
		ValidArgsFunction: a.completeScenarios,
	}
	which := newChoice(c, "report", "this file")
	out := newOption(c, "out", "FILE", "write the report to this file (default: standard output)", path)
	b := newBranching(c, "run this many branches, to find when the run became doomed (default 0)")
	asJSON := newSwitch(c, "write JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		r := runner{app: a}
		if err := r.from(which, args); err != nil {
			return err
		}
		if err := writable("out", out.value, "plan", r.file); err != nil {
			return err
		}
		b.budget.given = true // none by default
		bug, err := r.makeBugReport(b)
		if err != nil {
			return err
		}
		write := func(w io.Writer) error {
			if asJSON.value {
				return (&app{stdout: w}).printJSON(bug)
			}
			_, err := io.WriteString(w, bug.Markdown())
			return err
		}
		if !asJSON.value && !bug.HasPlan() {
			fmt.Fprintf(a.stderr, "%s: warning: the plan is too long for a tracker; attach its file as %s\n", a.name, bugreport.PlanFile)
		}
		if !out.given {
			return write(a.stdout)
		}
		return writeFile("out", out.value, write)
	}
	return c
}

func (r *runner) makeBugReport(b branching) (*bugreport.Report, error) {
	t, _, err := r.record()
	if err != nil {
		return nil, err
	}
	if r.result.Verdict != checkers.Invalid {
		return nil, fmt.Errorf("%s seed=%d has no violation to report (%s); name a failing seed or plan", r.scenario.Name, r.plan.Seed, r.result.Verdict)
	}
	if !story.IsShrunk(t) {
		fmt.Fprintf(r.stderr, "%s: warning: the plan has %s; for a shorter report, first run: %s shrink %s\n",
			r.name, plural(len(r.plan.Faults), "fault"), r.again, r.source)
	}
	in := bugreport.Input{Scenario: r.scenario, Result: r.result, Program: r.name}
	if in.Chance, err = r.measureChance(t, b); err != nil {
		return nil, err
	}
	if in.Story, in.Model, err = r.tellStory(t, in.Chance); err != nil {
		return nil, err
	}
	return bugreport.New(in)
}
