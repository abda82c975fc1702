// Package scenarios is the catalogue of the project's own scenarios: each protocol that it knows, under faults, with checks.
//
// A family of protocols is a package below this one. What runs a scenario, sweeps seeds and makes failures smaller is package
// harness. The aliases of its names in this package are deprecated.
package scenarios

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/scenarios/arithmetic"
	"github.com/seedbed-sim/seedbed/scenarios/aurora"
	"github.com/seedbed-sim/seedbed/scenarios/commit"
	"github.com/seedbed-sim/seedbed/scenarios/consensus"
	"github.com/seedbed-sim/seedbed/scenarios/controller"
	"github.com/seedbed-sim/seedbed/scenarios/disk"
	"github.com/seedbed-sim/seedbed/scenarios/durable"
	"github.com/seedbed-sim/seedbed/scenarios/dynamo"
	"github.com/seedbed-sim/seedbed/scenarios/gossip"
	"github.com/seedbed-sim/seedbed/scenarios/kafka"
	"github.com/seedbed-sim/seedbed/scenarios/lease"
	"github.com/seedbed-sim/seedbed/scenarios/objectlog"
	"github.com/seedbed-sim/seedbed/scenarios/olep"
	"github.com/seedbed-sim/seedbed/scenarios/overload"
	"github.com/seedbed-sim/seedbed/scenarios/raft"
	"github.com/seedbed-sim/seedbed/scenarios/sharedlog"
)

// Catalogue is the registry of the project's own scenarios.
func Catalogue() *harness.Registry {
	return harness.NewRegistry(slices.Concat(
		arithmetic.Scenarios(), aurora.Scenarios(), commit.Scenarios(), consensus.Scenarios(), controller.Scenarios(), disk.Scenarios(), durable.Scenarios(), dynamo.Scenarios(), gossip.Scenarios(), lease.Scenarios(), olep.Scenarios(), overload.Scenarios(), raft.Scenarios(),
		kafka.Scenarios(), objectlog.Scenarios(), sharedlog.Scenarios(),
	)...)
}
