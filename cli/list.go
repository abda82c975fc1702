package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/cli/internal/sweep"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

func listCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "list [--out FILE] [--json]",
		Short: "List the scenarios.",
		Long: `List the scenarios by name. A demonstration is broken on purpose and must violate the property that it names. All
other scenarios must satisfy all of their properties.`,
		Example: a.Examples("list", "", "list --json", ""),
		Args:    noArguments,
	}
	asJSON := flags.NewJSON(c, "print JSON: a list of objects")
	c.RunE = func(*cobra.Command, []string) error {
		if asJSON.Value {
			return a.PrintJSON(listed(a.Registry))
		}
		var t cmdline.Table
		for _, s := range a.Registry.All() {
			t.Add(s.Name, s.Doc)
		}
		return t.Write(a.Stdout)
	}
	return a.WithOut(c)
}

type scenarioJSON struct {
	Name    string            `json:"name"`
	Doc     string            `json:"doc"`
	Anomaly string            `json:"anomaly,omitempty"` // the property that a demonstration violates
	Floors  []sweep.FloorJSON `json:"floors,omitempty"`  // least medians of a sweep
}

func listed(r *harness.Registry) []scenarioJSON {
	list := []scenarioJSON{}
	for _, s := range r.All() {
		e := scenarioJSON{Name: s.Name, Doc: s.Doc, Anomaly: s.Anomaly}
		for _, f := range s.Floors {
			e.Floors = append(e.Floors, sweep.FloorJSON(f))
		}
		list = append(list, e)
	}
	return list
}

func noArguments(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return fmt.Errorf("%s takes no arguments, got %q", c.Name(), args[0])
	}
	return nil
}
