package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Healed is the payload of the fault step in which a fault was healed. That of the step in which it struck is the
// Fault itself.
type Healed struct {
	Fault Fault
}

// Moot is the payload of the fault step in which a plan's fault, or healing it, was due and there was nothing to do.
type Moot struct {
	Of  fmt.Stringer // the Fault, or its Healed
	Why string
}

func (h Healed) String() string { return "Healed " + h.Fault.String() }

func (m Moot) String() string { return m.Of.String() + " is moot: " + m.Why }

// Stage is where a plan is carried out.
type Stage struct {
	World *sim.World // has the plan's nodes, or will have them when the first fault is due
	Net   *netsim.Network
	Disk  func(id sim.NodeID) *disksim.Disk // may be nil, and return nil: that node has no disk
	Roles *Roles                            // whom faults by role strike; nil: nobody
	// Exempts is Space.Exempts: faults that strike a role, or all nodes, pass over such nodes. It may be nil.
	Exempts func(kind string, id sim.NodeID) bool
	// Operator is for the Strike of kinds that only the scenario can carry out, such as an upgrade. It may be nil.
	Operator Operator
	// Branched reports whether the plan's branch has been taken, which is up to whoever runs the world. Nil: it never is.
	Branched func() bool
	// Events gets the events other than facts that faults may wait for. Nil: there are none.
	Events *Events
	// Injected, unless nil, gets each fault of the plan that is injected, or that finds its node taken down by another fault.
	Injected func(planned Event)
}

// Operator carries out a fault as Kind.Strike does, for a kind without a window.
type Operator func(f Fault, on *Scene, node sim.NodeID)

// Apply schedules a plan's faults. Plan times are world times. What is healed at an instant is healed before anything
// strikes; what strikes at one instant strikes in the plan's order. Each strike and each healing is a step.
//
// It panics if a fault is not valid, see Plan.Check.
func Apply(stage Stage, p Plan) {
	p.Core = inOrder(p.Core)
	c := Codec{file: "plan", plan: &p, mute: true}
	c.within(step{name: "faults"}, nil, func() { p.faultFields(&c) })
	if c.err != nil {
		panic("nemesis: " + c.err.Error())
	}
	on := &Scene{Stage: stage, plan: &p, nodes: make([]nodeState, p.Nodes+1)}
	if on.Roles == nil {
		on.Roles = &Roles{}
	}
	if p.Aimed() {
		on.Events = cmp.Or(on.Events, &Events{})
		on.Events.watchFacts(on.World, p.Nodes)
	}
	if p.Branch != nil && stage.Branched != nil {
		on.scheduleBranch(p.Branch)
		return
	}
	on.scheduleFaults(p.Faults, func() bool { return true })
}

// scheduleFaults schedules faults, each of which is injected if applies is true when it is due, and when its trigger occurs.
func (on *Scene) scheduleFaults(faults []Event, applies func() bool) {
	// The events of one instant run in the order in which the world got them, so it gets all healings first.
	heals := make([]func(), len(faults))
	for i, e := range faults {
		if e.Until != 0 && e.Until != Forever && !e.waits() {
			on.World.At(clock.Time(e.Until), func() {
				if heals[i] != nil {
					heals[i]()
				}
			})
		}
	}
	for i, e := range faults {
		on.World.At(clock.Time(e.At), func() {
			switch {
			case !applies():
			case e.On.Event != "":
				on.awaitEvent(i, e, applies)
			case e.waits():
				on.await(e, applies)
			default:
				heals[i] = on.inject(e, e, sim.Nobody, min(e.Until, on.plan.Duration))
			}
		})
	}
}

// Scene is what a fault strikes: the stage of a plan, and what the plan's other faults have done there.
type Scene struct {
	Stage
	plan    *Plan
	steps   int                 // that faults have made, or would have as parts of others
	hits    int                 // steps that were not moot, and faults that found their node down
	nodes   []nodeState         // by NodeID
	part    bool                // what happens is part of a fault of all nodes, which has made its step
	awaited map[string]*awaited // by the name of a fact
	cause   *triggered          // of the fault that is being injected, until it has made its step
}

