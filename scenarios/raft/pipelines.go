package raft

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
)

// pipelines has leaders that do not wait for each answer, or ask for each read.
var pipelines = withPipelines(withRare(group.KV("raft/pipeline",
	"Leaders pipeline entries up to a limit, and batch the leadership checks of reads.",
	watchedWith(func(o group.Options, c raft.Config) sim.Node {
		c.Window, c.BatchReads = drawWindow(o), true
		return raft.NewKV(c)
	}))))

// drawWindow draws raft.Config.Window.
func drawWindow(o group.Options) uint64 {
	d := sim.NewStream(o.Seed, "raft pipelines")
	if o.Limit > 0 {
		return 1 + d.Below(2*uint64(o.Limit))
	}
	return []uint64{1, 4, 32}[d.Below(3)]
}

// watchWindows checks that a leader begins no batch more than a window ahead of a follower. The follower may have told it
// of any log that it has ever had, and a new leader assumes that all have its own.
func watchWindows(r *harness.Run) {
	within := r.Checks.Always("a leader sends no more than a window ahead of a follower")
	size := drawWindow(memberOptions(r))
	longest := make([]uint64, r.Plan.Nodes+1) // by member
	assumed := make([]uint64, r.Plan.Nodes+1) // by leader
	sim.On(r.World, func(s *sim.Step, f replicated.Appended) { longest[s.Node] = max(longest[s.Node], f.Index) })
	sim.On(r.World, func(s *sim.Step, f replicated.BecameLeader) { assumed[s.Node] = f.LastIndex })
	monitor.Sends(r, func(p *sim.Packet) {
		m, ok := p.Msg.(*raft.AppendEntries)
		if !ok || len(m.Entries) == 0 {
			return
		}
		settled := max(longest[p.To], assumed[p.From])
		within.Check(m.PrevIndex < settled+size, func() string {
			return fmt.Sprintf("%v sends %v to %v, which has at most %d entries, although Window is %d", p.From, m, p.To, settled, size)
		})
	})
}

func withPipelines(s *harness.Scenario) *harness.Scenario {
	build := s.Build
	s.Build = func(r *harness.Run) {
		full := r.Checks.Sometimes("a follower had to answer before it got more")
		shared := r.Checks.Sometimes("reads shared a question")
		served := make([]clock.Time, r.Plan.Nodes+1) // when the latest read was
		r.World.Watch(func(s *sim.Step) {
			switch s.Payload.(type) {
			case replicated.Appended:
				full.HoldIf(r.World.Node(s.Node).(*answering).raft.Waits())
			case replicated.ReadServed:
				shared.HoldIf(served[s.Node] == s.At)
				served[s.Node] = s.At
			}
		})
		build(r)
		watchWindows(r)
	}
	return quorumcheck.WithOddLimits(s)
}
