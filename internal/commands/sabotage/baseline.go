package sabotage

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/exhaust"
	"github.com/seedbed-sim/seedbed/internal/services/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/postgres"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/internal/services/redis"
	"github.com/seedbed-sim/seedbed/internal/services/s3"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Baseline is a spec's run without faults. It alone decides which sabotages apply, so that none is excused by its own outcome.
type Baseline struct {
	Result harness.Result

	spec      Spec
	servers   []sim.NodeID // the machines of the spec's programs, without that of the client
	services  []sim.NodeID // the nodes of Kafka and S3, and the proxies of databases
	databases []sim.NodeID // the real servers of services

	serversWrite   bool
	storesObjects  bool
	databaseWrites []time.Duration // the times of the plan at which a database answered a write
	// The load runs between these times of the plan. They lie within the fault phase, since no sweep injects a fault outside it.
	loadFrom, loadUntil time.Duration
}

// RunBaseline runs a spec without faults, upgrades or operators, and with its default settings.
func RunBaseline(spec Spec) *Baseline {
	plan := choosePlan(spec.Scenario)
	b := &Baseline{spec: spec, loadFrom: spec.Scenario.Space.Calm, loadUntil: plan.Duration}
	b.Result = b.runWith(spec.Scenario, plan, b.observe)
	return b
}

// choosePlan takes the first of some seeds that has the most kinds of operations: a swarm leaves kinds out.
func choosePlan(s *harness.Scenario) nemesis.Plan {
	const candidates = 50
	best := s.Plan(1)
	for seed := uint64(2); seed <= candidates; seed++ {
		if p := s.Plan(seed); countKinds(p.Ops) > countKinds(best.Ops) {
			best = p
		}
	}
	plan := exhaust.CalmPlan(best, len(best.Ops))
	plan.Settings = nil
	return plan
}

func countKinds(ops []nemesis.Op) int {
	kinds := map[string]bool{}
	for _, op := range ops {
		kinds[op.Kind] = true
	}
	return len(kinds)
}

// runWith runs a plan, and calls attach once the scenario has built the run.
func (b *Baseline) runWith(s *harness.Scenario, p nemesis.Plan, attach func(*harness.Run)) harness.Result {
	extended := *s
	extended.Build = func(r *harness.Run) {
		s.Build(r)
		attach(r)
	}
	return extended.Watched(p, harness.Options{}, b.spec.Watchdog)
}

// observe changes no step of the run.
func (b *Baseline) observe(r *harness.Run) {
	sim.On(r.World, func(_ *sim.Step, served objectstore.Served) {
		b.storesObjects = b.storesObjects || s3.HasStored(served)
	})
	noteWrite := func(s *sim.Step, wrote bool) {
		if setup, _ := r.SetupTime(); wrote {
			b.databaseWrites = append(b.databaseWrites, time.Duration(s.At)-setup)
		}
	}
	sim.On(r.World, func(s *sim.Step, f postgres.Statement) { noteWrite(s, f.Wrote && f.Committed) })
	sim.On(r.World, func(s *sim.Step, f redis.Command) { noteWrite(s, f.Wrote) })
	sim.On(r.World, func(s *sim.Step, _ guest.Ended) {
		// Outside the plan's cluster, only the workload may end.
		if int(s.Node) > r.Plan.Nodes && r.Plan.Clients == 0 {
			setup, _ := r.SetupTime()
			b.loadUntil = max(b.loadFrom, min(b.loadUntil, time.Duration(s.At)-setup))
		}
	})
	scheduleInPlan(r, r.Plan.Duration, func() { b.inspectNodes(r) })
}

func (b *Baseline) inspectNodes(r *harness.Run) {
	for _, id := range r.Servers() {
		switch {
		case realserver.IsServer(r, id):
			b.databases = append(b.databases, id)
		case runsProgram(r.World.Node(id)):
			b.servers = append(b.servers, id)
		default:
			b.services = append(b.services, id)
		}
	}
	if len(b.spec.World.Clients.Faults) > 0 { // only a client program or command may have faults
		b.servers = b.servers[:len(b.servers)-1] // the client's machine follows the other programs
	}
	if len(b.servers) == 0 { // the spec tests the databases themselves
		b.servers = b.databases
	}
	b.serversWrite = slices.ContainsFunc(b.servers, func(id sim.NodeID) bool { return r.World.Control().Departed(id) > 0 })
}

func runsProgram(node sim.Node) bool {
	inspector, ok := node.(sim.Inspector)
	if !ok {
		return false
	}
	_, ok = inspector.Inspect().(guest.State)
	return ok
}

// servicesKeepState reports whether the servers could survive the loss of their own disks, because a service has their data. A
// consumer that commits offsets cannot: it has told Kafka that it will not need those records again.
func (b *Baseline) servicesKeepState() bool {
	reliesOnOwnDisk := b.serversWrite && b.Result.Contents.Get(kafka.OffsetsCommitted) > 0
	return b.storesObjects || b.usesKafka() && !reliesOnOwnDisk
}

func (b *Baseline) usesDatabase() bool { return len(b.databaseWrites) > 0 }

func (b *Baseline) usesKafka() bool { return b.Result.Contents.Get(kafka.RecordsCommitted) > 0 }

// scheduleInPlan calls f at a time of the plan, which counts from the end of the setup.
func scheduleInPlan(r *harness.Run, at time.Duration, f func()) {
	now := r.World.Now()
	setup, complete := r.SetupTime()
	if complete {
		r.World.At(max(now, clock.Time(setup+at)), f)
		return
	}
	r.World.At(now.Add(harness.LookEvery), func() { scheduleInPlan(r, at, f) })
}
