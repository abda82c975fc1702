package harness

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Run is one run of a scenario, as its Build and Judge see it.
type Run struct {
	Scenario *Scenario
	Plan     nemesis.Plan
	World    *sim.World
	Net      *netsim.Network
	Disks    []*disksim.Disk // of the servers, in their order
	Checks   *checkers.Set   // its first violation stops the world
	Contents Contents
	State    any // what Build keeps for Judge
	// Operator, which Build may set, carries out the faults that only the scenario can: see nemesis.Stage.
	Operator nemesis.Operator
	// SwitchLog, unless nil, is where real programs record their goroutine switches for Shrink.
	//
	// Deprecated: For seedbed's own use. A shrunk plan lists the switches that its failure needs.
	SwitchLog *preemptplan.Log

	roles     nemesis.Roles
	events    nemesis.Events
	bystander sim.NodeID        // the latest
	covered   []*Count          // what can come; see Situation
	had       map[string]*Count // of those, somebody who has a role
	setup     setup             // see AwaitSetup
	waits     int               // of Liveness, that have not ended
	branched  bool              // the plan's branch has been taken
	over      bool              // the run has ended: what is found now is not found at a step
	panicked  *sim.Violation    // in Build or Judge
	watch     *Watch            // may be nil
	diagnosis Diagnosis         // of the violation
	hints     []string          // see AddHint
	waived    []Waiver
	err       error // see Abort
}

// Options are how a run is run. None changes its steps.
type Options struct {
	UntilStep uint64 // stop after this step; 0 means run to the end
	Observer  sim.Observer
	Deep      bool   // keep the deep hash
	Copy      bool   // deliver deep copies of messages
	MaxSteps  uint64 // see sim.Config; 0 means the scenario's
	// Started, if not nil, is told of the world before its first step.
	Started func(w *sim.World)
	// Finished, if not nil, is called after the last step, also of a stopped run, while the nodes still have their state. It is not
	// called if Build panics.
	Finished func(r *Run)
	// Watchdog, if not nil, ends the process, or does what it was made for, if the run hangs.
	Watchdog *Watchdog
	// Injected, if not nil, is told of each fault that takes effect: see nemesis.Stage.
	Injected func(nemesis.Event)

	switchLog *preemptplan.Log
}

// Result is what came of one run.
type Result struct {
	Scenario string
	Seed     uint64
	Plan     nemesis.Plan

	Verdict  checkers.Verdict
	Property string // that was violated, or is undecided; with its quantifier
	Detail   string
	Symptom  string     // tells failures of one property apart: an anomaly kind, a panic site, an error line; may be empty
	Stack    string     // of a panic
	Endless  bool       // see Diagnosis
	Step     uint64     // of the violation; 0 if there is none, or it was found when the run was over
	At       clock.Time // of that step
	Node     sim.NodeID // of that step
	Ops      []*sim.Op  // that show the violation, in order of invocation; nil: it is not about operations

	Steps    uint64
	Virtual  clock.Time // how far the run came
	Hash     uint64
	DeepHash uint64 // 0 unless Options.Deep
	Contents Contents
	Coverage Contents // what can come, with a zero for what did not; see Run.Situation
	Checks   *checkers.Set
	History  []*sim.Op
	// Expected is what the scenario expects: valid, or for a demonstration either valid or its anomaly.
	Expected bool
	Stopped  bool // by Options.UntilStep: the verdict is of what was seen so far
	// Err is set if the run was aborted because the scenario is misconfigured; see Run.Abort. The verdict is then Unknown.
	Err error
	// Missed lists the plan's named events that triggered no fault, so that the pass may be vacuous. Only complete, valid runs have any.
	Missed []nemesis.MissedEvent
	Waived []Waiver // see Run.Waive

	maxSteps  uint64        // as in Options
	setupTime time.Duration // see Run.SetupTime
}

// A run of the catalogue takes about a hundredth of maxSteps, or, if it is a large one, of maxStepsPerNode for each node or
// maxStepsPerOp for each operation; and of as much again for each minute of faults. A model that talks itself into a storm of
// messages meets it in seconds, before it fills the memory.
const (
	maxSteps        = 2_000_000
	maxStepsPerNode = 20_000
	maxStepsPerOp   = 10_000
)

// maxSteps is the step budget of a plan's run.
func (s *Scenario) maxSteps(p nemesis.Plan) uint64 {
	minutes := 1 + uint64(p.Duration/time.Minute)
	return cmp.Or(s.MaxSteps, minutes*max(maxSteps, maxStepsPerNode*uint64(p.Nodes+p.Clients), maxStepsPerOp*uint64(len(p.Ops))))
}

// RunSeed runs the plan of a seed.
func (s *Scenario) RunSeed(seed uint64, o Options) Result { return s.Run(s.Plan(seed), o) }

