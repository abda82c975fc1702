package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Lossy loses packets at random on all links from and to some nodes.
type Lossy struct {
	Nodes []sim.NodeID // none: all links between the cluster's nodes
	Role  string       // instead of Nodes, as in a Target
	Rate  sim.PPM      // of the packets
}

func init() {
	Register(Kind[Lossy]{
		Name: "lossy",
		Usual: FaultKind{
			Window: Range[time.Duration]{time.Second, 10 * time.Second},
			Rate:   Range[sim.PPM]{10_000, 500_000},
		},
		Fields:      (*Lossy).fields,
		Draw:        (*Lossy).draw,
		Strike:      Lossy.strike,
		StrikesDown: true,
		Harms:       Lossy.harms,
		Story:       TellCut,
	})
}

func (f Lossy) whom() Target { return Target{Role: f.Role} }

func (f Lossy) String() string {
	return fmt.Sprintf("Lossy{%s %s}", endsText(f.Nodes, f.Role), f.Rate.Percent())
}

func (f *Lossy) fields(c *Codec) {
	endFields(c, &f.Nodes, &f.Role)
	c.Share("ppm", &f.Rate)
}

func (f *Lossy) draw(d *Drawing, k FaultKind) {
	f.Nodes, f.Role = d.ends()
	f.Rate = d.Share(k.Rate)
}

func (f Lossy) harms(core []sim.NodeID) string { return harmOfEnds(f.Nodes, f.Role, core) }

func (f Lossy) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Install(netsim.Lossy{PPM: f.Rate, On: linksOf(f.Nodes, id)}))
}

// Duplicating delivers packets twice at random on all links from and to some nodes.
type Duplicating struct {
	Nodes []sim.NodeID // none: all links between the cluster's nodes
	Role  string       // instead of Nodes, as in a Target
	Rate  sim.PPM      // of the packets
}

func init() {
	Register(Kind[Duplicating]{
		Name: "duplicating",
		Usual: FaultKind{
			Window: Range[time.Duration]{time.Second, 10 * time.Second},
			Rate:   Range[sim.PPM]{10_000, 500_000},
		},
		Fields:      (*Duplicating).fields,
		Draw:        (*Duplicating).draw,
		Strike:      Duplicating.strike,
		StrikesDown: true,
		Harms:       Duplicating.harms,
	})
}

func (f Duplicating) whom() Target { return Target{Role: f.Role} }

func (f Duplicating) String() string {
	return fmt.Sprintf("Duplicating{%s %s}", endsText(f.Nodes, f.Role), f.Rate.Percent())
}

func (f *Duplicating) fields(c *Codec) {
	endFields(c, &f.Nodes, &f.Role)
	c.Share("ppm", &f.Rate)
}

func (f *Duplicating) draw(d *Drawing, k FaultKind) {
	f.Nodes, f.Role = d.ends()
	f.Rate = d.Share(k.Rate)
}

func (f Duplicating) harms(core []sim.NodeID) string { return harmOfEnds(f.Nodes, f.Role, core) }

func (f Duplicating) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Install(netsim.Duplicating{PPM: f.Rate, On: linksOf(f.Nodes, id)}))
}

// Reordering makes packets late at random, so that later ones overtake them.
type Reordering struct {
	Nodes []sim.NodeID  // none: all links between the cluster's nodes
	Role  string        // instead of Nodes, as in a Target
	Rate  sim.PPM       // of the packets
	By    time.Duration // at most
}

func init() {
	Register(Kind[Reordering]{
		Name: "reordering",
		Usual: FaultKind{
			Window: Range[time.Duration]{time.Second, 10 * time.Second},
			Rate:   Range[sim.PPM]{10_000, 500_000},
			By:     Range[time.Duration]{10 * time.Millisecond, 500 * time.Millisecond},
		},
		Fields:      (*Reordering).fields,
		Draw:        (*Reordering).draw,
		Strike:      Reordering.strike,
		StrikesDown: true,
		Harms:       Reordering.harms,
	})
}

func (f Reordering) whom() Target { return Target{Role: f.Role} }

func (f Reordering) String() string {
	return fmt.Sprintf("Reordering{%s %s by ≤%v}", endsText(f.Nodes, f.Role), f.Rate.Percent(), f.By)
}

func (f *Reordering) fields(c *Codec) {
	endFields(c, &f.Nodes, &f.Role)
	c.Share("ppm", &f.Rate)
	c.Duration("by", &f.By)
}

func (f *Reordering) draw(d *Drawing, k FaultKind) {
	f.Nodes, f.Role = d.ends()
	f.Rate, f.By = d.Share(k.Rate), d.Span(k.By)
}

