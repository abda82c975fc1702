package controller

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

var kinds = []controller.Kind{
	controller.InstanceKind, controller.LeaseKind, controller.MachineKind, controller.ServiceKind, controller.VolumeKind,
}

// wrapControllers wraps the controllers of one incarnation of a manager, to check the views that they get and the steps that they take.
func (w *watch) wrapControllers(manager sim.NodeID, controllers []controller.Controller) []controller.Controller {
	if controllers == nil {
		controllers = controller.Standard() // as in controller.Config
	}
	var seen controller.Version
	var objects []*controller.Object
	beats := &beatCount{last: make(map[string]lastBeat)}
	return []controller.Controller{func(now *controller.Sight) *controller.Step {
		if now.Version != seen {
			w.ledger.checkForward(manager, seen, now.Version)
			seen, objects = now.Version, objects[:0]
			for _, kind := range kinds {
				objects = append(objects, now.All(kind)...)
			}
			w.ledger.checkView(manager, seen, objects)
			if w.rules != nil {
				w.rules.checkSilent(now, beats)
			}
		}
		for _, next := range controllers {
			if step := next(now); step != nil {
				w.leases.checkHolder(manager)
				if w.rules != nil {
					w.rules.checkStep(now, step)
				}
				return step
			}
		}
		if w.rules != nil {
			w.rules.checkEvicted(now)
		}
		return nil
	}}
}

// leases checks the managers' lease. Managers time it by their own clocks, so it binds only in runs whose clocks are exact.
type leases struct {
	run     *harness.Run
	exact   bool
	holder  sim.NodeID
	granted clock.Time

	exclusive *checkers.Property
}

func newLeases(r *harness.Run, checks *checkers.Set) *leases {
	skewed := slices.ContainsFunc(r.Plan.Faults, func(e nemesis.Event) bool {
		switch e.Fault.(type) {
		case nemesis.ClockDrift, nemesis.ClockFreeze:
			return true
		}
		return false
	})
	return &leases{run: r, exact: !skewed, exclusive: checks.Always("with exact clocks, only the holder of the lease acts")}
}

func (l *leases) checkGrant(to sim.NodeID) {
	now := l.run.World.Now()
	if l.exact && l.holder != sim.Nobody && to != l.holder {
		l.exclusive.Check(now.Sub(l.granted) >= lease, func() string {
			return fmt.Sprintf("%v takes the lease %v after %v has renewed it for %v", to, now.Sub(l.granted), l.holder, lease)
		})
	}
	l.holder, l.granted = to, now
}

func (l *leases) checkHolder(manager sim.NodeID) {
	if !l.exact {
		return
	}
	age := l.run.World.Now().Sub(l.granted)
	l.exclusive.Check(manager == l.holder && age <= lease, func() string {
		return fmt.Sprintf("%v acts, although the lease of %v was granted to %v %v ago", manager, lease, l.holder, age)
	})
}
