package cluster

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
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
	case f.Version > len(n.Versions):
		on.Moot(f, n.ID, "has no such version")
		return
	case f.Version-1 == n.version:
		on.Moot(f, n.ID, "has that version")
		return
	}
	on.Struck(f)
	if f.Version-1 < n.version {
		ro.run.Contents.Add("rollbacks", 1)
	} else {
		ro.run.Contents.Add("upgrades", 1)
	}
	ro.run.Situation(upgradeBegins(n.Group, f.Version-1))()
	n.version = f.Version - 1
	ro.terminate(n, func() bool { return n.started != n.version })
}

// upgradable lists the group's nodes that have several versions.
func (c *Cluster) upgradable(g *Group) []sim.NodeID {
	return slices.DeleteFunc(g.IDs(), func(id sim.NodeID) bool { return len(c.Nodes[id-1].Versions) == 1 })
}

// drawUpgrades spreads the steps of each group's rollout over the fault phase.
func (c *Cluster) drawUpgrades(p *nemesis.Plan, d *nemesis.Drawing) {
	for _, g := range c.Groups {
		if ids := c.upgradable(g); len(ids) > 0 && c.plans(upgradeKind, g) {
			steps := drawRollout(d, ids, len(c.Nodes[ids[0]-1].Versions), g.MayRollBack)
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
func (c *Cluster) checkPlannedUpgrades(p nemesis.Plan) error {
	reached := map[sim.NodeID]int{} // counted from 0
	for i, e := range p.Faults {
		f, ok := e.Fault.(Upgrade)
		if !ok {
			continue
		}
		if c.groupOf(f.Node) == nil {
			return fmt.Errorf("faults[%d].fault.node: %d belongs to a service, which has no versions", i, f.Node)
		}
		n, to := c.Nodes[f.Node-1], f.Version-1
		switch count := len(n.Versions); {
		case f.Version > count:
			return fmt.Errorf("faults[%d].fault.version: %s has no version %d; the spec gives it %d", i, n.Name, f.Version, count)
		case to < reached[f.Node] && !n.Group.MayRollBack:
			return fmt.Errorf("faults[%d]: %s returns to version %d, but the spec has rollback: false", i, n.Name, f.Version)
		}
		for _, id := range c.upgradable(n.Group) {
			if max(to-reached[id], reached[id]-to) > 1 {
				return fmt.Errorf("faults[%d]: %s changes to version %d while %s has version %d; only adjacent versions may meet",
					i, n.Name, f.Version, c.Nodes[id-1].Name, reached[id]+1)
			}
		}
		reached[f.Node] = to
	}
	return nil
}

// The coverage points of a group's version, which is counted from 0.
func upgradeBegins(g *Group, version int) string {
	return fmt.Sprintf("%s changes to version %d", g.Title(), version+1)
}

func versionStarts(g *Group, version int) string {
	return fmt.Sprintf("%s runs version %d", g.Title(), version+1)
}

func versionDiffers(g *Group, version int) string {
	return fmt.Sprintf("version %d of %s differs from the one before", version+1, g.Title())
}

// countVersionStart counts the start of a node's program in a later version than the first.
func (ro *roster) countVersionStart(n *nodeState) {
	if n.version == 0 {
		return
	}
	ro.run.Situation(versionStarts(n.Group, n.version))()
	earlier := n.launch
	earlier.version--
	earlierArgs, earlierEnv := ro.cluster.expandLaunch(earlier)
	args, env := ro.cluster.expandLaunch(n.launch)
	sameCode := n.Versions[n.version].hasSameCode(n.Versions[earlier.version])
	if !sameCode || !slices.Equal(args[1:], earlierArgs[1:]) || !slices.Equal(env, earlierEnv) {
		ro.run.Situation(versionDiffers(n.Group, n.version))()
	}
}

// hasSameCode compares all but the arguments and variables of the main program.
func (cmd *Command) hasSameCode(other *Command) bool {
	return cmd.program.Checksum == other.program.Checksum && cmd.root == other.root && cmd.User == other.User &&
		slices.EqualFunc(cmd.Sidecars, other.Sidecars, func(a, b Sidecar) bool {
			return a.hasSameCode(b.Command) && slices.Equal(a.Args, b.Args) && maps.Equal(a.Env, b.Env)
		})
}

// IgnoredField explains a field of the spec that no node inherits.
const IgnoredField = "it applies to no node, because a group or node with its own program or value does not inherit it"

// stateUpgradeEvidence demands that each version runs. Equal versions are no failure, since --against gives them to every program
// that a change leaves alone.
func (c *Cluster) stateUpgradeEvidence() (list []harness.Evidence) {
	for _, field := range c.IgnoredUpgrades {
		list = append(list, harness.Evidence{
			Point: field + " applies to a node", Summary: field + " applies to no node",
			Detail: c.DescribeField(field) + ": " + IgnoredField + ", so no such upgrade was tested",
		})
	}
	for _, g := range c.Groups {
		ids := c.upgradable(g)
		if len(ids) == 0 || !c.plans(upgradeKind, g) {
			continue
		}
		versions := c.Nodes[ids[0]-1].Versions
		for i := 1; i < len(versions); i++ {
			at := c.DescribeField(versions[i].Fields.Program)
			name := fmt.Sprintf("version %d of %s", i+1, g.Title())
			list = append(list, harness.Evidence{
				Point: versionStarts(g, i), Given: upgradeBegins(g, i), Expect: harness.InMostRuns,
				Summary: name + " never ran", Detail: at + ": no node started in this version, so the upgrade was not tested",
			}, harness.Evidence{
				Point: versionDiffers(g, i), Given: versionStarts(g, i), Expect: harness.Optionally,
				Summary: "the upgrade to " + name + " changes nothing",
				Detail:  at + ": its program, arguments and environment are identical to the previous version's, so the upgrade is only a restart",
			})
		}
	}
	return list
}
