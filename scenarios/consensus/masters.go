package consensus

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/masters"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// ofMasters are the scenarios in which every node takes writes. They are no replicated log, so they have clients and checks of their own.
var ofMasters = []*harness.Scenario{lastWriterWins, vectorClocks, crdt}

// masterSpace has masters of which each goes on alone, and packets that are lost, doubled and late, those of clients included.
func masterSpace(name string, ops ...nemesis.OpKind) nemesis.Space {
	s := nemesis.DefaultSpace(name)
	s.Nodes = nemesis.Range[int]{Min: 2, Max: 3}
	s.OpKinds = ops
	s.Keys = []string{"a", "b", "c"}
	s.Storms = nemesis.Range[int]{Max: 4}
	s.Facts = []string{"Kept", "Recovered"}
	s.ClientLinks = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: 100 * time.Microsecond, Max: 2 * time.Millisecond}, ReorderBy: time.Millisecond},
		Max: netsim.Link{
			Latency: netsim.Latency{Shape: netsim.Uniform, Min: time.Millisecond, Max: 40 * time.Millisecond},
			Loss:    30_000, Duplicate: 50_000, Reorder: 50_000, ReorderBy: time.Second,
		},
	}}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 2, Max: 6}},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 1, Max: 4}},
	)
	return s
}

var masterFloors = []harness.Floor{
	{Count: "operations", Least: 80}, {Count: "ok", Least: 60}, {Count: "crashes", Least: 3}, {Count: "packets lost", Least: 20},
}

const slowestShips = 100 * time.Millisecond

// masterGroup is what is known of the masters of a run, and of what clients have asked them for.
type masterGroup[V masters.Value[V]] struct {
	*harness.Run
	keys []string
	done map[updateID]bool // what masters have stated to have done
	has  func(at sim.NodeID, k masters.Kept[V])

	// stated are the hashes of the values that a key has had on a master's disk, in order.
	stated map[place][]uint64

	once, acked, current *checkers.Property
}

// updateID is a client's request.
type updateID struct {
	client sim.NodeID
	number uint64
}

// addMasters adds the plan's masters, and clients that do one operation after the other. In the end all masters must have the same.
//
// has is told of what a master has on its disk from now on, each key by itself: after a client's update, or, if there is no Client, after
// a merge. At a boot it is told of all keys again, and of an update that a crash has kept the master from stating.
func addMasters[V masters.Value[V]](r *harness.Run, has func(at sim.NodeID, k masters.Kept[V]), do func(c *masterClient[V], op nemesis.Op)) {
	g := &masterGroup[V]{
		Run: r, keys: keysOf(r.Plan), done: make(map[updateID]bool), has: has,
		once:    r.Checks.Always("an update is done once"),
		acked:   r.Checks.Always("an acknowledged update is on a disk"),
		current: r.Checks.Always("a master answers with what is on its disk"),
		stated:  make(map[place][]uint64),
	}
	monitor.WatchHalts(r, monitor.Is[masters.Stopped])
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case masters.Kept[V]:
			g.checkStored(s.Node, f)
		case masters.Recovered[V]:
			g.checkRecovery(s.Node, f.Keys)
		}
	})
	d := sim.NewStream(r.Plan.Seed, "masters config")
	config := masters.Config{Masters: r.Servers(), Every: d.Between(10*time.Millisecond, slowestShips), Batch: 1 + int(d.Below(3))}
	r.AddServers(func(sim.NodeID) sim.Node { return masters.New[V](config) })
	idle := r.SpawnClients(func(p *sim.Proc, _ int, ops []nemesis.Op) {
		c := &masterClient[V]{Proc: p, group: g}
		for _, op := range r.Due(p, ops) {
			do(c, op)
		}
	})
	g.requireConvergence(idle)
}

func keysOf(p nemesis.Plan) []string {
	keys := collect.Map(p.Ops, func(op nemesis.Op) string { return op.Key })
	slices.Sort(keys)
	return slices.Compact(keys)
}

func (g *masterGroup[V]) checkStored(at sim.NodeID, k masters.Kept[V]) {
	if id := (updateID{k.Client, k.Request}); k.Client != sim.Nobody {
		if g.done[id] {
			g.once.Violatef("%v executes request %d of %v twice", at, k.Request, k.Client)
			return
		}
		g.done[id] = true
		g.once.Hold()
	}
	g.recordStored(at, k)
}

func (g *masterGroup[V]) recordStored(at sim.NodeID, k masters.Kept[V]) {
	key := place{at, k.Key}
	g.stated[key] = append(g.stated[key], sim.DeepHash(k.Value))
	g.has(at, k)
}

func (g *masterGroup[V]) checkRecovery(at sim.NodeID, keys []masters.Kept[V]) {
	for _, key := range g.keys {
		k := masters.Kept[V]{Key: key}
		if i := slices.IndexFunc(keys, func(k masters.Kept[V]) bool { return k.Key == key }); i >= 0 {
			k = keys[i]
		}
		if id := (updateID{k.Client, k.Request}); g.done[id] {
			k.Client = sim.Nobody // it was stated before
		} else if k.Client != sim.Nobody {
			g.done[id] = true
		}
		g.recordStored(at, k)
	}
}

