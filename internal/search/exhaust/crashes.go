package exhaust

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// CrashBounds define the crash states of a plan. Its crash points lie between Start and the end of its fault phase.
type CrashBounds struct {
	Start    time.Duration `json:"start_ns"`
	Crashes  int           `json:"crashes"`     // in a row: each further one interrupts the recovery from the last
	Recovery time.Duration `json:"recovery_ns"` // how long after a reboot that can be
	// Parts is the number of unsynced parts up to which every subset is lost. A disk with more gets simpleTears. With 0,
	// all parts are kept or all are lost. RecoveryParts is the same for crashes during recovery.
	Parts         int `json:"parts"`
	RecoveryParts int `json:"recovery_parts"`
}

// CrashReport is the result of [Crashes].
type CrashReport struct {
	Outcome
	// Levels has the first crash, then the second, and so on. It is empty if the plan fails without a crash.
	Levels []CrashLevel `json:"levels"`
}

// CrashLevel counts the states of the n-th crash.
type CrashLevel struct {
	Points  int `json:"points"`
	Bounded int `json:"bounded_points"` // at which the disk may allow more states than the bounds do
	States  int `json:"states"`         // distinct from each other, and from those of earlier levels
	Tried   int `json:"tried"`
	Failed  int `json:"failed"`
}

// Crashes boots the servers of a plan on every crash state within the bounds, one server at a time.
func Crashes(ctx context.Context, s *harness.Scenario, p nemesis.Plan, b CrashBounds, o Options) (*CrashReport, error) {
	x := &crashSearch{Options: o, scenario: s, plan: withFaults(p), bounds: b, seen: map[stateKey]bool{}}
	x.plan.Duration += time.Duration(b.Crashes)*(downtime+b.Recovery) + 2*downtime
	if err := checkPlan(s, x.plan); err != nil {
		return nil, err
	}
	if b.Start >= p.Duration {
		return nil, fmt.Errorf("crashes would start at %v, but the workload ends at %v; start earlier", b.Start, p.Duration)
	}
	r := &x.report
	r.Outcome = newOutcome(s)
	versions, err := x.recordBaseline(p.Duration)
	if err != nil || r.Failed > 0 {
		return r, err
	}
	r.Levels = make([]CrashLevel, b.Crashes)
	for batch := range slices.Chunk(versions, batchSize) {
		for _, images := range mapInParallel(ctx, o.Workers, batch, func(v *diskVersion) imageSet { return listImages(ctx, v, b.Parts) }) {
			x.enqueue(nil, images)
		}
		o.reportProgress(0, len(x.pending))
	}
	for len(x.pending) > 0 && ctx.Err() == nil && o.allowance(&r.Outcome) > 0 {
		if err := x.tryBatch(ctx); err != nil {
			return nil, err
		}
	}
	r.Complete = len(x.pending) == 0 && ctx.Err() == nil
	return r, nil
}

// opInterval lets most operations finish before the next begins, so that none is left over when the workload is cut.
const opInterval = 100 * time.Millisecond

// CrashPlan shrinks a seed's plan for [Crashes]: one client issues its operations at even intervals after start.
func CrashPlan(s *harness.Scenario, drawn nemesis.Plan, ops int, start time.Duration) nemesis.Plan {
	p := CalmPlan(withWrites(s.Space, drawn, ops), ops)
	for i := range p.Ops {
		p.Ops[i].At, p.Ops[i].Client = start+time.Duration(i+1)*opInterval, 1
	}
	if len(drawn.Ops) > 0 { // otherwise the scenario brings its own workload, which may take the whole fault phase
		p.Duration = start + time.Duration(len(p.Ops))*opInterval + time.Second
	}
	return withoutIdleClients(s, p)
}

type crashSearch struct {
	Options
	scenario *harness.Scenario
	plan     nemesis.Plan
	bounds   CrashBounds
	origin   clock.Time // of the plan's time: the end of the setup

	seen    map[stateKey]bool
	pending []*crashState // a queue, so each level precedes the next
	report  CrashReport
}

// stateKey includes the node's outputs before its first crash: a disk that is right before an acknowledgement may be
// wrong after it.
type stateKey struct {
	node    sim.NodeID
	outputs int
	digest  uint64
}

