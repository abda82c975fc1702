package report

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// A plan with no more faults and operations than this is taken for a shrunk one, in which each is needed for the violation. Plans
// that are drawn from a seed have dozens.
const smallFaults, smallOps = 8, 12

// planOutline is what a story needs of a plan. It can be read without knowing the kinds of faults.
type planOutline struct {
	Nodes    int
	Baseline json.RawMessage // shrink has recorded one
	Faults   []json.RawMessage
	Ops      []struct{ Client int }
}

// deletion matches operations that remove data.
var deletion = regexp.MustCompile(`(?i)^(delete|del|remove|trim|truncate)\b`)

// includeNeededSteps tells what a violation depends on although no value or message leads to it: all faults of a shrunk plan, and
// the deletions and failed operations that explain why something is absent.
func (s *story) includeNeededSteps() {
	var plan planOutline
	known := json.Unmarshal(s.header.Plan, &plan) == nil
	fewOps := known && len(plan.Ops) <= smallOps
	if n := len(plan.Faults); known && n <= mostFaults || fewOps && n <= smallFaults || plan.Baseline != nil && n <= 2*smallFaults {
		s.includeAllFaults()
	}
	planned := map[sim.NodeID]int{} // by client; what it invokes after those are the scenario's final reads
	for _, op := range plan.Ops {
		planned[sim.NodeID(plan.Nodes+op.Client)]++
	}
	var lastDeletion *telling // of what the violation names
	for _, t := range s.steps {
		if t.Kind != sim.KindInvoke || t.N > s.end {
			continue
		}
		planned[t.Node]--
		deletes, failed := deletion.MatchString(t.say), t.ended != nil && t.ended.Return().Outcome != sim.OK
		if fewOps && planned[t.Node] >= 0 && (deletes || failed) {
			s.includeNeededOperation(t)
		}
		if deletes && slices.ContainsFunc(t.about, func(word string) bool { return s.named[word] && !deletion.MatchString(word) }) {
			lastDeletion = t
		}
	}
	if lastDeletion != nil {
		s.includeNeededOperation(lastDeletion)
	}
}

func (s *story) includeNeededOperation(invoke *telling) {
	invoke.told, invoke.left = true, false
	if end := invoke.ended; end != nil && end.N <= s.end {
		end.told, end.left = true, false
	}
}

// includeAllFaults tells each fault before the violation: by the crash or pause that it causes at once, or else by its own step.
func (s *story) includeAllFaults() {
	for i, t := range s.steps {
		if t.N > s.end {
			return
		}
		switch t.Kind {
		case sim.KindCrash, sim.KindPause:
			t.told, t.left = true, false
		case sim.KindFault:
			if !t.fault.Healed && !s.isToldByOutage(i, t.fault) {
				t.told, t.left = true, false
			}
		}
	}
}

// isToldByOutage reports whether the sentence of a crash or a pause says all about the fault in s.steps[i].
func (s *story) isToldByOutage(i int, f *event.Fault) bool {
	t, later := s.steps[i], s.steps[i+1:]
	switch how := f.Telling(); {
	case f.Moot:
	case how == nemesis.TellDamage:
		return slices.ContainsFunc(later, func(c *telling) bool {
			return c.N <= s.end && c.damage != nil && c.damage.Label == f.Label
		})
	case how == nemesis.TellSteps && !f.Armed && (f.Kind == event.Crash || f.Kind == event.Pause):
		return len(later) > 0 && later[0].At == t.At && (later[0].Kind == sim.KindCrash || later[0].Kind == sim.KindPause)
	}
	return false
}

// describeTrigger is " right after Voted on n1" for the crash or pause being read, if its fault was aimed at an event.
func (s *story) describeTrigger(outage *telling) string {
	if len(s.steps) == 0 {
		return ""
	}
	last := s.steps[len(s.steps)-1]
	if last.Kind != sim.KindFault || last.N+1 != outage.N || last.At != outage.At {
		return ""
	}
	f := last.fault
	if f.Trigger == "" || !slices.Contains(f.Nodes, outage.Node) {
		return ""
	}
	return " " + f.Trigger
}

// describeFault is the predicate of a fault's own sentence.
func describeFault(t *telling) string {
	switch {
	case t.fault.Moot:
		return "and has no effect."
	case t.ended == nil && t.fault.Telling() == nemesis.TellSteps:
		return "is injected."
	case t.ended == nil:
		return "is active from now on."
	case t.ended.At == t.At:
		return "is injected."
	}
	return fmt.Sprintf("is active until %s.", t.ended.At)
}
