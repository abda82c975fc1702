package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	// silentStartup is how long faults wait for an image that has no readiness check and listens on no port.
	silentStartup = 10 * time.Second
	// silentMigration replaces it for a group that MayMigrate. Each statement takes two simulated round trips.
	silentMigration = 90 * time.Second
	// probeTimeout bounds one attempt of a readiness command, as Docker does by default.
	probeTimeout = 30 * time.Second
)

// delaysFaults is true for images, jobs and servers that may migrate. Entrypoints and migrations are rarely written to survive an
// interruption of their first run, and a deployment would be repaired by hand, so a failure there would be a false alarm.
func (n *Node) delaysFaults() bool {
	g := n.Group
	return (n.Versions[0].Image != "" || g.Ready.Exit || g.MayMigrate) && g.Service == nil && !g.RunsLoad && slices.Contains(g.Founders, n.ID)
}

// awaitStartup postpones the plan until real servers, images and jobs are ready, unless a program says when it begins.
func (r *Run) awaitStartup() {
	c := r.cluster
	var awaited []*Node
	if !c.Faults.IgnoreSetup {
		awaited = collect.Filter(c.Nodes, (*Node).delaysFaults)
	}
	if c.awaitsSetup() || len(awaited)+len(r.servers.unready) == 0 {
		return
	}
	complete := r.AwaitSetup(cmp.Or(c.Faults.SetupTimeout, defaultSetupTimeout), func() string {
		if len(r.servers.unready) > 0 || len(awaited) == 0 {
			return "a service is not ready"
		}
		return r.describeStartup(r.node(awaited[0].ID))
	})
	var poll func()
	poll = func() {
		awaited = slices.DeleteFunc(awaited, r.hasInitialized)
		if len(awaited) == 0 {
			complete()
			return
		}
		r.World.At(r.World.Now().Add(readinessInterval), poll)
	}
	r.servers.completeSetup = poll
	if len(r.servers.unready) == 0 {
		r.World.At(r.World.Now(), poll)
	}
}

func (r *Run) hasInitialized(node *Node) bool {
	n := r.node(node.ID)
	if n.Group.Ready != (Readiness{}) {
		return n.ready
	}
	if !n.runs {
		return n.ends > 0
	}
	state, _ := r.World.Node(n.ID).(sim.Inspector).Inspect().(guest.State)
	isPublic := func(port uint16) bool { return !slices.Contains(state.Loopback, port) }
	limit := silentStartup
	if n.Group.MayMigrate {
		limit = silentMigration
	}
	return slices.ContainsFunc(state.Listens, isPublic) || r.World.Now().Sub(n.since) >= limit
}

func (r *Run) describeStartup(n *nodeState) string {
	switch {
	case r.findAwaitedGroup(n.Group) != nil:
		return r.describeAwaitedGroup(n)
	case n.ends > 0:
		return r.describeExits(n.ID, &n.life)
	}
	r.Diagnose(harness.Diagnosis{Symptom: n.Group.Title() + " is not ready"})
	return n.describeUnready() + "; check ready, or raise faults.setup_timeout"
}

// hasCompletedJob reports whether the node's program was meant to exit, and has. It does not start again.
func (n *nodeState) hasCompletedJob() bool { return n.Group.Ready.Exit && n.ready }

// describeProbe returns a sidecar that runs the readiness command until it succeeds. Its failures are expected, so neither its output
// nor its exits are checked.
func (r *Run) describeProbe(n *nodeState, s Sidecar, o guest.Options) guest.Sidecar {
	var lastLine string
	var started time.Duration
	o.Line = func(_ sim.Env, line string) { lastLine = line }
	return guest.Sidecar{
		Name: s.Name, Program: s.program.Code, Options: o, Timeout: probeTimeout,
		Started: func(env sim.Env) { started = env.Elapsed() },
		Done:    func() bool { return n.ready },
		Ended: func(env sim.Env, end guest.Ended) {
			n.probeResult = fmt.Sprintf("it last exited with code %d: %s", end.Code, cmp.Or(end.Why, lastLine, "it printed nothing"))
			if end.Code == 0 {
				r.markReady(n)
			} else if env.Elapsed()-started >= probeTimeout {
				n.probeResult = "it last timed out after " + probeTimeout.String()
			}
		},
	}
}