// Run runs a plan.
func (s *Scenario) Run(p nemesis.Plan, o Options) Result {
	r := &Run{Scenario: s, Plan: p, SwitchLog: o.switchLog}
	links := netsim.Config{Link: p.Link, Clients: func(id sim.NodeID) bool { return int(id) > p.Nodes }}
	if p.ClientLink != (netsim.Link{}) {
		links.ClientLink = &p.ClientLink
	}
	r.Net = netsim.New(p.Seed, links)
	r.World = sim.New(sim.Config{
		Seed: p.Seed, Network: r.Net, Disk: r.openDisk, Buggify: p.Buggify, MaxSteps: cmp.Or(o.MaxSteps, s.maxSteps(p)),
		Observer: o.Observer, Deep: o.Deep, CopyMessages: o.Copy,
	})
	defer r.World.Close()
	r.Checks = checkers.NewSet(r.World.Fail)
	if o.Started != nil {
		o.Started(r.World)
	}
	if o.Watchdog != nil {
		r.watch = o.Watchdog.Start(s.Name, p.Seed, r.World)
		defer r.watch.Stop()
	}
	r.coverFacts()
	r.coverRoles()
	r.coverEvidence()
	stopped := false
	r.watch.enterPhase(building)
	if r.catchPanic(s.Build) {
		own := r.Plan // a branch that is taken during the setup adds to r.Plan
		r.afterSetup(func() { r.applyFaults(own, o.Injected) })
		stopped = r.runAndCheck(o.UntilStep)
		if o.Finished != nil {
			o.Finished(r)
		}
	}
	r.Plan.Faults = p.Faults // without those of a branch
	r.countCommonEvents()
	r.coverOps()
	res := r.buildResult(stopped)
	res.maxSteps = o.MaxSteps
	if res.Verdict == checkers.Valid && !stopped {
		res.Missed = r.events.Missed()
	}
	return res
}

// runAndCheck runs the world to its end, and judges it, or stops after a step.
func (r *Run) runAndCheck(until uint64) (stopped bool) {
	r.watch.enterPhase(stepping)
	for end := r.tailEnd(); !r.over; end = max(end.Add(LookEvery), r.tailEnd()) {
		r.maybeBranch(until, end)
		if until > 0 && r.World.RunToStep(until, end) && r.World.Steps() >= until {
			return true
		}
		if !r.World.RunUntil(end) {
			return false
		}
		r.over = r.waits == 0 && !r.setup.pending && end >= r.tailEnd()
	}
	r.watch.enterPhase(judging)
	ok := r.Scenario.Judge == nil || r.catchPanic(r.Scenario.Judge)
	if ok && r.Scenario.Linear != nil {
		r.watch.enterPhase(checking)
		r.catchPanic(checkLinearizability)
	}
	return false
}

// catchPanic makes a panic of Build or Judge a finding of its seed, as one of a node is. It is false if there was one.
func (r *Run) catchPanic(f func(r *Run)) (ok bool) {
	defer func() {
		if p := recover(); p != nil {
			r.panicked = &sim.Violation{Property: sim.PropertyNoPanic, Detail: fmt.Sprint(p), Stack: string(debug.Stack())}
		}
	}()
	f(r)
	return true
}

func (r *Run) openDisk(id sim.NodeID) sim.Storage {
	if id == r.bystander {
		return disksim.New(r.Plan.Seed, id, disksim.Config{})
	}
	if int(id) > r.Plan.Nodes {
		return nil
	}
	d := disksim.New(r.Plan.Seed, id, r.Plan.Disk)
	r.Disks = append(r.Disks, d)
	return d
}

// Disk is the disk of a server, or nil.
func (r *Run) Disk(id sim.NodeID) *disksim.Disk {
	if id < 1 || int(id) > len(r.Disks) {
		return nil
	}
	return r.Disks[id-1]
}

// Servers returns the ids of the plan's cluster.
func (r *Run) Servers() []sim.NodeID {
	ids := make([]sim.NodeID, r.Plan.Nodes)
	for i := range ids {
		ids[i] = sim.NodeID(i + 1)
	}
	return ids
}

// AddServers adds the plan's cluster; node is the factory of each.
func (r *Run) AddServers(node func(id sim.NodeID) sim.Node) {
	for range r.Plan.Nodes {
		r.World.Add(node)
	}
}

// AddClients adds the plan's clients, after its servers. node is called once per client, which is numbered from 1 as in
// the plan and gets its operations in order of time.
func (r *Run) AddClients(node func(client int, ops []nemesis.Op) sim.Node) {
	count := make([]int, r.Plan.Clients+1)
	for i := range r.Plan.Ops {
		count[r.Plan.Ops[i].Client]++
	}
	ops := make([][]nemesis.Op, r.Plan.Clients+1)
	for i, n := range count {
		ops[i] = make([]nemesis.Op, 0, n)
	}
	for _, op := range r.Plan.Ops {
		ops[op.Client] = append(ops[op.Client], op)
	}
	for i := 1; i <= r.Plan.Clients; i++ {
		r.World.Add(func(sim.NodeID) sim.Node { return node(i, ops[i]) })
	}
}

// AddBystander adds a machine with a disk that is neither a server nor a client of the plan, so that no fault strikes it.
func (r *Run) AddBystander(node func(id sim.NodeID) sim.Node) sim.NodeID {
	r.bystander = sim.NodeID(r.World.Nodes() + 1)
	return r.World.Add(node)
}

