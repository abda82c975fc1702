package studies

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/service"
)

// defence is what a service or its callers do to stay up.
type defence struct {
	name string
	add  []part
}

type part func(s *service.Service, c *service.Call)

func (d defence) applyTo(c service.Config) service.Config {
	for _, add := range d.add {
		add(&c.Services[0], &c.Users[0].Call)
	}
	return c
}

var defences = []defence{
	{name: "none"},
	{"backoff", []part{func(_ *service.Service, c *service.Call) {
		c.Backoff = service.Backoff{First: 100 * time.Millisecond, Most: time.Second, Jitter: true}
	}}},
	{"budget", []part{func(_ *service.Service, c *service.Call) { c.Budget = &service.Budget{Percent: 10, Saves: 20} }}},
	{"breaker", []part{func(_ *service.Service, c *service.Call) {
		c.Breaker = &service.Breaker{Percent: 50, Least: 20, Over: time.Second, Rest: time.Second}
	}}},
	{"deadlines", []part{func(_ *service.Service, c *service.Call) { c.Deadline = true }}},
	{"newest-first", []part{func(s *service.Service, _ *service.Call) { s.Order = service.NewestFirst }}},
	{"delay", []part{func(s *service.Service, _ *service.Call) {
		s.Delay = &service.Delay{Burst: 100 * time.Millisecond, Moment: 5 * time.Millisecond}
	}}},
	{"limit", []part{func(s *service.Service, _ *service.Call) { s.Limit = &service.Limit{Most: 15} }}},
	{"aimd", []part{func(s *service.Service, _ *service.Call) {
		s.Limit = &service.Limit{Kind: service.AIMD, Most: 100, Aim: 100 * time.Millisecond}
	}}},
	{"gradient", []part{func(s *service.Service, _ *service.Call) { s.Limit = &service.Limit{Kind: service.Gradient, Most: 100} }}},
	{"bucket", []part{func(s *service.Service, _ *service.Call) { s.Bucket = &service.Bucket{Rate: capacity / 4, Holds: 10} }}},
}

// defenceFlag lets users choose defences, and join several by a plus sign.
func defenceFlag(f *pflag.FlagSet, usual ...string) func() ([]defence, error) {
	known := collect.Join(defences, ", ", func(d defence) string { return d.name })
	chosen := f.StringSlice("defence", usual, "`defenses` to compare: "+known+"; combine them with +, as in budget+limit")
	return func() (list []defence, err error) {
		for _, name := range *chosen {
			joined := defence{name: name}
			for part := range strings.SplitSeq(name, "+") {
				i := slices.IndexFunc(defences, func(d defence) bool { return d.name == part })
				if i < 0 {
					return nil, fmt.Errorf("--defence: unknown defence %q; choose from %s", part, known)
				}
				joined.add = append(joined.add, defences[i].add...)
			}
			list = append(list, joined)
		}
		if len(list) == 0 {
			return nil, fmt.Errorf("--defence: name one or more of %s", known)
		}
		return list, nil
	}
}