// inject is aim for e, which is the planned event with its trigger resolved. It tells Injected if the fault took effect.
func (on *Scene) inject(planned, e Event, near sim.NodeID, until time.Duration) (heal func()) {
	before := on.hits
	heal = on.aim(e, near, until)
	if on.Injected != nil && on.hits > before {
		on.Injected(planned)
	}
	return heal
}

// aim has an event's fault strike whom it is aimed at. If there is nobody, or the node is down, the fault is moot. Faults
// that are not about single nodes strike Nobody. near is who has set the fault off, if somebody has. A node that the fault
// takes out for ever stays out from then on.
func (on *Scene) aim(e Event, near sim.NodeID, until time.Duration) (heal func()) {
	if id := permanentlyDownNode(e); id != sim.Nobody {
		defer func() { on.nodes[id].gone = true }()
	}
	f, ok := e.Fault.(aimed)
	if !ok {
		return on.strike(e.Fault, sim.Nobody, until)
	}
	switch whom := f.whom(); {
	case whom.All:
		return on.strikeAll(e.Fault, until)
	case whom.Role == Emitter || strings.HasPrefix(whom.Role, nextPrefix):
		return on.tryHolder(e.Fault, near, until)
	case whom.Role != "":
		id := on.Roles.holders[whom.Role]
		if id == sim.Nobody {
			on.World.Fault(Moot{e.Fault, "nobody is " + whom.Role})
			return nil
		}
		return on.tryHolder(e.Fault, id, until)
	default:
		return on.try(e.Fault, whom.Node, until)
	}
}

func (on *Scene) try(f Fault, id sim.NodeID, until time.Duration) (heal func()) {
	if !kindOf(f).StrikesDown && !on.World.Up(id) {
		on.hits++
		on.Moot(f, id, "is down")
		return nil
	}
	return on.strike(f, id, until)
}

// strike strikes, and insists on a step: a trace must not hide a fault.
func (on *Scene) strike(f Fault, id sim.NodeID, until time.Duration) (heal func()) {
	before := on.steps
	heal = kindOf(f).Strike(f, on, id, until)
	if on.steps == before {
		panic(fmt.Sprintf("nemesis: %s was injected without recording a step: its Strike calls neither Struck nor Moot", f))
	}
	return heal
}

// strikeAll strikes each node of the cluster, in order.
func (on *Scene) strikeAll(f Fault, until time.Duration) (heal func()) {
	var heals []func()
	on.Struck(f)
	for id := sim.NodeID(1); int(id) <= on.plan.Nodes; id++ {
		if !on.isExempt(f, id) {
			heals = append(heals, on.Part(f, id, until))
		}
	}
	return on.Healing(f, func() {
		for _, heal := range heals {
			heal()
		}
	})
}

// Part strikes a node with another fault, as a part of one that has made its step: the other one makes none, unless it is
// moot. So a fault can be made of others. The result undoes that part, and is for the healing of the whole.
func (on *Scene) Part(f Fault, id sim.NodeID, until time.Duration) (undo func()) {
	var heal func()
	on.silently(func() { heal = on.try(f, id, until) })
	return func() {
		if heal != nil {
			on.silently(heal)
		}
	}
}

// silently does something that makes no steps of faults.
func (on *Scene) silently(do func()) {
	was := on.part
	on.part = true
	do()
	on.part = was
}

// waits reports whether an event's fault waits: for somebody to get a role, or for a fact.
func (e Event) waits() bool {
	f, ok := e.Fault.(aimed)
	return e.On != Trigger{} || ok && strings.HasPrefix(f.whom().Role, nextPrefix)
}

// await has such a fault strike once what it waits for happens, unless its window is over by then. A fault that is over at
// once may wait to the end, if it has no window.
func (on *Scene) await(e Event, applies func() bool) {
	end := min(e.Until, on.plan.Duration)
	if e.Until == 0 {
		end = on.plan.Duration
	}
	struck := false
	strike := func(id sim.NodeID) bool {
		now := time.Duration(on.World.Now())
		if now >= end || !applies() {
			return false
		}
		struck = true
		until := min(now+end-e.At, on.plan.Duration)
		if heal := on.inject(e, e, id, until); heal != nil && e.Until != Forever {
			on.World.At(clock.Time(until), heal)
		}
		return true
	}
	role := ""
	if f, ok := e.Fault.(aimed); ok {
		role = strings.TrimPrefix(f.whom().Role, nextPrefix)
	}
	on.World.At(clock.Time(end), func() {
		switch {
		case struck || !applies():
		case e.On.Fact != "":
			on.World.Fault(Moot{e.Fault, "there was no " + e.On.Fact})
		default:
			on.World.Fault(Moot{e.Fault, "nobody became " + role})
		}
	})
	if e.On.Fact == "" {
		on.Roles.wait(role, strike)
		return
	}
	a := on.awaiting(e.On.Fact)
	a.triggers = append(a.triggers, strike)
}

