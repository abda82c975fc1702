package world

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/internal/assertions"
	"github.com/seedbed-sim/seedbed/guest/maelstrom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/host/codecover"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenario compiles the world's program, which can take a minute for the first time, and returns the world as a scenario. What the
// compiler says goes to progress.
func (w *World) Scenario(ctx context.Context, progress io.Writer) (*harness.Scenario, error) {
	if err := w.Check(); err != nil {
		return nil, err
	}
	instrument := w.instrument // bound to the spec as it was written
	w = w.withMaelstromNames().resolve()
	name, err := w.nameScenario(ctx)
	if err != nil {
		return nil, err
	}
	nodes, err := w.nodeOptions()
	if err != nil {
		return nil, err
	}
	for _, warning := range w.warnings() {
		if progress != nil {
			fmt.Fprintf(progress, "warning: %v\n", warning)
		}
	}
	inputs := w.newDigest()
	versions, err := w.openVersions(ctx, inputs, progress)
	if err != nil {
		return nil, err
	}
	load, err := w.openWorkload(ctx, inputs, progress)
	if err != nil {
		return nil, err
	}
	c := cluster{versions: versions, workload: load, nodes: nodes, usedSettings: w.listUsedSettings()}
	for i, list := range versions {
		nodes[i].Env, nodes[i].Assert = append(nodes[i].Env, list[0].listening.Env...), list[0].listening.Assert
		c.awaitsSetup = c.awaitsSetup || assertions.CanCompleteSetup(list[0].Program)
	}
	if c.client, err = w.openClient(ctx, versions, inputs, progress); err != nil {
		return nil, err
	}
	if load != nil {
		c.workloadOptions = w.workloadOptions(load.Program)
		c.awaitsSetup = c.awaitsSetup || assertions.CanCompleteSetup(load.Program)
	}
	s := &harness.Scenario{
		Name: name, Doc: w.describe(),
		Space: w.faultSpace(), Tail: tail, Names: w.nodeNames(), Digest: inputs.finish(nodes), Programs: *inputs.programs,
		Facts: []string{"Started", "Ended"}, Events: programEvents, Memory: shared, Tripwires: w.tripwires(),
		Evidence: w.stateEvidence(c), Review: w.reviewSweep,
		Build: func(r *harness.Run) { w.buildRun(r, c) },
		Fits:  w.checkPlan,
	}
	if w.Maelstrom.Workload != "" {
		s.Judge = w.Maelstrom.Judge
	} else if w.Clients.runWorkload() && w.Clients.Body == nil {
		s.Linear, s.Judge = w.Clients.selection().Linear(), workload.Judge
	}
	if w.Workload.History != "" {
		s.Judge = w.checkHistory
	}
	s.Tripwires = append(s.Tripwires, listAssertedTripwires(inputs.opened)...)
	w.extendWithServices(s)
	w.addPreemption(s)
	if w.Filesystem == posixRules {
		ext4 := *s
		ext4.Build = func(r *harness.Run) { w.buildRun(r, c.onExt4()) }
		s.Annotate = compareWithExt4(&ext4)
	}
	s.Instrument = instrument
	runlog.AnnotateFailures(s)
	annotateHangs(s)
	return s, nil
}

// instrument implements harness.Scenario.Instrument.
func (w *World) instrument(ctx context.Context, counters *codecover.Counters) (func(*harness.Run), error) {
	covered := *w
	covered.counters = counters
	s, err := covered.Scenario(ctx, io.Discard) // the first build has printed the warnings
	if err != nil {
		return nil, err
	}
	return s.Build, nil
}

// cluster is what all runs of a world share.
type cluster struct {
	versions        [][]*executable // by node
	nodes           []guest.Options
	workload        *openedProgram // may be nil
	workloadOptions guest.Options
	client          *openedProgram // may be nil
	awaitsSetup     bool           // one of the programs can call SetupComplete
	usedSettings    []string
}

// onExt4 returns the cluster with ext4's durability rules.
func (c cluster) onExt4() cluster {
	c.nodes = slices.Clone(c.nodes)
	for i := range c.nodes {
		c.nodes[i].POSIX = false
	}
	return c
}

// shared is enough for the machine code of programs, and for their snapshots.
const shared = 1 << 30

// tail is the quiet time in which clients ask for the last time.
const tail = 10 * time.Second

// openProgram compiles a program, unless it is compiled, and reads it. If it compiles it, it knows what the program asserts.
func (w *World) openProgram(ctx context.Context, field, program string, inputs digest, progress io.Writer) (*openedProgram, error) {
	o := build.Options{Dir: w.Folder, Package: program, Tags: w.Tags.String(), Ldflags: w.Ldflags, Stderr: progress, Counters: w.counters}
	return w.buildProgram(ctx, field, o, inputs)
}

