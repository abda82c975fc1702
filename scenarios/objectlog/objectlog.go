// Package objectlog has the scenarios of models/objectlog: competing writers of a log in a faulty object store.
package objectlog

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/objectlog"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/nemesis/objectfaults"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Scenarios are the correct log and its demonstrations.
func Scenarios() []*harness.Scenario {
	return []*harness.Scenario{fenced, timeout, ownWrite, recreated, unfenced}
}

var (
	lostResponses = nemesis.Always("s3_lost_response", 3)
	longPauses    = nemesis.FaultKind{
		Kind: "pause", Count: nemesis.Range[int]{Min: 3, Max: 6}, Window: nemesis.Range[time.Duration]{Min: time.Second, Max: 5 * time.Second},
	}

	fenced = newScenario("objectlog/fenced",
		"Writers of a log in an object store fence each other by epoch, and collect garbage.", 0)
	timeout = kit.Minimal(newScenario("objectlog/timeout",
		"A demonstration: a put whose response is lost is reported as failed, although it was applied.",
		objectlog.TimeoutIsFailure), kit.Always(failedAreAbsent), lostResponses)
	ownWrite = kit.Minimal(newScenario("objectlog/own-write",
		"A demonstration: a retried put gets 412 from its own first attempt, and the batch is appended again.",
		objectlog.DisownsItsWrite), kit.Always(noDuplicates), lostResponses)
	recreated = kit.Minimal(newScenario("objectlog/recreated",
		"A demonstration: a paused writer re-creates a collected segment, and acknowledges records that nobody will read.",
		objectlog.SkipsManifestCheck), kit.Always(acknowledgedArePresent), longPauses)
	unfenced = kit.Minimal(newScenario("objectlog/unfenced",
		"A demonstration: a paused writer relies on its lease, and overwrites a segment of its successor.",
		objectlog.TrustsItsLease), kit.Always(segmentsAreImmutable), longPauses)
)

func newScenario(name, doc string, flaw objectlog.Flaw) *harness.Scenario {
	// Writers talk only to the store and to clients, so faults of the links between them would do nothing.
	space := nemesis.DefaultSpace(name)
	space.Faults = append(objectfaults.Kinds(), longPauses, nemesis.Often("pause", 6), nemesis.Often("crash", 6),
		nemesis.Often("clock_drift", 2), nemesis.Seldom("clock_freeze", 2), nemesis.Seldom("s3_stale_listing", 2))
	space.ClientLinks = space.Links
	space.Nodes = nemesis.Range[int]{Min: 2, Max: 3}
	space.Duration = nemesis.Range[time.Duration]{Min: 15 * time.Second, Max: 15 * time.Second}
	space.Roles, space.Facts = []string{"leader", "next leader"}, []string{"Flushing"}
	space.OpKinds = []nemesis.OpKind{{Kind: "append", Weight: 3, Value: true}}
	if flaw == 0 {
		space.Facts = append(space.Facts, "Collecting", "Deposed")
		space.OpKinds = append(space.OpKinds, nemesis.OpKind{Kind: "read", Weight: 2})
	} else {
		space.ClientLinks = kit.SteadyLinks()
	}
	if flaw == objectlog.DisownsItsWrite { // a rival could fence the second copy, and the first would be reported as failed
		space.Nodes = nemesis.Range[int]{Min: 1, Max: 1}
	}
	return &harness.Scenario{
		Name: name, Doc: doc, Space: space, Tail: time.Second, Facts: []string{"Claimed"}, Words: words, Fits: checkRecords,
		Build:  func(r *harness.Run) { buildWorld(r, flaw) },
		Names:  func(p nemesis.Plan) map[sim.NodeID]string { return map[sim.NodeID]string{storeNode(p): "s3"} },
		Floors: []harness.Floor{{Count: "ok", Least: 20}},
	}
}

func storeNode(p nemesis.Plan) sim.NodeID { return p.ClientNode(p.Clients + 1) }

func checkRecords(p nemesis.Plan) error {
	for i, op := range p.Ops {
		if op.Kind == "append" && (op.Value == "" || strings.ContainsFunc(op.Value, unicode.IsSpace)) {
			return fmt.Errorf("ops[%d].value: %q is not a record; use a word such as v17", i, op.Value)
		}
	}
	return nil
}

func buildWorld(r *harness.Run, flaw objectlog.Flaw) {
	d := sim.NewStream(r.Plan.Seed, "objectlog config")
	latency := d.Between(2*time.Millisecond, 20*time.Millisecond)
	roundTrip := 2*latency + 2*r.Plan.ClientLink.Slowest()
	config := objectlog.Config{
		Store: storeNode(r.Plan), BatchTime: d.Between(0, 30*time.Millisecond), Timeout: 2 * roundTrip, Lease: 10 * roundTrip,
		CollectAfter: 1 + int(d.Below(8)), Flaw: flaw,
	}
	if flaw == objectlog.TrustsItsLease { // the overwritten segment must still be live
		config.CollectAfter *= 5
	}
	store := objectstore.NewServer(objectstore.Config{Buckets: []string{objectlog.Bucket}, Latency: latency, PageSize: 2 + int(d.Below(8))})
	o := newOracle(r, store.Store(), flaw == 0)
	r.AddServers(func(sim.NodeID) sim.Node { return objectlog.NewWriter(config) })
	served := uint64(0)
	idle := r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		c := &client{p: p, oracle: o, writers: r.Servers(), at: number, timeout: config.Lease + config.BatchTime}
		for _, op := range r.Due(p, ops) {
			if op.Kind == "read" {
				op.Value = ""
			}
			for range c.writers {
				if c.perform(op.Value) != sim.Fail {
					break
				}
			}
		}
		p.Sleep(r.Plan.Duration - p.Elapsed())
		if c.insist("last"); flaw == 0 {
			c.insist("")
		}
		served++
	})
	r.AddBystander(func(sim.NodeID) sim.Node { return store })
	r.Liveness("clients are served", harness.Progress{
		Budget: kit.NewLimits(r.Plan, config.Lease, 20).Budget,
		Await:  func() (uint64, bool) { return served, idle() },
		Waiting: func() string {
			return fmt.Sprintf("only %d of %d clients could append and read", served, r.Plan.Clients)
		},
	})
	r.World.Watch(o.observeFact)
}

var words = &trace.Words{
	Says: []trace.Saying{
		{Match: `^Claimed\{Epoch:(\d+)\}`, Say: "claims epoch $1", About: []string{"epoch $1"}},
		{Match: `^Deposed\{Epoch:(\d+)\}`, Say: "gives up epoch $1", About: []string{"epoch $1"}},
		{Match: `^Flushing\{Epoch:(\d+) Segment:(\d+)\}`, Say: "is about to put segment $2 in epoch $1", About: []string{"segment $2"}, Leads: []string{"epoch $1"}},
		{Match: `^Collecting\{First:(\d+)\}`, Say: "collects the segments before $1", About: []string{"checkpoint $1"}},
		{Match: `^Served\{(\w+ log/segments/0*(\d+) .*)\}$`, Say: "serves $1", About: []string{"segment $2"}},
		{Match: `^Served\{(.*)\}$`, Say: "serves $1"},
	},
	Roles: []trace.Role{{Match: `^Claimed\{`, Role: "leader"}, {Match: `^Deposed\{`}},
}
