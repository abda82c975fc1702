package inspect

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
)

func planCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "plan RUN [--out FILE] [--json]",
		Short: "Print the cluster, faults and workload of a run.",
		Long: a.Fill(`Print the plan of a run: the cluster, its links and disks, the fault schedule and the client operations. You can edit
the JSON form and run it with "{me} run FILE". A saved plan stays valid in later builds, where the same seed may
generate a different one.`),
		Example: a.Examples(
			"plan {scenario} --seed 7", "",
			"plan {scenario} --seed 7 --out 7.json", "save the plan for editing",
			"run 7.json", "run the edited plan"),
	}
	which := a.NewChoice(c)
	asJSON := flags.NewJSON(c, "print JSON: the format of plan files; the default with --out")
	c.RunE = func(c *cobra.Command, args []string) error {
		in, err := which.Open(args, app.ReadOnly)
		if err != nil {
			return err
		}
		p := in.Plan
		if in.File != "" {
			if err := in.Resolve(); err != nil {
				return err
			}
		}
		if !asJSON.Value && (asJSON.Given || !c.Flags().Changed("out")) {
			_, err = fmt.Fprint(a.Stdout, in.Scenario.Rename(p, p.String()))
			return err
		}
		if in.File == "" {
			p.Build = harness.ThisBuild()
		}
		data, err := p.JSON()
		if err != nil {
			return err
		}
		_, err = a.Stdout.Write(data)
		return err
	}
	return a.WithOut(c)
}
