package harness

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// ReportEvent tells of something at a server that faults may be aimed at, though it is not a fact: see nemesis.Trigger. It is not
// a step. The name must leave out what varies between occurrences, and begin with one of Scenario.Events.
func (r *Run) ReportEvent(id sim.NodeID, name string) { r.events.Report(id, name) }

// pinTriggers has the aimed faults of the smallest plan name their events. Otherwise each removal would shift the aim of the rest.
func (t *trials) pinTriggers() {
	p := t.smallest.Plan
	if !p.Aimed() {
		return
	}
	o := t.options
	o.Watchdog, o.Finished = t.watchdog, func(r *Run) { p = r.events.Pin(p) }
	if t.scenario.Run(p, o); p.Check() == nil {
		t.findFirstFailure([]nemesis.Plan{p})
	}
}

// warnOfUnknownEvents catches typos. They are not errors, because a scenario need not declare all its facts.
func (s *Scenario) warnOfUnknownEvents(p nemesis.Plan) (warnings []string) {
	known := slices.Concat([]string{nemesis.AnyEvent}, s.Events, s.factNames())
	for i, e := range p.Faults {
		word, _, _ := strings.Cut(e.On.Event, " ")
		if p.Build == "" && word != "" && !slices.Contains(known, word) { // a plan with a build was saved from a run
			warnings = append(warnings, fmt.Sprintf("faults[%d].on.event: %s does not declare %q, so it may never occur; %s",
				i, s.Name, word, listChoices(known, strconv.Quote)))
		}
	}
	return warnings
}
