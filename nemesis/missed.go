package nemesis

import (
	"fmt"
	"slices"
	"strings"
)

// MissedEvent is an event that a plan names, but that triggered no fault. Its name may be misspelt, or the program may have renamed a
// function or file since the plan was saved.
type MissedEvent struct {
	Event   string // as in Trigger
	Closest string // Event itself if that occurred, or else the most similar name of its category that did; may be empty
}

func (m MissedEvent) String() string {
	text := fmt.Sprintf("no fault was injected at the event %q", m.Event)
	switch m.Closest {
	case m.Event:
		return text + ": it occurred, but never while one was due; check at, skip and delay"
	case "":
		return text + ": it never occurred"
	}
	return fmt.Sprintf("%s: it never occurred; the closest is %q", text, m.Closest)
}

// Missed lists the events that faults wait for by name, and that have triggered none so far. Random triggers are left out, since
// many of those are expected to miss.
func (ev *Events) Missed() (missed []MissedEvent) {
	for _, w := range ev.waiting {
		name := w.trigger.Event
		if w.trigger.Pick == 0 && name != AnyEvent &&
			!slices.ContainsFunc(ev.fired, func(o *waiter) bool { return o.trigger.Event == name }) &&
			!slices.ContainsFunc(missed, func(m MissedEvent) bool { return m.Event == name }) {
			missed = append(missed, MissedEvent{name, ev.findClosestName(w.trigger)})
		}
	}
	return missed
}

func (ev *Events) findClosestName(wanted Trigger) (closest string) {
	category, _, _ := strings.Cut(wanted.Event, " ")
	longest := 0
	for _, t := range ev.types {
		if wanted.matches(t.name) {
			return wanted.Event
		}
		n := countSharedEnds(wanted.Event, t.name)
		closer := n > longest || n == longest && len(t.name) < len(closest)
		if closer && strings.HasPrefix(t.name, category+" ") {
			closest, longest = t.name, n
		}
	}
	return closest
}

// countSharedEnds adds the lengths of the common prefix and suffix, which a typo or a renamed identifier leaves intact.
func countSharedEnds(a, b string) int {
	prefix, suffix, shorter := 0, 0, min(len(a), len(b))
	for prefix < shorter && a[prefix] == b[prefix] {
		prefix++
	}
	for prefix+suffix < shorter && a[len(a)-1-suffix] == b[len(b)-1-suffix] {
		suffix++
	}
	return prefix + suffix
}
