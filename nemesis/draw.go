package nemesis

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Draw is the plan of a seed, the same always and everywhere. rapid.Check with -rapid.seed=SEED and -rapid.checks=1
// draws it too, if Generator is the first it draws from; it is up to the check to set Plan.Seed, which generators
// cannot know. Seed 0 means "any" to rapid, so there it is to be given as RapidSeed(0). Aimed faults come from the seed,
// so only Draw adds them.
func (s Space) Draw(seed uint64) Plan {
	p := s.Generator().Example(int(RapidSeed(seed)))
	p.Seed, p.Preemption = seed, s.Preemption.Draw(seed)
	s.maybeAim(&p)
	s.drawFromOwnStreams(&p)
	return p
}

// RapidSeed is the seed that makes rapid draw the plan of a seed: itself, but for 0.
func RapidSeed(seed uint64) uint64 { return cmp.Or(seed, 1<<63) }

// An int holds every seed: rapid's Example takes no wider type.
var _ [strconv.IntSize - 64]struct{}

// Generator draws the space's plans, without their seeds. It never rejects a draw, and all its randomness is unbiased
// bits: rapid's own integers favour small values, which is good for finding edge cases of code and bad for placing
// faults in time. Generators are independent of each other. It panics if the space makes no sense.
func (s Space) Generator() *rapid.Generator[Plan] {
	if err := s.check(); err != nil {
		panic("nemesis: space " + s.Scenario + ": " + err.Error())
	}
	return rapid.Custom(s.draw)
}

// victimShare is how many quarters of a plan with a victim, or a focus, are aimed at it.
const victimShare = 3

// Drawing is one draw of a plan: where all chance in it comes from.
type Drawing struct {
	dice
	space     *Space
	plan      *Plan
	eligible  []sim.NodeID    // that the kind at hand may strike; nil: all
	victim    sim.NodeID      // is preferred as a target; 0 in most plans
	focus     []string        // one or two roles that are, likewise; none in most plans
	storms    []time.Duration // when they begin
	roles     []string        // that faults may strike
	facts     []string        // that faults may wait for
	linkRoles bool            // faults of links may strike roles, too
	on        Trigger         // of the fault that is drawn
	only      sim.NodeID      // the one node that faults concern; 0: any
}

// draw draws the cluster first, then its models, then what happens to it.
func (s Space) draw(t *rapid.T) Plan {
	p := Plan{Build: s.Build, Scenario: s.Scenario}
	d := &Drawing{dice: dice{t: t}, space: &s, plan: &p, roles: s.Roles, linkRoles: s.LinkRoles}
	d.roll() // rapid insists on a draw, even where all ranges are single values
	p.Nodes = between(d, s.Nodes)
	if d.chance(s.Small) {
		p.Nodes = s.Nodes.Min
	}
	p.Clients = between(d, s.Clients)
	p.Duration = d.Span(s.Duration)
	if len(s.Links) > 0 {
		p.Link = d.link(s.Links[d.Below(len(s.Links))])
	}
	if len(s.ClientLinks) > 0 {
		p.ClientLink = d.link(s.ClientLinks[d.Below(len(s.ClientLinks))])
	}
	var disk Range[disksim.Config]
	if len(s.Disks) > 0 {
		disk = s.Disks[d.Below(len(s.Disks))]
		p.Disk = d.disk(disk)
	}
	if s.Buggify && d.Below(2) == 0 {
		p.Buggify = sim.Oddities{
			Sites:  between(d, Range[sim.PPM]{sim.Million / 10, sim.Million / 2}),
			Visits: between(d, Range[sim.PPM]{sim.Million / 1000, sim.Million / 2}),
		}
	}
	if d.Below(4) == 0 {
		d.victim = d.anyNode()
	}
	if s.Swarm && len(s.Roles) > 0 && d.chance(s.Focus) {
		for range 1 + d.Below(2) {
			d.focus = append(d.focus, s.Roles[d.Below(len(s.Roles))])
		}
	}
	for range between(d, s.Storms) {
		d.storms = append(d.storms, d.anyMoment(time.Millisecond))
	}
	if s.Budget.Quorum != nil && d.Below(2) == 0 {
		s.drawCore(d)
	}
	thin := s.thin || s.Swarm && d.Below(2) == 0
	s.drawFaults(d, thin, false)
	s.drawOps(d)
	p.Disk.Aftermath = between(d, Range[disksim.Aftermath]{disk.Min.Aftermath, disk.Max.Aftermath})
	p.Disk.Stale = disk.Min.Stale || disk.Max.Stale && d.Below(2) == 0
	s.drawFaults(d, thin, true)
	if s.Extend != nil {
		s.Extend(&p, d)
	}
	if s.Calm > 0 {
		p.beginCalmly(s.calmTime(&p))
	}
	p.tidyFaults()
	return p
}

