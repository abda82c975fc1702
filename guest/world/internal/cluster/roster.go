package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// roster is the state of all nodes in one run: which are members, which version each runs, and which are ready. It acts as their
// supervisor.
type roster struct {
	cluster *Cluster
	run     *harness.Run
	nodes   []nodeState // in the order of their ids

	readyGroups map[*Group]bool
	leastVoters map[*Group]int // of any configuration so far, which a node that lags may still have

	operators [len(operatorNames)]*operator // nil if the cluster has no actions
	// AskClient has the client program perform a request at a node. Its load sets it; actions with Client need it.
	AskClient func(p *sim.Proc, node sim.NodeID, r *workload.Request) workload.Reply

	sidecars map[sidecarKey]*life // also those of bystanders
}

// Membership is a node's relation to its group. While it is joining or leaving, the group may or may not count it.
type membership int

const (
	member membership = iota
	spare
	joining
	leaving
	removed
)

type nodeState struct {
	*Node
	launch // of its next start
	life
	files map[string]string // that its machine boots with

	membership membership
	nonVoter   bool
	demoted    bool // at any time
	inDoubt    bool // an attempt to change its membership had an unknown outcome, so it may yet take effect
	held       bool // its program must not start
	ready      bool // it has been, since its disk was new
	started    int  // the version of the latest start
	starts     int

	probeResult string // of the latest readiness command
}

// initialRoster has the membership with which all runs begin.
func (c *Cluster) initialRoster() *roster {
	ro := &roster{cluster: c, nodes: make([]nodeState, len(c.Nodes)), readyGroups: map[*Group]bool{}, leastVoters: map[*Group]int{}}
	for i, n := range c.Nodes {
		ro.nodes[i] = nodeState{Node: n, launch: launch{id: n.ID}}
		if slices.Contains(n.Group.Spares, n.ID) {
			ro.nodes[i].membership, ro.nodes[i].held = spare, true
		}
		ro.leastVoters[n.Group] = len(n.Group.Founders)
	}
	return ro
}

func (c *Cluster) newRoster(r *harness.Run) *roster {
	ro := c.initialRoster()
	ro.run = r
	for i := range ro.nodes {
		ro.nodes[i].settings = r.Plan.Settings
	}
	r.Operator = func(f nemesis.Fault, on *nemesis.Scene, id sim.NodeID) {
		switch f := f.(type) {
		case Upgrade:
			ro.upgrade(f, on)
		case Operate:
			ro.operate(f, on, id)
		case stopSent:
			if c.groupOf(id) != nil {
				ro.superviseStop(ro.node(id))
			}
		case instanceQuery:
			resolveInstance(r, f, id)
		case stopSignalQuery:
			if c.groupOf(id) != nil {
				*f.signal = ro.node(id).stopSignal()
			}
		}
	}
	return ro
}

func (ro *roster) node(id sim.NodeID) *nodeState { return &ro.nodes[id-1] }

// Members lists the nodes of a group that clients may use now. There is always at least one.
func (ro *roster) Members(g *Group) []sim.NodeID {
	return slices.DeleteFunc(g.IDs(), func(id sim.NodeID) bool { return ro.node(id).membership != member })
}

// Healthy lists the nodes that must be healthy once faults are over: those of the plan's core that are members now. A nil group stands
// for all groups.
func (ro *roster) Healthy(g *Group) []sim.NodeID {
	return slices.DeleteFunc(ro.run.Core(), func(id sim.NodeID) bool {
		if int(id) > len(ro.nodes) { // a service's
			return true
		}
		n := ro.node(id)
		return n.membership != member || g != nil && n.Group != g
	})
}

// supervise has the plan decide what a node runs, and when.
func (r *Run) supervise(n *nodeState, o *guest.Options) {
	if len(r.cluster.Settings) > 0 {
		o.Files = r.cluster.expandFiles(n.launch)
	}
	o.Files = maps.Clone(o.Files) // a join changes them
	n.files = o.Files
	o.Launch = func(o *guest.Options) *guest.Program {
		if n.held || n.hasCompletedJob() || r.findAwaitedGroup(n.Group) != nil {
			return nil
		}
		cmd := n.Versions[n.version]
		o.Args, o.Env = r.cluster.expandLaunch(n.launch)
		cmd.configure(o)
		o.Sidecars = r.describeSidecars(n.ID, cmd, n.launch, o)
		n.command, n.started = r.cluster.FormatCommandLine(o.Args), n.version
		n.starts++
		r.countVersionStart(n)
		if n.Group.Ready == (Readiness{}) {
			r.markReady(n)
		}
		return cmd.program.Code
	}
}