type crashState struct {
	parent *crashState // whose recovery this crash interrupts; nil for a first crash
	level  int
	crashPoint
	image
	ops int // of the plan, that its check runs
}

func (c *crashState) listFaults() []nemesis.Event {
	if c == nil {
		return nil
	}
	return append(c.parent.listFaults(), c.buildFault(c.loss))
}

// image is what a crash leaves on a disk.
type image struct {
	loss   searchhook.Loss
	digest uint64
}

// imageSet has the distinct images of a diskVersion.
type imageSet struct {
	points     []crashPoint
	images     []image
	exhaustive bool
}

func listImages(ctx context.Context, v *diskVersion, maxParts int) imageSet {
	losses, exhaustive := listLosses(v.disk, maxParts)
	set, seen := imageSet{points: v.points, exhaustive: exhaustive}, map[uint64]bool{}
	for loss := range losses {
		if ctx.Err() != nil {
			break
		}
		if digest := v.disk.Digest(loss); !seen[digest] {
			seen[digest] = true
			set.images = append(set.images, image{loss, digest})
		}
	}
	return set
}

// runPlan runs a plan, and calls attach once the scenario has built it.
func (x *crashSearch) runPlan(p nemesis.Plan, attach func(*harness.Run)) harness.Result {
	s := *x.scenario
	s.Build = func(run *harness.Run) {
		x.scenario.Build(run)
		attach(run)
	}
	return s.Watched(p, harness.Options{}, x.Watchdog)
}

// recordBaseline runs the plan without a crash: once to learn how long its setup takes, and again for its crash points.
func (x *crashSearch) recordBaseline(until time.Duration) ([]*diskVersion, error) {
	var run *harness.Run
	first := x.runPlan(x.plan, func(r *harness.Run) { run = r })
	if first.Err != nil || first.Verdict == checkers.Invalid {
		x.report.addResult(&first)
		return nil, first.Err
	}
	x.report.Tally.Add(&first) // no crash keeps this run from showing its evidence
	nodes := slices.DeleteFunc(run.Servers(), func(id sim.NodeID) bool {
		return run.Disk(id) == nil || x.scenario.Space.Exempts("crash", id)
	})
	if !slices.ContainsFunc(nodes, func(id sim.NodeID) bool { return run.World.Control().Departed(id) > 0 }) {
		return nil, fmt.Errorf("no server of %s writes to its disk in this run, so it has no crash states", x.scenario.Name)
	}
	setup, _ := run.SetupTime()
	x.origin = clock.Time(setup)
	recorder := &pointRecorder{origin: x.origin, from: x.bounds.Start, until: until}
	if setup > 0 { // the instant in which the setup completes has points that no fault can count
		recorder.from = max(recorder.from, 2*time.Nanosecond)
	}
	if second := x.runPlan(x.plan, func(r *harness.Run) { recorder.attach(r, nodes) }); second.Hash != first.Hash {
		return nil, ErrDiverged
	}
	return recorder.versions, nil
}

func (x *crashSearch) enqueue(parent *crashState, set imageSet) {
	for _, point := range set.points {
		state := crashState{parent: parent, crashPoint: point}
		if parent != nil {
			state.level, state.outputs, state.ops = parent.level+1, parent.outputs, parent.ops
		} else {
			state.ops = collect.Count(x.plan.Ops, func(op nemesis.Op) bool { return op.At <= point.at })
		}
		level := &x.report.Levels[state.level]
		if level.Points++; !set.exhaustive {
			level.Bounded++
		}
		for _, state.image = range set.images {
			if key := (stateKey{point.node, state.outputs, state.digest}); !x.seen[key] {
				x.seen[key] = true
				level.States++
				added := state
				x.pending = append(x.pending, &added)
			}
		}
	}
}

// crashTrial is the verdict on a crash state.
type crashTrial struct {
	result   harness.Result
	replayed bool       // the node crashed when it should, and left the predicted image
	recovery []imageSet // of a further crash
}

