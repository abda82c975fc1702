package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Faults has the fields of world.Faults, which documents them.
type Faults struct {
	With, Without                               []string
	Time, Calm, LongOutages                     time.Duration
	AllEnd                                      bool
	Density                                     int
	ExactTimers, NoPreemption, Blind, LyingSync bool
	SetupTimeout                                time.Duration
	IgnoreSetup                                 bool
}

// GroupFaults changes which kinds of faults target a group. Only, unless nil, takes the place of the cluster's kinds.
type GroupFaults struct{ With, Without, Only []string }

// The length of the fault phase.
const (
	DefaultFaultTime = 20 * time.Second
	LeastFaultTime   = 4 * time.Microsecond // faults that never end are drawn in its last quarter
)

// PlannedKinds are not drawn one by one, but from a spec's versions and operators.
var PlannedKinds = []string{upgradeKind, operateKind}

// faultSpace is the space of all plans: the cluster's faults, as each group changes them, with upgrades, actions and settings.
func (c *Cluster) faultSpace() nemesis.Space {
	s := c.commonFaultSpace()
	thinFaults(s.Faults, c.Faults.Density)
	if c.Plain {
		return s
	}
	c.addServiceFaults(&s)
	common := collect.Map(s.Faults, func(k nemesis.FaultKind) string { return k.Kind })
	all := slices.Clone(common)
	changes := slices.Concat(
		collect.Map(c.Groups, func(g *Group) GroupFaults { return g.Faults }),
		collect.Map(c.Services, func(s *Service) GroupFaults { return s.Faults }))
	for _, f := range changes {
		for _, kind := range slices.Concat(f.With, f.Only) {
			if !slices.Contains(all, kind) {
				all, s.Faults = append(all, kind), append(s.Faults, nemesis.Often(kind, 2))
			}
		}
	}
	for _, g := range c.Groups {
		exempt := slices.DeleteFunc(slices.Clone(all), func(kind string) bool {
			return g.Faults.allows(kind, common) && FindFaultOwner(kind) == "" && (kind != killProcessKind || c.runsNatively(g))
		})
		s.Groups = append(s.Groups, nemesis.Group{
			Name: cmp.Or(g.Name, "of all nodes"), Nodes: g.Founders, Spares: g.Spares, Tolerates: g.Tolerates, Exempt: exempt,
		})
	}
	for _, opened := range c.Services {
		s.Groups = append(s.Groups, opened.faultGroup(all, common))
	}
	for _, kind := range PlannedKinds {
		s.Faults = append(s.Faults, nemesis.FaultKind{Kind: kind}) // tolerated, with a count of 0
	}
	s.Extend = func(p *nemesis.Plan, d *nemesis.Drawing) {
		c.drawUpgrades(p, d)
		c.drawActions(p, d)
		c.drawSettings(p, d)
	}
	return s
}

// commonFaultSpace has the faults that a program on real machines must survive: also those of disks that lose what was not synced.
func (c *Cluster) commonFaultSpace() nemesis.Space {
	s := nemesis.DefaultSpace(c.File)
	s.Nodes = nemesis.Range[int]{Min: c.CountNodes(), Max: c.CountNodes()}
	lasts := cmp.Or(c.Faults.Time, DefaultFaultTime)
	s.Duration = nemesis.Range[time.Duration]{Min: lasts + c.Faults.Calm, Max: lasts + c.Faults.Calm}
	s.Calm = c.Faults.Calm
	if c.Faults.Blind {
		s.Aim = nemesis.NeverAim
	}
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "lose_unsynced", Count: nemesis.Range[int]{Min: 1, Max: 4}, Share: sim.Million / 2},
		nemesis.FaultKind{Kind: "torn_write", Count: nemesis.Range[int]{Min: 1, Max: 3}, Share: sim.Million / 2},
		nemesis.FaultKind{Kind: "stop", Count: nemesis.Range[int]{Min: 1, Max: 3}, Share: sim.Million / 2},
		nemesis.FaultKind{Kind: "slow_disk", Count: nemesis.Range[int]{Min: 1, Max: 2}, Share: sim.Million / 4},
	)
	for _, l := range c.Loads {
		l.ShapeSpace(&s)
	}
	for _, kind := range c.Faults.With {
		s.Faults = append(s.Faults, nemesis.Often(kind, 2))
	}
	s.Faults = append(s.Faults, longOutages(min(c.Faults.LongOutages, lasts))...)
	s.Faults = slices.DeleteFunc(s.Faults, func(k nemesis.FaultKind) bool { return slices.Contains(c.Faults.Without, k.Kind) })
	for _, l := range c.Rules {
		if l.Role != "" {
			s.Roles = append(s.Roles, l.Role, "next "+l.Role)
		}
		if l.Fact != "" {
			s.Facts = append(s.Facts, l.Fact)
		}
	}
	if c.Kills { // last of all, so that the other faults of a seed's plan do not depend on it
		s.Faults = append(s.Faults, nemesis.FaultKind{
			Kind: "kill", Count: nemesis.Range[int]{Min: 1, Max: 4}, Share: sim.Million / 2,
			CrashAfter: sim.Million / 2, // what a killed program leaves in the page cache is at risk only until its next sync
		})
	}
	c.addProcessKills(&s)
	c.addNetworkFaults(&s)
	lasting := slices.DeleteFunc([]string{"crash", "crash", "pause", "isolate", "partition", "clog", "clock_drift", "clock_jump"},
		func(kind string) bool { return slices.Contains(c.Faults.Without, kind) })
	if !c.Faults.AllEnd && len(lasting) > 0 {
		s.Budget = nemesis.Budget{Quorum: nemesis.Majority, Outside: lasting}
		for i := range s.Faults {
			s.Faults[i].MayLast = s.Faults[i].Kind == "kill"
		}
	}
	return s
}