// terminate ends a node's current program, if that is still wanted once the node can be reached.
func (ro *roster) terminate(n *nodeState, wanted func() bool) {
	world, starts := ro.run.World, n.starts
	send := func(signal int, then func()) {
		runOnNode(world, n.ID, func(env sim.Env) {
			if n.starts == starts && n.runs && wanted() {
				guest.Notify(env, signal)
				then()
			}
		})
	}
	send(n.stopSignal(), func() {
		ro.watchShutdown(n)
		world.At(world.Now().Add(n.Group.gracePeriod()), func() { send(sigkill, func() {}) })
	})
}

// wake has an idle machine see whether its program may start.
func (ro *roster) wake(id sim.NodeID) {
	world := ro.run.World
	world.At(world.Now(), func() { runOnNode(world, id, func(env sim.Env) { guest.Notify(env, 0) }) })
}

// Readiness says when a node is ready, by one of its fields. The zero value means: once its program has started.
type Readiness struct {
	Port    uint16         // on which it listens for other machines
	Log     *regexp.Regexp // matches a line that it prints
	Command string         // that a Sidecar with IsProbe runs
	Exit    bool           // its program has exited with 0
}

// readinessInterval is the time between two probes of a port.
const readinessInterval = 50 * time.Millisecond

// probeReadiness watches a node's port until it is ready.
func (ro *roster) probeReadiness(n *nodeState) {
	world, port := ro.run.World, n.Group.Ready.Port
	if port == 0 || n.ready || n.held {
		return
	}
	world.At(world.Now().Add(readinessInterval), func() {
		if node, ok := world.Node(n.ID).(sim.Inspector); ok && world.Up(n.ID) {
			if state, _ := node.Inspect().(guest.State); slices.Contains(state.Listens, port) && !slices.Contains(state.Loopback, port) {
				ro.markReady(n)
			}
		}
		ro.probeReadiness(n)
	})
}

func (ro *roster) matchReadiness(n *nodeState, line string) {
	if log := n.Group.Ready.Log; !n.ready && log != nil && log.MatchString(line) {
		ro.markReady(n)
	}
}

func (ro *roster) markReady(n *nodeState) {
	n.ready = true
	if ro.readyGroups[n.Group] {
		return
	}
	// Waiting for all nodes would wait for ever where one stays broken.
	unready := slices.DeleteFunc(slices.Clone(n.Group.Founders), func(id sim.NodeID) bool { return ro.node(id).ready })
	if len(unready) > n.Group.Tolerates {
		return
	}
	ro.readyGroups[n.Group] = true
	for i := range ro.nodes {
		if slices.Contains(ro.nodes[i].Group.After, n.Group) {
			ro.wake(ro.nodes[i].ID)
		}
	}
}

// findAwaitedGroup returns a group that keeps g from starting, or nil.
func (ro *roster) findAwaitedGroup(g *Group) *Group {
	return collect.Find(g.After, func(other *Group) bool { return !ro.readyGroups[other] })
}

// describeUnready says why a node is not ready.
func (n *nodeState) describeUnready() string {
	switch ready := n.Group.Ready; {
	case len(n.startSteps) == 0:
		return n.Name + " has not started"
	case ready.Port != 0:
		return fmt.Sprintf("%s has not listened on port %d", n.Name, ready.Port)
	case ready.Command != "":
		return fmt.Sprintf("%s has not passed %s: %s", n.Name, ready.Command, cmp.Or(n.probeResult, "it has not exited"))
	case ready.Exit:
		return n.Name + " has not exited with 0"
	case ready.Log != nil:
		return fmt.Sprintf("%s has printed no line that matches %s", n.Name, ready.Log)
	}
	return n.Name + " does not keep running"
}

// describeAwaitedGroup says what keeps a node from starting, following the dependencies to their end.
func (ro *roster) describeAwaitedGroup(n *nodeState) string {
	awaited := ro.findAwaitedGroup(n.Group)
	for next := awaited; next != nil; next = ro.findAwaitedGroup(next) {
		awaited = next
	}
	first := ro.node(awaited.Founders[slices.IndexFunc(awaited.Founders, func(id sim.NodeID) bool { return !ro.node(id).ready })])
	ro.run.Diagnose(harness.Diagnosis{Symptom: awaited.Title() + " is not ready"})
	return fmt.Sprintf("%s has not started, because %s never became ready: %s\ncommand line: %s",
		n.Name, awaited.Title(), first.describeUnready(), first.command)
}
