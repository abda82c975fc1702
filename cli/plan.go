package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/harness"
)

func (a *app) planCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "plan SCENARIO --seed N [--nodes N] [--against REV] [--json]",
		Short: "Print the cluster, faults and workload of a seed.",
		Long: a.fill(`Print the plan of a seed: the cluster, its links and disks, the fault schedule and the client operations. You can edit
the JSON form and run it with "{me} run --plan". A saved plan stays valid in later builds, where the same seed may
generate a different one.`),
		Example: a.examples(
			"plan {scenario} --seed 7", "",
			"plan {scenario} --seed 7 --json > 7.json", "save the plan for editing",
			"run --plan 7.json", "run the edited plan"),
		ValidArgsFunction: a.completeScenarios,
	}
	seed := newOption(c, "seed", "N", "the seed (1 or more)", oneSeed)
	sized := newNodes(c)
	asJSON := newSwitch(c, "print JSON: the plan in the format of run --plan")
	c.RunE = func(c *cobra.Command, args []string) error {
		s, err := a.scenario(sized(args))
		switch {
		case err != nil:
			return err
		case !seed.given:
			return errors.New("plan needs --seed N")
		}
		p := s.Plan(seed.value)
		if !asJSON.value {
			_, err = fmt.Fprint(a.stdout, s.Rename(p, p.String()))
			return err
		}
		p.Build = harness.ThisBuild()
		data, err := p.JSON()
		if err != nil {
			return err
		}
		_, err = a.stdout.Write(data)
		return err
	}
	return c
}
