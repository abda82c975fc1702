package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Partition cuts all links between nodes of different groups; nodes that are in no group, and clients, keep all of
// theirs.
type Partition struct {
	Groups [][]sim.NodeID // two or more, none empty, disjoint
	// OneWay, of two groups, cuts only the links from the first to the second: packets the other way get through.
	OneWay bool
}

func init() {
	Register(Kind[Partition]{
		Name:     "partition",
		Nodes:    2,
		Usual:    FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 6 * time.Second}},
		Fields:   (*Partition).fields,
		Draw:     (*Partition).draw,
		Strike:   Partition.strike,
		Aim:      func(_ Target, d *Drawing) (f Partition) { f.draw(d, FaultKind{}); return f },
		Harms:    Partition.harms,
		Silences: Partition.silences,
		Story:    TellCut,
	})
}

func (f Partition) String() string {
	groups := collect.Map(f.Groups, names)
	if f.OneWay {
		return "Partition{" + strings.Join(groups, "→") + "}"
	}
	return "Partition{" + strings.Join(groups, "|") + "}"
}

func (f *Partition) fields(c *Codec) {
	c.field("groups", func() {
		seen := map[sim.NodeID]bool{}
		list(c, &f.Groups, func(g *[]sim.NodeID) {
			if c.nodes(g, seen); len(*g) == 0 {
				c.fail("the group is empty")
			}
		})
		if len(f.Groups) < 2 {
			c.fail("a partition needs at least two groups")
		}
	})
	c.maybe("one_way", f.OneWay, func() {
		if c.flag(&f.OneWay); f.OneWay && len(f.Groups) != 2 {
			c.fail("a one-way partition needs exactly two groups")
		}
	})
}

func (f *Partition) draw(d *Drawing, _ FaultKind) {
	some, others := d.split()
	f.Groups, f.OneWay = [][]sim.NodeID{some, others}, d.Below(3) == 0
	if !f.OneWay && others[0] < some[0] || f.OneWay && d.only != sim.Nobody && d.Below(2) == 0 {
		f.Groups[0], f.Groups[1] = others, some
	}
}

func (f Partition) strike(on *Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
	links := netsim.Groups(f.Groups...)
	if f.OneWay {
		links = netsim.OneWay(f.Groups[0], f.Groups[1])
	}
	on.Struck(f)
	return on.Healing(f, on.Net.Cut(links))
}

// silences: whoever is cut off from all of the core is not heard there.
func (f Partition) silences(core []sim.NodeID) bool {
	holds := func(group []sim.NodeID) bool {
		return !slices.ContainsFunc(core, func(id sim.NodeID) bool { return !slices.Contains(group, id) })
	}
	if f.OneWay {
		return holds(f.Groups[1])
	}
	return slices.ContainsFunc(f.Groups, holds)
}

func (f Partition) harms(core []sim.NodeID) (why string) {
	inside := collect.Count(f.Groups, func(g []sim.NodeID) bool {
		return slices.ContainsFunc(g, func(id sim.NodeID) bool { return among(core, id) })
	})
	if inside > 1 {
		return "it splits the core"
	}
	return ""
}

// Isolate cuts all links between a node and the rest of the cluster.
type Isolate struct {
	Target
}

func init() {
	Register(Kind[Isolate]{
		Name:        "isolate",
		Nodes:       2,
		Usual:       FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 6 * time.Second}},
		Fields:      (*Isolate).fields,
		Draw:        (*Isolate).draw,
		Strike:      Isolate.strike,
		Aim:         func(t Target, _ *Drawing) Isolate { return Isolate{t} },
		StrikesDown: true,
		Silences:    func(Isolate, []sim.NodeID) bool { return true },
		Story:       TellCut,
	})
}

func (f Isolate) String() string { return fmt.Sprintf("Isolate{%s}", f.Target) }

func (f *Isolate) fields(c *Codec) { c.Target(&f.Target) }

func (f *Isolate) draw(d *Drawing, _ FaultKind) { f.Target = d.Target() }

func (f Isolate) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Cut(netsim.Isolate(id)))
}

// Bridge cuts all links between two sides; both still reach the nodes of the bridge, which are of no side.
type Bridge struct {
	Left, Bridge, Right []sim.NodeID // none empty, disjoint
}

func init() {
	Register(Kind[Bridge]{
		Name:   "bridge",
		Nodes:  3,
		Usual:  FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 6 * time.Second}},
		Fields: (*Bridge).fields,
		Draw:   (*Bridge).draw,
		Strike: Bridge.strike,
		Story:  TellCut,
	})
}

func (f Bridge) String() string {
	return fmt.Sprintf("Bridge{%s|(%s)|%s}", names(f.Left), names(f.Bridge), names(f.Right))
}

func (f *Bridge) fields(c *Codec) {
	seen := map[sim.NodeID]bool{}
	for _, side := range []struct {
		name string
		ids  *[]sim.NodeID
	}{{"left", &f.Left}, {"bridge", &f.Bridge}, {"right", &f.Right}} {
		c.field(side.name, func() {
			if c.nodes(side.ids, seen); len(*side.ids) == 0 {
				c.fail("must not be empty")
			}
		})
	}
}

func (f *Bridge) draw(d *Drawing, _ FaultKind) {
	ids := d.order()
	size := 1 + d.Below((len(ids)-1)/2)
	f.Left, f.Bridge, f.Right = ids[:size:size], ids[size:size+1:size+1], ids[size+1:]
	slices.Sort(f.Left)
	slices.Sort(f.Right)
}