func (f Reordering) harms(core []sim.NodeID) string { return harmOfEnds(f.Nodes, f.Role, core) }

func (f Reordering) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Install(netsim.Reordering{PPM: f.Rate, By: f.By, On: linksOf(f.Nodes, id)}))
}

// HeavyTail makes packets late at random: most of them a little, a few very much.
type HeavyTail struct {
	Nodes []sim.NodeID  // none: all links between the cluster's nodes
	Role  string        // instead of Nodes, as in a Target
	Rate  sim.PPM       // of the packets
	By    time.Duration // at most
}

func init() {
	Register(Kind[HeavyTail]{
		Name: "heavy_tail",
		Usual: FaultKind{
			Window: Range[time.Duration]{time.Second, 10 * time.Second},
			Rate:   Range[sim.PPM]{50_000, 1_000_000},
			By:     Range[time.Duration]{100 * time.Millisecond, 5 * time.Second},
		},
		Fields:      (*HeavyTail).fields,
		Draw:        (*HeavyTail).draw,
		Strike:      HeavyTail.strike,
		StrikesDown: true,
		Harms:       HeavyTail.harms,
	})
}

func (f HeavyTail) whom() Target { return Target{Role: f.Role} }

func (f HeavyTail) String() string {
	return fmt.Sprintf("HeavyTail{%s %s by ≤%v}", endsText(f.Nodes, f.Role), f.Rate.Percent(), f.By)
}

func (f *HeavyTail) fields(c *Codec) {
	endFields(c, &f.Nodes, &f.Role)
	c.Share("ppm", &f.Rate)
	c.field("by", func() {
		if c.duration(&f.By); f.By < 2*leastLate {
			c.fail("%v is less than the minimum, %v", f.By, 2*leastLate)
		}
	})
}

func (f *HeavyTail) draw(d *Drawing, k FaultKind) {
	f.Nodes, f.Role = d.ends()
	f.Rate, f.By = d.Share(k.Rate), max(d.Span(k.By), 2*leastLate)
}

func (f HeavyTail) harms(core []sim.NodeID) string { return harmOfEnds(f.Nodes, f.Role, core) }

func (f HeavyTail) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Install(netsim.Straggling{PPM: f.Rate, Min: leastLate, Max: f.By, On: linksOf(f.Nodes, id)}))
}

// leastLate is where a heavy tail begins.
const leastLate = time.Millisecond

// Slow makes all packets take longer, by the same time.
type Slow struct {
	Nodes []sim.NodeID // none: all links between the cluster's nodes
	Role  string       // instead of Nodes, as in a Target
	By    time.Duration
}

func init() {
	Register(Kind[Slow]{
		Name: "slow",
		Usual: FaultKind{
			Window: Range[time.Duration]{time.Second, 10 * time.Second},
			By:     Range[time.Duration]{10 * time.Millisecond, 300 * time.Millisecond},
		},
		Fields:      (*Slow).fields,
		Draw:        (*Slow).draw,
		Strike:      Slow.strike,
		StrikesDown: true,
		Harms:       Slow.harms,
	})
}

func (f Slow) whom() Target { return Target{Role: f.Role} }

func (f Slow) String() string {
	return fmt.Sprintf("Slow{%s +%v}", endsText(f.Nodes, f.Role), f.By)
}

func (f *Slow) fields(c *Codec) {
	endFields(c, &f.Nodes, &f.Role)
	c.Duration("by", &f.By)
}

func (f *Slow) draw(d *Drawing, k FaultKind) {
	f.Nodes, f.Role = d.ends()
	f.By = d.Span(k.By)
}

func (f Slow) harms(core []sim.NodeID) string { return harmOfEnds(f.Nodes, f.Role, core) }

func (f Slow) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Install(netsim.Slow{Extra: f.By, On: linksOf(f.Nodes, id)}))
}

// Flaky makes links fail and come back again and again, each at times of its own.
type Flaky struct {
	Nodes []sim.NodeID  // none: all links between the cluster's nodes
	Role  string        // instead of Nodes, as in a Target
	Up    time.Duration // how long a link works each time
	Down  time.Duration // how long it does not
}

func init() {
	Register(Kind[Flaky]{
		Name: "flaky",
		Usual: FaultKind{
			Window: Range[time.Duration]{time.Second, 10 * time.Second},
			By:     Range[time.Duration]{20 * time.Millisecond, time.Second},
		},
		Fields:      (*Flaky).fields,
		Draw:        (*Flaky).draw,
		Strike:      Flaky.strike,
		StrikesDown: true,
		Harms:       Flaky.harms,
		Story:       TellCut,
	})
}

func (f Flaky) whom() Target { return Target{Role: f.Role} }

