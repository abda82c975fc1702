package nemesis

import (
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// occursDuring reports whether a trigger injects its fault inside one of these events.
func (t *Trigger) occursDuring(events []string) bool {
	word, _, _ := strings.Cut(t.Event, " ")
	return t.Delay == 0 && slices.Contains(events, word)
}

// maybeAimDuring gives some aimed plans faults of a kind with Kind.During, in place of the usual ones. The choice has a stream of
// its own, so the other plans do not depend on whether the space has such a kind.
func (a *aiming) maybeAimDuring() bool {
	for _, k := range a.space.Faults {
		kind := kindNamed(k.Kind)
		if len(kind.During) == 0 || k.Count.Max == 0 || !a.restrictTo(kind) {
			continue
		}
		if choice := sim.NewStream(a.plan.Seed, "aim "+k.Kind); choice.Below(2) == 0 {
			a.addFaultsDuring(kind, k.of(kind).Window)
			a.thinTimedFaults()
			a.plan.tidyFaults()
			return true
		}
	}
	return false
}

// thinTimedFaults drops most randomly timed outages, since the events occur only while the system does its work. It spares
// the kinds that Space.Extend plans, whose faults depend on each other.
func (a *aiming) thinTimedFaults() {
	a.plan.Faults = slices.DeleteFunc(a.plan.Faults, func(e Event) bool {
		name := kindOf(e.Fault).Name
		isDrawn := slices.ContainsFunc(a.space.Faults, func(k FaultKind) bool { return k.Kind == name && k.Count.Max > 0 })
		return isDrawn && e.On.Event == "" && e.Until != 0 && e.Until != Forever && a.Below(8) > 0
	})
}

// addFaultsDuring concentrates on one category of events and one order of magnitude of windows. Each fault picks its own type of
// event, because a program has hundreds. In half of the plans the node crashes within each window.
func (a *aiming) addFaultsDuring(kind *kind, windows Range[time.Duration]) {
	p, calm := a.plan, a.space.calmTime(a.plan)
	category := kind.During[a.Below(len(kind.During))]
	longest := a.logSpan(windows.Min, max(windows.Min, min(windows.Max, (p.Duration-calm)/8)))
	crashes := slices.DeleteFunc(slices.Clone(a.kinds), func(k FaultKind) bool { return kindNamed(k.Kind).Crashes == nil })
	most := maxAimedFaults
	if a.Below(2) == 0 {
		crashes = nil
	} else {
		most /= 2
	}
	for range between(a.Drawing, Range[int]{most / 2, most}) {
		e := Event{At: a.drawStart(), Fault: kind.Aim(Target{Role: Emitter}, a.Drawing)}
		e.On = Trigger{Event: category, Pick: a.drawPick()}
		window := a.Span(Range[time.Duration]{max(longest/2, windows.Min), longest})
		e.Until = min(e.At+window, p.Duration)
		if p.Faults = append(p.Faults, e); len(crashes) == 0 {
			continue
		}
		crash := crashes[a.Below(len(crashes))]
		e.Fault = kindNamed(crash.Kind).Aim(Target{Role: Emitter}, a.Drawing)
		e.On.Delay = a.logSpan(max(window/32, time.Microsecond).Truncate(time.Microsecond), window)
		e.Until = min(e.At+a.drawWindow(crash), p.Duration)
		p.Faults = append(p.Faults, e)
	}
}
