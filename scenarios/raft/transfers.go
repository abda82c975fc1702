package raft

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// transfers has an operator ask leaders to hand over.
var transfers = withTransfers(withRare(group.KV("raft/transfer",
	"Leaders transfer leadership on request, and keep leading if the transfer fails.",
	watchedMembers(func(c raft.Config) sim.Node { return raft.NewKV(c) }))))

func withTransfers(s *harness.Scenario) *harness.Scenario {
	s.Space.Faults = append(s.Space.Faults, nemesis.FaultKind{Kind: "hand_over", Count: nemesis.Range[int]{Min: 5, Max: 30}, Share: sim.Million})
	s.Facts = append(s.Facts, "HandsOver", "KeepsLeading")
	build := s.Build
	s.Build = func(r *harness.Run) {
		handed := r.Checks.Sometimes("a leadership was handed over")
		kept := r.Checks.Sometimes("a leader led on, since its heir did not")
		heir := sim.Nobody
		r.World.Watch(func(s *sim.Step) {
			switch f := s.Payload.(type) {
			case raft.HandsOver:
				heir = f.To
			case raft.KeepsLeading:
				kept.Hold()
			case replicated.BecameLeader:
				handed.HoldIf(s.Node == heir)
				heir = sim.Nobody
			}
		})
		build(r)
		watchHandOvers(r)
	}
	return s
}

// watchHandOvers checks the order of a transfer (thesis, section 3.10): the leader stops taking proposals, brings its heir up
// to date, and only then has it stand for election.
func watchHandOvers(r *harness.Run) {
	pauses := r.Checks.Always("a leader appends nothing while it hands over")
	upToDate := r.Checks.Always("an heir has the leader's whole log when it is appointed")
	handing := make([]bool, r.Plan.Nodes+1)
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case raft.HandsOver:
			handing[s.Node] = true
		case raft.KeepsLeading, replicated.SteppedDown:
			pauses.HoldIf(handing[s.Node])
			handing[s.Node] = false
		case replicated.Recovered:
			handing[s.Node] = false
		case replicated.Appended:
			if handing[s.Node] {
				pauses.Violatef("%v appends entry %d during a leadership transfer", s.Node, f.Index)
			}
		}
	})
	monitor.Sends(r, func(p *sim.Packet) {
		if _, ok := p.Msg.(*raft.TimeoutNow); !ok {
			return
		}
		leader := memberAt(r, p.From)
		upToDate.Check(leader.Match(p.To) == leader.Last(), func() string {
			return fmt.Sprintf("%v transfers leadership to %v, which has acknowledged only %d of its %d entries", p.From, p.To, leader.Match(p.To), leader.Last())
		})
	})
}