// SetRole says who has a role from now on, for faults that strike by role; see nemesis.Target.
func (r *Run) SetRole(role string, id sim.NodeID) {
	if came := r.had[role]; came != nil && id != sim.Nobody {
		came.N++
	}
	r.roles.Set(role, id)
}

// Name is what traces call a node: c1, c2, … for the plan's clients, and n1, n2, … for all others that are not in
// Scenario.Names.
func (r *Run) Name(id sim.NodeID) string { return r.Scenario.nodeName(r.Plan, id) }

// QuietFrom is the end of the fault phase: everything is healed.
func (r *Run) QuietFrom() clock.Time { return clock.Time(r.setup.took + r.Plan.Duration) }

// countCommonEvents fills in the counts that every scenario has.
func (r *Run) countCommonEvents() {
	clients := map[sim.NodeID]bool{} // that got an answer
	var ok, fail, info int64
	for _, op := range r.World.History() {
		switch op.Outcome {
		case sim.OK:
			ok++
			clients[op.Client] = true
		case sim.Fail:
			fail++
		default:
			info++
		}
	}
	for _, c := range []Count{{"operations", ok + fail + info}, {"ok", ok}, {"fail", fail}, {"info", info}} {
		if c.N > 0 {
			r.Contents.Add(c.Name, c.N)
		}
	}
	r.Contents.Add("clients", int64(len(clients)))
	unsynced := 0
	for _, d := range r.Disks {
		s := d.Stats()
		unsynced += s.Unsynced
		for _, c := range []Count{
			{"torn writes", int64(s.Torn)},
			{"syncs failed", int64(s.SyncErrors)},
			{"syncs slowed", int64(s.SlowSyncs)},
			{"writes refused", int64(s.Refused)},
			{"reads failed", int64(s.ReadErrors)},
			{"file systems read-only", int64(s.ReadOnly)},
			{"blocks stale", int64(s.Stale)},
			{"bytes rotten", int64(s.Rotten)},
			{"sectors misdirected", int64(s.Misdirected)},
			{"sectors unreadable", int64(s.Spoiled)},
			{"disks wiped", int64(s.Wiped)},
		} {
			if c.N > 0 {
				r.Contents.Add(c.Name, c.N)
			}
		}
	}
	r.Contents.Add("crashes", int64(r.World.Count(sim.KindCrash)))
	r.Contents.Add("crashes with unsynced data", int64(unsynced))
	r.Contents.Add("packets delivered", int64(r.World.Count(sim.KindDeliver)))
	r.Contents.Add("packets lost", int64(r.World.Count(sim.KindDrop)))
	r.Contents.Add("virtual ms", int64(time.Duration(r.World.Now())/time.Millisecond))
	var planned Contents
	for _, f := range r.Plan.Faults {
		planned.Add(nemesis.KindName(f.Fault), 1)
	}
	for _, c := range planned {
		r.Contents.Add("planned "+c.Name, c.N)
	}
}

func (r *Run) buildResult(stopped bool) Result {
	w := r.World
	res := Result{
		Scenario: r.Scenario.Name, Seed: r.Plan.Seed, Plan: r.Plan,
		Steps: w.Steps(), Virtual: w.Now(), Hash: w.Hash(), DeepHash: w.DeepHash(),
		Contents: r.Contents, Coverage: r.collectCoverage(), Checks: r.Checks, History: w.History(), Stopped: stopped,
		setupTime: r.setup.took, Waived: r.waived,
	}
	verdict := r.Checks.Result()
	res.Verdict, res.Property, res.Detail = verdict.Verdict, verdict.Property, verdict.Detail
	v := w.Violation()
	if v == nil {
		v = r.panicked
	}
	if v != nil {
		res.Verdict, res.Property, res.Detail, res.Stack = checkers.Invalid, v.Property, v.Detail, v.Stack
		if v.Property == sim.PropertyNoPanic || v.Property == sim.PropertyStepBudget {
			res.Property = fmt.Sprintf("always %q", v.Property)
		}
		if v.Property == sim.PropertyStepBudget {
			res.Detail += "; unless this is a livelock or a message storm, raise the scenario's MaxSteps"
		}
		if !r.over {
			res.Step, res.At, res.Node = v.Step, v.At, v.Node
		}
	}
	if res.Verdict == checkers.Invalid && res.Property == verdict.Property {
		res.Ops = verdict.Witnesses()
	}
	r.fillSymptom(&res, verdict)
	r.appendHints(&res)
	if stopped && res.Verdict == checkers.Unknown {
		res.Verdict, res.Property, res.Detail = checkers.Valid, "", ""
	}
	if res.Detail != "" {
		h := trace.Header{Names: clientNames(r.Plan)}
		res.Detail = Printable(h.Renamed(res.Detail))
	}
	res.Expected = res.Verdict == checkers.Valid ||
		res.Verdict == checkers.Invalid && r.Scenario.Anomaly != "" && res.Property == r.Scenario.Anomaly
	if r.err != nil {
		res.becomeAborted(r.err)
	}
	return res
}
