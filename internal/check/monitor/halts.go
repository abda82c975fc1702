package monitor

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// WatchHalts checks that a server halts only if its disk has reported an error or was damaged. Replication and the next reboot
// hide a needless halt, and other checks skip a halted node, so nothing else would find it.
//
// isHalt recognizes the facts that report a halt, without their scopes. The cases of the property are the halts, and the
// reboots in runs with faults.
func WatchHalts(r *harness.Run, isHalt func(f sim.Fact) bool) {
	justified := r.Checks.Always("a node halts only after a disk error")
	if !Reboots(r.Plan) {
		justified.Waive()
	}
	incarnations := make([]uint32, r.Plan.Nodes+1)
	// A refused write leaves the disk as it was, so it explains no halt of a later incarnation.
	refused, spent := make([]int, r.Plan.Nodes+1), make([]int, r.Plan.Nodes+1)
	r.World.Watch(func(s *sim.Step) {
		if int(s.Node) > r.Plan.Nodes {
			return
		}
		fact := s.Payload
		for scoped, ok := fact.(sim.Scoped); ok; scoped, ok = fact.(sim.Scoped) {
			fact = scoped.Inner
		}
		if s.Incarnation != incarnations[s.Node] {
			spent[s.Node] = refused[s.Node]
		}
		if isHalt(fact) {
			refused[s.Node] = r.Disk(s.Node).Stats().Refused
			justified.Check(mayHaveLostData(r, s.Node) || refused[s.Node] > spent[s.Node], func() string {
				return fmt.Sprintf("%v halts, and no disk error explains it: %+v", s.Node, fact)
			})
		} else if s.Incarnation > max(1, incarnations[s.Node]) && len(r.Plan.Faults) > 0 {
			justified.Hold()
		}
		incarnations[s.Node] = s.Incarnation
	})
}

// Is reports whether a fact has type T. It fits WatchHalts.
func Is[T sim.Fact](f sim.Fact) bool {
	_, ok := f.(T)
	return ok
}
