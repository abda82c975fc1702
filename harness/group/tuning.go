package group

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// OddLimits configures members with a small, unusual size for their limits, for the whole run: see Options.Limit. It is
// part of the plan, so that a shrunk plan shows whether the size matters, and plans without it keep their meaning.
type OddLimits struct{ Size int64 }

func (f OddLimits) String() string { return fmt.Sprintf("OddLimits{%d}", f.Size) }

func init() {
	nemesis.Register(nemesis.Kind[OddLimits]{
		Name: "odd_limits", ModelOnly: true,
		Fields: func(f *OddLimits, c *nemesis.Codec) { c.Number("size", &f.Size, 1, 1<<16) },
		Draw: func(f *OddLimits, d *nemesis.Drawing, _ nemesis.FaultKind) {
			f.Size = []int64{1, 2, 3, 5, 7}[d.Below(5)]
		},
		Strike: func(f OddLimits, on *nemesis.Scene, _ sim.NodeID, _ time.Duration) func() {
			on.Struck(f)
			return nil
		},
		Late: true,
	})
}

// oddLimit is the size that a plan asks for; 0 if it asks for none.
func oddLimit(p nemesis.Plan) int {
	for _, e := range p.Faults {
		if f, ok := e.Fault.(OddLimits); ok {
			return int(f.Size)
		}
	}
	return 0
}
