package overload

import (
	"time"

	"github.com/seedbed-sim/seedbed/models/service"
	"github.com/seedbed-sim/seedbed/sim"
)

// withRetryBudgets have users ask again only as often as answers have paid for.
func withRetryBudgets(_ *sim.Stream, c *service.Config) {
	c.Users[0].Call.Budget = &service.Budget{Percent: 10, Saves: 20}
}

// withBackoff have users wait before they ask again.
func withBackoff(d *sim.Stream, c *service.Config) {
	first := d.Between(50*ms, 100*ms)
	c.Users[0].Call.Backoff = service.Backoff{First: first, Most: 10 * first, Jitter: true}
}

// withBreakers stop users from asking a service that fails.
func withBreakers(d *sim.Stream, c *service.Config) {
	c.Users[0].Call.Breaker = &service.Breaker{Percent: 50, Least: 20, Over: time.Second, Rest: d.Between(500*ms, 1500*ms)}
}

// withConcurrencyLimit has the last service take no more at once than it can do in time.
func withConcurrencyLimit(_ *sim.Stream, c *service.Config) {
	s := &c.Services[len(c.Services)-1]
	s.Limit = &service.Limit{Most: 3 * s.Workers}
}

// anyLimit may have it find out by itself how much that is.
func anyLimit(d *sim.Stream, c *service.Config) {
	withConcurrencyLimit(d, c)
	l := c.Services[len(c.Services)-1].Limit
	if l.Kind = service.LimitKind(d.Below(3)); l.Kind != service.Fixed {
		l.Most, l.Aim, l.Spare = 10*l.Most, 100*ms, 4
	}
}

// withPriorities have it shed what matters less.
func withPriorities(_ *sim.Stream, c *service.Config) {
	c.Services[len(c.Services)-1].Priorities = true
}

// newestFirst has it serve who still waits, or nobody who has waited for long. Each is enough, and they go together.
func newestFirst(d *sim.Stream, c *service.Config) {
	s := &c.Services[len(c.Services)-1]
	which := d.Below(3)
	if which != 0 {
		s.Order = service.NewestFirst
	}
	if which != 1 {
		s.Delay = &service.Delay{Burst: 500 * ms, Moment: 5 * ms}
	}
}

// withDeadlines tell all services how long their callers wait.
func withDeadlines(_ *sim.Stream, c *service.Config) {
	for i := range c.Services {
		for k := range c.Services[i].Calls {
			c.Services[i].Calls[k].Deadline = true
		}
	}
	c.Users[0].Call.Deadline = true
}

// manyBreakers have callers find out which machine to avoid.
func manyBreakers(d *sim.Stream, c *service.Config) {
	call := &c.Services[0].Calls[0]
	call.Timeout = 200 * ms
	call.Breaker = &service.Breaker{Percent: 50, Least: 10, Over: time.Second, Rest: time.Second, Each: true}
	if d.Chance(sim.Million / 2) {
		call.Balance = service.LeastOfTwo
	}
}

// oneBreaker has them find out that some requests fail.
func oneBreaker(_ *sim.Stream, c *service.Config) {
	call := &c.Services[0].Calls[0]
	call.Timeout = 200 * ms
	call.Breaker = &service.Breaker{Percent: 10, Least: 20, Over: time.Second, Rest: time.Second}
}
