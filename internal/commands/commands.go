// Package commands assembles the seedbed program: package cli over the built-in scenarios and studies, plus the commands for real
// programs. It exists so that cli needs no WebAssembly runtime, and so that all three binaries offer the same commands.
package commands

import (
	"io"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/internal/commands/cachecmd"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/studies"
)

// RunFunc runs a command with the arguments that follow its name, and returns the exit code.
type RunFunc = func(args []string, stdout, stderr io.Writer) (code int, err error)

// Main runs seedbed and exits. Its commands campaign and worker hand over to the binary seedbed-campaign.
func Main() { MainWith(execCampaignBinary, execCampaignBinary) }

// MainWith is Main with the given implementations of the commands campaign and worker.
func MainWith(campaign, worker RunFunc) {
	cli.Program{
		Scenarios: scenarios.Catalogue().All(), Studies: studies.Catalogue(), Open: OpenSpec,
		Commands: []cli.Command{
			{Name: "init", Short: "Write a first cluster spec, or a model with its test.", Run: runInit},
			{Name: "build", Short: "Compile a Go program for simulated nodes.", Run: runBuild},
			{Name: "try", Short: "Check that a Go program runs on a node, or that a spec notices sabotage.", Run: runTry},
			{Name: "test", Short: "Run Go tests on a simulated machine, once per seed.", Run: runTest},
			{Name: "cache", Short: cachecmd.Summary, Run: cachecmd.Run},
			{Name: "campaign", Short: "Run a long sweep on many machines.", Run: campaign},
			{Name: "worker", Short: "Run seeds for a campaign.", Run: worker},
		},
	}.Main()
}