// calmTime is how long a plan goes without faults.
func (s Space) calmTime(p *Plan) time.Duration {
	if s.Calm >= p.Duration {
		return p.Duration / 2
	}
	return max(s.Calm, 0)
}

// tidyFaults sorts the faults, and drops those that contradict earlier ones.
func (p *Plan) tidyFaults() {
	slices.SortStableFunc(p.Faults, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	o := p.outages()
	p.Faults = slices.DeleteFunc(p.Faults, func(e Event) bool { return o.findContradiction(e) != "" })
}

// beginCalmly has all faults and operations come after a calm time, closer together than they were.
func (p *Plan) beginCalmly(calm time.Duration) {
	const unit = time.Microsecond
	later := func(at time.Duration) time.Duration {
		return calm + time.Duration(int64(at/unit)*int64((p.Duration-calm)/unit)/int64(p.Duration/unit))*unit
	}
	for i := range p.Faults {
		e := &p.Faults[i]
		lasts := e.Until - e.At
		e.At = later(e.At)
		if e.Until != Forever && e.Until != 0 {
			e.Until = min(e.At+lasts, p.Duration)
		}
	}
	for i := range p.Ops {
		p.Ops[i].At = later(p.Ops[i].At)
	}
}

// drawFaults draws those kinds of faults that are drawn late, or all others.
func (s Space) drawFaults(d *Drawing, thin, late bool) {
	defer func() { d.eligible, d.facts = nil, nil }()
	for _, k := range s.Faults {
		if kind := kindNamed(k.Kind); kind.Late == late && len(kind.During) == 0 && !kind.OwnStream {
			d.addFaultsOfKind(kind, k, thin)
		}
	}
}

// drawFromOwnStreams adds the kinds with Kind.OwnStream to a finished plan.
func (s Space) drawFromOwnStreams(p *Plan) {
	added := *p
	added.Faults, added.Ops = nil, nil
	for i, k := range s.Faults {
		if kind := kindNamed(k.Kind); kind.OwnStream {
			repeats := collect.Count(s.Faults[:i], func(earlier FaultKind) bool { return earlier.Kind == k.Kind })
			stream := sim.NewStream(p.Seed, "fault "+k.Kind, uint64(repeats))
			d := &Drawing{dice: dice{stream: &stream}, space: &s, plan: &added, roles: s.Roles}
			d.addFaultsOfKind(kind, k, s.thin)
		}
	}
	if len(added.Faults) == 0 {
		return
	}
	if s.Calm > 0 {
		added.beginCalmly(s.calmTime(p))
	}
	p.Faults = append(p.Faults, added.Faults...)
	p.tidyFaults()
}

// addFaultsOfKind draws the faults of one entry of Space.Faults.
func (d *Drawing) addFaultsOfKind(kind *kind, k FaultKind, thin bool) {
	s, p := d.space, d.plan
	k = k.of(kind)
	if p.Nodes < kind.Nodes || !d.restrictTo(kind) || s.Swarm && !thin && !d.chance(k.share()) {
		return
	}
	if s.Swarm {
		k.Window = d.extreme(k)
	}
	for range between(d, k.Count) {
		if thin && !d.chance(k.share()) {
			continue
		}
		e := Event{At: d.moment(time.Microsecond)}
		if d.facts = nil; !kind.instant() {
			e.Until = min(e.At+d.Span(k.Window), p.Duration)
			d.facts = s.Facts
		}
		e.Fault = kind.draw(d, k)
		e.On, d.on = d.on, Trigger{}
		p.Faults = append(p.Faults, e)
		if k.CrashAfter > 0 && d.chance(k.CrashAfter) {
			d.crashAfter(e)
		}
	}
}

// crashAfter adds a crash that is armed when a fault is healed, if the plan names that fault's node. It never strikes at once, so no
// later fault contradicts it.
func (d *Drawing) crashAfter(e Event) {
	f, ok := e.Fault.(aimed)
	if !ok || f.whom().Node == sim.Nobody || e.waits() || e.Until == 0 || e.Until == d.plan.Duration ||
		d.space.Exempts("crash", f.whom().Node) {
		return
	}
	crash := Crash{Target: f.whom(), Sync: sim.BeforeSync}
	if d.Below(2) == 0 { // for nodes that sync something else while they start
		crash.Sync, crash.Effect = 0, 1+d.Below(64)
	}
	until := min(e.Until+d.Span(Range[time.Duration]{2 * time.Second, 4 * time.Second}), d.plan.Duration)
	d.plan.Faults = append(d.plan.Faults, Event{At: e.Until, Until: until, Fault: crash})
}

// drawCore leaves some nodes out of the core, and has them suffer for ever: from the last quarter on, as what is rare
// needs the whole cluster.
func (s Space) drawCore(d *Drawing) {
	if len(s.Groups) > 0 {
		s.drawGroupCores(d)
		return
	}
	p := d.plan
	ids := d.order()
	least := s.Budget.Quorum(p.Nodes)
	size := least + d.Below(max(p.Nodes-least, 1))
	if size == p.Nodes {
		return
	}
	p.Core = slices.Clone(ids[:size])
	slices.Sort(p.Core)
	d.drawLastingFaults(ids[size:], s.Budget.Outside)
}

// drawLastingFaults gives each of these nodes one or two faults that never end.
func (d *Drawing) drawLastingFaults(ids []sim.NodeID, kinds []string) {
	p := d.plan
	for _, d.only = range ids {
		for range 1 + d.Below(2) {
			kind := kindNamed(kinds[d.Below(len(kinds))])
			at := p.Duration - time.Duration(d.Below(int(p.Duration/4/time.Microsecond))+1)*time.Microsecond
			p.Faults = append(p.Faults, Event{At: at, Until: kind.forever(), Fault: kind.draw(d, kind.Usual)})
		}
	}
	d.only = sim.Nobody
}

// extreme is a kind's range of windows, or in some plans one of much shorter or longer ones.
func (d *Drawing) extreme(k FaultKind) Range[time.Duration] {
	r := k.Window
	switch d.Below(16) {
	case 0:
		return Range[time.Duration]{r.Max, max(r.Max, min(time.Duration(k.Stretch)*r.Max, d.plan.Duration))}
	case 1, 2:
		return Range[time.Duration]{max(r.Min/20, time.Microsecond), max(r.Min, time.Microsecond)}
	}
	return r
}

// chance is true with probability p, in 64ths.
func (d *Drawing) chance(p sim.PPM) bool { return d.Below(64) < int(p*64/sim.Million) }

func (s Space) drawOps(d *Drawing) {
	p := d.plan
	all, weights := s.weigh(s.OpKinds)
	if all == 0 || p.Clients == 0 {
		return
	}
	if s.Swarm {
		some := slices.DeleteFunc(slices.Clone(s.OpKinds), func(OpKind) bool { return d.Below(4) == 0 })
		stores := func(k OpKind) bool { return k.Weight > 0 && slices.Contains(s.Stores, k.Kind) }
		if len(s.Stores) > 0 && !slices.ContainsFunc(some, stores) {
			some = s.OpKinds // without data, the other operations check nothing
		}
		if n, w := s.weigh(some); n > 0 {
			s.OpKinds, weights = some, w
		}
	}
	// The times come first and by themselves, so that nothing but they need be sorted.
	times := make([]time.Duration, between(d, s.Ops))
	for i := range times {
		times[i] = d.moment(opUnit)
	}
	slices.Sort(times)
	p.Ops = slices.Grow(p.Ops, len(times))
	for i, at := range times {
		k := s.opKind(d.Below(weights))
		op := Op{At: at, Client: 1 + d.Below(p.Clients), Kind: k.Kind}
		if k.Key {
			op.Key = s.Keys[d.Below(len(s.Keys))]
		}
		if k.Value {
			op.Value = "v" + strconv.Itoa(i+1)
		}
		if k.Arg != nil {
			op.Arg = k.Arg(op, p.Ops, d.Below)
		}
		p.Ops = append(p.Ops, op)
	}
}

// weigh returns how many kinds can be drawn, and the sum of their weights.
func (Space) weigh(kinds []OpKind) (n, weights int) {
	for _, k := range kinds {
		if k.Weight > 0 {
			n++
			weights += k.Weight
		}
	}
	return n, weights
}

// opUnit is how exactly operations are timed: each bit of a draw costs.
const opUnit = 5 * time.Millisecond

// opKind is the kind that owns number w of the sum of weights.
func (s *Space) opKind(w int) *OpKind {
	i := 0
	for ; w >= s.OpKinds[i].Weight; i++ {
		w -= s.OpKinds[i].Weight
	}
	return &s.OpKinds[i]
}

// Node draws a node of the cluster: any, or mostly the plan's victim.
func (d *Drawing) Node() sim.NodeID {
	if d.only != sim.Nobody {
		return d.only
	}
	if d.victim != 0 && (d.eligible == nil || among(d.eligible, d.victim)) && d.Below(4) < victimShare {
		return d.victim
	}
	return d.anyNode()
}

func (d *Drawing) anyNode() sim.NodeID {
	if d.eligible != nil {
		return d.eligible[d.Below(len(d.eligible))]
	}
	return sim.NodeID(1 + d.Below(d.plan.Nodes))
}

// stormShare is how many quarters of the moments of a plan with storms lie in one, within stormSpan of its beginning.
const (
	stormShare = 3
	stormSpan  = time.Second
)

// moment is a time of the fault phase, in whole units. Storms gather moments; since they begin anywhere, and one
// at the end of the phase goes on at its start, moments are uniform with them and without.
func (d *Drawing) moment(unit time.Duration) time.Duration {
	if len(d.storms) == 0 || d.Below(4) >= stormShare {
		return d.anyMoment(unit)
	}
	at := d.storms[d.Below(len(d.storms))] + time.Duration(d.Below(int(stormSpan/unit)))*unit
	return at % d.plan.Duration
}

func (d *Drawing) anyMoment(unit time.Duration) time.Duration {
	return time.Duration(d.Below(max(int(d.plan.Duration/unit), 1))) * unit
}

// Span draws a time, in whole microseconds. It has as many steps as spanSteps, since each bit of a draw costs.
func (d *Drawing) Span(r Range[time.Duration]) time.Duration {
	step := max((r.Max-r.Min)/spanSteps, time.Microsecond).Truncate(time.Microsecond)
	return r.Min + time.Duration(d.Below(int((r.Max-r.Min)/step)+1))*step
}

const spanSteps = 4096

// Share draws a part of something.
func (d *Drawing) Share(r Range[sim.PPM]) sim.PPM { return between(d, r) }

func between[T ~int | ~int64 | ~uint8](d *Drawing, r Range[T]) T {
	return r.Min + T(d.Below(int(r.Max-r.Min)+1))
}

// link draws a model between two.
func (d *Drawing) link(r Range[netsim.Link]) netsim.Link {
	l, lo, hi := r.Min, r.Min, r.Max
	l.Latency.Min = d.Span(Range[time.Duration]{lo.Latency.Min, hi.Latency.Min})
	l.Latency.Max = d.Span(Range[time.Duration]{lo.Latency.Max, hi.Latency.Max})
	l.Latency.Mean = d.Span(Range[time.Duration]{lo.Latency.Mean, hi.Latency.Mean})
	l.Latency.Alpha = between(d, Range[int64]{lo.Latency.Alpha, hi.Latency.Alpha})
	l.Loss = between(d, Range[sim.PPM]{lo.Loss, hi.Loss})
	l.Duplicate = between(d, Range[sim.PPM]{lo.Duplicate, hi.Duplicate})
	l.Reorder = between(d, Range[sim.PPM]{lo.Reorder, hi.Reorder})
	l.ReorderBy = d.Span(Range[time.Duration]{lo.ReorderBy, hi.ReorderBy})
	l.Bandwidth = between(d, Range[int64]{lo.Bandwidth, hi.Bandwidth})
	l.RetransmitAfter = d.Span(Range[time.Duration]{lo.RetransmitAfter, hi.RetransmitAfter})
	return l
}

// disk likewise.
func (d *Drawing) disk(r Range[disksim.Config]) disksim.Config {
	m := r.Min
	m.SyncMin = d.Span(Range[time.Duration]{r.Min.SyncMin, r.Max.SyncMin})
	m.SyncMax = d.Span(Range[time.Duration]{r.Min.SyncMax, r.Max.SyncMax})
	m.Capacity = between(d, Range[int64]{r.Min.Capacity, r.Max.Capacity})
	return m
}
