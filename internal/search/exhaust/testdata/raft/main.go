// Raft is a command line with only Raft's scenarios, so that it compiles quickly with mutants.
package main

import (
	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/scenarios/raft"
)

func main() { cli.Main(raft.Scenarios()...) }
