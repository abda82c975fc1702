package nemesis

import (
	"math/bits"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// NeverAim is the Space.Aim of a space without automatic aiming.
const NeverAim sim.PPM = -1

func (s Space) aimShare() sim.PPM {
	if s.Aim == 0 && s.Swarm {
		return sim.Million / 2
	}
	return max(s.Aim, 0)
}

// maybeAim adds faults that wait for events to the plans of some seeds. It draws from a stream of its own, so the rest of a plan
// does not depend on it.
func (s Space) maybeAim(p *Plan) {
	stream := sim.NewStream(p.Seed, "aim", aimStream)
	if !stream.Chance(s.aimShare()) {
		return
	}
	a := aiming{Drawing: &Drawing{dice: dice{stream: &stream}, space: &s, plan: p}}
	if a.listKinds(); a.maybeAimDuring() || len(a.kinds) == 0 {
		return
	}
	a.adaptTimedFaults()
	a.drawStrategy()
	most := min(2*a.timed, maxAimedPerNode*p.Nodes, maxAimedFaults)
	for range between(a.Drawing, Range[int]{most / 4, most}) {
		a.addFault()
	}
	p.tidyFaults()
}

const (
	// aimStream is arbitrary. This value leaves most of the small seeds that the manual shows without aimed faults.
	aimStream       = 6355
	maxAimedFaults  = 60
	maxAimedPerNode = 20
	// maxLoneWindow bounds the windows of a single node: it has no peers that would react to a longer outage.
	maxLoneWindow = 100 * time.Millisecond
)

// aiming is the draw of one plan's aimed faults.
type aiming struct {
	*Drawing
	kinds []FaultKind // each as often as it weighs
	timed int         // the most faults of these kinds that a plan has without aiming
	picks []int       // the values of Trigger.Pick that the plan concentrates on; none: each fault has its own
	short bool        // windows begin at 1 ms
}

// listKinds lists the kinds that can be aimed. A space that allows only one fault of a kind may not tolerate two.
func (a *aiming) listKinds() {
	for _, k := range a.space.Faults {
		kind := kindNamed(k.Kind)
		if kind.Aim == nil || len(kind.During) > 0 || k.Count.Max < 2 || a.plan.Nodes < kind.Nodes || !a.restrictTo(kind) {
			continue
		}
		weight := 1
		switch {
		case k.Kind == "isolate": // it alone loses the messages that the event has just caused
			weight = 3
		case kind.Crashes != nil || k.CrashAfter > 0:
			weight = 2
		}
		a.kinds, a.timed = append(a.kinds, slices.Repeat([]FaultKind{k.of(kind)}, weight)...), a.timed+k.Count.Max
	}
}

// adaptTimedFaults lets crashes at a sync hit background syncs too. A node that is down has no events, so it also drops most of the
// randomly timed outages of a single node, and in half of the other plans most such crashes.
func (a *aiming) adaptTimedFaults() {
	p := a.plan
	if p.Nodes == 1 {
		p.Faults = slices.DeleteFunc(p.Faults, func(e Event) bool { return kindOf(e.Fault).Aim != nil && !e.waits() && a.Below(8) > 0 })
	} else if a.Below(2) == 0 {
		p.Faults = slices.DeleteFunc(p.Faults, func(e Event) bool {
			crash, ok := e.Fault.(Crash)
			return ok && crash.Node != sim.Nobody && e.Until != Forever && a.Below(4) > 0
		})
	}
	for i, e := range p.Faults {
		if f, ok := e.Fault.(interface{ waitsForSync() bool }); ok && f.waitsForSync() {
			p.Faults[i].Fault = withField(e.Fault, "AnySync", true)
		}
	}
}

// drawStrategy has most plans repeat a few combinations of event and fault. Deep bugs need the same mishap several times, such as the
// loss of one new leader after another.
func (a *aiming) drawStrategy() {
	if a.Below(4) > 0 {
		a.kinds = []FaultKind{a.drawKind(), a.drawKind()}
	}
	a.short = a.Below(8) < 3
	switch a.Below(8) {
	case 0:
	case 1:
		a.picks = []int{0} // frequent events get their share
	default:
		for range 1 + a.Below(2) {
			a.picks = append(a.picks, a.drawPick())
		}
	}
}

func (a *aiming) drawKind() FaultKind { return a.kinds[a.Below(len(a.kinds))] }

func (a *aiming) drawPick() int { return 1 + a.Below(9999) }

func (a *aiming) addFault() {
	k := a.drawKind()
	kind := kindNamed(k.Kind)
	a.restrictTo(kind)
	target := Target{Role: Emitter}
	if a.Below(8) == 0 {
		target = Target{Node: a.Node()}
	}
	e := Event{At: a.drawStart(), Fault: kind.Aim(target, a.Drawing)}
	e.On = a.drawTrigger(Role(e.Fault) == Emitter)
	if !kind.instant() {
		e.Until = min(e.At+a.drawWindow(k), a.plan.Duration)
	}
	a.plan.Faults = append(a.plan.Faults, e)
	if a.chance(k.CrashAfter) {
		a.addCrashAfter(e, target)
	}
}

// drawStart returns the time from which a fault waits for its event.
func (a *aiming) drawStart() time.Duration {
	calm := a.space.calmTime(a.plan)
	return a.Span(Range[time.Duration]{calm, max(calm, a.plan.Duration-time.Microsecond)})
}

func (a *aiming) drawTrigger(atEmitter bool) Trigger {
	t := Trigger{Event: AnyEvent, Pick: a.drawPick(), Delay: time.Microsecond}
	if len(a.picks) > 0 {
		t.Pick = a.picks[a.Below(len(a.picks))]
	}
	if t.Pick == 0 {
		t.Skip = a.Below(16)
	} else if a.Below(4) == 0 {
		t.Skip = 1 + a.Below(3)
	}
	switch x := a.Below(4); {
	case x == 0: // while the messages that follow the event are in flight
		t.Delay = a.logSpan(500*time.Microsecond, 50*time.Millisecond)
	case x == 1 && atEmitter:
		t.Delay = 0
	}
	return t
}

// drawWindow never exceeds the kind's longest window, which may be all that the scenario tolerates.
func (a *aiming) drawWindow(k FaultKind) time.Duration {
	if a.plan.Nodes == 1 {
		k.Window.Max = min(k.Window.Max, maxLoneWindow)
	}
	if a.short || a.plan.Nodes == 1 {
		return a.logSpan(min(time.Millisecond, k.Window.Min), k.Window.Max)
	}
	return a.logSpan(k.Window.Min, k.Window.Max)
}

// addCrashAfter is crashAfter for an aimed fault. The crash shares its trigger, and so its node.
func (a *aiming) addCrashAfter(e Event, target Target) {
	if e.Until == 0 || a.space.Exempts("crash", target.Node) {
		return
	}
	e.Fault = Crash{Target: target, Sync: sim.BeforeSync, AnySync: true}
	e.On.Delay = min(e.On.Delay+e.Until-e.At, MaxDuration)
	e.Until = min(e.At+kindOf(e.Fault).Usual.Window.Max, a.plan.Duration)
	a.plan.Faults = append(a.plan.Faults, e)
}

// logSpan draws a time for which each order of magnitude is about as likely as any other.
func (d *Drawing) logSpan(least, most time.Duration) time.Duration {
	from := least << d.Below(bits.Len64(uint64(most/least)))
	return d.Span(Range[time.Duration]{from, min(2*from, most)})
}
