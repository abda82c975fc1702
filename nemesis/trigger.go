package nemesis

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

// Aimed reports whether a fault of the plan waits for an event. Other runs need not report any.
func (p Plan) Aimed() bool {
	waits := func(e Event) bool { return e.On.Event != "" }
	return slices.ContainsFunc(p.Faults, waits) || p.Branch != nil && slices.ContainsFunc(p.Branch.Faults, waits)
}

func (t *Trigger) fields(c *Codec) {
	c.object(func() {
		c.maybe("event", t.Event != "", func() {
			if c.text(&t.Event); t.Event == "" {
				c.fail("the event name is empty; %q matches every event", AnyEvent)
			}
		})
		if t.Event == "" {
			c.maybe("fact", t.Fact != "", func() {
				if c.text(&t.Fact); t.Fact == "" {
					c.fail("the fact name is empty")
				}
			})
			return
		}
		c.maybe("fact", t.Fact != "", func() { c.fail("cannot be combined with event") })
		c.maybe("pick", t.Pick != 0, func() { integer(c, &t.Pick, 0, math.MaxInt32) })
		c.maybe("skip", t.Skip != 0, func() { integer(c, &t.Skip, 0, math.MaxInt32) })
		c.maybe("delay", t.Delay != 0, func() {
			if c.duration(&t.Delay); t.Delay > MaxDuration {
				c.fail("%v is longer than %v, the maximum duration of a plan", t.Delay, MaxDuration)
			}
		})
	})
	if c.err == nil && t.Fact == "" && t.Event == "" {
		c.fail("needs a fact or an event")
	}
}

func (t *Trigger) matches(event string) bool {
	rest, ok := strings.CutPrefix(event, t.Event)
	return t.Event == AnyEvent || ok && (rest == "" || rest[0] == ' ')
}

// describeEvent is "the next Voted", or "event #3 of random type 17".
func (t *Trigger) describeEvent() string {
	text := quoteEvent(t.Event)
	if t.Event == AnyEvent {
		text = "event"
	}
	if t.Skip == 0 {
		text = "the next " + text
	} else {
		text += " #" + strconv.Itoa(t.Skip+1)
	}
	if t.Pick != 0 {
		text += " of random type " + strconv.Itoa(t.Pick)
	}
	return text
}

func (t *Trigger) describeDelay() string {
	if t.Delay == 0 {
		return "right after"
	}
	return t.Delay.String() + " after"
}

// quoteEvent quotes all but single words, since the others hold a program's paths and output.
func quoteEvent(name string) string {
	if quoted := strconv.Quote(name); strings.Contains(name, " ") || len(quoted) != len(name)+2 {
		return quoted
	}
	return name
}

// triggered is the payload of the step of a fault that an event has triggered.
type triggered struct {
	Fault Fault
	On    Trigger // with the name of the event that occurred
	Node  sim.NodeID
}

func (t triggered) String() string {
	fault, trigger := t.Triggered()
	return fmt.Sprintf("%s (%s)", fault, trigger)
}

// Triggered gives recordings the fault apart from the description of its trigger.
func (t triggered) Triggered() (Fault, string) {
	event := t.On.Event
	if runes := []rune(event); len(runes) > maxEventText {
		event = string(runes[:maxEventText]) + "…"
	}
	return t.Fault, fmt.Sprintf("%s %s on %s", t.On.describeDelay(), quoteEvent(event), t.Node)
}

// maxEventText keeps a long log line from filling a story.
const maxEventText = 80

// awaitEvent injects fault number index after its event, if that occurs within the fault phase.
func (on *Scene) awaitEvent(index int, e Event, applies func() bool) {
	end, atEmitter, fired := clock.Time(on.plan.Duration), Role(e.Fault) == Emitter, false
	on.Events.addWaiter(&waiter{
		index: index, at: e.At, trigger: e.On,
		accepts: func(id sim.NodeID) bool {
			// A handler runs on after a crash within it, but what it does then has not happened.
			return on.World.Now().Add(e.On.Delay) < end && applies() && on.World.Up(id) && (!atEmitter || !on.isExempt(e.Fault, id))
		},
		fire: func(id sim.NodeID, event string) {
			fired = true
			if e.On.Delay == 0 {
				on.injectTriggered(e, event, id)
				return
			}
			on.World.At(on.World.Now().Add(e.On.Delay), func() {
				if applies() {
					on.injectTriggered(e, event, id)
				}
			})
		},
	})
	on.World.At(end, func() {
		if !fired && applies() {
			on.World.Fault(Moot{e.Fault, "its event did not occur in time"})
		}
	})
}

func (on *Scene) injectTriggered(planned Event, event string, emitter sim.NodeID) {
	e := planned
	e.On.Event = event
	until := on.plan.Duration
	if e.Until != 0 && e.Until != Forever {
		until = min(until, time.Duration(on.World.Now())+e.Until-e.At)
	}
	if Role(e.Fault) == Emitter { // so that traces and stories name the node
		e.Fault = withField(e.Fault, "Target", Target{Node: emitter})
	}
	on.cause = &triggered{On: e.On, Node: emitter}
	heal := on.inject(planned, e, emitter, until)
	on.cause = nil
	if heal != nil && e.Until != Forever {
		on.World.At(clock.Time(until), heal)
	}
}

// withField returns a copy of a fault with a field set, if it has one of that name and type.
func withField[T any](f Fault, name string, value T) Fault {
	v := reflect.New(reflect.TypeOf(f)).Elem()
	v.Set(reflect.ValueOf(f))
	if field := v.FieldByName(name); field.CanSet() && field.Type() == reflect.TypeFor[T]() {
		field.Set(reflect.ValueOf(value))
	}
	return v.Interface().(Fault)
}