// listen has a fault told of whoever states a fact of this type, each time, until it is deaf.
func (on *Scene) listen(fact string, tell func(id sim.NodeID)) (deaf func()) {
	a := on.awaiting(fact)
	a.ears = append(a.ears, &tell)
	return func() {
		if i := slices.Index(a.ears, &tell); i >= 0 {
			a.ears = slices.Delete(a.ears, i, i+1)
		}
	}
}

// awaited has the faults that wait for the facts of one name.
type awaited struct {
	triggers []func(sim.NodeID) bool // that strike once, in order of their faults; false: too late
	ears     []*func(sim.NodeID)     // that are told of each
}

// awaiting returns who waits for a fact. Facts are watched from the first call on.
func (on *Scene) awaiting(fact string) *awaited {
	if on.awaited == nil {
		on.awaited = make(map[string]*awaited)
		on.World.WatchTypes(on.watcherOf)
	}
	if on.awaited[fact] == nil {
		on.awaited[fact] = &awaited{}
	}
	return on.awaited[fact]
}

func (on *Scene) watcherOf(first sim.Fact) func(*sim.Step) {
	if _, named := sim.Unscoped(first).(sim.Named); named { // each has a name of its own
		return func(s *sim.Step) {
			if a := on.awaited[sim.FactName(s.Payload)]; a != nil && int(s.Node) <= on.plan.Nodes {
				a.stated(s.Node)
			}
		}
	}
	a := on.awaiting(sim.FactName(first))
	return func(s *sim.Step) {
		if len(a.triggers)+len(a.ears) > 0 && int(s.Node) <= on.plan.Nodes {
			a.stated(s.Node)
		}
	}
}

// stated tells whoever listens that a node has stated the fact, and sets off the first fault that waits for it.
func (a *awaited) stated(by sim.NodeID) {
	for _, tell := range a.ears {
		(*tell)(by)
	}
	for len(a.triggers) > 0 {
		strike := a.triggers[0]
		if a.triggers = a.triggers[1:]; strike(by) {
			return
		}
	}
}

// nodeState is a node as faults have left it. It only knows of what faults did.
type nodeState struct {
	lives int // how often a fault, or its healing, booted it
	// crashes counts the crashes that have struck it. The last of them owns its reboot.
	crashes int
	drift   int64 // ppm, of all drifts in force
	freezes int   // in force
	gone    bool  // a crash or a pause for ever has struck it: nothing boots it any more
	disk    diskState
}

// Struck makes the step of a fault that strikes now. What the fault does comes after it.
func (on *Scene) Struck(f Fault) {
	if c := on.cause; c != nil {
		on.cause, f = nil, triggered{f, c.On, c.Node}
	}
	on.step(f)
}

// healed is the step of a fault that is healed now.
func (on *Scene) healed(f Fault) { on.step(Healed{f}) }

func (on *Scene) step(of fmt.Stringer) {
	on.steps++
	on.hits++
	if !on.part {
		on.World.Fault(of)
	}
}

// Moot makes the step of a fault, or of a Healed, that is due and has nothing to do, and says why: "is up".
func (on *Scene) Moot(what fmt.Stringer, id sim.NodeID, why string) {
	on.steps++
	on.World.Fault(Moot{what, id.String() + " " + why})
}

// boot makes its step, as of f or its healing, and boots a node; unless that is out for ever.
func (on *Scene) boot(f fmt.Stringer, id sim.NodeID) {
	if on.nodes[id].gone {
		on.Moot(f, id, "is out for ever")
		return
	}
	on.step(f)
	on.nodes[id].lives++
	on.World.Restart(id)
}

// Healing returns what heals a fault: it makes the step that says so, and then undoes what the fault did.
func (on *Scene) Healing(f Fault, undo func()) (heal func()) {
	return func() {
		on.healed(f)
		undo()
	}
}