// buildProgram is openProgram with options of its own.
func (w *World) buildProgram(ctx context.Context, field string, o build.Options, inputs digest) (*openedProgram, error) {
	if err := w.checkProgramPath(field, o.Dir, o.Package); err != nil {
		return nil, err
	}
	var known, tripwires []build.Assertion
	file := joinPath(o.Dir, o.Package)
	if !isCompiled(o.Package) {
		built, err := build.Build(ctx, o)
		if err != nil {
			return nil, err
		}
		file, known = built.File, built.Assertions
		tripwires = built.Tripwires
		inputs.noteProgram(built)
	}
	checksum, err := inputs.addFile(file)
	if err != nil {
		return nil, err
	}
	key := programKey{o.Dir, o.Package, o.Tags, o.Ldflags, o.Counters != nil}
	if program := inputs.opened[key]; program != nil {
		return program, nil
	}
	opened, err := guest.Open(file, Cache())
	if err != nil {
		return nil, err
	}
	if o.Counters != nil {
		opened.Cover(o.Counters)
	}
	inputs.opened[key] = &openedProgram{
		Program: opened, assertions: known, tripwires: tripwires, checksum: checksum, field: field, sdks: assertions.CountSDKs(opened),
	}
	return inputs.opened[key], nil
}

// programName is what a program finds as its own name.
func programName(program string) string { return strings.TrimSuffix(filepath.Base(program), ".wasm") }

// Cache is the folder that keeps programs compiled for this machine's processor.
func Cache() string { return cache.Cache{Dir: cache.Dir()}.Path(cache.MachineCode) }

// The length of the fault phase.
const (
	defaultFaultTime = 20 * time.Second
	leastFaultTime   = 4 * time.Microsecond // faults that never end are drawn in its last quarter
)

// commonFaultSpace has the faults that a program on real machines must survive: also those of disks that lose what was not synced.
func (w *World) commonFaultSpace() nemesis.Space {
	s := nemesis.DefaultSpace(w.Name)
	s.Nodes = nemesis.Range[int]{Min: w.countNodes(), Max: w.countNodes()}
	lasts := cmp.Or(w.Faults.Time, defaultFaultTime)
	s.Duration = nemesis.Range[time.Duration]{Min: lasts + w.Faults.Calm, Max: lasts + w.Faults.Calm}
	s.Calm = w.Faults.Calm
	if w.Faults.Blind {
		s.Aim = nemesis.NeverAim
	}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 1, Max: 4}, Share: sim.Million / 2},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 1, Max: 3}, Share: sim.Million / 2},
		nemesis.FaultKind{Kind: "stop", Count: nemesis.Range[int]{Min: 1, Max: 3}, Share: sim.Million / 2},
		nemesis.FaultKind{Kind: "slow_disk", Count: nemesis.Range[int]{Min: 1, Max: 2}, Share: sim.Million / 4},
	)
	if w.Maelstrom.Workload != "" {
		s = w.Maelstrom.Space(s)
	}
	for _, kind := range w.Faults.With {
		s.Faults = append(s.Faults, nemesis.Often(kind, 2))
	}
	s.Faults = append(s.Faults, longOutages(min(w.Faults.LongOutages, lasts))...)
	s.Faults = slices.DeleteFunc(s.Faults, func(k nemesis.FaultKind) bool { return slices.Contains(w.Faults.Without, k.Kind) })
	for _, l := range w.Output {
		if l.Role != "" {
			s.Roles = append(s.Roles, l.Role, "next "+l.Role)
		}
		if l.Fact != "" {
			s.Facts = append(s.Facts, l.Fact)
		}
	}
	if w.Maelstrom.Workload != "" {
		return s
	}
	if w.Faults.killsByDefault() { // last of all, so that the other faults of a seed's plan do not depend on it
		s.Faults = append(s.Faults, nemesis.FaultKind{
			Kind: "kill", Count: nemesis.Range[int]{Min: 1, Max: 4}, Share: sim.Million / 2,
			CrashAfter: sim.Million / 2, // what a killed program leaves in the page cache is at risk only until its next sync
		})
	}
	lasting := slices.DeleteFunc([]string{"crash", "crash", "pause", "isolate", "partition", "clog", "clock_drift", "clock_jump"},
		func(kind string) bool { return slices.Contains(w.Faults.Without, kind) })
	if !w.Faults.AllEnd && len(lasting) > 0 {
		s.Budget = nemesis.Budget{Quorum: nemesis.Majority, Outside: lasting}
		for i := range s.Faults {
			s.Faults[i].MayLast = s.Faults[i].Kind == "kill"
		}
	}
	w.Clients.addOperations(&s)
	return s
}

