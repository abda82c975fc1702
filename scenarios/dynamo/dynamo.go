// Package dynamo has the scenarios of models/dynamo, a quorum store: what its settings promise, and what is lost without them.
package dynamo

import (
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/dynamo"
	"github.com/seedbed-sim/seedbed/models/gossip"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of quorum stores.
func Scenarios() []*harness.Scenario {
	return []*harness.Scenario{withSiblings, strict, changing, lastWriter, sloppy, sloppyReads, hasty, explosion, resurrection, resurrectedSibling}
}

// Names of what is promised.
const (
	stays    = "an acknowledged write is there, or one that had seen it"
	apart    = "siblings had not seen each other"
	ownReads = "a client reads what it has written, or what came of it"
	again    = "a client reads what it has read before, or what came of it"
	buried   = "what was deleted does not come back"
)

var (
	withSiblings = newScenario("dynamo/siblings", "A quorum store accepts writes while owners are down. Concurrent writes remain siblings until a client merges them.",
		setup{sloppy: true})

	strict = newScenario("dynamo/strict", "Read and write quorums overlap, so clients get read-your-writes and monotonic reads.",
		setup{sessions: []string{ownReads, again}})

	changing = newScenario("dynamo/ring", "Nodes join and leave the ring while clients write, and keys migrate to their new owners.", setup{sloppy: true, turns: true})

	lastWriter = violating(newScenario("dynamo/last-writer-wins",
		"A demonstration: last-writer-wins with skewed clocks discards one of two concurrent, acknowledged writes.",
		setup{versions: dynamo.LastWriter, merges: true}), stays,
		nemesis.FaultKind{Kind: "clock_jump", Count: nemesis.Range[int]{Min: 1, Max: 3}})

	sloppy = violating(newScenario("dynamo/sloppy",
		"A demonstration: sloppy quorums violate read-your-writes while owners are partitioned away.",
		setup{sloppy: true, sessions: []string{ownReads}}), ownReads,
		nemesis.FaultKind{Kind: "partition", Count: nemesis.Range[int]{Min: 4, Max: 8}})

	sloppyReads = violating(newScenario("dynamo/sloppy-reads",
		"A demonstration: sloppy quorums violate monotonic reads while owners are partitioned away.",
		setup{sloppy: true, sessions: []string{again}}), again,
		nemesis.FaultKind{Kind: "partition", Count: nemesis.Range[int]{Min: 4, Max: 8}})

	hasty = withBursts(violating(newScenario("dynamo/no-write-back",
		"A demonstration: without write-back, one read sees a write that only one owner has, and the next read misses it.",
		setup{sessions: []string{ownReads, again}, hasty: true}), again,
		nemesis.FaultKind{Kind: "partition", Count: nemesis.Range[int]{Min: 8, Max: 16}}))

	explosion = violating(newScenario("dynamo/explosion",
		"A demonstration: a single vector clock per key cannot tell which values a write supersedes, so siblings pile up.",
		setup{versions: dynamo.Vectors}), apart)

	resurrection = violating(newScenario("dynamo/resurrection",
		"A demonstration: tombstones are collected while an owner is down, and its return resurrects deleted values.",
		setup{versions: dynamo.LastWriter, grace: time.Second}), buried, goneForLong)

	resurrectedSibling = violating(newScenario("dynamo/resurrected-sibling",
		"A demonstration: collecting a tombstone also drops the key's vector clock, so a returning owner resurrects a deleted sibling.",
		setup{grace: time.Second}), buried, goneForLong)

	goneForLong = nemesis.FaultKind{
		Kind: "isolate", Count: nemesis.Range[int]{Min: 3, Max: 6}, Window: nemesis.Range[time.Duration]{Min: 3 * time.Second, Max: 8 * time.Second},
	}
)

// setup is what scenarios differ by.
type setup struct {
	sloppy   bool
	sessions []string // what clients are held to: if anything, then read and write quorums meet
	hasty    bool     // a read answers before a quorum has what it returns
	turns    bool     // the ring changes
	versions dynamo.Versions
	grace    time.Duration // of tombstones
	merges   bool          // nobody writes without a look
}

func (c *setup) quorumsMeet() bool { return len(c.sessions) > 0 }

func newScenario(name, doc string, c setup) *harness.Scenario {
	s := nemesis.DefaultSpace(name)
	s.Nodes = nemesis.Range[int]{Min: 4, Max: 6}
	s.OpKinds = []nemesis.OpKind{
		{Kind: "merge", Weight: 8, Key: true, Value: true}, // of what the client reads, into one text
		{Kind: "read", Weight: 4, Key: true},
	}
	if !c.merges {
		s.OpKinds = append(s.OpKinds,
			nemesis.OpKind{Kind: "write", Weight: 3, Key: true, Value: true}, // without a look
			nemesis.OpKind{Kind: "delete", Weight: 2, Key: true},             // what the client reads
		)
	}
	if c.grace > 0 { // a key that is written again and again stays deleted for no time
		s.Keys = strings.Split("abcdefghijklmnopqrstuvwxyz", "")
	}
	if c.turns {
		s.Nodes = nemesis.Range[int]{Min: 5, Max: 7}
		s.OpKinds = append(s.OpKinds, nemesis.OpKind{Kind: "turn", Weight: 2}) // some node joins or leaves
	}
	s.Storms = nemesis.Range[int]{Max: 4}
	s.Facts = []string{"Accepted", "Kept", "Dropped", "Recovered"}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 2, Max: 6}},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 1, Max: 4}},
	)
	var facts []string
	if c.turns {
		facts = []string{"Turned"}
	}
	return &harness.Scenario{
		Name: name, Doc: doc, Space: s, Facts: facts, Words: words,
		Tail:  2 * time.Second,
		Build: func(r *harness.Run) { buildCluster(r, c) },
		Floors: []harness.Floor{
			{Count: "operations", Least: 80}, {Count: "ok", Least: 50}, {Count: "clients", Least: 3}, {Count: "crashes", Least: 3}, {Count: "packets lost", Least: 20},
		},
	}
}

