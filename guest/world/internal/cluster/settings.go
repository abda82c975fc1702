package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Setting is a list of values, or one range, as world.Setting documents.
type Setting []string

// Check reports an empty list or a malformed range.
func (s Setting) Check() error {
	if len(s) == 0 {
		return errors.New("has no values; for example: [always, never], or 1..64")
	}
	_, err := s.parseRange()
	return err
}

// valueRange is a setting's range, of integers or of nanoseconds.
type valueRange struct {
	first, last int64 // first may be the greater
	durations   bool
}

// mostInRange keeps the size of a range from overflowing.
const mostInRange = 1 << 61

// parseRange returns nil for a list.
func (s Setting) parseRange() (*valueRange, error) {
	if len(s) != 1 {
		return nil, nil
	}
	first, last, isRange := strings.Cut(s[0], "..")
	if !isRange || !strings.ContainsAny(first, "0123456789") || strings.Contains(s[0], "/") { // a path is no range
		return nil, nil
	}
	for _, r := range []valueRange{{}, {durations: true}} {
		var ok1, ok2 bool
		r.first, ok1 = r.parse(strings.TrimSpace(first))
		if r.last, ok2 = r.parse(strings.TrimSpace(last)); ok1 && ok2 {
			return &r, nil
		}
	}
	return nil, errors.New("a range has two integers or two durations; for example: 1..64, or 10ms..2s")
}

func (r valueRange) parse(text string) (n int64, ok bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	if r.durations {
		var d time.Duration
		d, err = time.ParseDuration(text)
		n = int64(d)
	}
	return n, err == nil && n > -mostInRange && n < mostInRange
}

func (r valueRange) format(n int64) string {
	if r.durations {
		return time.Duration(n).String()
	}
	return strconv.FormatInt(n, 10)
}

func (s Setting) defaultValue() string {
	if r, _ := s.parseRange(); r != nil {
		return r.format(r.first)
	}
	return s[0]
}

func (s Setting) contains(text string) bool {
	r, _ := s.parseRange()
	if r == nil {
		return slices.Contains(s, text)
	}
	n, ok := r.parse(text)
	return ok && n >= min(r.first, r.last) && n <= max(r.first, r.last)
}

func (s Setting) draw(d *nemesis.Drawing) string {
	r, _ := s.parseRange()
	if r == nil {
		return s[d.Below(len(s))]
	}
	least, most, unit := min(r.first, r.last), max(r.first, r.last), int64(1)
	if ms := int64(time.Millisecond); r.durations && least%ms == 0 && most%ms == 0 {
		unit = ms
	}
	if d.Below(4) == 0 { // bugs gather at the ends, which a wide range would never reach
		return r.format([]int64{least, most}[d.Below(2)])
	}
	return r.format(least + unit*int64(d.Below(int((most-least)/unit)+1)))
}

func (c *Cluster) drawSettings(p *nemesis.Plan, d *nemesis.Drawing) {
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		if p.Settings == nil {
			p.Settings = map[string]string{}
		}
		p.Settings[name] = c.Settings[name].draw(d)
	}
}

func (c *Cluster) checkPlannedSettings(p nemesis.Plan) error {
	for _, name := range slices.Sorted(maps.Keys(p.Settings)) {
		switch s, known := c.Settings[name]; {
		case !known:
			return fmt.Errorf("settings.%s: the spec has no such setting", name)
		case !s.contains(p.Settings[name]):
			return fmt.Errorf("settings.%s: %q is not among the spec's values: %s", name, p.Settings[name], strings.Join(s, ", "))
		}
	}
	return nil
}

func settingIsUsed(name string) string { return "the setting " + name + " reaches a program" }

// DescribeUnusedSetting explains a setting that is not among Cluster.UsedSettings.
func DescribeUnusedSetting(name string) string {
	return fmt.Sprintf("no argument, variable, file or operator request contains {%s}, so its values are never tested", name)
}

func countSettings(r *harness.Run, used []string) {
	for _, name := range used {
		r.Situation(settingIsUsed(name))()
	}
}

func (c *Cluster) stateSettingEvidence() (list []harness.Evidence) {
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		list = append(list, harness.Evidence{
			Point: settingIsUsed(name), Expect: harness.InSomeRuns, Summary: "the setting " + name + " is unused",
			Detail: c.DescribeField("settings."+name) + ": " + DescribeUnusedSetting(name),
		})
	}
	return list
}
