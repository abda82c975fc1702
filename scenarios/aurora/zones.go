package aurora

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// ZoneOutage strikes the zone of a node. Nodes are dealt out to three zones in turns. All of one crash together, or are cut off from the
// others.
type ZoneOutage struct {
	nemesis.Target
	Cut bool // its nodes go on, but hear only each other, and clients
}

func (f ZoneOutage) String() string {
	if f.Cut {
		return fmt.Sprintf("ZoneOutage{that of %s is cut off}", f.Target)
	}
	return fmt.Sprintf("ZoneOutage{that of %s}", f.Target)
}

func init() {
	nemesis.Register(nemesis.Kind[ZoneOutage]{
		Name: "zone_outage", ModelOnly: true,
		Usual: nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: time.Second, Max: 8 * time.Second}},
		Fields: func(f *ZoneOutage, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Flag("cut", &f.Cut)
		},
		Draw: func(f *ZoneOutage, d *nemesis.Drawing, _ nemesis.FaultKind) {
			f.Target, f.Cut = d.Target(), d.Below(2) == 0
		},
		Strike:      ZoneOutage.inject,
		StrikesDown: true,
		Harms:       func(ZoneOutage, []sim.NodeID) string { return "a zone outage must have an end" },
		Nodes:       zoneCount,
		Late:        true,
	})
}

func (f ZoneOutage) inject(on *nemesis.Scene, near sim.NodeID, _ time.Duration) (heal func()) {
	var zone, others []sim.NodeID
	for id := sim.NodeID(1); on.Disk(id) != nil; id++ {
		if id%zoneCount == near%zoneCount {
			zone = append(zone, id)
		} else {
			others = append(others, id)
		}
	}
	on.Struck(f)
	if f.Cut {
		return on.Healing(f, on.Net.Cut(netsim.Between(zone, others)))
	}
	zone = slices.DeleteFunc(zone, func(id sim.NodeID) bool { return !on.World.Crash(id) }) // others have crashed those
	return on.Healing(f, func() {
		for _, id := range zone {
			on.World.Restart(id)
		}
	})
}

// losingZones leaves a scenario few other faults than whole zones, which are gone for long. So it can say what must go on meanwhile.
func losingZones(s *harness.Scenario) *harness.Scenario {
	s.Space.Swarm, s.Space.Storms, s.Space.Links = false, nemesis.Range[int]{}, s.Space.Links[:1]
	s.Space.Roles, s.Space.Facts = []string{"writer"}, nil // faults wait for nothing, so the plan says when zones are gone
	s.Space.Faults = []nemesis.FaultKind{
		{Kind: "zone_outage", Count: nemesis.Range[int]{Min: 1, Max: 3}, Window: nemesis.Range[time.Duration]{Min: 9 * time.Second, Max: 16 * time.Second}},
		{Kind: "crash", Count: nemesis.Range[int]{Max: 3}, Window: nemesis.Range[time.Duration]{Min: 2 * time.Second, Max: 8 * time.Second}},
	}
	s.Space.OpKinds = slices.DeleteFunc(s.Space.OpKinds, func(k nemesis.OpKind) bool { return k.Kind == "estrange" })
	s.Floors = s.Floors[:2]
	build, judgeAll := s.Build, s.Judge
	s.Build = func(r *harness.Run) {
		build(r)
		r.Checks.Always(goesOn)
		r.State.(*watch).watchGaps()
	}
	s.Judge = func(r *harness.Run) {
		judgeAll(r)
		judgeOutages(r)
	}
	return s
}

const (
	goesOn = "without one zone, clients are served"
	// settled is how long after the loss of a zone there is a writer again: after a recovery or two.
	settled = 6 * time.Second
)

// watchGaps notes the faults during which a member waits for slow gossip. The writer does not resend durable records, so a node
// with a gap counts towards no write quorum until then: together with the lost zone that is one failure too many.
func (w *watch) watchGaps() {
	w.gaps = make(map[time.Duration]bool)
	if !w.gossipIsSlow() {
		return
	}
	for _, e := range w.run.Plan.Faults {
		w.run.World.At(clock.Time(e.At+settled), func() { w.gaps[e.At] = w.laggingMember(w.writers.durable) != "" })
	}
}

// judgeOutages looks for operations while one zone has been gone for a while, and nothing else has failed: those that have their time must not
// all fail.
func judgeOutages(r *harness.Run) {
	served := r.Checks.Always(goesOn)
	for _, e := range r.Plan.Faults {
		if f, ok := e.Fault.(ZoneOutage); !ok || e.On != (nemesis.Trigger{}) || strings.HasPrefix(f.Role, "next ") {
			continue
		}
		alone := func(other nemesis.Event) bool { return other == e || other.Until <= e.At || other.At >= e.Until }
		from, until := e.At+settled, e.Until-patience/2
		asked, ok := 0, 0
		for _, op := range r.World.History() {
			if time.Duration(op.Invoked) >= from && time.Duration(op.Invoked) < until {
				if asked++; op.Outcome == sim.OK {
					ok++
				}
			}
		}
		if asked < 3 || slices.ContainsFunc(r.Plan.Faults, func(other nemesis.Event) bool { return !alone(other) }) {
			continue
		}
		if ok == 0 && r.State.(*watch).gaps[e.At] {
			continue
		}
		served.Check(ok > 0, func() string {
			return fmt.Sprintf("none of %d operations between %v and %v succeeded during %v", asked, from, until, e.Fault)
		})
	}
}
