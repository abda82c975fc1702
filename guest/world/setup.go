package world

import (
	"cmp"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// SetupComplete is the fact that a program has called lifecycle.SetupComplete of the Antithesis SDK.
type SetupComplete struct{}

const defaultSetupTimeout = 2 * time.Minute

// honoursSetup is false for Maelstrom, whose protocol has a setup of its own.
func (w *World) honoursSetup() bool { return !w.Faults.IgnoreSetup && w.Maelstrom.Workload == "" }

// awaitSetup postpones the plan until any program, on a node or as the workload, reports that the setup is complete.
func (w *World) awaitSetup(r *harness.Run, running harness.Progress, loopback *loopbackLog) {
	missing := harness.Progress{Waiting: func() string {
		return "no program has called lifecycle.SetupComplete, which starts the faults; " +
			"raise faults.setup_timeout, or set faults.ignore_setup: true if this configuration never calls it"
	}}
	complete := r.AwaitSetup(cmp.Or(w.Faults.SetupTimeout, defaultSetupTimeout), loopback.annotate(withCause(running, missing)).Waiting)
	r.World.Watch(func(s *sim.Step) {
		if _, ok := s.Payload.(SetupComplete); ok {
			complete()
		}
	})
}
