package nemesis

import (
	"math"
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
)

func (p *Plan) preemptionFields(c *Codec) {
	const maxDepth = 100
	if c.in != nil {
		p.Preemption = new(preemptplan.Schedule)
	}
	s := p.Preemption
	c.object(func() {
		c.field("strategy", func() { choice(c, &s.Strategy, preemptplan.StrategyNames) })
		c.field("period", func() { integer(c, &s.Period, 1, math.MaxInt32) })
		c.maybe("depth", s.Strategy == preemptplan.PCT, func() { integer(c, &s.Depth, 1, maxDepth) })
		c.Flag("calls", &s.Calls)
		c.Flag("releases", &s.Releases)
		c.maybe("within", len(s.Within) > 0, func() { list(c, &s.Within, c.text) })
		c.Ordinal("salt", &s.Salt, math.MaxInt32)
		c.hold("longest_hold", &s.LongestHold)
		c.maybe("hold_sites_ppm", s.HoldSites != 0, func() { c.ppm(&s.HoldSites) })
		c.maybe("late_sites_ppm", s.LateSites != 0, func() { c.ppm(&s.LateSites) })
		c.maybe("switches", len(s.Switches) > 0, func() {
			if list(c, &s.Switches, c.switchFields); len(s.Switches) == 0 {
				c.fail("must not be empty; omit it to use the strategy, or omit preemption for no switches")
			}
		})
	})
}

func (c *Codec) switchFields(s *preemptplan.Switch) {
	c.object(func() {
		c.Text("node", &s.Node)
		c.Number("goroutine", &s.Goroutine, 1, 1<<53)
		c.Text("op", &s.Op)
		c.Flag("after", &s.After)
		c.Text("function", &s.Function)
		c.Text("file", &s.File)
		c.field("line", func() { integer(c, &s.Line, 0, math.MaxInt32) })
		c.field("visit", func() { integer(c, &s.Visit, 1, 1<<53) })
		c.hold("hold", &s.Hold)
	})
}

func (c *Codec) hold(name string, d *time.Duration) {
	c.maybe(name, *d != 0, func() {
		if c.duration(d); *d > MaxDuration {
			c.fail("%v is longer than %v, the maximum duration of a plan", *d, MaxDuration)
		}
	})
}
