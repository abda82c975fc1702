package raft

import (
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchReads checks that a member answers each read that it was asked to confirm, as raft.Config promises: once it leads again, none of an
// earlier term is open.
func watchReads(r *harness.Run) {
	answers := r.Checks.Always("each read is confirmed or refused")
	answered := make([]uint64, r.Plan.Nodes+1)
	sim.On(r.World, func(s *sim.Step, _ replicated.Recovered) { answered[s.Node] = 0 })
	sim.On(r.World, func(s *sim.Step, _ replicated.ReadServed) { answered[s.Node]++ })
	sim.On(r.World, func(s *sim.Step, _ replicated.ReadRefused) { answered[s.Node]++ })
	sim.On(r.World, func(s *sim.Step, _ replicated.BecameLeader) {
		asked := r.World.Node(s.Node).(*answering).server.(interface{ Reads() uint64 }).Reads()
		if answered[s.Node] != asked {
			answers.Violatef("%v becomes leader again, but of %d earlier reads only %d have been answered", s.Node, asked, answered[s.Node])
			return
		}
		answers.HoldFor(int(asked))
	})
}