// requireConvergence demands that all masters come to have the same, once clients are idle.
func (g *masterGroup[V]) requireConvergence(idle func() bool) {
	differing := func() (list []string) {
		for _, key := range g.keys {
			first := sim.DeepHash(g.master(1).Get(key))
			if slices.ContainsFunc(g.Servers(), func(id sim.NodeID) bool { return sim.DeepHash(g.master(id).Get(key)) != first }) {
				list = append(list, key)
			}
		}
		return list
	}
	g.Liveness("all masters have the same", harness.Progress{
		// A client may have an operation left, of which a packet may be late. From then on masters have 20 rounds, of which one is in vain
		// if a packet of it is lost.
		Budget:  2*patience + g.Plan.ClientLink.Slowest() + 20*(slowestShips+2*g.Plan.Link.Slowest()),
		Nothing: g.Unanswered,
		Await: func() (progress uint64, done bool) {
			d := len(differing())
			return uint64(len(g.keys) - d), d == 0 && idle()
		},
		Waiting: func() string { return "masters differ in " + strings.Join(differing(), ", ") },
	})
}

func (g *masterGroup[V]) master(id sim.NodeID) *masters.Master[V] {
	return g.World.Node(id).(*masters.Master[V])
}

// watchReturns shows that masters come back from crashes.
func watchReturns[V masters.Value[V]](r *harness.Run) {
	back := r.Checks.Sometimes("a master came back, and got what it had missed")
	written := make(map[string]clock.Time)       // when a client's update last changed a key
	booted := make([]clock.Time, r.Plan.Nodes+1) // by master
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case masters.Kept[V]:
			if f.Client != sim.Nobody {
				written[f.Key] = s.At
			} else if written[f.Key] < booted[s.Node] {
				back.Hold()
			}
		case masters.Recovered[V]:
			booted[s.Node] = s.At
		}
	})
}

// masterClient is a client, which asks any master for anything.
type masterClient[V masters.Value[V]] struct {
	*sim.Proc
	group *masterGroup[V]
	asked uint64 // requests
}

// A client asks again if it gets no answer in time, and gives up when it has lost patience.
const (
	masterRetry = 300 * time.Millisecond
	patience    = 5 * masterRetry
)

// anyMaster is one that the client may ask next.
func (c *masterClient[V]) anyMaster() sim.NodeID {
	return sim.NodeID(1 + c.Rand().IntN(c.group.Plan.Nodes))
}

// sendRequest has a master do something to a key, and returns what the key has then. If it is not ok, nobody knows whether that was done.
func (c *masterClient[V]) sendRequest(master sim.NodeID, key string, do masters.Update[V]) (value V, ok bool) {
	c.asked++
	request := &masters.Request[V]{ID: c.asked, Key: key, Do: do}
	at := place{master, key}
	since := max(len(c.group.stated[at])-1, 0) // the answer is this value, or a later one
	for range patience / masterRetry {
		answer, ok := c.Call(master, request, masterRetry, func(m sim.Message) bool { return m.(*masters.Answer[V]).ID == request.ID })
		if !ok {
			continue
		}
		if do != nil {
			c.group.acked.Check(c.group.done[updateID{c.ID(), c.asked}], func() string {
				return fmt.Sprintf("%v acknowledged request %d of %v without reporting that it stored it", master, c.asked, c.ID())
			})
		}
		value = answer.(*masters.Answer[V]).Value
		c.group.current.Check(slices.Contains(c.group.stated[at][since:], sim.DeepHash(value)), func() string {
			return fmt.Sprintf("%v tells %v that %s is %v, a value that was not on its disk at any time since the request", master, c.ID(), key, value)
		})
		return value, true
	}
	return value, false
}

var masterWords = &trace.Words{
	Says: []trace.Saying{
		{Match: `^Kept\[Register\]\{Key:(\S+) Value:(\S+) at (\S+) Client`, Say: "stores $2 in $1 with timestamp $3", About: []string{"what $2", "key $1"}},
		{Match: `^Kept\[Siblings\]\{Key:(\S+) Value:(\S+)@\S+ of`, Say: "stores $2 in $1", About: []string{"what $2", "key $1"}},
		{Match: `^Kept\[Siblings\]\{Key:(\S+) Value:(\S+)@\S+ (\S+)@\S+ of`, Say: "stores siblings $2 and $3 in $1", About: []string{"what $2", "what $3", "key $1"}},
		{Match: `^Kept\[Siblings\]\{Key:(\S+) Value:(\S+)@\S+ (\S+)@\S+ \S+@.* of`, Say: "stores siblings $2, $3 and others in $1", About: []string{"what $2", "what $3", "key $1"}},
		{Match: `^Kept\[Cart\]\{Key:(\S+) Value:\{Items:(.*) of .* Points:`, Say: "stores these items in $1: $2", About: []string{"key $1"}},
		{Match: `^Recovered\[`, Say: "recovers its state from disk"},
	},
	Background: []string{`^ship$`, `^proc$`, `^Ship\[`, `^Have\{`},
}
