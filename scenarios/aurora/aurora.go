// Package aurora has the scenarios of models/aurora: a volume in three zones, whose nodes, writers and zones fail.
package aurora

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/aurora"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of the volume.
func Scenarios() []*harness.Scenario { return []*harness.Scenario{volume, zones, threeOfSix, unfenced} }

var (
	volume = newScenario("aurora/volume",
		"An Aurora-style volume that ships only its log: acknowledged writes survive writer failover, and gossip fills gaps.", nil)

	zones = losingZones(newScenario("aurora/zones",
		"An Aurora-style volume under outages of whole zones: it stays available with one zone down.", nil))

	threeOfSix = losingWrites(newScenario("aurora/three-of-six",
		"A demonstration: with quorums of three out of six, recovery misses writes that are on the other three nodes.",
		func(v *aurora.Volume) { v.WriteQuorum = 3 }),
		nemesis.FaultKind{Kind: "partition", Count: nemesis.Range[int]{Min: 8, Max: 16}, Window: nemesis.Range[time.Duration]{Min: 2 * time.Second, Max: 4 * time.Second}})

	unfenced = losingWrites(newScenario("aurora/unfenced",
		"A demonstration: storage nodes without epochs accept writes from a deposed writer.",
		func(v *aurora.Volume) { v.Unfenced = true }))
)

// The cluster is three zones with as many nodes each: storage nodes, and a database instance.
const (
	zoneCount = 3
	nodes     = 12
	instances = 3
)

// volumeOf is the volume of a run. Node n is in zone (n-1)%3.
func volumeOf(r *harness.Run) aurora.Volume {
	servers := r.Servers()
	zones := make([][]sim.NodeID, zoneCount)
	for i, id := range servers[:nodes-instances] {
		zones[i%zoneCount] = append(zones[i%zoneCount], id)
	}
	v := aurora.NewVolume(zones, 2)
	v.Instances = servers[nodes-instances:]
	v.Metadata = r.Plan.ClientNode(r.Plan.Clients + 1)
	v.Archive = v.Metadata + 1
	d := sim.NewStream(r.Plan.Seed, "aurora config")
	v.Limit = aurora.LSN(4 + 2*d.Below(3))
	if i := slices.IndexFunc(r.Plan.Ops, func(op nemesis.Op) bool { return op.Kind == "limit" }); i >= 0 {
		limit, _ := strconv.Atoi(r.Plan.Ops[i].Arg) // Fits has checked it
		v.Limit = aurora.LSN(limit)
	}
	v.Beat *= time.Duration(1 + d.Below(3))
	v.Gossip = v.Beat << (1 + d.Below(5)) // where it is slow, what a writer has left on a few nodes stays there for a while
	return v
}

func newScenario(name, doc string, bend func(v *aurora.Volume)) *harness.Scenario {
	return &harness.Scenario{
		Name: name, Doc: doc, Space: newSpace(name), Tail: 8 * time.Second, Words: words,
		Facts: []string{"Filled", "SteppedDown", "Acknowledged", "Suspected", "Returned", "Replaced"},
		Fits: func(p nemesis.Plan) error {
			if p.Nodes != nodes {
				return fmt.Errorf("nodes: a volume needs %d (three zones, each with three storage nodes and an instance), not %d", nodes, p.Nodes)
			}
			return cmp.Or(kit.CheckArgs(p, "estrange", 1, 60_000), kit.CheckArgs(p, "limit", minLimit, 60_000))
		},
		Build:  func(r *harness.Run) { buildCluster(r, bend) },
		Judge:  checkFinalState,
		Linear: checkers.KVModel,
		Floors: []harness.Floor{
			{Count: "ok", Least: 60}, {Count: "clients", Least: 3}, {Count: "recoveries", Least: 2}, {Count: "virtual ms", Least: 30_000},
		},
	}
}

