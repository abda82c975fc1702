// Command seedbed-campaign is seedbed with the commands campaign and worker built in. seedbed runs it for those two.
package main

import (
	"io"

	"github.com/seedbed-sim/seedbed/campaign"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/commands"
	"github.com/seedbed-sim/seedbed/scenarios"
)

func main() {
	registry := scenarios.Catalogue()
	registry.OpenFiles(func(file string) (*harness.Scenario, error) { return commands.OpenSpec(file, io.Discard) })
	commands.MainWith(
		func(args []string, stdout, stderr io.Writer) (int, error) {
			return campaign.Run(registry, args, stdout, stderr)
		},
		func(args []string, stdout, stderr io.Writer) (int, error) {
			return campaign.Work(registry, args, stdout, stderr)
		},
	)
}
