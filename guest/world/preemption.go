package world

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/guest/internal/stall"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// preemptedShare of a cluster's seeds preempt goroutines.
const preemptedShare = sim.Million / 2

// workloadNode is what switches call the workload's machine.
const workloadNode = "workload"

// addPreemption has a scenario draw goroutine schedules, and check those of plan files. A hold is a short pause of one
// goroutine, so a program that need not survive pauses gets none.
func (w *World) addPreemption(s *harness.Scenario) {
	if !w.Faults.NoPreemption {
		pauses := slices.ContainsFunc(s.Space.Faults, func(k nemesis.FaultKind) bool { return k.Kind == "pause" })
		s.Space.Preemption = preemptplan.Space{Share: preemptedShare, ExactTimers: w.Faults.ExactTimers || !pauses}
	}
	fits := s.Fits
	s.Fits = func(p nemesis.Plan) error {
		if err := fits(p); err != nil || p.Preemption == nil {
			return err
		}
		return w.checkSwitches(p.Preemption.Switches)
	}
}

func (w *World) checkSwitches(switches []preemptplan.Switch) error {
	known := names(w.Nodes, func(n Node) string { return n.Name })
	if w.Workload.Program != "" {
		known = append(known, workloadNode)
	}
	for i, s := range switches {
		if !slices.Contains(known, s.Node) {
			return fmt.Errorf("preemption.switches[%d].node: %q is not one of %s", i, s.Node, strings.Join(known, ", "))
		}
	}
	return nil
}

// preemptServer confines holds to the fault phase, so that they cannot delay the progress that is due after it.
func (w *World) preemptServer(r *harness.Run, id sim.NodeID) *preemptexec.Node {
	space := &r.Scenario.Space
	exempt := len(space.Groups) > 0 && space.Exempts("pause", id)
	c := newPreemptionConfig(r, w.Nodes[id-1].Name)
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

// preemptWorkload allows no holds, since no fault strikes the workload.
func preemptWorkload(r *harness.Run) *preemptexec.Node {
	return preemptexec.NewNode(newPreemptionConfig(r, workloadNode))
}

func newPreemptionConfig(r *harness.Run, name string) preemptexec.Config {
	return preemptexec.Config{
		Schedule: r.Plan.Preemption, Seed: r.Plan.Seed, Name: name, Log: r.SwitchLog,
		MayHold: func(time.Duration) bool { return false },
	}
}
