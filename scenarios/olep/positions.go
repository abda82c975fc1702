package olep

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchPositions looks now and then how far subscribers have come, and holds it against them when they boot. Whoever begins
// further back would do no harm but work, so nobody else would notice. None of them may be made anew on purpose.
//
// A node that can be looked at has nothing under way, so what it has come to is on its disk; unless that has failed, which it
// tells.
func watchPositions(r *harness.Run, ids ...sim.NodeID) {
	kept := r.Checks.Always("a subscriber goes on where it was")
	had := make(map[sim.NodeID]olep.LSN)
	halted := make(map[sim.NodeID]bool)
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case olep.Resumed:
			halted[s.Node] = false
			if had[s.Node] <= 1 {
				return
			}
			kept.Check(f.From >= had[s.Node], func() string {
				return fmt.Sprintf("%s resumes at %d of partition %d, but had reached %d", s.Node, f.From, f.Partition, had[s.Node])
			})
		case olep.Halted:
			halted[s.Node] = true
		}
	})
	for at := time.Second; at < r.Plan.Duration; at += time.Second {
		r.World.At(clock.Time(at), func() {
			for _, id := range ids {
				r.World.Do(id, func(sim.Env) {
					if !halted[id] {
						had[id] = r.World.Node(id).(interface{ Next() olep.LSN }).Next()
					}
				})
			}
		})
	}
}
