package quorumcheck

import (
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// WatchSnapshots checks that a snapshot carries the whole state of a service: a member that has restored one is in the
// same state, client sessions included, as the first member that committed as many entries. It compares the states in
// memory, since two snapshots that omit the same thing are equal.
//
// Sample is a fact at which a member's service has applied exactly the entries that the member takes for committed. That must
// hold both where the handler emits the fact and at the handler's end, since a fact may depart at either time.
func WatchSnapshots[Sample sim.Fact](r *harness.Run, nodes Nodes) {
	whole := r.Checks.Always("a restored snapshot has the whole state, sessions included")
	type state struct {
		hash uint64
		of   sim.NodeID
	}
	states := make(map[uint64]state)           // by the last committed entry
	restored := make([]uint64, r.Plan.Nodes+1) // by member: the index of a snapshot that is still to be compared
	compare := func(id sim.NodeID) {
		member := nodes.member(id)
		index := member.Committed()
		first, known := states[index]
		if known && restored[id] == 0 || member.(replicated.Halting).Halted() {
			return
		}
		hash := nodes(id).(interface{ StateHash() uint64 }).StateHash()
		switch {
		case !known && restored[id] == 0:
			states[index] = state{hash, id}
		case !known:
		case hash != first.hash:
			whole.Violatef("%v has restored a snapshot of entries up to %d, and its state after entry %d differs from that of %v",
				id, restored[id], index, first.of)
		default:
			restored[id] = 0
			whole.Hold()
		}
	}
	sim.On(r.World, func(s *sim.Step, _ replicated.Recovered) { restored[s.Node] = 0 })
	sim.On(r.World, func(s *sim.Step, _ Sample) { compare(s.Node) })
	sim.On(r.World, func(s *sim.Step, f replicated.InstalledSnapshot) {
		restored[s.Node] = f.Index
		compare(s.Node)
	})
}
