package world

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/internal/assertions"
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

// stateSDKEvidence has an entry for each program that links an assertion SDK. Faults may keep any program from starting, and only
// some plans run a given version.
func (c cluster) stateSDKEvidence() (list []harness.Evidence) {
	stated := map[*openedProgram]bool{}
	state := func(p *openedProgram, expect harness.Frequency) {
		if p != nil && p.sdks > 0 && !stated[p] {
			stated[p] = true
			list = append(list, assertions.StateEvidence(p.field, expect))
		}
	}
	state(c.workload, harness.InEveryRun)
	state(c.client, harness.InMostRuns)
	for _, versions := range c.versions {
		state(versions[0].openedProgram, harness.InMostRuns)
		for _, later := range versions[1:] {
			state(later.openedProgram, harness.InSomeRuns)
		}
	}
	return list
}

// countHeardSDKs returns the guest.Options.AssertOpened of a machine that runs these programs.
func countHeardSDKs(r *harness.Run, programs ...*openedProgram) func(*guest.Program, int) {
	return func(running *guest.Program, opens int) {
		for _, p := range programs {
			if p.Program == running && p.sdks > 0 && opens >= p.sdks {
				r.Situation(assertions.NamePoint(p.field))()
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

// listAssertedTripwires returns the properties of the assertions that a correct program need not reach.
func listAssertedTripwires(programs map[programKey]*openedProgram) (properties []string) {
	checks := checkers.NewSet(nil)
	for _, program := range programs {
		for _, a := range program.tripwires {
			properties = append(properties, propertyName(checks, a.Kind, a.Message).String())
		}
	}
	slices.Sort(properties)
	return slices.Compact(properties)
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
