package nemesis

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Group is a part of a cluster with a fault tolerance of its own, such as the replicas of a store behind a service.
type Group struct {
	Name   string
	Nodes  []sim.NodeID
	Spares []sim.NodeID // further nodes, which are always in the core
	// Tolerates is how many of Nodes may be outside the core. It takes the place of Budget.Quorum.
	Tolerates int
	// Exempt are the kinds of faults that never strike the group's nodes.
	Exempt []string
}

// Exempts reports whether a node's group is exempt from a kind of faults.
func (s Space) Exempts(kind string, id sim.NodeID) bool {
	return slices.ContainsFunc(s.Groups, func(g Group) bool {
		return slices.Contains(g.Exempt, kind) && (slices.Contains(g.Nodes, id) || slices.Contains(g.Spares, id))
	})
}

func (s Space) checkGroups() error {
	for _, g := range s.Groups {
		if g.Tolerates < 0 || g.Tolerates >= len(g.Nodes) {
			return fmt.Errorf("group %s: tolerates the loss of %d of %s", g.Name, g.Tolerates, count(len(g.Nodes), "node"))
		}
		for _, id := range slices.Concat(g.Nodes, g.Spares) {
			if id < 1 || int(id) > s.Nodes.Min {
				return fmt.Errorf("group %s: %s is not in a cluster of %s", g.Name, id, count(s.Nodes.Min, "node"))
			}
		}
	}
	return nil
}

// restrictTo limits the nodes that are drawn to those that a kind may strike, and reports whether there are enough of them.
func (d *Drawing) restrictTo(k *kind) bool {
	d.eligible = nil
	if len(d.space.Groups) == 0 {
		return true
	}
	eligible := slices.DeleteFunc(d.ids(), func(id sim.NodeID) bool { return d.space.Exempts(k.Name, id) })
	if len(eligible) < d.plan.Nodes {
		d.eligible = eligible
	}
	if k.aimed { // its other nodes are only the far ends of links
		return len(eligible) > 0
	}
	return len(eligible) >= k.Nodes
}

// drawGroupCores is drawCore for a cluster of groups.
func (s Space) drawGroupCores(d *Drawing) {
	core := d.ids()
	for _, g := range s.Groups {
		kinds := slices.DeleteFunc(slices.Clone(s.Budget.Outside), func(kind string) bool { return slices.Contains(g.Exempt, kind) })
		if g.Tolerates == 0 || len(kinds) == 0 {
			continue
		}
		ids, lost := slices.Clone(g.Nodes), 1+d.Below(g.Tolerates)
		d.choose(ids, lost)
		d.drawLastingFaults(ids[:lost], kinds)
		core = slices.DeleteFunc(core, func(id sim.NodeID) bool { return slices.Contains(ids[:lost], id) })
	}
	if len(core) < d.plan.Nodes {
		d.plan.Core = core
	}
}

// beyondGroups is the part of Beyond that depends on groups. The plan's core is in order.
func (s Space) beyondGroups(p Plan) error {
	inCore := func(id sim.NodeID) bool { return len(p.Core) == 0 || among(p.Core, id) }
	for _, g := range s.Groups {
		lost, lostSpares := slices.DeleteFunc(slices.Clone(g.Nodes), inCore), slices.DeleteFunc(slices.Clone(g.Spares), inCore)
		if len(lost) > g.Tolerates || len(lostSpares) > 0 {
			return fmt.Errorf("core: the group %s does not tolerate the loss of %s", g.Name, names(append(lost, lostSpares...)))
		}
	}
	for i, e := range p.Faults {
		if _, partition := e.Fault.(Partition); partition && e.Until == Forever { // it names the whole core, and spares it
			continue
		}
		for _, id := range p.struckNodes(e.Fault) {
			if kind := KindName(e.Fault); s.Exempts(kind, id) {
				return fmt.Errorf("faults[%d]: %s is exempt from %s", i, id, kind)
			}
		}
	}
	return nil
}

// struckNodes lists the nodes that a fault strikes whether or not they are exempt.
func (p *Plan) struckNodes(f Fault) (ids []sim.NodeID) {
	if f, ok := f.(aimed); ok && (f.whom().All || f.whom().Role != "") {
		return nil
	}
	kindOf(f).Fields(&f, &Codec{plan: p, mute: true, named: &ids})
	if len(ids) == 0 && !kindOf(f).FindsNodes { // a fault of all links
		return (&Drawing{plan: p}).ids()
	}
	return ids
}

// isExempt reports whether a fault that finds its nodes during the run must pass over this one.
func (on *Scene) isExempt(f Fault, id sim.NodeID) bool {
	return on.Exempts != nil && on.Exempts(KindName(f), id)
}

// tryHolder strikes the holder of a role.
func (on *Scene) tryHolder(f Fault, id sim.NodeID, until time.Duration) (heal func()) {
	if on.isExempt(f, id) {
		on.Moot(f, id, "is exempt")
		return nil
	}
	return on.try(f, id, until)
}
