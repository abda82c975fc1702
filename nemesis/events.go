package nemesis

import (
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// AnyEvent is the Trigger.Event that matches every event.
const AnyEvent = "any"

// Events matches the events of a run with the faults that wait for them. Facts are events without being reported. The zero value is
// ready for a Stage.
type Events struct {
	servers int // 0 unless the plan has a fault that waits for an event
	byName  map[string]*eventType
	types   []*eventType // in order of first occurrence
	waiting []*waiter    // in the plan's order
	fired   []*waiter
}

// eventType stands for all events of one name.
type eventType struct {
	name           string
	category, hash uint64 // hashes of the name's first word, and of all of it
}

// waiter is a fault that waits for its event.
type waiter struct {
	index   int // in the plan's faults
	at      time.Duration
	trigger Trigger
	picked  *eventType   // by trigger.Pick, among the types so far
	seen    []*eventType // of the events that have matched
	accepts func(sim.NodeID) bool
	fire    func(id sim.NodeID, event string)
}

// Report tells of an event at a node. Faults may be injected before it returns, even a crash of that node.
func (ev *Events) Report(id sim.NodeID, name string) {
	if int(id) <= ev.servers {
		ev.dispatch(id, ev.typeNamed(name))
	}
}

// Pin returns the run's plan with the triggers that fired naming their events, and without the faults whose event never occurred.
// It injects the same faults at the same moments, but keeps its aim when other parts of it change.
func (ev *Events) Pin(p Plan) Plan {
	if p.Branch != nil {
		return p
	}
	var faults []Event
	for i, e := range p.Faults {
		if e.On.Event != "" {
			k := slices.IndexFunc(ev.fired, func(w *waiter) bool { return w.index == i })
			if k < 0 {
				continue
			}
			e.On = ev.fired[k].pinTrigger()
		}
		faults = append(faults, e)
	}
	p.Faults = faults
	return p
}

func (w *waiter) pinTrigger() Trigger {
	last := w.seen[len(w.seen)-1]
	t := Trigger{Event: last.name, Delay: w.trigger.Delay}
	t.Skip = collect.Count(w.seen[:len(w.seen)-1], func(earlier *eventType) bool { return earlier == last })
	return t
}

// watchFacts makes the facts of a world's servers events.
func (ev *Events) watchFacts(w *sim.World, servers int) {
	ev.servers, ev.byName = servers, map[string]*eventType{}
	w.WatchTypes(func(first sim.Fact) func(*sim.Step) {
		_, named := sim.Unscoped(first).(sim.Named) // each has a name of its own
		var t *eventType
		return func(s *sim.Step) {
			if int(s.Node) > servers {
				return
			}
			if t == nil || named {
				t = ev.typeNamed(sim.FactName(s.Payload))
			}
			ev.dispatch(s.Node, t)
		}
	})
}

func (ev *Events) typeNamed(name string) *eventType {
	t := ev.byName[name]
	if t == nil {
		category, _, _ := strings.Cut(name, " ")
		t = &eventType{name, sim.NewStream(0, category).At(0), sim.NewStream(0, name).At(0)}
		ev.byName[name], ev.types = t, append(ev.types, t)
		for _, w := range ev.waiting {
			w.considerType(t)
		}
	}
	return t
}

func (ev *Events) addWaiter(w *waiter) {
	for _, t := range ev.types {
		w.considerType(t)
	}
	ev.waiting = append(ev.waiting, w)
}

// considerType keeps the type with the lowest rank. That is a uniform choice which needs no list of types in advance, and on which all
// faults with the same Pick agree.
func (w *waiter) considerType(t *eventType) {
	pick := uint64(w.trigger.Pick)
	if pick != 0 && w.trigger.matches(t.name) && (w.picked == nil || t.rank(pick) < w.picked.rank(pick)) {
		w.picked = t
	}
}

// rank orders by category first, so that a program's hundreds of log templates do not crowd out its renames.
func (t *eventType) rank(pick uint64) uint64 {
	return sim.Mix(t.category+pick)<<32 | sim.Mix(t.hash+pick)>>32
}

// dispatch counts an event, and fires the first fault that is due, with those that began to wait at the same time. The others
// wait for the next event, so that faults which have queued up for a rare event hit one occurrence each.
func (ev *Events) dispatch(id sim.NodeID, t *eventType) {
	var due []*waiter
	for _, w := range ev.waiting {
		if w.picked != t && (w.trigger.Pick != 0 || !w.trigger.matches(t.name)) || !w.accepts(id) {
			continue
		}
		if w.seen = append(w.seen, t); len(w.seen) > w.trigger.Skip && (due == nil || due[0].at == w.at) {
			due = append(due, w)
		}
	}
	if due == nil {
		return
	}
	ev.waiting = slices.DeleteFunc(ev.waiting, func(w *waiter) bool { return slices.Contains(due, w) })
	ev.fired = append(ev.fired, due...)
	for _, w := range due {
		w.fire(id, t.name)
	}
}
