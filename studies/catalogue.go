// Package studies is the catalogue of the project's studies. Package measure has what a study is made of.
package studies

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness/measure"
	consensus "github.com/seedbed-sim/seedbed/scenarios/consensus/studies"
	dynamo "github.com/seedbed-sim/seedbed/scenarios/dynamo/studies"
	gossip "github.com/seedbed-sim/seedbed/scenarios/gossip/studies"
	objectlog "github.com/seedbed-sim/seedbed/scenarios/objectlog/studies"
	olep "github.com/seedbed-sim/seedbed/scenarios/olep/studies"
	overload "github.com/seedbed-sim/seedbed/scenarios/overload/studies"
	raft "github.com/seedbed-sim/seedbed/scenarios/raft/studies"
)

// Deprecated: Use the types in package harness/measure.
type (
	Study    = measure.Study
	Design   = measure.Design
	Column   = measure.Column
	Case     = measure.Case
	Sample   = measure.Sample
	Plot     = measure.Plot
	Law      = measure.Law
	Result   = measure.Result
	Row      = measure.Row
	Estimate = measure.Estimate
)

// Catalogue lists the project's own studies, by name.
func Catalogue() []*measure.Study {
	return slices.Concat(consensus.Studies(), dynamo.Studies(), gossip.Studies(), objectlog.Studies(), olep.Studies(), overload.Studies(), raft.Studies())
}

// Deprecated: Use [measure.Find].
func Find(list []*Study, name string) (*Study, error) { return measure.Find(list, name) }