func (f Flaky) String() string {
	return fmt.Sprintf("Flaky{%s %v up, %v down}", endsText(f.Nodes, f.Role), f.Up, f.Down)
}

func (f *Flaky) fields(c *Codec) {
	endFields(c, &f.Nodes, &f.Role)
	for _, d := range []struct {
		name string
		d    *time.Duration
	}{{"up", &f.Up}, {"down", &f.Down}} {
		c.field(d.name, func() {
			if c.duration(d.d); *d.d == 0 {
				c.fail("must be greater than 0s")
			}
		})
	}
}

func (f *Flaky) draw(d *Drawing, k FaultKind) {
	f.Nodes, f.Role = d.ends()
	f.Up, f.Down = d.Span(k.By), d.Span(k.By)
}

func (f Flaky) harms(core []sim.NodeID) string { return harmOfEnds(f.Nodes, f.Role, core) }

func (f Flaky) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Install(netsim.Flaky{Up: f.Up, Down: f.Down, On: linksOf(f.Nodes, id)}))
}

// Faults of links strike those from and to some nodes, or whoever has a role; or all links between the cluster's nodes.

func endFields(c *Codec, nodes *[]sim.NodeID, role *string) {
	c.maybe("nodes", len(*nodes) > 0, func() { c.nodes(nodes, map[sim.NodeID]bool{}) })
	if c.role(role); *role != "" && len(*nodes) > 0 {
		c.fail("select links either by nodes or by role, not both")
	}
}

func endsText(nodes []sim.NodeID, role string) string { return cmp.Or(role, names(nodes)) }

// harmOfEnds says why such a fault concerns a core.
func harmOfEnds(nodes []sim.NodeID, role string, core []sim.NodeID) (why string) {
	switch at := slices.IndexFunc(nodes, func(id sim.NodeID) bool { return among(core, id) }); {
	case role != "":
		return Target{Role: role}.harms(core)
	case len(nodes) == 0:
		return "it affects the core"
	case at >= 0:
		return nodes[at].String() + " is in the core"
	}
	return ""
}

// linksOf are the links that such a fault strikes, where holder has the role, if it is aimed at one.
func linksOf(nodes []sim.NodeID, holder sim.NodeID) netsim.Links {
	switch {
	case holder != sim.Nobody:
		return netsim.Isolate(holder)
	case len(nodes) == 0:
		return netsim.All()
	}
	return netsim.Isolate(nodes...)
}

// ends draws whose links a fault strikes.
func (d *Drawing) ends() (nodes []sim.NodeID, role string) {
	if d.linkRoles {
		role = d.role()
	}
	if role == "" {
		nodes = d.someOrAll()
	}
	return nodes, role
}

// names is "n2,n3", or "all" for no node in particular.
func names(ids []sim.NodeID) string {
	if len(ids) == 0 {
		return "all"
	}
	text := make([]string, len(ids))
	for i, id := range ids {
		text[i] = id.String()
	}
	return strings.Join(text, ",")
}

// someOrAll is any nodes but not all, or as often none in particular.
func (d *Drawing) someOrAll() []sim.NodeID {
	if d.only != sim.Nobody {
		return []sim.NodeID{d.only}
	}
	if d.plan.Nodes == 1 || len(d.eligible) == 1 || d.Below(2) == 0 {
		return slices.Clone(d.eligible)
	}
	some, _ := d.split()
	return some
}

// order is all nodes of the cluster in any order.
func (d *Drawing) order() []sim.NodeID {
	ids := d.ids()
	d.choose(ids, len(ids))
	return ids
}

func (d *Drawing) ids() []sim.NodeID {
	if d.eligible != nil {
		return slices.Clone(d.eligible)
	}
	ids := make([]sim.NodeID, d.plan.Nodes)
	for i := range ids {
		ids[i] = sim.NodeID(i + 1)
	}
	return ids
}

// choose moves any n of the ids to the front, in any order.
func (d *Drawing) choose(ids []sim.NodeID, n int) {
	for i := range min(n, len(ids)-1) {
		j := i + d.Below(len(ids)-i)
		ids[i], ids[j] = ids[j], ids[i]
	}
}

// split divides a cluster of two nodes or more in two. Each size is as likely as any other.
func (d *Drawing) split() (some, others []sim.NodeID) {
	ids, size := d.ids(), 1
	if d.only != sim.Nobody {
		ids[0], ids[d.only-1] = d.only, 1
	} else {
		size += d.Below(len(ids) - 1)
		d.choose(ids, size)
	}
	some, others = ids[:size:size], ids[size:]
	slices.Sort(some)
	slices.Sort(others)
	return some, others
}
