// Package sharedlog has logs that are shared by many clients and kept by many nodes, with faults and checks.
package sharedlog

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of shared logs.
func Scenarios() []*harness.Scenario { return []*harness.Scenario{corfu, copysets, skippedHoles} }

var corfu = &harness.Scenario{
	Name:   "sharedlog/corfu",
	Words:  words,
	Doc:    "A CORFU log whose clients write directly to storage nodes: holes are filled, epochs are sealed, and no append is lost.",
	Space:  withExtremes(newSpace("sharedlog/corfu")),
	Tail:   8 * time.Second,
	Fits:   validatePlan,
	Facts:  []string{"Recovered", "EpochRefused", "Replaced", "Dropped", "Stopped"},
	Build:  func(r *harness.Run) { buildCorfu(r, false) },
	Judge:  checkFinalState,
	Floors: logFloors(150),
}

// logFloors are what a shared log reaches.
func logFloors(read int64) []harness.Floor {
	return []harness.Floor{
		{Count: "ok", Least: 60}, {Count: "clients", Least: 3}, {Count: "crashes", Least: 3}, {Count: "epochs", Least: 3},
		{Count: "entries read", Least: read}, {Count: "virtual ms", Least: 30_000},
	}
}

var skippedHoles = &harness.Scenario{
	Name:    "sharedlog/skipped-holes",
	Words:   words,
	Doc:     "A demonstration: readers that skip a hole without filling it miss the entry that its writer stores later.",
	Anomaly: kit.Always(holesStay),
	Space:   newSpace("sharedlog/skipped-holes"),
	Tail:    8 * time.Second,
	Fits:    validatePlan,
	Build:   func(r *harness.Run) { buildCorfu(r, true) },
	Judge:   checkFinalState,
}

// followers are the last nodes of a cluster. They read the whole log, under the same faults as those that keep it.
const followers = 2

// fewest is Auxiliary, two storage nodes, and the followers.
const fewest = 3 + followers

func validatePlan(p nemesis.Plan) error {
	if p.Nodes < fewest {
		return fmt.Errorf("nodes: at least %d are required, not %d: one for the projection, two for storage, and %d readers",
			fewest, p.Nodes, followers)
	}
	return argsFit(p)
}

func buildCorfu(r *harness.Run, skipHoles bool) {
	d := sim.NewStream(r.Plan.Seed, "sharedlog config")
	servers := r.Servers()
	c := sharedlog.Layout(servers[:len(servers)-followers], copiesOf(r, 2+int(d.Below(2)), len(servers)-followers-1))
	l := syncedLimits(r.Plan)
	c.Retry, c.Writing, c.Mend = l.Retry, d.Between(0, l.Retry), d.Between(l.Retry, 2*time.Second)
	c.Deadline, c.Patient, c.SkipHoles = l.Deadline, r.Plan.Duration, skipHoles
	k := newCheck(r, skipHoles)
	watchStorage(r)
	open := func(p *sim.Proc) sharedlog.Log { return sharedlog.NewClient(p, c) }
	r.AddServers(func(id sim.NodeID) sim.Node {
		if int(id) > r.Plan.Nodes-followers {
			return sim.Spawn(func(p *sim.Proc) { k.followLog(p, open(p)) })
		}
		return c.NewKeeper(id)
	})
	k.addClients(open, l)
	if !skipHoles {
		k.watchChains()
	}
}

// syncedLimits allow a node two syncs before it responds.
func syncedLimits(p nemesis.Plan) kit.Limits {
	return kit.NewLimits(p, 50*time.Millisecond+2*max(p.Link.Slowest(), p.ClientLink.Slowest())+2*p.Disk.SyncMax, 40)
}
