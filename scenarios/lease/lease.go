// Package lease has the scenarios of models/lease: locks that guard a store, with clients that are paused, crash, and have clocks of
// their own.
package lease

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/lease"
	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of the lock service.
func Scenarios() []*harness.Scenario {
	return []*harness.Scenario{fenced, election, unfenced, checked, drifting}
}

var (
	fenced = newScenario("lease/fenced",
		"Paused lock holders resume after losing the lock. The store fences them off, so no update is lost.", setup{fences: true})

	election = withinLeases(newScenario("lease/election",
		"Leaders serve reads from memory while their lease lasts. Clock drift stays within the lease's margin.", setup{fences: true, leases: true}))

	unfenced = causedByOps(newScenario("lease/unfenced",
		"A demonstration: a store without fencing tokens accepts a write from a paused former lock holder.", setup{}),
		`always "no update is lost"`, "pause", "oversleep")

	checked = causedByOps(newScenario("lease/checked",
		"A demonstration: a lock holder checks its lease, is paused, and writes after the lease has expired.", setup{checks: true}),
		`always "no update is lost"`, "pause", "oversleep", "stall")

	drifting = causedByOps(newScenario("lease/drift",
		"A demonstration: a leader with a slow clock still relies on its lease after a new leader is elected.", setup{fences: true, leases: true, drift: 60}),
		`always "a session lasts for as long as its client counts on it"`, "drift", "cut")
)

// setup is what scenarios differ by.
type setup struct {
	fences bool // the store refuses holders whose time is over
	leases bool // holders answer from memory as long as nobody else can hold the lock, by their clocks
	checks bool // holders write only as long as nobody else can hold the lock, by their clocks
	drift  int  // of clients' clocks, in percent at most, to either side; 0: 10
}

func newScenario(name, doc string, c setup) *harness.Scenario {
	s := group.Service{Protocol: members}.Scenario(name, doc,
		nemesis.OpKind{Kind: "update", Weight: 24, Key: true, Arg: kit.UpTo(300)}, // with so long a thought between reading and writing
		nemesis.OpKind{Kind: "look", Weight: 4, Key: true},
		nemesis.OpKind{Kind: "pause", Weight: 3, Key: true, Arg: kit.UpTo(250)}, // of whoever holds the lock, for so many percent of a TTL
		nemesis.OpKind{Kind: "cut", Weight: 4, Key: true, Arg: kit.UpTo(250)},   // likewise, from the service but not from the store
		nemesis.OpKind{Kind: "oversleep", Weight: 3, Key: true},                 // a pause until the next holder is at work
		nemesis.OpKind{Kind: "stall", Weight: 1, Key: true},                     // a pause for two TTLs, when the holder is about to write
		nemesis.OpKind{Kind: "crash", Weight: 1, Arg: kit.UpTo(2000)},
		nemesis.OpKind{Kind: "drift", Weight: 2, Arg: eitherWay(cmp.Or(c.drift, 10))}, // of the client's clock, until it drifts otherwise
		nemesis.OpKind{Kind: "reboot", Weight: 2, Arg: kit.UpTo(50)},                  // of the store
	)
	s.Space.Keys = []string{"a", "b"}
	s.Space.ClientLinks = []nemesis.Range[netsim.Link]{{
		Min: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Max: 100 * time.Microsecond}},
		Max: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Max: 40 * time.Millisecond}},
	}}
	s.Facts = append(slices.Clone(s.Facts), "SnapshotTaken", "InstalledSnapshot", "Opened", "Ended", "Queued", "Granted", "Left")
	fits := s.Fits
	s.Fits = func(p nemesis.Plan) error {
		return cmp.Or(fits(p), harness.ArgsAre(p, "a number from -32768 to 32767", func(op nemesis.Op) bool {
			_, err := strconv.ParseInt(op.Arg, 10, 16)
			return op.Arg == "" || err == nil
		}))
	}
	s.Words = withLockWords(s.Words)
	s.Build = func(r *harness.Run) { buildCluster(r, c) }
	s.Linear = guardedNumber
	return s
}

// withinLeases has the clocks of servers drift by no more than leases allow for, together with those of clients.
func withinLeases(s *harness.Scenario) *harness.Scenario {
	s.Space = s.Space.Without("clock_drift")
	s.Space.Faults = append(s.Space.Faults,
		nemesis.FaultKind{Kind: "clock_drift", Count: nemesis.Range[int]{Min: 1, Max: 4}, Rate: nemesis.Range[sim.PPM]{Min: 1000, Max: 30_000}}) // they may add up
	return s
}

// causedByOps makes s a demonstration without faults, whose only operations are updates and the given causes.
func causedByOps(s *harness.Scenario, anomaly string, causes ...string) *harness.Scenario {
	s.Linear, s.Space.Faults, s.Space.Storms, s.Space.Budget = nil, nil, nemesis.Range[int]{}, nemesis.Budget{}
	s.Space.Facts = slices.DeleteFunc(slices.Clone(s.Space.Facts), func(fact string) bool { return fact == "Truncated" })
	s.Facts = []string{"Applied", "BecameFollower", "BecamePreCandidate", "Opened", "Ended", "Queued", "Granted", "Left"}
	s.Space.OpKinds = slices.DeleteFunc(s.Space.OpKinds, func(k nemesis.OpKind) bool { return k.Kind != "update" && !slices.Contains(causes, k.Kind) })
	return kit.Demonstration(s, anomaly)
}

// eitherWay draws a number of percent, which may be negative.
func eitherWay(most int) kit.Draw {
	return func(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string {
		return strconv.Itoa(below(2*most+1) - most)
	}
}

var members = group.Protocol{Most: raft.MaxMembers, Node: func(o group.Options) sim.Node {
	return lease.NewServer(func(s *replicated.Server) replicated.Log {
		// Entries go in large batches: else heartbeats alone take as long as sessions live, where links are slow.
		return raft.NewLog(raft.Config{
			Peers: o.Peers, ElectionTimeout: o.ElectionTimeout, PreVote: o.PreVote, CheckQuorum: o.CheckQuorum,
			Snapshot: []uint64{0, 5, 40, 400}[o.Seed%4],
		}, s)
	})
}}

// buildCluster adds the service, its clients, and the store, in this order.
func buildCluster(r *harness.Run, c setup) {
	limits := group.LimitsOf(r.Plan)
	d := sim.NewStream(r.Plan.Seed, "lease config")
	config := lease.ClientConfig{
		Servers: r.Servers(), Store: r.Plan.ClientNode(r.Plan.Clients + 1), Retry: limits.Retry, Backoff: limits.Backoff,
		TTL: time.Duration(3+d.Below(6)) * limits.Election,
	}
	w := watchLocks(r, c)
	s := &strikes{run: r, watch: w, store: config.Store, ttl: config.TTL, asleep: make(map[string]func()), stalls: make(map[string]bool)}
	group.WatchElections(r)
	g := group.New(r, members)
	idle := r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		h := &holder{run: r, watch: w, strikes: s, p: p, limits: limits, client: lease.NewClient(p, config), setup: c}
		h.runOps(number, ops)
	})
	r.AddBystander(func(sim.NodeID) sim.Node { return lease.NewStore(c.fences) })
	if r.Scenario.Anomaly == "" {
		quorumcheck.WatchSnapshots[raft.SnapshotTaken](r, r.World.Node)
	} else { // nothing happens to servers, so the first leader stays
		r.Checks.Always("a leader has all entries committed in earlier terms").Waive()
	}
	s.scheduleFaults()
	g.FollowOne()
	g.Answer(idle)
	g.ShareLog()
}