// longOutages returns the faults of Faults.LongOutages. A plan has few, since overlapping ones would only keep the cluster down.
func longOutages(longest time.Duration) []nemesis.FaultKind {
	if longest < LeastFaultTime {
		return nil
	}
	once, window := nemesis.Range[int]{Min: 1, Max: 1}, nemesis.Range[time.Duration]{Min: longest / 2, Max: longest}
	return []nemesis.FaultKind{
		{Kind: "partition", Count: once, Window: window, Stretch: 1, Share: sim.Million * 3 / 4},
		{Kind: "crash", Count: once, Window: window, Stretch: 1, Share: sim.Million / 8},
		{Kind: "pause", Count: once, Window: window, Stretch: 1, Share: sim.Million / 8},
	}
}

// thinFaults reduces the mean number of faults of each repeatable kind to a percentage.
func thinFaults(kinds []nemesis.FaultKind, percent int) {
	if percent <= 0 || percent >= 100 {
		return
	}
	for i, k := range kinds {
		if k.Count.Max < 2 {
			continue
		}
		// Automatic aiming uses only kinds that may repeat, so the share of plans does what the count cannot.
		count := nemesis.Range[int]{Min: k.Count.Min * percent / 100, Max: max(k.Count.Max*percent/100, 2)}
		share := int64(cmp.Or(k.Share, sim.Million/2)) * int64(percent*(k.Count.Min+k.Count.Max)) / int64(100*(count.Min+count.Max))
		kinds[i].Count, kinds[i].Share = count, min(sim.PPM(share), sim.Million)
	}
}

// allows reports whether a kind may strike the group. common are the kinds of the cluster.
func (f GroupFaults) allows(kind string, common []string) bool {
	switch {
	case slices.Contains(f.With, kind):
		return true
	case f.Only != nil:
		return slices.Contains(f.Only, kind)
	case (kind == "kill" || kind == killProcessKind) && !KillsByDefault(f.Without):
		return false
	case slices.Contains(f.Without, baseKinds[kind]):
		return false
	}
	return slices.Contains(common, kind) && !slices.Contains(f.Without, kind)
}

// KillsByDefault reports whether plans have kills that the spec does not ask for. A kill is as abrupt as a crash, and keeps the machine
// as a stop does, so a program that is not expected to survive either of them is spared.
func KillsByDefault(without []string) bool {
	return !slices.ContainsFunc(without, func(kind string) bool { return kind == "kill" || kind == "crash" || kind == "stop" })
}

// plans reports whether one of PlannedKinds is drawn for a group.
func (c *Cluster) plans(kind string, g *Group) bool {
	return !slices.Contains(c.Faults.Without, kind) && !slices.Contains(g.Faults.Without, kind)
}

// checkPlan is the scenario's Fits.
func (c *Cluster) checkPlan(p nemesis.Plan) error {
	if p.Nodes != c.CountNodes() {
		return fmt.Errorf("nodes: %d, but the spec has %d", p.Nodes, c.CountNodes())
	}
	return cmp.Or(c.checkPlannedSettings(p), c.checkPlannedUpgrades(p), c.checkPlannedActions(p), c.checkPlannedSwitches(p))
}
