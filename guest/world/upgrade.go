package world

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Upgrade stops a node's program with SIGTERM and starts another version, later or earlier, on the same disk. A node that is down boots
// into that version.
type Upgrade struct {
	Node    sim.NodeID
	Version int // counted from 1
}

const (
	upgradeKind  = "upgrade"
	mostVersions = 1000
)

func init() {
	nemesis.Register(nemesis.Kind[Upgrade]{
		Name: upgradeKind,
		Fields: func(f *Upgrade, c *nemesis.Codec) {
			c.Node(&f.Node)
			if c.Ordinal("version", &f.Version, mostVersions); f.Version == 0 {
				c.Refuse("version", "missing")
			}
		},
		Draw: func(f *Upgrade, d *nemesis.Drawing, _ nemesis.FaultKind) { *f = Upgrade{d.Node(), 2} },
		Strike: func(f Upgrade, on *nemesis.Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
			callOperator(f, on, f.Node)
			return nil
		},
		Late: true, Story: nemesis.TellAction,
	})
}

func (f Upgrade) String() string { return fmt.Sprintf("Upgrade{%s to version %d}", f.Node, f.Version) }

func callOperator(f nemesis.Fault, on *nemesis.Scene, id sim.NodeID) {
	if on.Operator == nil {
		on.Moot(f, id, "has no operator")
		return
	}
	on.Operator(f, on, id)
}

// upgrade carries out the fault.
func (ro *roster) upgrade(f Upgrade, on *nemesis.Scene) {
	n := ro.node(f.Node)
	switch {
	case f.Version > len(n.versions):
		on.Moot(f, n.id, "has no such version")
		return
	case f.Version-1 == n.version:
		on.Moot(f, n.id, "has that version")
		return
	}
	on.Struck(f)
	if f.Version-1 < n.version {
		ro.run.Contents.Add("rollbacks", 1)
	} else {
		ro.run.Contents.Add("upgrades", 1)
	}
	n.version = f.Version - 1
	ro.terminate(n, func() bool { return n.started != n.version })
}

// upgradable lists the group's nodes that have several versions.
func (w *World) upgradable(g *Group) []sim.NodeID {
	return slices.DeleteFunc(g.ids(), func(id sim.NodeID) bool { return len(w.versionsOf(w.Nodes[id-1])) == 1 })
}

func (g *Group) mayRollBack() bool { return g.Rollback == nil || *g.Rollback }

// drawUpgrades spreads the steps of each group's rollout over the fault phase.
func (w *World) drawUpgrades(p *nemesis.Plan, d *nemesis.Drawing) {
	for _, g := range w.groups {
		if ids := w.upgradable(g); len(ids) > 0 && w.plans(upgradeKind, g) {
			steps := drawRollout(d, ids, w.countVersions(g), g.mayRollBack())
			for i, at := range drawTimes(d, len(steps), p.Duration) {
				p.Faults = append(p.Faults, nemesis.Event{At: at, Fault: steps[i]})
			}
		}
	}
}

// drawRollout upgrades all nodes to one version after the other. The last round may stop part-way, and may be rolled back.
func drawRollout(d *nemesis.Drawing, ids []sim.NodeID, versions int, mayRollBack bool) (steps []Upgrade) {
	last := versions
	if d.Below(4) == 0 {
		last = 2 + d.Below(versions-1)
	}
	roll := func(ids []sim.NodeID, version int) {
		for _, id := range ids {
			steps = append(steps, Upgrade{id, version})
		}
	}
	for version := 2; version < last; version++ {
		roll(shuffled(d, ids), version)
	}
	if ids = shuffled(d, ids); d.Below(3) == 0 {
		ids = ids[:1+d.Below(len(ids))]
	}
	roll(ids, last)
	if mayRollBack && d.Below(3) == 0 {
		roll(shuffled(d, ids), last-1)
		if d.Below(3) == 0 { // the second attempt finds what the first has left on the disks
			roll(shuffled(d, ids), last)
		}
	}
	return steps
}

func shuffled(d *nemesis.Drawing, ids []sim.NodeID) []sim.NodeID {
	ids = slices.Clone(ids)
	for i := range ids {
		j := i + d.Below(len(ids)-i)
		ids[i], ids[j] = ids[j], ids[i]
	}
	return ids
}

// drawTimes returns n ascending times, each in a slot of its own. It leaves out the first tenth of the phase, so that there is data.
func drawTimes(d *nemesis.Drawing, n int, phase time.Duration) []time.Duration {
	times := make([]time.Duration, n)
	slot := (phase - phase/10) / time.Duration(max(n, 1))
	for i := range times {
		at := phase/10 + time.Duration(i)*slot + d.Span(nemesis.Range[time.Duration]{Max: max(slot-1, 0)})
		times[i] = at.Truncate(time.Microsecond)
	}
	return times
}

// checkPlannedUpgrades refuses what no operator would do, lest shrinking blame a program for it: skipping a version, running three at
// once, or a rollback that the spec forbids.
func (w *World) checkPlannedUpgrades(p nemesis.Plan) error {
	reached := map[sim.NodeID]int{} // counted from 0
	for i, e := range p.Faults {
		f, ok := e.Fault.(Upgrade)
		if !ok {
			continue
		}
		if w.groupOf(f.Node) == nil {
			return fmt.Errorf("faults[%d].fault.node: %d belongs to a service, which has no versions", i, f.Node)
		}
		n, to := w.Nodes[f.Node-1], f.Version-1
		switch count := len(w.versionsOf(n)); {
		case f.Version > count:
			return fmt.Errorf("faults[%d].fault.version: %s has no version %d; the spec gives it %d", i, n.Name, f.Version, count)
		case to < reached[f.Node] && !n.group.mayRollBack():
			return fmt.Errorf("faults[%d]: %s returns to version %d, but the spec has rollback: false", i, n.Name, f.Version)
		}
		for _, id := range w.upgradable(n.group) {
			if max(to-reached[id], reached[id]-to) > 1 {
				return fmt.Errorf("faults[%d]: %s changes to version %d while %s has version %d; only adjacent versions may meet",
					i, n.Name, f.Version, w.Nodes[id-1].Name, reached[id]+1)
			}
		}
		reached[f.Node] = to
	}
	return nil
}
