// Package sabotage tests a cluster spec: it breaks the system in ways that no program survives, and reports whether a property
// notices. It finds no bugs in programs, and prints nothing.
//
// Begin with [RunBaseline], and pass each of [Baseline.Sabotages] to [Baseline.Try].
package sabotage

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Spec is a cluster spec with its scenario.
type Spec struct {
	World    *world.World
	Scenario *harness.Scenario
	Watchdog *harness.Watchdog // may be nil
}

// Sabotage is one way to break a system.
type Sabotage struct {
	Name string
	// Inapplicable says why the sabotage would destroy nothing in this system. It is empty if the sabotage applies.
	Inapplicable string
	// Advice says what to add to a spec that does not notice it.
	Advice string

	lyingSync bool
	// attempts has one run each: the times of the plan at which inject is called. A sweep tries many moments, so one attempt that is
	// noticed is enough.
	attempts [][]time.Duration
	inject   func(r *harness.Run)
}

// Sabotages lists those that fit the spec. The baseline must be valid.
func (b *Baseline) Sabotages() []Sabotage {
	list := []Sabotage{b.wipeDisks(), b.lieAboutSyncs(), b.freezeServers()}
	if len(b.services) > 0 {
		list = append(list, b.cutOffServices())
	}
	return list
}

// Try returns the property that notices a sabotage, or "" if none does.
func (b *Baseline) Try(ctx context.Context, s Sabotage) (property string, err error) {
	scenario := b.spec.Scenario
	if s.lyingSync {
		lying := *b.spec.World
		lying.Faults.LyingSync = true
		scenario, err = lying.Scenario(ctx, io.Discard)
		if err != nil {
			return "", err
		}
	}
	for _, times := range s.attempts {
		result := b.runWith(scenario, b.Result.Plan, func(r *harness.Run) {
			for _, at := range times {
				scheduleInPlan(r, at, func() { s.inject(r) })
			}
		})
		if result.Err != nil {
			return "", result.Err
		}
		if result.Verdict == checkers.Invalid && !isFromEngine(result.Property) {
			return result.Property, nil
		}
	}
	return "", nil
}

// isFromEngine is true if the simulation gave up, which is no merit of the spec.
func isFromEngine(property string) bool {
	return slices.ContainsFunc([]string{sim.PropertyNoPanic, sim.PropertyStepBudget}, func(name string) bool {
		return property == checkers.Tally{Quantifier: checkers.Always, Name: name}.String()
	})
}

const nothingStored = "nothing is ever stored on a disk or in a service"

func (b *Baseline) wipeDisks() Sabotage {
	s := Sabotage{Name: "all disks wiped", Advice: b.adviseOnDurability(), attempts: b.timeLosses()}
	if !b.serversWrite && !b.servicesKeepState() && !b.usesDatabase() {
		s.Inapplicable = nothingStored
	}
	s.inject = func(r *harness.Run) {
		if b.serversWrite { // servers without files keep running, and so may still rely on the lost data
			wipeNodes(r, b.servers)
		}
		b.wipeServices(r)
	}
	return s
}

func (b *Baseline) lieAboutSyncs() Sabotage {
	s := Sabotage{Name: "syncs lie, then power fails", Advice: b.adviseOnDurability(), lyingSync: true, attempts: b.timeLosses()}
	switch {
	case b.serversWrite:
	case b.servicesKeepState(), b.usesDatabase():
		s.Inapplicable = "no program writes to its own disk"
	default:
		s.Inapplicable = nothingStored
	}
	s.inject = func(r *harness.Run) {
		for _, id := range b.servers {
			r.Disk(id).NextCrash(disksim.LoseAll)
			r.World.Crash(id)
			r.World.Restart(id)
		}
		b.wipeServices(r) // their syncs have lied too
	}
	return s
}

func (b *Baseline) wipeServices(r *harness.Run) {
	if !slices.Equal(b.servers, b.databases) {
		wipeNodes(r, b.databases)
	}
	if b.servicesKeepState() {
		wipeNodes(r, b.services)
	}
}

