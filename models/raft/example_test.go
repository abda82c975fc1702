package raft_test

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// Three members serve a key-value store. Their leader crashes between a client's two operations, and another one takes over.
func Example() {
	world := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
	members := []sim.NodeID{1, 2, 3}
	for range members {
		world.Add(func(sim.NodeID) sim.Node { return raft.NewKV(raft.Config{Peers: members}) })
	}
	world.Add(func(sim.NodeID) sim.Node {
		return replicated.NewClient(replicated.ClientConfig{Servers: members, Calls: []replicated.Call{
			{At: 1 * time.Second, Op: replicated.KVOp{Kind: replicated.KVPut, Key: "colour", Value: "green"}},
			{At: 2 * time.Second, Op: replicated.KVOp{Kind: replicated.KVGet, Key: "colour"}},
		}})
	})
	var leader sim.NodeID
	world.Watch(func(s *sim.Step) {
		if won, ok := s.Payload.(replicated.BecameLeader); ok {
			leader = s.Node
			fmt.Println(leader, "leads term", won.Term)
		}
	})
	world.At(clock.Time(1500*time.Millisecond), func() { world.Crash(leader) })
	world.RunUntil(clock.Time(5 * time.Second))
	for _, op := range world.History() {
		fmt.Println(op.Input, op.Outcome, op.Output)
	}
	// Output:
	// n3 leads term 1
	// n2 leads term 2
	// put(colour, "green") ok "" true
	// get(colour) via log ok "green" true
}
