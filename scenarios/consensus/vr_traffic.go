package consensus

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/models/vr"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
)

func watchVRTraffic(r *harness.Run) {
	quorumcheck.WatchQuorums(r, r.World.Node, quorumcheck.QuorumRules{Classify: classifyVR})
}

func classifyVR(msg sim.Message, _ sim.NodeID) quorumcheck.Reply {
	switch m := msg.(type) {
	case *vr.DoViewChange:
		return quorumcheck.Reply{Vote: true, Term: m.View}
	case *vr.PrepareOK:
		return quorumcheck.Reply{Term: m.View, Index: m.Last}
	}
	return quorumcheck.Reply{}
}

// recovery is that of a replica that has lost its log, as the network sees it.
type recovery struct {
	running  bool
	nonce    uint64
	group    replicated.Members
	answered []sim.NodeID
	primary  bool // one of the answers is a primary's
}

// watchRecoveryTraffic also checks that a recovery ends only once a quorum of other replicas, a primary among them, has
// answered this very recovery (Liskov and Cowling 2012, section 4.3).
func watchRecoveryTraffic(r *harness.Run) {
	watchVRTraffic(r)
	heard := r.Checks.Always("a quorum of distinct replicas has answered a recovery")
	recoveries := make([]recovery, r.Plan.Nodes+1)
	monitor.Sends(r, func(p *sim.Packet) {
		switch m := p.Msg.(type) {
		case *vr.Recovery:
			recoveries[p.From].nonce = m.Nonce
		case *vr.RecoveryResponse:
			if c := &recoveries[p.To]; m.Nonce == c.nonce {
				c.answered = collect.AppendUnique(c.answered, p.From)
				c.primary = c.primary || m.Primary
			}
		}
	})
	sim.On(r.World, func(s *sim.Step, f replicated.Recovered) { recoveries[s.Node] = recovery{running: f.Term > 0} })
	sim.On(r.World, func(s *sim.Step, f replicated.Regrouped) { recoveries[s.Node].group = f.Members })
	sim.On(r.World, func(s *sim.Step, _ replicated.BecameFollower) {
		c := &recoveries[s.Node]
		if !c.running {
			return
		}
		c.running = false
		answered := func(id sim.NodeID) bool { return slices.Contains(c.answered, id) }
		quorum := quorumcheck.IsQuorum(c.group, nemesis.Majority, answered)
		heard.Check(quorum && c.primary, func() string {
			return fmt.Sprintf("%v ends its recovery with answers from %v, of %v; a primary is among them: %t",
				s.Node, c.answered, c.group, c.primary)
		})
	})
}