// longOutages returns the faults of Faults.LongOutages. A plan has few, since overlapping ones would only keep the cluster down.
func longOutages(longest time.Duration) []nemesis.FaultKind {
	if longest < leastFaultTime {
		return nil
	}
	once, window := nemesis.Range[int]{Min: 1, Max: 1}, nemesis.Range[time.Duration]{Min: longest / 2, Max: longest}
	return []nemesis.FaultKind{
		{Kind: "partition", Count: once, Window: window, Stretch: 1, Share: sim.Million * 3 / 4},
		{Kind: "crash", Count: once, Window: window, Stretch: 1, Share: sim.Million / 8},
		{Kind: "pause", Count: once, Window: window, Stretch: 1, Share: sim.Million / 8},
	}
}

// thinFaults reduces the mean number of faults of each repeatable kind to a percentage.
func thinFaults(kinds []nemesis.FaultKind, percent int) {
	if percent <= 0 || percent >= 100 {
		return
	}
	for i, k := range kinds {
		if k.Count.Max < 2 {
			continue
		}
		// Automatic aiming uses only kinds that may repeat, so the share of plans does what the count cannot.
		count := nemesis.Range[int]{Min: k.Count.Min * percent / 100, Max: max(k.Count.Max*percent/100, 2)}
		share := int64(cmp.Or(k.Share, sim.Million/2)) * int64(percent*(k.Count.Min+k.Count.Max)) / int64(100*(count.Min+count.Max))
		kinds[i].Count, kinds[i].Share = count, min(sim.PPM(share), sim.Million)
	}
}

// buildRun adds the programs, their clients and the workload to a run, with all checks.
func (w *World) buildRun(r *harness.Run, c cluster) {
	for _, list := range c.versions {
		for _, v := range list {
			expectAssertions(r, v.assertions)
		}
	}
	watchAssertions(r)
	var bench *maelstrom.Cluster
	if w.Maelstrom.Workload != "" {
		bench = w.Maelstrom.Cluster(r, names(w.Nodes, func(n Node) string { return n.Name }))
	}
	contact := w.watchContacts(r)
	loopback := &loopbackLog{run: r}
	ro := w.newRoster(r, c.versions)
	countSettings(r, c.usedSettings)
	w.addNodes(ro, c, bench, contact, loopback)
	running := watchPrograms(ro, w.watchOutput(ro))
	if c.awaitsSetup && w.honoursSetup() {
		w.awaitSetup(r, running, loopback)
	}
	var waits openWaits
	await := func(name string, wait harness.Progress) {
		r.Liveness(name, w.withDeadline(r.Plan, loopback.annotate(waits.track(wait))))
	}
	r.Liveness("all programs run", w.withDeadline(r.Plan, loopback.annotate(w.awaitStability(ro, waits.track(running)))))
	w.startServices(r, func(name string, wait harness.Progress) {
		r.Liveness(name, w.withDeadline(r.Plan, withCause(running, waits.postpone(wait))))
	})
	switch {
	case bench != nil:
		await("clients are served", withCause(running, bench.Build()))
	case w.Clients.Body != nil:
		await("clients are served", withCause(running, w.addClientBodies(r)))
	case w.Clients.runWorkload():
		await("clients are served", withCause(running, w.addClients(ro, c.client, contact)))
	}
	if c.workload != nil {
		expectAssertions(r, c.workload.assertions)
		c.workloadOptions.AssertOpened = countHeardSDKs(r, c.workload)
		await(workloadEnds, withCause(running, w.addWorkload(r, c.workload.Program, c.workloadOptions, loopback)))
	}
	if len(w.Operators) > 0 {
		changes := ro.addOperators()
		if slices.ContainsFunc(slices.Collect(maps.Values(w.Operators)), Action.changesMembership) {
			await("membership changes complete", withCause(running, afterChanges(changes, running)))
		}
	}
}

// addNodes adds a machine with the program for each node. bench is nil without Maelstrom.
func (w *World) addNodes(ro *roster, c cluster, bench *maelstrom.Cluster, contact func(a, b sim.NodeID), loopback *loopbackLog) {
	r := ro.run
	for i, o := range c.nodes {
		n := &ro.nodes[i]
		o.Contact = func(peer sim.NodeID) { contact(n.id, peer) }
		o.Preemption = w.preemptServer(r, n.id)
		o.AssertOpened = countHeardSDKs(r, collect.Map(n.versions, func(v *executable) *openedProgram { return v.openedProgram })...)
		o.Event = newEventReporter(r, n.id)
		o.LoopbackOnly = func(port uint16) { loopback.add(n.id, port) }
		o.Line = func(env sim.Env, line string) {
			n.recordLine(r, line)
			ro.matchReadiness(n, line)
			if bench != nil {
				bench.Hear(i, line)
			}
			w.handleOutputLine(r, env, line)
		}
		if bench != nil {
			o.Console = bench.Console(i)
		}
		if n.group.configure != nil {
			n.group.configure(r, &o)
		} else if w.changesPerRun() {
			ro.supervise(n, &o)
		}
		n.command = w.commandLine(o.Args)
		r.World.Add(n.versions[0].Nodes(o))
		ro.probeReadiness(n)
	}
}
