package story

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// A story has up to mostFaults rows for faults. Of a plan that is not shrunk it tells latestFaults, and counts the others.
const mostFaults, latestFaults = 16, 8

// injection is a fault with the steps that belong to it.
type injection struct {
	*event.Fault
	step    trace.Step
	healed  *trace.Step // nil if it never is
	crashes int         // that it has caused
}

// proposeFaults tells each fault once: with the crash that it causes, or else with its duration. Of many, it tells the latest
// up to the step focus.
func (r *run) proposeFaults(focus uint64) []Event {
	faults := r.listInjections()
	var events []Event
	for i, s := range r.steps {
		if s.Kind == sim.KindCrash && s.N <= r.end {
			events = append(events, r.describeCrash(i, faults))
			if s.N == focus+1 && i > 0 && r.steps[i-1].N == focus && r.steps[i-1].Fault != nil {
				focus = s.N // the fault at the focus is told with this crash
			}
		}
	}
	for _, f := range faults {
		if f.crashes == 0 && f.step.N <= r.end && (!f.Moot || r.plan.isShrunk()) {
			events = append(events, Event{Kind: Fault, Step: f.step.N, At: f.step.At, Text: f.describe(), priority: essential})
		}
	}
	events = mergeNodes(selectEvents(events, len(events)*mostLines))
	if len(events) <= latestFaults || len(events) <= mostFaults && r.plan.isShrunk() {
		return events
	}
	told := takeLast(slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.Step > focus }), latestFaults)
	first, omitted := events[0], len(events)-len(told)
	if len(told) > 0 && told[0].Step == first.Step {
		first = events[len(told)]
	}
	return append(told, Event{Kind: Fault, Step: first.Step, At: first.At, Count: omitted, priority: essential, order: -1,
		Text: fmt.Sprintf("%s omitted; shrink the plan to find those that matter", wording.Plural(omitted, "other fault"))})
}

func (r *run) listInjections() (faults []*injection) {
	for i, s := range r.steps {
		if s.Kind != sim.KindFault {
			continue
		}
		f := s.Fault
		if !f.Healed {
			faults = append(faults, &injection{Fault: f, step: s.Step})
		} else if k := slices.IndexFunc(faults, func(o *injection) bool { return o.Label == f.Label && o.healed == nil && !o.Moot }); k >= 0 {
			faults[k].healed = &r.steps[i].Step
		}
	}
	return faults
}

func (f *injection) describe() string {
	switch how := f.Telling(); {
	case f.Moot, how == nemesis.TellAction:
		return f.step.Text
	case f.healed != nil && f.healed.At > f.step.At:
		return fmt.Sprintf("%s until %s", f.step.Text, f.healed.At)
	case f.healed == nil && (how == nemesis.TellCut || f.Kind == event.Pause):
		return f.step.Text + " from now on"
	}
	return f.step.Text
}

// describeCrash tells the crash in r.steps[i] with its fault and the next boot.
func (r *run) describeCrash(i int, faults []*injection) Event {
	crash := r.steps[i]
	node, text, outcome := r.name(crash.Node), "the machine crashes", " for good"
	for _, f := range slices.Backward(faults) {
		if f.step.N > crash.N || f.Moot {
			continue
		}
		if f.causesCrash(&crash.Step) {
			f.crashes++
			text = f.step.Text + ": " + text
			break
		}
		if f.healed != nil && f.healed.At == crash.At && f.healed.N < crash.N && slices.Contains(f.Nodes, crash.Node) {
			text = "as " + logline.Clean(f.Kind) + " ends, " + text
			break
		}
	}
	if r.header.Step > 0 {
		outcome = "" // the run stopped at the violation
	}
	if k := slices.IndexFunc(r.steps[i:], func(s event.Event) bool { return s.Kind == sim.KindBoot && s.Node == crash.Node }); k >= 0 {
		if outcome = ", and boots at " + r.steps[i+k].At.String(); r.steps[i+k].At == crash.At {
			outcome = ", and boots at once"
		}
	}
	return Event{Kind: Fault, Step: crash.N, At: crash.At, Nodes: []string{node}, Text: text + outcome, priority: essential}
}

func (f *injection) causesCrash(crash *trace.Step) bool {
	if f.Kind != event.Crash && f.Telling() != nemesis.TellDamage || !f.MayHit(crash.Node) {
		return false
	}
	waits := f.Armed && (f.healed == nil || f.healed.N > crash.N)
	return (f.crashes == 0 || f.All) && (waits || f.step.At == crash.At)
}

// mergeNodes joins neighboring events that differ only in their node.
func mergeNodes(events []Event) (merged []Event) {
	for _, e := range events {
		if n := len(merged) - 1; n >= 0 && merged[n].Text == e.Text && merged[n].At == e.At && len(e.Nodes) > 0 {
			merged[n].Nodes = append(merged[n].Nodes, e.Nodes...)
		} else {
			merged = append(merged, e)
		}
	}
	return merged
}

// exitClass identifies exits that share a row.
type exitClass struct {
	node     string
	code     int
	template string // of the reason
}

// proposeExits tells the latest exits of servers, and counts like ones. The exit that is the violation has a row already.
func (r *run) proposeExits() []Event {
	const mostExits = 3
	var events []Event
	index := map[exitClass]int{}
	for i := range r.log {
		e := &r.log[i]
		if e.Kind != runlog.Exit {
			continue
		}
		restart := slices.IndexFunc(r.log[i:], func(o entry) bool { return o.Kind == runlog.Start && o.Node == e.Node })
		if restart < 0 && (e.Node == r.name(r.header.Node) && e.At == r.endAt || e.Exit.Code == 0) {
			continue
		}
		exit := event.Exit{Code: e.Exit.Code, Reason: logline.Clean(e.Exit.Reason)}
		if r.hasLogged(i, exit.Reason) {
			exit.Reason = ""
		}
		text := exit.String()
		key := exitClass{e.Node, exit.Code, logline.Template(exit.Reason)}
		if k, known := index[key]; known {
			events[k].Count = max(events[k].Count, 1) + 1
			continue
		}
		if restart >= 0 && !slices.ContainsFunc(r.log[i:i+restart], func(o entry) bool { return o.Kind == runlog.Crash && o.Node == e.Node }) {
			text += ", and starts again at " + r.log[i+restart].At.String()
		}
		index[key], events = len(events), append(events, e.newEvent(Exit, plausible, text))
	}
	for i := range events {
		events[i].Text += describeCount(events[i].Count)
	}
	return takeLast(events, mostExits)
}

// hasLogged reports whether the program that exits at r.log[i] has just printed the reason.
func (r *run) hasLogged(i int, reason string) bool {
	exit := &r.log[i]
	return slices.ContainsFunc(r.log[exit.process:i], func(e entry) bool {
		return e.Kind == runlog.Output && e.Node == exit.Node && e.At == exit.At && logline.Template(e.Text) == logline.Template(reason)
	})
}
