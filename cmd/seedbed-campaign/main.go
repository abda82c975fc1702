// Command seedbed-campaign is seedbed with campaigns over many machines. The command seedbed becomes it where they are asked for.
package main

import (
	"context"
	"io"

	"github.com/seedbed-sim/seedbed/campaign"
	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/cache"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/studies"
)

func main() {
	registry := scenarios.Catalogue()
	registry.OpenFiles(func(file string) (*harness.Scenario, error) { return open(file, io.Discard) })
	cli.Program{
		Scenarios: scenarios.Catalogue().All(), Studies: studies.Catalogue(), Open: open,
		Commands: []cli.Command{
			{Name: "cache", Short: cache.Summary, Run: cache.Run},
			{Name: "campaign", Short: "Sweep seeds on many machines, for as long as you like.", Run: func(args []string, stdout, stderr io.Writer) (int, error) {
				return campaign.Run(registry, args, stdout, stderr)
			}},
			{Name: "worker", Short: "Run seeds for a campaign.", Run: func(args []string, stdout, stderr io.Writer) (int, error) {
				return campaign.Work(registry, args, stdout, stderr)
			}},
		},
	}.Main()
}

func open(file string, progress io.Writer) (*harness.Scenario, error) {
	w, err := world.Read(file)
	if err != nil {
		return nil, err
	}
	return w.Scenario(context.Background(), progress)
}
