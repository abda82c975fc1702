package perturb

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Pauses and shifts range from a millisecond to about four seconds, with each power of two equally likely.
const (
	minShift       = time.Millisecond
	shiftDoublings = 12
)

// Variant returns variant i of a plan: another schedule in which the anchors of the faults have moved too. An anchor is what times a
// fault: the n-th sync or event, or the time since the start or since an operation. An edit can move any of them by more than Jitter.
// startup is how long the system takes to serve its first operation, or 0 if that is unknown.
//
// Beyond what Apply does, a variant lengthens no fault and does not change the planned overlaps, since a scenario may not tolerate that.
func (f Family) Variant(space *nemesis.Space, p nemesis.Plan, i int, startup time.Duration) nemesis.Plan {
	p = f.Apply(space, p, i)
	if p.Branch != nil { // its step and its faults refer to the unmoved plan
		return p
	}
	draws := sim.NewStream(f.Seed, f.Purpose+" anchors", uint64(i))
	varied := p
	// Most variants change one thing, so that they keep the rest of what the failure needs.
	const delay, spread, shift, recount, all, ways = 0, 1, 2, 3, 4, 5
	way := i % ways
	if way == shift || way == all {
		varied = shiftFaults(varied, space.Calm, &draws)
	}
	if way == recount || way == all {
		varied.Faults = slices.Clone(varied.Faults)
		for k := range varied.Faults {
			moveAnchor(&varied.Faults[k], &draws)
		}
	}
	if way == delay || way == spread || way == all {
		varied = InsertPauses(varied, func(at time.Duration) time.Duration {
			if at == 0 || way == spread && isNearFault(p, at) && draws.Below(uint64(len(p.Faults)+1)) < 2 {
				return startup + drawShift(&draws)
			}
			return 0
		})
	}
	if varied.Check() != nil || space.Beyond(varied) != nil && space.Beyond(p) == nil {
		return p
	}
	return varied
}

func drawShift(draws *sim.Stream) time.Duration {
	least := minShift << draws.Below(shiftDoublings)
	return draws.Between(least, 2*least).Truncate(time.Microsecond)
}

// isNearFault reports whether a fault ends at this time, or begins then and did not follow an operation at once.
func isNearFault(p nemesis.Plan, at time.Duration) bool {
	const inFlight = 50 * time.Millisecond
	interrupts := slices.ContainsFunc(p.Ops, func(op nemesis.Op) bool { return (at - op.At).Abs() < inFlight })
	return slices.ContainsFunc(p.Faults, func(e nemesis.Event) bool { return e.Until == at || e.At == at && !interrupts })
}

// InsertPauses postpones everything from an instant on by pause(instant). It asks, in order, about the start and the end of the plan
// and each instant at which something begins or ends, except inside the window of a fault. Windows keep their lengths.
func InsertPauses(p nemesis.Plan, pause func(at time.Duration) time.Duration) nemesis.Plan {
	instants := listFaultInstants(p)
	for _, op := range p.Ops {
		instants = append(instants, op.At)
	}
	slices.Sort(instants)
	delays := map[time.Duration]time.Duration{}
	var total time.Duration
	for _, at := range slices.Compact(instants) {
		if !slices.ContainsFunc(p.Faults, func(e nemesis.Event) bool { return e.At < at && at < e.Until && hasEnd(e) }) {
			total += pause(at)
		}
		delays[at] = total
	}
	p.Duration += total
	p.Faults = slices.Clone(p.Faults)
	for i, e := range p.Faults {
		p.Faults[i] = moveEvent(e, delays[e.At])
	}
	p.Ops = slices.Clone(p.Ops)
	for i, op := range p.Ops {
		p.Ops[i].At += delays[op.At]
	}
	return p
}

func hasEnd(e nemesis.Event) bool { return e.Until != 0 && e.Until != nemesis.Forever }

func moveEvent(e nemesis.Event, by time.Duration) nemesis.Event {
	e.At += by
	if hasEnd(e) {
		e.Until += by
	}
	return e
}

// shiftFaults moves all faults together against the operations, but not into the calm time. Edits tend to add work, so most shifts are
// to a later time.
func shiftFaults(p nemesis.Plan, calm time.Duration, draws *sim.Stream) nemesis.Plan {
	by := drawShift(draws)
	if len(p.Faults) > 0 && draws.Below(3) == 0 && p.Faults[0].At-by >= calm {
		by = -by
	}
	p.Duration += max(by, 0)
	p.Faults = slices.Clone(p.Faults)
	for i, e := range p.Faults {
		p.Faults[i] = moveEvent(e, by)
	}
	return p
}

// countFields are the fields by which crashes, kills and crash states wait for the n-th effect, sync or crash point of their node.
var countFields = []string{"Effect", "BeforeSync", "Point"}

// maxAddedEffects is about what writing and syncing a few more files takes.
const maxAddedEffects = 16

// moveAnchor has a fault wait for another occurrence of what it waits for.
func moveAnchor(e *nemesis.Event, draws *sim.Stream) {
	if e.On.Event != "" {
		e.On.Skip = varyCount(e.On.Skip+1, draws) - 1
		switch draws.Below(4) {
		case 0: // the file, function or log line may have been renamed
			e.On.Event, _, _ = strings.Cut(e.On.Event, " ")
		case 1:
			if e.On.Delay > 0 { // some kinds work only inside their event
				e.On.Delay += drawShift(draws) / 64
			}
		}
	}
	fault := reflect.New(reflect.TypeOf(e.Fault)).Elem()
	fault.Set(reflect.ValueOf(e.Fault))
	for _, name := range countFields {
		if count := fault.FieldByName(name); count.CanSet() && count.CanInt() && count.Int() > 0 {
			count.SetInt(int64(varyCount(int(count.Int()), draws)))
		}
	}
	// A crash can wait only for the next sync, so it reaches later ones by counting effects.
	if crash := findCrash(fault); crash != nil && crash.Sync != 0 && draws.Below(4) > 0 {
		*crash = nemesis.Crash{Target: crash.Target, Effect: 1 + int(draws.Below(maxAddedEffects))}
	}
	e.Fault = fault.Interface().(nemesis.Fault)
}

// findCrash returns the crash that an addressable fault is or embeds, or nil.
func findCrash(fault reflect.Value) *nemesis.Crash {
	if embedded := fault.FieldByName("Crash"); embedded.CanSet() {
		fault = embedded
	}
	crash, _ := fault.Addr().Interface().(*nemesis.Crash)
	return crash
}

// varyCount draws a positive count: near n, for work that was added once, or up to a multiple, for work added to each operation.
func varyCount(n int, draws *sim.Stream) int {
	if draws.Below(2) == 0 {
		return max(n-1+int(draws.Below(4)), 1)
	}
	return 1 + int(draws.Below(uint64(3*n+2)))
}