func (f Bridge) strike(on *Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Cut(netsim.Bridge(f.Left, f.Bridge, f.Right)))
}

// Ring leaves each node hearing only the nearest ones in the circle that make up a majority with it: everybody hears a
// majority, and no two hear the same (majorities ring of Jepsen's nemesis).
type Ring struct {
	Nodes []sim.NodeID // the circle; three or more
}

func init() {
	Register(Kind[Ring]{
		Name:   "ring",
		Nodes:  3,
		Usual:  FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 6 * time.Second}},
		Fields: (*Ring).fields,
		Draw:   (*Ring).draw,
		Strike: Ring.strike,
		Story:  TellCut,
	})
}

func (f Ring) String() string { return fmt.Sprintf("Ring{%s}", names(f.Nodes)) }

func (f *Ring) fields(c *Codec) {
	c.field("nodes", func() {
		if c.nodes(&f.Nodes, map[sim.NodeID]bool{}); len(f.Nodes) < 3 {
			c.fail("a ring needs at least three nodes")
		}
	})
}

func (f *Ring) draw(d *Drawing, _ FaultKind) { f.Nodes = d.order() }

func (f Ring) strike(on *Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Cut(netsim.Ring(f.Nodes...)))
}

// Clog lets nothing pass the links from and to some nodes; what has queued there passes when it is healed, in order.
type Clog struct {
	Nodes []sim.NodeID // none: all links between the cluster's nodes
	Role  string       // instead of Nodes, as in a Target
}

func init() {
	Register(Kind[Clog]{
		Name:        "clog",
		Nodes:       2,
		Usual:       FaultKind{Window: Range[time.Duration]{100 * time.Millisecond, 4 * time.Second}},
		Fields:      (*Clog).fields,
		Draw:        (*Clog).draw,
		Strike:      Clog.strike,
		StrikesDown: true,
		Harms:       Clog.harms,
		Silences:    func(Clog, []sim.NodeID) bool { return true },
		Story:       TellCut,
	})
}

func (f Clog) whom() Target { return Target{Role: f.Role} }

func (f Clog) String() string { return fmt.Sprintf("Clog{%s}", endsText(f.Nodes, f.Role)) }

func (f *Clog) fields(c *Codec) { endFields(c, &f.Nodes, &f.Role) }

func (f *Clog) draw(d *Drawing, _ FaultKind) { f.Nodes, f.Role = d.ends() }

func (f Clog) harms(core []sim.NodeID) string { return harmOfEnds(f.Nodes, f.Role, core) }

func (f Clog) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.Struck(f)
	return on.Healing(f, on.Net.Clog(linksOf(f.Nodes, id)))
}

// SwizzleClog clogs the links of nodes one node after the other in the first half of its window, and releases them in
// another order in the second half: old and new messages meet (FoundationDB's swizzle-clogging: Will Wilson, "Testing
// Distributed Systems w/ Deterministic Simulation", Strange Loop 2014).
type SwizzleClog struct {
	Nodes   []sim.NodeID // in the order in which they are clogged; none twice
	Release []sim.NodeID // the same, in the order in which they are released
}

func init() {
	Register(Kind[SwizzleClog]{
		Name:   "swizzle_clog",
		Nodes:  2,
		Usual:  FaultKind{Window: Range[time.Duration]{500 * time.Millisecond, 8 * time.Second}},
		Fields: (*SwizzleClog).fields,
		Draw:   (*SwizzleClog).draw,
		Strike: SwizzleClog.strike,
		Story:  TellSteps,
	})
}

func (f SwizzleClog) String() string {
	return fmt.Sprintf("SwizzleClog{%s, then %s}", names(f.Nodes), names(f.Release))
}

func (f *SwizzleClog) fields(c *Codec) {
	c.field("nodes", func() {
		if c.nodes(&f.Nodes, map[sim.NodeID]bool{}); len(f.Nodes) == 0 {
			c.fail("needs at least one node to clog")
		}
	})
	c.field("release", func() {
		if c.nodes(&f.Release, map[sim.NodeID]bool{}); c.err == nil &&
			!slices.Equal(slices.Sorted(slices.Values(f.Release)), slices.Sorted(slices.Values(f.Nodes))) {
			c.fail("must list the same nodes as the field nodes: %s", names(f.Nodes))
		}
	})
}

func (f *SwizzleClog) draw(d *Drawing, _ FaultKind) {
	f.Nodes = d.order()
	f.Nodes = f.Nodes[:1+d.Below(len(f.Nodes))]
	f.Release = slices.Clone(f.Nodes)
	d.choose(f.Release, len(f.Release))
}

func (f SwizzleClog) strike(on *Scene, _ sim.NodeID, until time.Duration) (heal func()) {
	on.Struck(f)
	now := time.Duration(on.World.Now())
	half := (until - now) / 2
	release := make(map[sim.NodeID]func(), len(f.Nodes))
	for i, id := range f.Nodes {
		one := Clog{Nodes: []sim.NodeID{id}}
		on.World.At(clock.Time(now+half*time.Duration(i)/time.Duration(len(f.Nodes))), func() {
			release[id] = one.strike(on, sim.Nobody, until)
		})
	}
	for i, id := range f.Release {
		on.World.At(clock.Time(now+half+half*time.Duration(i)/time.Duration(len(f.Nodes))), func() { release[id]() })
	}
	return on.Healing(f, func() {})
}
