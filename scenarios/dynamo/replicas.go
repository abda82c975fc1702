package dynamo

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/dynamo"
	"github.com/seedbed-sim/seedbed/sim"
)

// replicas checks single nodes and single requests of a sound store. Anti-entropy repairs most of what one node gets wrong, so
// the final state of the store shows little of it.
type replicas struct {
	*watcher
	holds    map[place]*big.Int          // the writes that a node has now, and those that they replace
	rings    map[sim.NodeID]clock.Vector // the changes of the ring on a node's disk
	requests map[request]sim.Message     // *dynamo.Put or *dynamo.Turn
	read     map[string]*big.Int         // by key: all that clients have read

	keeps, refusals *checkers.Property
	meets           *checkers.Property // nil unless quorums meet
}

func watchReplicas(w *watcher) *replicas {
	r := &replicas{
		watcher: w, holds: make(map[place]*big.Int), rings: make(map[sim.NodeID]clock.Vector),
		requests: make(map[request]sim.Message), read: make(map[string]*big.Int),
		keeps:    w.run.Checks.Always("a node keeps a write until it is replaced, or all owners have it"),
		refusals: w.run.Checks.Always("a write is refused only for a reason"),
	}
	if w.setup.quorumsMeet() {
		r.meets = w.run.Checks.Always("a read includes all that any client has written or read before")
	}
	monitor.WatchHalts(w.run, monitor.Is[dynamo.Stopped])
	w.run.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case dynamo.Kept:
			r.checkKept(place{s.Node, f.Key}, f.Object)
		case dynamo.Dropped:
			r.checkDropped(place{s.Node, f.Key})
		case dynamo.Recovered:
			r.checkRecovered(s.Node, f.Entries)
		case dynamo.Turned:
			r.checkRing(s.Node, f.Ring)
		}
	})
	return r
}

// setDifference returns the writes of a set that another set lacks. Nil is the empty set.
func setDifference(set, other *big.Int) *big.Int {
	rest := new(big.Int)
	if set != nil {
		rest.Set(set)
	}
	if other != nil {
		rest.AndNot(rest, other)
	}
	return rest
}

func (r *replicas) checkKept(at place, o dynamo.Object) {
	all, ok := r.historyOf(at.key, o)
	if !ok {
		return // watcher.kept reports that
	}
	if before := r.holds[at]; before != nil {
		lost := setDifference(before, all)
		r.keeps.Check(lost.Sign() == 0, func() string {
			return fmt.Sprintf("%v has %v in %s, but has lost %s", at.node, o, at.key, r.formatSet(lost))
		})
	}
	r.holds[at] = all
}

func (r *replicas) checkDropped(at place) {
	for _, owner := range r.node(at.node).Ring().OwnersOf(at.key) {
		lost := setDifference(r.holds[at], r.had[place{owner, at.key}])
		r.keeps.Check(owner != at.node && lost.Sign() == 0, func() string {
			return fmt.Sprintf("%v drops %s, but the owner %v is the node itself or lacks %s", at.node, at.key, owner, r.formatSet(lost))
		})
	}
	delete(r.holds, at)
}

func (r *replicas) checkRecovered(id sim.NodeID, entries []dynamo.Entry) {
	for _, key := range r.keys {
		at := place{id, key}
		if i := slices.IndexFunc(entries, func(e dynamo.Entry) bool { return e.Key == key }); i >= 0 {
			r.checkKept(at, entries[i].Object)
		} else if r.holds[at] != nil {
			r.checkDropped(at) // a crash may come between a drop and its fact
		}
	}
	if r.rings[id] != nil {
		r.checkRing(id, r.node(id).Ring())
	}
}

// checkRing checks that a node's ring has all changes that the node has had on its disk.
func (r *replicas) checkRing(id sim.NodeID, ring *dynamo.Ring) {
	if before := r.rings[id]; before != nil {
		r.turned.Check(ring.Turns.Merge(before).Compare(ring.Turns) == clock.Equal, func() string {
			return fmt.Sprintf("%v has the ring %v after the changes %v, but previously had the changes %v", id, ring, ring.Turns, before)
		})
	}
	r.rings[id] = ring.Turns
}

// onSend compares an answer with the state of its coordinator at the moment that it leaves.
func (r *replicas) onSend(p *sim.Packet) {
	switch m := p.Msg.(type) {
	case *dynamo.Put:
		r.requests[request{p.From, m.ID}] = m
	case *dynamo.Turn:
		r.requests[request{p.From, m.ID}] = m
	case *dynamo.Answer:
		switch asked := r.requests[request{p.To, m.ID}].(type) {
		case *dynamo.Put:
			r.checkRefusal(p.From, asked, m.Err)
		case *dynamo.Turn:
			if ring := r.node(p.From).Ring(); m.Err == "" {
				r.turned.Check(ring.Has(asked.Node) == asked.In, func() string {
					return fmt.Sprintf("%v acknowledges %+v, but has the ring %v", p.From, *asked, ring)
				})
			}
		}
	}
}

func (r *replicas) checkRefusal(id sim.NodeID, put *dynamo.Put, refusal string) {
	node := r.node(id)
	justified := refusal == ""
	switch refusal {
	case dynamo.ErrUnknown.Error(): // the client has read from a node that knows a later ring
		justified = slices.ContainsFunc(r.run.Servers(), func(other sim.NodeID) bool { return !node.Ring().Knows(other) })
	case dynamo.ErrSiblings.Error():
		config, _ := r.config.Check() // fills in the default; the nodes were made from it
		justified = len(node.Look(put.Key).Versions) >= config.MostSiblings
	}
	r.refusals.Check(justified, func() string { return fmt.Sprintf("%v refuses %+v: %s", id, *put, refusal) })
}

// due is what a read that begins now must return, or replace.
type due struct {
	acked int      // so many of watcher.acked
	read  *big.Int // by any client
}

// dueInRead and checkRead do nothing on a nil receiver, as in demonstrations.
func (r *replicas) dueInRead(key string) due {
	if r == nil {
		return due{}
	}
	return due{len(r.acked), r.read[key]}
}

// checkRead checks the guarantees of quorums that meet, which hold between clients and not only within a session.
func (r *replicas) checkRead(client sim.NodeID, key string, all *big.Int, d due) {
	if r == nil {
		return
	}
	for _, a := range r.acked[:d.acked] {
		if a.key == key {
			r.meets.Check(r.containsWrite(all, a.request), func() string {
				return fmt.Sprintf("%v reads %s without %s, which was acknowledged before", r.run.Name(client), key, nameOf(r.text[a.request]))
			})
		}
	}
	if lost := setDifference(d.read, all); lost.Sign() != 0 {
		r.meets.Violatef("%v reads %s without %s, which a client has read before", r.run.Name(client), key, r.formatSet(lost))
	}
	read := setDifference(r.read[key], nil)
	r.read[key] = read.Or(read, all)
}
