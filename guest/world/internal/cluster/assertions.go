package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/internal/assertions"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// Asserted is the fact that a program has come to an assertion for the first time with this condition.
type Asserted struct {
	Kind    string // such as Always or Unreachable
	Message string
	Holds   bool
	Place   string // such as "store.go:31, in main.put"
	Details string // JSON
}

func (a Asserted) String() string {
	return fmt.Sprintf("%s %q: %t at %s", a.Kind, a.Message, a.Holds, a.location())
}

func (a Asserted) location() string { return assertions.Hit(a).Where() }

// emitAssertions has a node listen to what its program asserts, if it does.
func emitAssertions(p *guest.Program, o *guest.Options) {
	assertions.Listen(p, o, func(env sim.Env, _ string, hit assertions.Hit) { env.Emit(Asserted(hit)) })
	assertions.ListenForSetup(p, o, func(env sim.Env) { env.Emit(SetupComplete{}) })
}

// describeAssertions adds the assertions that a correct program need not reach, and evidence for each program that links an assertion
// SDK. Faults may keep any program from starting, and only some plans run a given version.
func (c *Cluster) describeAssertions(s *harness.Scenario) {
	var tripwires []string
	checks := checkers.NewSet(nil)
	stated := map[*executable.Program]bool{}
	state := func(p *program, expect harness.Frequency) {
		for _, a := range p.Tripwires {
			tripwires = append(tripwires, propertyName(checks, a.Kind, a.Message).String())
		}
		if p.SDKs > 0 && !stated[p.Program] {
			stated[p.Program] = true
			s.Evidence = append(s.Evidence, assertions.StateEvidence(p.Field, expect))
		}
	}
	for _, b := range slices.Backward(c.Bystanders) {
		if b.Autonomous {
			state(b.program, harness.InEveryRun)
		} else {
			state(b.program, harness.InMostRuns)
		}
	}
	for _, n := range slices.Concat(c.Nodes[len(c.Servers()):], c.Servers()) { // the programs of loads come first
		state(n.Versions[0].program, harness.InMostRuns)
		for _, later := range n.Versions[1:] {
			state(later.program, harness.InSomeRuns)
		}
	}
	for _, cmd := range c.ListCommands() { // this adds the sidecars
		state(cmd.program, harness.InSomeRuns)
	}
	slices.Sort(tripwires)
	s.Tripwires = append(s.Tripwires, slices.Compact(tripwires)...)
}

// countHeardSDKs returns the guest.Options.AssertOpened of a machine that runs these programs.
func countHeardSDKs(r *harness.Run, commands ...*Command) func(*guest.Program, int) {
	return func(running *guest.Program, opens int) {
		for _, cmd := range commands {
			if p := cmd.program; p.Code == running && p.SDKs > 0 && opens >= p.SDKs {
				r.Situation(assertions.NamePoint(p.Field))()
			}
		}
	}
}

// propertyName is the property that an assertion is about.
func propertyName(checks *checkers.Set, kind, message string) *checkers.Property {
	switch kind {
	case "Unreachable":
		return checks.Always("not reached: " + message)
	case "Reachable":
		return checks.Sometimes("reached: " + message)
	case "Sometimes":
		return checks.Sometimes(message)
	}
	return checks.Always(message)
}

// expectAssertions has a sweep tell of assertions that no run comes to.
func expectAssertions(r *harness.Run, known []build.Assertion) {
	for _, a := range known {
		propertyName(r.Checks, a.Kind, a.Message)
	}
}

// watchAssertions judges what programs assert.
func watchAssertions(r *harness.Run) {
	r.World.Watch(func(s *sim.Step) {
		a, ok := s.Payload.(Asserted)
		if !ok {
			return
		}
		p := propertyName(r.Checks, a.Kind, a.Message)
		switch {
		case a.Holds:
			p.Hold()
		case p.Quantifier == checkers.Always:
			p.Violatef("%s: %s", r.Name(s.Node), a.location())
		}
	})
}

// SetupComplete is the fact that a program has called lifecycle.SetupComplete of the Antithesis SDK.
type SetupComplete struct{}

const defaultSetupTimeout = 2 * time.Minute

// awaitsSetup reports whether faults wait for a program to call SetupComplete.
func (c *Cluster) awaitsSetup() bool {
	byNode := slices.ContainsFunc(c.Nodes, func(n *Node) bool { return n.Versions[0].completesSetup() })
	byLoad := slices.ContainsFunc(c.Bystanders, func(b *Bystander) bool { return b.Autonomous && b.completesSetup() })
	return (byNode || byLoad) && !c.Faults.IgnoreSetup
}

func (cmd *Command) completesSetup() bool {
	return slices.ContainsFunc(withSidecars(cmd), func(each *Command) bool { return each.program.completesSetup })
}

// awaitSetup postpones the plan until any program, on a node or as the workload, reports that the setup is complete.
func (r *Run) awaitSetup(running harness.Progress) {
	missing := harness.Progress{Waiting: func() string {
		return "no program has called lifecycle.SetupComplete, which starts the faults; " +
			"raise faults.setup_timeout, or set faults.ignore_setup: true if this configuration never calls it"
	}}
	complete := r.AwaitSetup(cmp.Or(r.cluster.Faults.SetupTimeout, defaultSetupTimeout), r.loopback.annotate(withCause(running, missing)).Waiting)
	r.World.Watch(func(s *sim.Step) {
		if _, ok := s.Payload.(SetupComplete); ok {
			complete()
		}
	})
}
