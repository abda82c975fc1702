package cluster

import (
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster/leak"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Load is a source of requests to a cluster, with the checks of their results. Package load has one for each form that a spec can
// declare. Concurrent runs share a Load, so the state of a run belongs in its Driver.
type Load interface {
	// ShapeSpace sets the clients and operations of plans. It sees the default faults, before the spec has changed them.
	ShapeSpace(s *nemesis.Space)
	// Describe adds the load's evidence and final checks to a scenario.
	Describe(s *harness.Scenario)
	// NewDriver is called once in each run, before any machine is added.
	NewDriver(r *Run) Driver
}

// Driver is a Load in one run. Each function may be nil.
type Driver struct {
	// ConfigureNode edits the options of a node just before it is added.
	ConfigureNode func(n *Node, o *guest.Options)
	// Start adds the load's machines, after nodes and services. It returns the wait for the liveness property Goal.
	Start func() harness.Progress
	Goal  string
	// Judge checks the finished run, if Describe has made JudgeDrivers the scenario's Judge.
	Judge func()
}

// Run is a cluster in one run.
type Run struct {
	*harness.Run
	*roster
	// CountContact records that two nodes have communicated.
	CountContact func(a, b sim.NodeID)

	loopback loopbackLog
	servers  serverState
}

// NewRun returns the cluster in a run that has no machines yet.
func (c *Cluster) NewRun(r *harness.Run) *Run {
	return &Run{Run: r, CountContact: c.watchContacts(r), roster: c.newRoster(r), loopback: loopbackLog{run: r}}
}

// build adds all machines and checks. Their order decides the ids of machines and the order of simultaneous steps, and so the hash.
func (r *Run) build(nodes []guest.Options) {
	c := r.cluster
	for _, v := range withSidecars(listVersions(c.Nodes)...) {
		expectAssertions(r.Run, v.program.Assertions)
	}
	watchAssertions(r.Run)
	r.prepareNetwork()
	countSettings(r.Run, c.UsedSettings)
	r.awaitServers()
	r.awaitStartup()
	drivers := collect.Map(c.Loads, func(l Load) Driver { return l.NewDriver(r) })
	for i, o := range nodes {
		r.addNode(&r.nodes[i], o, drivers)
	}
	c.watchRaces(r.Run)
	running := watchPrograms(r.roster, c.watchOutput(r.roster))
	if c.awaitsSetup() {
		r.awaitSetup(running)
	}
	var waits openWaits
	awaitRecovery := r.watchLeaks()
	await := func(name string, wait harness.Progress) {
		awaitRecovery(name, r.WithDeadline(r.loopback.annotate(waits.track(withCause(running, wait)))))
	}
	awaitRecovery("all programs run", r.WithDeadline(r.loopback.annotate(r.awaitStability(waits.track(running)))))
	r.startServices(func(name string, wait harness.Progress) {
		awaitRecovery(name, r.WithDeadline(withCause(running, waits.postpone(wait))))
	})
	for _, d := range drivers {
		if d.Start != nil {
			await(d.Goal, d.Start())
		}
		if d.Judge != nil {
			stateOf(r.Run).judges = append(stateOf(r.Run).judges, d.Judge)
		}
	}
	if len(c.Operators) > 0 {
		changes := r.addOperators()
		if slices.ContainsFunc(slices.Collect(maps.Values(c.Operators)), Action.ChangesMembership) {
			await("membership changes complete", afterChanges(changes, running))
		}
	}
}

// watchLeaks returns a replacement for Liveness. Leaks are counted once all of its waits are done.
func (r *Run) watchLeaks() func(name string, wait harness.Progress) {
	servers := collect.Map(r.cluster.Servers(), func(n *Node) sim.NodeID { return n.ID })
	watcher := leak.Watch(r.Run, servers, func(id sim.NodeID) string { return r.describeProgram(r.node(id)) })
	var waits openWaits
	return func(name string, wait harness.Progress) {
		tracked := waits.track(wait)
		wait.Await = func() (progress uint64, done bool) {
			progress, done = tracked.Await()
			if waits == 0 {
				watcher.Finish(r.Healthy(nil))
			}
			return progress, done
		}
		r.Liveness(name, wait)
	}
}

func (r *Run) addNode(n *nodeState, o guest.Options, drivers []Driver) {
	n.Versions[0].configure(&o)
	o.Sidecars = r.describeSidecars(n.ID, n.Versions[0], n.launch, &o)
	o.Contact = func(peer sim.NodeID) { r.CountContact(n.ID, peer) }
	o.Forward = r.newForwarder(n.ID, n.Group.Forwards)
	o.Preemption = preemptNode(r.Run, n.Node)
	o.AssertOpened = countHeardSDKs(r.Run, n.Versions...)
	o.Event = newEventReporter(r.Run, n.ID)
	o.LoopbackOnly = func(port uint16) { r.loopback.add(n.ID, port) }
	o.Line = func(env sim.Env, line string) {
		n.recordLine(r.Run, line)
		r.matchReadiness(n, line)
		r.HandleOutputLine(env, line)
	}
	for _, d := range drivers {
		if d.ConfigureNode != nil {
			d.ConfigureNode(n.Node, &o)
		}
	}
	if !n.Group.RunsLoad && (r.cluster.ChangesPerRun() || r.mayMoveNodes()) {
		r.supervise(n, &o)
	}
	if n.Group.Service != nil {
		r.configureServer(n, &o)
	} else {
		r.holdForServers(n.ID, n.Versions[0], &o)
	}
	n.command = r.cluster.FormatCommandLine(o.Args)
	r.World.Add(n.Versions[0].program.Code.Nodes(o))
	r.probeReadiness(n)
}

// StartBystander adds a bystander's machine. configure sets its command line; Env already has the variables by which
// the program reports assertions.
func (r *Run) StartBystander(b *Bystander, configure func(id sim.NodeID, o *guest.Options)) sim.NodeID {
	c := r.cluster
	for _, cmd := range withSidecars(b.Command) {
		expectAssertions(r.Run, cmd.program.Assertions)
	}
	o := c.bystanderOptions(b)
	o.AssertOpened = countHeardSDKs(r.Run, b.Command)
	o.Line = r.HandleOutputLine
	b.configure(&o)
	if b.Autonomous {
		o.Preemption = preemptexec.NewNode(newPreemptionConfig(r.Run, b.Name)) // without holds, which are faults
	}
	id := sim.NodeID(r.World.Nodes() + 1)
	o.Sidecars = r.describeSidecars(id, b.Command, launch{id: 1, settings: r.Plan.Settings}, &o)
	o.Forward = r.newForwarder(id, c.Forwards)
	configure(id, &o)
	r.holdForServers(id, b.Command, &o)
	return r.AddBystander(b.program.Code.Nodes(o))
}

// CountLoadContacts returns the guest.Options.Contact of a load's program, which counts a coverage point.
func (r *Run) CountLoadContacts(point string) func(peer sim.NodeID) {
	count := r.Situation(point)
	return func(peer sim.NodeID) {
		count()
		countServiceContact(r.Run, peer)
	}
}

// runState is the harness.Run.State of a run with services or a Driver.Judge. Other runs leave that field to the user.
type runState struct {
	pipeline.Registry // services find it here

	services []runningService
	judges   []func()
}

func stateOf(r *harness.Run) *runState {
	state, ok := r.State.(*runState)
	if !ok {
		state = &runState{}
		r.State = state
	}
	return state
}

// JudgeDrivers is the scenario's Judge if a load has a Driver.Judge.
func JudgeDrivers(r *harness.Run) {
	for _, judge := range stateOf(r).judges {
		judge()
	}
}
