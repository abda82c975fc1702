// Command seedbed-guest is seedbed with real programs as nodes. The command seedbed becomes it where they are asked for.
package main

import (
	"context"
	"io"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/cache"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/studies"
)

func main() {
	cli.Program{
		Scenarios: scenarios.Catalogue().All(), Studies: studies.Catalogue(), Open: open,
		Commands: []cli.Command{
			{Name: "build", Short: "Compile a program of yours for simulated nodes.", Run: runBuild},
			{Name: "try", Short: "Run a program of yours on one node, and say what works.", Run: runTry},
			{Name: "test", Short: "Run the tests of packages of yours, once per seed.", Run: runTest},
			{Name: "cache", Short: cache.Summary, Run: cache.Run},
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