func (x *crashSearch) tryBatch(ctx context.Context) error {
	r := &x.report
	batch := x.pending[:min(len(x.pending), batchSize, x.allowance(&r.Outcome))]
	trials := mapInParallel(ctx, x.Workers, batch, func(c *crashState) crashTrial { return x.tryState(ctx, c) })
	x.pending = x.pending[len(trials):]
	for i := range trials {
		t, level := &trials[i], &r.Levels[batch[i].level]
		if t.result.Err != nil {
			return t.result.Err
		}
		if !t.replayed {
			return ErrDiverged
		}
		r.addResult(&t.result)
		if level.Tried++; t.result.Verdict == checkers.Invalid {
			level.Failed++
			continue
		}
		for _, set := range t.recovery {
			x.enqueue(batch[i], set)
		}
	}
	x.reportProgress(r.Tried, len(x.pending))
	return nil
}

// tryState first cuts the workload at the crash, so that no later write can hide a loss from the final reads. A first
// crash is then repeated with the whole workload and a last power failure: damage may affect only what is written later.
func (x *crashSearch) tryState(ctx context.Context, c *crashState) crashTrial {
	cut := x.tryCutWorkload(ctx, c)
	if c.parent != nil {
		return cut
	}
	if !cut.replayed { // the scenario configures itself by the operations
		c.ops = len(x.plan.Ops)
		cut = x.tryCutWorkload(ctx, c)
	}
	if cut.result.Verdict == checkers.Invalid || !cut.replayed {
		return cut
	}
	whole := x.tryWholeWorkload(c, 0)
	if stall := x.measureStall(c, &whole.result); stall > 0 && whole.replayed {
		if longer := x.tryWholeWorkload(c, stall); longer.replayed {
			whole = longer
		}
	}
	whole.recovery = cut.recovery
	return whole
}

// tryWholeWorkload ends the fault phase, which is longer by extra, with a power failure.
func (x *crashSearch) tryWholeWorkload(c *crashState, extra time.Duration) crashTrial {
	p := x.plan
	p.Duration += extra
	last := crashPoint{node: c.node, at: p.Duration - downtime}
	return x.runCrashes(withFaults(p, last.buildFault(searchhook.LoseAll())), c, nil)
}

// measureStall returns how long a crash has blocked a client in a passing run, if that kept the rest of the workload from preceding the
// last power failure. A real server that dies after it has received a request leaves its client waiting for a timeout.
func (x *crashSearch) measureStall(c *crashState, r *harness.Result) (stall time.Duration) {
	if x.scenario.Digest == "" || r.Verdict != checkers.Valid || c.ops == len(x.plan.Ops) {
		return 0
	}
	const catchUp = 500 * time.Millisecond
	crashed := x.origin.Add(c.at)
	for _, op := range r.History {
		if op.Invoked <= crashed && op.Ended >= x.origin.Add(x.plan.Duration-catchUp) {
			stall = max(stall, op.Ended.Sub(crashed))
		}
	}
	return stall
}

func (x *crashSearch) tryCutWorkload(ctx context.Context, c *crashState) crashTrial {
	p := x.plan
	p.Ops = p.Ops[:c.ops]
	if x.scenario.Check(p) != nil {
		return crashTrial{}
	}
	if c.level+1 == x.bounds.Crashes {
		return x.runCrashes(p, c, nil)
	}
	recorder := &pointRecorder{origin: x.origin, from: c.at + downtime, until: c.at + downtime + x.bounds.Recovery}
	t := x.runCrashes(p, c, recorder)
	for _, v := range recorder.versions {
		t.recovery = append(t.recovery, listImages(ctx, v, x.bounds.RecoveryParts))
	}
	return t
}

// runCrashes runs p with the crashes that lead to c. The recorder may be nil.
func (x *crashSearch) runCrashes(p nemesis.Plan, c *crashState, recorder *pointRecorder) (t crashTrial) {
	t.replayed = true // a violation may end the run before the disk is inspected
	t.result = x.runPlan(withFaults(p, c.listFaults()...), func(run *harness.Run) {
		run.World.At(x.origin.Add(c.at+time.Nanosecond), func() {
			t.replayed = !run.World.Up(c.node) && snapshotDisk(run, c.node).Digest(nil) == c.digest
		})
		if recorder != nil {
			recorder.attach(run, []sim.NodeID{c.node})
		}
	})
	return t
}