// violating makes s a minimal demonstration on a steady network.
func violating(s *harness.Scenario, anomaly string, faults ...nemesis.FaultKind) *harness.Scenario {
	s.Space.Facts = []string{"Accepted", "Kept", "Recovered"}
	s.Space.Links = kit.SteadyLinks()
	return kit.Minimal(s, kit.Always(anomaly), faults...)
}

// withBursts has a scenario's faults and operations come close together: its anomaly takes a client that reads twice while a write is under way.
func withBursts(s *harness.Scenario) *harness.Scenario {
	s.Space.Storms = nemesis.Range[int]{Min: 2, Max: 4}
	return s
}

// founders begin the ring that changes, and stay: there are always more than a key has owners.
const founders = 4

// drawConfig draws what a deployment may choose.
func drawConfig(r *harness.Run, c setup) dynamo.Config {
	d := sim.NewStream(r.Plan.Seed, "dynamo config")
	members := r.Servers()
	if c.turns {
		members = members[:min(founders, len(members))]
	}
	ring, err := dynamo.NewRing(dynamo.Shape{N: min(3, len(members)), Partitions: 8, Tokens: 4}, members...)
	if err != nil {
		panic(err)
	}
	config := dynamo.Config{
		Ring: ring, Sloppy: c.sloppy, WriteBack: c.quorumsMeet() && !c.hasty, Versions: c.versions, Grace: c.grace,
		Patience: max(50*time.Millisecond, 4*r.Plan.Link.Latency.Max), Retry: d.Between(200*time.Millisecond, time.Second),
		Repair:  d.Between(50*time.Millisecond, slowestRepair),
		NewTree: func() dynamo.Tree { return new(gossip.Tree) },
	}
	config.R, config.W = ring.N/2+1, ring.N/2+1
	if c.quorumsMeet() && d.Chance(sim.Million/3) {
		config.R = 1 + int(d.Below(uint64(ring.N)))
		config.W = ring.N + 1 - config.R
	} else if !c.quorumsMeet() {
		config.R, config.W = 1+int(d.Below(uint64(ring.N))), 1+int(d.Below(uint64(ring.N)))
	}
	if c.sloppy && !c.quorumsMeet() && d.Chance(sim.Million/2) {
		config.NewDetector = func() dynamo.Detector { return &detector{gossip.NewSwim(swimConfig(r))} }
	}
	return config
}

const slowestRepair = 200 * time.Millisecond

// detector is SWIM, which tells a coordinator whom to pass by.
type detector struct{ *gossip.Swim }

// Down implements dynamo.Detector.
func (d *detector) Down(id sim.NodeID) bool { return d.State(id).Status >= gossip.SwimSuspect }

func swimConfig(r *harness.Run) gossip.SwimConfig {
	c := gossip.DefaultSwim()
	c.Known = r.Servers()
	c.Timeout = max(50*time.Millisecond, 3*r.Plan.Link.Latency.Max)
	c.Period = 4 * c.Timeout
	return c
}

func buildCluster(r *harness.Run, c setup) {
	config := drawConfig(r, c)
	w := newWatcher(r, c, config)
	r.AddServers(func(sim.NodeID) sim.Node { return dynamo.New(config) })
	idle := r.SpawnClients(func(p *sim.Proc, _ int, ops []nemesis.Op) {
		c := &client{Proc: p, run: r, watch: w, seen: make(map[string]*session)}
		for _, op := range r.Due(p, ops) {
			c.runOp(op)
		}
	})
	if w.replicas != nil {
		monitor.Sends(r, w.replicas.onSend)
	}
	w.requireConvergence(idle)
}
