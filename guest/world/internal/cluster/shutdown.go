package cluster

import (
	"fmt"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/counts"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	defaultGracePeriod = 5 * time.Second
	// shutdownInterval is the time between two looks at a program that has got SIGTERM.
	shutdownInterval = 100 * time.Millisecond
	// minOverdueShutdowns are needed for a remark, since a fault may explain a single one.
	minOverdueShutdowns = 2

	// The prefixes of counts, which end with the name of a program.
	timelyShutdown  = counts.ForRemark + "shutdowns in time: "
	overdueShutdown = counts.ForRemark + "shutdowns overdue: "
)

// gracePeriod is how long a program has between SIGTERM and SIGKILL.
func (g *Group) gracePeriod() time.Duration {
	if g.GracePeriod == nil {
		return defaultGracePeriod
	}
	return *g.GracePeriod
}

// longestShutdown is the greatest grace period that the spec sets. Recovery cannot be expected before it is over.
func (c *Cluster) longestShutdown() (longest time.Duration) {
	for _, g := range c.Groups {
		if g.GracePeriod != nil {
			longest = max(longest, *g.GracePeriod)
		}
	}
	return longest
}

// stopSent tells a run's operator that a Stop has sent its signal.
type stopSent struct{ Stop }

// superviseStop enforces only a grace period that the spec sets: released specs rely on a stop never killing their programs.
func (ro *roster) superviseStop(n *nodeState) {
	ro.watchShutdown(n)
	if !n.runs || n.Group.GracePeriod == nil {
		return
	}
	world := ro.run.World
	starts := len(n.startSteps)
	world.At(world.Now().Add(n.Group.gracePeriod()), func() {
		runOnNode(world, n.ID, func(env sim.Env) {
			if n.runs && len(n.startSteps) == starts {
				guest.Notify(env, sigkill)
			}
		})
	})
}

// watchShutdown counts whether a program that has just got SIGTERM exits within its grace period. It counts nothing if a crash, kill or
// pause interferes. It takes no step of the run.
func (ro *roster) watchShutdown(n *nodeState) {
	if !n.runs || n.Group.gracePeriod() == 0 {
		return
	}
	world := ro.run.World
	program := ro.describeProgram(n)
	deadline := world.Now().Add(n.Group.gracePeriod())
	isStarting := world.Now().Sub(n.since) < steady
	starts := len(n.startSteps)
	ends := n.ends
	var look func()
	look = func() {
		switch {
		case n.ends > ends:
			beforeHandler := isStarting && n.last.Code == signalExitBase+n.stopSignal()
			if !beforeHandler && n.last.Code != signalExitBase+sigkill {
				ro.run.Contents.Add(timelyShutdown+program, 1)
			}
		case !world.Up(n.ID) || world.Paused(n.ID) || len(n.startSteps) > starts:
		case world.Now() >= deadline-1: // just before SIGKILL
			ro.run.Contents.Add(overdueShutdown+program, 1)
		default:
			world.At(min(world.Now().Add(shutdownInterval), deadline-1), look)
		}
	}
	look()
}

// describeProgram names the program that a node runs now, with one name for all nodes of its group that run the same.
func (ro *roster) describeProgram(n *nodeState) string {
	owner := n.Group.Title()
	for _, id := range n.Group.Founders {
		if ro.node(id).Versions[0].Source != n.Versions[0].Source {
			owner = n.Name
		}
	}
	return "the program of " + owner + n.describeVersion()
}

// remarkOnShutdowns lists the programs that never exited in time. One that sometimes does may have been delayed by faults.
func remarkOnShutdowns(t *harness.Tally) []harness.Remark {
	var lines strings.Builder
	for _, name := range t.Counts() {
		program, ok := strings.CutPrefix(name, overdueShutdown)
		if ok && t.Total(name) >= minOverdueShutdowns && t.Total(timelyShutdown+program) == 0 {
			fmt.Fprintf(&lines, "\n%s (%d×, first in seed %d)", program, t.Total(name), t.FirstSeed(name))
		}
	}
	if lines.Len() == 0 {
		return nil
	}
	return []harness.Remark{{Summary: "no exit on SIGTERM", Detail: fmt.Sprintf("these programs never exited within the grace period after SIGTERM; "+
		"seedbed stacks shows where a shutdown hangs, and grace_period (default %v) gives a slow one more time:%s", defaultGracePeriod, &lines)}}
}