func wipeNodes(r *harness.Run, ids []sim.NodeID) {
	for _, id := range ids {
		if _, isProxy := r.World.Node(id).(*realserver.Proxy); isProxy { // its servers have the data
			continue
		}
		r.World.Crash(id)
		r.Disk(id).Wipe()
		r.World.Restart(id)
	}
}

func (b *Baseline) freezeServers() Sabotage {
	return Sabotage{
		Name: "all servers frozen for good", Advice: b.adviseOnLiveness(), attempts: b.timeOutages(),
		inject: func(r *harness.Run) {
			for _, id := range b.servers {
				r.World.Pause(id)
			}
		},
	}
}

func (b *Baseline) cutOffServices() Sabotage {
	return Sabotage{
		Name: "services unreachable for good", attempts: b.timeOutages(),
		Advice: "add a check that depends on the service: a pipeline, or clients whose operations reach it",
		inject: func(r *harness.Run) {
			inside := slices.Concat(b.services, b.databases)
			var others []sim.NodeID
			for id := sim.NodeID(1); int(id) <= r.World.Nodes(); id++ {
				if !slices.Contains(inside, id) {
					others = append(others, id)
				}
			}
			r.Net.Cut(netsim.Between(others, inside))
		},
	}
}

// atPercent returns a time within the load.
func (b *Baseline) atPercent(percent time.Duration) time.Duration {
	return b.loadFrom + (b.loadUntil-b.loadFrom)*percent/100
}

// timeLosses begins with the end of the load, when most writes are acknowledged and few can overwrite the loss. The last attempt
// repeats the loss, for data as short-lived as a lock.
func (b *Baseline) timeLosses() [][]time.Duration {
	var repeated []time.Duration
	for percent := time.Duration(2); percent < 100; percent += 2 {
		repeated = append(repeated, b.atPercent(percent))
	}
	return [][]time.Duration{{b.atPercent(99)}, {b.atPercent(50)}, slices.Compact(repeated)}
}

// timeOutages adds the moments of some consecutive writes to a database. If the programs make their own load, it stops with them,
// and only the work that is under way can be missed.
func (b *Baseline) timeOutages() [][]time.Duration {
	const maxWrites = 5
	attempts := [][]time.Duration{{b.atPercent(50)}, {b.atPercent(17)}, {b.atPercent(83)}}
	writes := slices.Compact(collect.Filter(b.databaseWrites, func(at time.Duration) bool { return b.loadFrom <= at && at < b.loadUntil }))
	writes = writes[len(writes)/2:]
	return slices.AppendSeq(attempts, slices.Chunk(writes[:min(len(writes), maxWrites)], 1))
}

func (b *Baseline) adviseOnDurability() string {
	switch {
	case b.Result.Plan.Clients > 0:
		return "add operations that write data and read it back, such as put and get"
	case b.spec.World.Workload.Program != "" || len(b.spec.World.Workload.Command) > 0:
		return "add a last step to the workload: after the faults, read back each acknowledged write, and exit with 1 if one is missing"
	case b.usesDatabase():
		return `add a pipeline from acknowledged writes to the database, with IDs that are never reused: from: {log: 'accepted (\S+)'}`
	case b.usesKafka():
		return "add a pipeline whose IDs are never reused; if its effects are log lines, list the store at each start and set to.recovered"
	}
	return "add clients that write and read, or a workload that reads back its writes after the faults"
}

func (b *Baseline) adviseOnLiveness() string {
	switch {
	case b.Result.Plan.Clients > 0:
		return "add operations that need an answer from a server, and have the client return its errors"
	case b.spec.World.Workload.Program != "" || len(b.spec.World.Workload.Command) > 0:
		return "add a last step to the workload: after the faults, retry a request until it succeeds"
	case b.usesDatabase():
		return "add a pipeline or an eventual invariant on unfinished work, or clients"
	case b.usesKafka():
		return "add a pipeline from a topic with a feed, or clients"
	}
	return "add clients, or a workload that needs an answer after the faults"
}
