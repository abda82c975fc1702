package harness

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// setup is the part of a run that precedes its plan. Most runs have none.
type setup struct {
	pending  bool
	took     time.Duration // once it is complete: all times of the plan are so much later
	deferred []func()      // run when it is complete
}

// AwaitSetup postpones the plan until complete is first called: no fault is injected before, and the plan's times count from that
// moment. If it does not come within timeout, the property eventually "setup completes" is violated; waiting then says what is missing.
//
// Build calls it before Liveness. Clients must wait too, and shift their operations: see SetupTime.
func (r *Run) AwaitSetup(timeout time.Duration, waiting func() string) (complete func()) {
	property := r.Checks.Eventually("setup completes")
	r.setup.pending = true
	r.World.At(clock.Time(timeout), func() {
		if r.setup.pending {
			r.over = true // what does not happen is of no step
			property.Violatef("after %v without faults: %s", timeout, waiting())
		}
	})
	return func() {
		if !r.setup.pending {
			return
		}
		r.setup.pending, r.setup.took = false, time.Duration(r.World.Now())
		property.Hold()
		for _, f := range r.setup.deferred {
			f()
		}
	}
}

// SetupTime is the time at which the plan began, which is 0 without AwaitSetup. It is not known until the setup is complete.
func (r *Run) SetupTime() (took time.Duration, complete bool) { return r.setup.took, !r.setup.pending }

// afterSetup calls f when the plan begins, or at once if it has begun.
func (r *Run) afterSetup(f func()) {
	if r.setup.pending {
		r.setup.deferred = append(r.setup.deferred, f)
		return
	}
	f()
}

// applyFaults schedules the plan's faults, counting from the end of the setup.
func (r *Run) applyFaults(p nemesis.Plan, injected func(nemesis.Event)) {
	if by := r.setup.took; by > 0 {
		p.Duration += by
		p.Faults = delayFaults(p.Faults, by)
		if b := p.Branch; b != nil {
			p.Branch = &nemesis.Branch{Step: b.Step, Seed: b.Seed, Faults: delayFaults(b.Faults, by)}
		}
	}
	stage := nemesis.Stage{World: r.World, Net: r.Net, Disk: r.Disk, Roles: &r.roles, Events: &r.events, Operator: r.Operator}
	stage.Injected = injected
	stage.Branched = func() bool { return r.branched }
	if len(r.Scenario.Space.Groups) > 0 {
		stage.Exempts = r.Scenario.Space.Exempts
	}
	nemesis.Apply(stage, p)
}

func delayFaults(faults []nemesis.Event, by time.Duration) []nemesis.Event {
	faults = slices.Clone(faults)
	for i := range faults {
		e := &faults[i]
		if e.At += by; e.Until != 0 && e.Until != nemesis.Forever {
			e.Until += by
		}
	}
	return faults
}

// tailEnd is when the run is over, unless a wait goes on.
func (r *Run) tailEnd() clock.Time { return r.Scenario.End(r.Plan).Add(r.setup.took) }
