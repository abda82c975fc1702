package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/guest/world/internal/stall"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// preemptedShare of a cluster's seeds preempt goroutines.
const preemptedShare = sim.Million / 2

// addPreemption has a space draw goroutine schedules. A hold is a short pause of one
// goroutine, so a program that need not survive pauses gets none.
func (c *Cluster) addPreemption(s *nemesis.Space) {
	if !c.Faults.NoPreemption && len(c.listPreemptible()) > 0 {
		pauses := slices.ContainsFunc(s.Faults, func(k nemesis.FaultKind) bool { return k.Kind == "pause" })
		s.Preemption = preemptplan.Space{Share: preemptedShare, ExactTimers: c.Faults.ExactTimers || !pauses}
	}
}

// listPreemptible names the machines whose goroutines a plan can switch, which needs a program that seedbed has built.
func (c *Cluster) listPreemptible() (names []string) {
	for _, n := range c.Nodes {
		if slices.ContainsFunc(n.Versions, (*Command).IsGoProgram) {
			names = append(names, n.Name)
		}
	}
	for _, b := range c.Bystanders {
		if b.Autonomous && b.IsGoProgram() {
			names = append(names, b.Name)
		}
	}
	return names
}

func (c *Cluster) checkPlannedSwitches(p nemesis.Plan) error {
	if p.Preemption == nil {
		return nil
	}
	known := c.listPreemptible()
	if len(known) == 0 && len(p.Preemption.Switches) > 0 {
		return errors.New("preemption.switches: all programs are commands, and their threads are scheduled by the plan's seed; remove this")
	}
	for i, s := range p.Preemption.Switches {
		if !slices.Contains(known, s.Node) {
			return fmt.Errorf("preemption.switches[%d].node: %q is not one of %s", i, s.Node, strings.Join(known, ", "))
		}
	}
	return nil
}

// preemptNode confines holds to the fault phase, so that they cannot delay the progress that is due after it.
func preemptNode(r *harness.Run, n *Node) *preemptexec.Node {
	space := &r.Scenario.Space
	exempt := len(space.Groups) > 0 && space.Exempts("pause", n.ID)
	c := newPreemptionConfig(r, n.Name)
	c.MayHold = func(hold time.Duration) bool { return !exempt && isFaultPhase(r, hold) }
	c.LockEvents = stall.IsAwaited(r.Plan, preemptexec.LockEvent, preemptexec.RelockEvent)
	return preemptexec.NewNode(c)
}

// isFaultPhase reports whether the fault phase has begun, and lasts for at least so long.
func isFaultPhase(r *harness.Run, left time.Duration) bool {
	setup, complete := r.SetupTime()
	now := time.Duration(r.World.Now()) - setup
	return complete && now >= r.Scenario.Space.Calm && now+left <= r.Plan.Duration
}

func newPreemptionConfig(r *harness.Run, name string) preemptexec.Config {
	return preemptexec.Config{
		Schedule: r.Plan.Preemption, Seed: r.Plan.Seed, Name: name, Log: r.SwitchLog,
		MayHold: func(time.Duration) bool { return false },
	}
}
