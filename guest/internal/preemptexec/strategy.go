package preemptexec

import (
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	priorities = 1 << 60 // drawn priorities are below it, and not negative
	// maxRivals bounds the goroutines that are parked or compared, and so the cost of a point.
	maxRivals = 64

	// A switch takes virtual CPU time, so after a burst there is at most one per interval.
	switchBurst    = 1000
	switchInterval = 200 * time.Microsecond

	// After a burst of two of the longest, holds take at most a tenth of the time. Those of one site take at most a
	// twentieth, which leaves some for sites that are seldom reached.
	holdBurst    = 2
	holdCost     = 10
	siteHoldCost = 20
)

// budgets keep a schedule from slowing a correct program until its timeouts expire.
type budgets struct {
	switches, holds bucket
	nextHold        map[uint64]time.Duration // by a site's hash
}

// bucket is a token bucket that time refills. Its value is the time at which it is full.
type bucket time.Duration

func (b *bucket) take(now, cost, capacity time.Duration) bool {
	full := max(time.Duration(*b), now) + cost
	if full-now > capacity {
		return false
	}
	*b = bucket(full)
	return true
}

func (s *Scheduler) followStrategy(g *goroutine, site *Site) (hold time.Duration, switches bool) {
	within := s.node.Schedule.Within
	if len(s.parked) >= maxRivals || len(within) > 0 && !slices.Contains(within, site.Function) {
		return 0, false
	}
	yields := s.shouldYield(g)
	if hold = s.drawHold(site); hold > 0 {
		return hold, true
	}
	return 0, yields && s.switches.take(s.clock.Monotonic(), switchInterval, switchBurst*switchInterval)
}

func (s *Scheduler) shouldYield(g *goroutine) bool {
	schedule := s.node.Schedule
	s.points++
	if schedule.Strategy == preemptplan.PCT {
		if s.isChangePoint() {
			g.priority = -int64(s.points)
		}
		return s.hasRivalAbove(g.priority)
	}
	chosen := s.node.draws.Below(uint64(schedule.Period)) == 0
	if chosen {
		g.priority = s.drawPriority()
	}
	if schedule.Strategy == preemptplan.POS {
		return s.hasRivalAbove(g.priority)
	}
	return chosen && s.hasRivalAbove(math.MinInt64)
}

// isChangePoint draws PCT's change points anew for each period, because a server's run has no known length.
func (s *Scheduler) isChangePoint() bool {
	schedule := s.node.Schedule
	offset := (s.points - 1) % schedule.Period
	if offset == 0 {
		s.changes = s.changes[:0]
		for range schedule.Depth - 1 {
			s.changes = append(s.changes, int(s.node.draws.Below(uint64(schedule.Period))))
		}
	}
	return slices.Contains(s.changes, offset)
}

func (s *Scheduler) hasRivalAbove(priority int64) bool {
	outranks := func(g *goroutine) bool {
		return g.priority > priority && (g.preempted == nil || g.until <= s.clock.Monotonic())
	}
	queued := s.queued[:min(len(s.queued), maxRivals)]
	return slices.ContainsFunc(queued, outranks) || slices.ContainsFunc(s.parked, outranks)
}

// redrawConflicts is the rule of POS: when an operation runs, pending ones on the same object get new priorities.
func (s *Scheduler) redrawConflicts(running *goroutine) {
	if s.node.Schedule.Strategy != preemptplan.POS || s.node.isReplay {
		return
	}
	for _, g := range s.parked {
		if g.object == running.object {
			g.priority = s.drawPriority()
		}
	}
}

func (s *Scheduler) drawPriority() int64 { return int64(s.node.draws.Below(priorities)) }

// drawHold returns how long to hold a goroutine, or 0. A run picks sites, not points, or hot loops would get all holds.
func (s *Scheduler) drawHold(site *Site) time.Duration {
	n := s.node
	share, longest := n.Schedule.HoldSites, n.Schedule.LongestHold
	if site.Op == preemptplan.Timer {
		share = n.Schedule.LateSites
	}
	draw := n.sites.At(site.hash)
	if longest == 0 || !sim.Chance(draw, share) {
		return 0
	}
	period := [...]uint64{1, 2, 2, 8}[draw%4] // in visits
	now := s.clock.Monotonic()
	if now < s.nextHold[site.hash] || n.draws.Below(period) != 0 {
		return 0
	}
	hold := min(n.draws.Between(0, longest).Truncate(time.Millisecond)+time.Millisecond, longest)
	if !n.MayHold(hold) || !s.holds.take(now, holdCost*hold, holdBurst*holdCost*longest) {
		return 0
	}
	if s.nextHold == nil {
		s.nextHold = map[uint64]time.Duration{}
	}
	s.nextHold[site.hash] = now + siteHoldCost*hold
	return hold
}
