package nemesis

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// settingFields is the JSON form of a plan's settings: an object whose values are strings, or integers.
func (p *Plan) settingFields(c *Codec) {
	c.object(func() {
		names := slices.Sorted(maps.Keys(p.Settings))
		if c.in != nil && len(c.in.keys) > 0 {
			names, p.Settings = c.in.keys, map[string]string{}
		}
		for _, name := range names {
			c.field(name, func() {
				text := p.Settings[name]
				switch n, err := strconv.ParseInt(text, 10, 64); {
				case c.in != nil && (c.in.kind == '0' || c.expect('"', "a string or a number")):
					p.Settings[name] = c.in.text
				case err == nil && strconv.FormatInt(n, 10) == text:
					c.emitNumber(n)
				default:
					c.text(&text)
				}
			})
		}
	})
}

// settingsText is "batch=16 timeout=1s".
func (p Plan) settingsText() string {
	return collect.Join(slices.Sorted(maps.Keys(p.Settings)), " ", func(name string) string {
		return name + "=" + p.Settings[name]
	})
}

// resetSettings gives all settings their defaults, or else one after the other. It comes early, while there is budget left.
func (s *shrinking) resetSettings() {
	if len(s.plan.Settings) == 0 {
		return
	}
	reset := func(names ...string) bool {
		p := s.plan
		p.Settings = maps.Clone(p.Settings)
		for _, name := range names {
			delete(p.Settings, name)
		}
		return s.try(1, func(int) Plan { return p }) == 0
	}
	if names := slices.Sorted(maps.Keys(s.plan.Settings)); !reset(names...) {
		for _, name := range names {
			reset(name)
		}
	}
}

// settingLeaves is leaves for settings. A duration that keeps its value keeps its spelling, by which a scenario may know it.
func (v *value) settingLeaves(visit func(n int64) int64) {
	for _, item := range v.items {
		spelling := item.text
		item.leaves(visit)
		if d, err := time.ParseDuration(spelling); err == nil && item.kind == '"' && item.text == d.String() {
			item.text = spelling
		}
	}
}
