package main

import (
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"log"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/live"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// messages are what members and clients send to each other, and what is in these.
var messages = []any{
	&raft.AppendEntries{}, &raft.AppendResponse{}, &raft.VoteRequest{}, &raft.VoteResponse{},
	&raft.InstallSnapshot{}, &raft.InstallResponse{}, &raft.TimeoutNow{},
	&replicated.Request{}, &replicated.Response{}, replicated.KVOp{}, replicated.KVResult{},
}

func init() {
	for _, m := range messages {
		gob.Register(m)
	}
}

// cluster is where members are.
type cluster struct {
	members   []sim.NodeID
	addresses map[sim.NodeID]string
}

func newCluster(addresses string) cluster {
	c := cluster{addresses: make(map[sim.NodeID]string)}
	for address := range strings.SplitSeq(addresses, ",") {
		id := sim.NodeID(len(c.members) + 1)
		c.members = append(c.members, id)
		c.addresses[id] = address
	}
	return c
}

// runMember runs one member: the node that the scenario raft/kv tests, as it is.
func (c cluster) runMember(ctx context.Context, id sim.NodeID, folder string) error {
	config := raft.Config{
		Peers: c.members, ElectionTimeout: 500 * time.Millisecond, PreVote: true, CheckQuorum: true, MaxBatch: 1024,
		Snapshot: 20_000, Keep: 2000,
	}
	return live.Run(ctx, live.Config{
		Nodes:     []sim.NodeID{id},
		New:       func(sim.NodeID) sim.Node { return raft.NewKV(config) },
		Folder:    folder,
		Transport: &live.TCP{Addresses: c.addresses},
		Observers: []sim.Observer{watch(func(s *sim.Step) {
			switch fact := s.Payload.(type) {
			case replicated.BecameLeader:
				log.Printf("%s leads term %d", s.Node, fact.Term)
			case replicated.Stopped:
				log.Printf("%s has stopped: %s", s.Node, fact.Err)
			}
		})},
	})
}

// runClients runs clients until they have ended all calls. Their ids begin with first.
func (c cluster) runClients(ctx context.Context, first sim.NodeID, calls [][]replicated.Call, deadline time.Duration, o ...sim.Observer) error {
	running, end := context.WithCancel(ctx)
	defer end()
	var clients []sim.NodeID
	open := 0
	for i, list := range calls {
		clients = append(clients, first+sim.NodeID(i))
		open += len(list)
	}
	err := live.Run(running, live.Config{
		Nodes: clients,
		New: func(id sim.NodeID) sim.Node {
			return replicated.NewClient(replicated.ClientConfig{Servers: c.members, Calls: calls[id-first], Retry: 500 * time.Millisecond, Deadline: deadline})
		},
		Transport: &live.TCP{Addresses: c.addresses},
		Observers: append(o, watch(func(s *sim.Step) {
			if s.Kind != sim.KindReturn {
				return
			}
			if open--; open == 0 {
				end()
			}
		})),
	})
	return cmp.Or(err, ctx.Err())
}

// runOperation does one operation.
func (c cluster) runOperation(ctx context.Context, op replicated.KVOp) (result replicated.KVResult, err error) {
	err = errors.New("no majority of the members has responded for 30s")
	me := sim.NodeID(1000 + rand.IntN(1_000_000)) // an id that nobody else has at the moment
	failure := c.runClients(ctx, me, [][]replicated.Call{{{Op: op}}}, 30*time.Second, watch(func(s *sim.Step) {
		if op, ok := s.Payload.(*sim.Op); ok && op.Outcome == sim.OK {
			result, err = op.Output.(replicated.KVResult), nil
		}
	}))
	return result, cmp.Or(failure, err)
}

// watch is an Observer that looks at steps alone.
type watch func(*sim.Step)

func (w watch) Step(s *sim.Step)              { w(s) }
func (watch) Log(sim.NodeID, string)          {}
func (watch) Settled(uint64, sim.NodeID, any) {}