func newSpace(name string) nemesis.Space {
	s := nemesis.DefaultSpace(name)
	s.Nodes = nemesis.Range[int]{Min: nodes, Max: nodes}
	s.OpKinds = []nemesis.OpKind{
		{Kind: "put", Weight: 6, Key: true, Value: true},
		{Kind: "delete", Weight: 1, Key: true},
		{Kind: "get", Weight: 5, Key: true},
		{Kind: "glance", Weight: 4, Key: true},
		{Kind: "estrange", Weight: 2, Arg: drawDuration}, // instances do not hear each other, so that one takes over while another one goes on
		// The first one sets Volume.Limit for the whole run. It is in the plan so that saved plans without it keep their limit.
		{Kind: "limit", Weight: 1, Arg: drawLimit},
	}
	s.Roles = []string{"next author", "next heir"} // who writes, and who recovers and has told some nodes already
	s.Facts = []string{"Recovering", "Recovered", "Locked", "Truncated", "Wrote"}
	s.Storms = nemesis.Range[int]{Max: 4}
	s.Buggify = true
	uniform := func(low, high time.Duration) netsim.Latency {
		return netsim.Latency{Shape: netsim.Uniform, Min: low, Max: high}
	}
	s.Links = append(s.Links, nemesis.Range[netsim.Link]{
		Min: netsim.Link{Latency: uniform(time.Millisecond, 20*time.Millisecond)},
		Max: netsim.Link{Latency: uniform(10*time.Millisecond, 60*time.Millisecond), Loss: 50_000},
	})
	s.ClientLinks = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: uniform(100*time.Microsecond, 2*time.Millisecond)},
		Max: netsim.Link{Latency: uniform(time.Millisecond, 40*time.Millisecond), Loss: 20_000, Duplicate: 50_000},
	}}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "zone_outage", Count: nemesis.Range[int]{Min: 1, Max: 3}},
		nemesis.Often("lose_unsynced", 6), nemesis.Often("torn_write", 4), nemesis.Seldom("slow_disk", 2), nemesis.Seldom("sync_error", 2),
	)
	return s
}

// drawDuration is a time in milliseconds, as often a short one as a long one.
func drawDuration(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(1 + below(100<<below(7)))
}

// minLimit is the smallest limit that leaves room for a mini-transaction.
const minLimit = 2

// drawLimit draws limits that writers reach. An odd one ends inside a mini-transaction.
func drawLimit(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(minLimit + below(8))
}

// losingWrites makes s a demonstration whose only faults are the given ones and partitions between instances.
func losingWrites(s *harness.Scenario, faults ...nemesis.FaultKind) *harness.Scenario {
	s.Linear, s.Judge = nil, nil
	s.Space.OpKinds = slices.DeleteFunc(s.Space.OpKinds, func(k nemesis.OpKind) bool { return k.Kind == "limit" })
	s.Facts = slices.DeleteFunc(s.Facts, func(fact string) bool { return fact == "Replaced" }) // no node is gone for so long
	return kit.Minimal(s, kit.Always(acknowledgedStays), faults...)
}

// buildCluster adds the nodes, the clients, and what never fails: the metadata service and the archive.
func buildCluster(r *harness.Run, bend func(v *aurora.Volume)) {
	v := volumeOf(r)
	if bend != nil {
		bend(&v)
	}
	w := watchVolume(r, v)
	r.State = w
	r.AddServers(func(id sim.NodeID) sim.Node {
		if int(id) > nodes-instances {
			return &instance{Instance: aurora.NewInstance(v), writers: w.writers, reads: w.reads}
		}
		return aurora.NewStorage(v)
	})
	idle := r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		(&client{run: r, watch: w, p: p, volume: aurora.NewClient(p, v), number: number}).runOps(ops)
	})
	r.AddBystander(func(sim.NodeID) sim.Node { return aurora.NewMetadata(v) })
	r.AddBystander(func(sim.NodeID) sim.Node { return w.backups })
	monitor.Sends(r, w.onSend)
	for _, op := range r.Plan.Ops {
		if op.Kind == "estrange" {
			r.World.At(clock.Time(op.At), func() { partitionInstances(r, v, op) })
		}
	}
	if r.Scenario.Anomaly == "" {
		r.Liveness("clients are served once faults are over", tailProgress(r, idle))
		w.awaitCopies()
		monitor.WatchHalts(r, monitor.Is[aurora.Stopped])
	}
}

func partitionInstances(r *harness.Run, v aurora.Volume, op nemesis.Op) {
	ms, _ := strconv.Atoi(op.Arg) // Fits has looked at it
	heal := r.Net.Cut(netsim.Between(v.Instances, v.Instances))
	r.World.At(clock.Time(min(op.At+time.Duration(ms)*time.Millisecond, r.Plan.Duration)), heal)
}
