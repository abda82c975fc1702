package world

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Setting lists the values of which each plan draws one. A single value such as "1..64" or "10ms..2s" is a range of integers or
// durations. The first value is the default, towards which plans shrink.
type Setting []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *Setting) UnmarshalYAML(n *yaml.Node) error { return decodeOneOrMany(n, (*[]string)(s)) }

func settingsForm() form {
	return mapForm("{batch: 1..64, sync: [always, never]}", orList(textForm("1..64")))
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

func (w *World) drawSettings(p *nemesis.Plan, d *nemesis.Drawing) {
	for _, name := range slices.Sorted(maps.Keys(w.Settings)) {
		if p.Settings == nil {
			p.Settings = map[string]string{}
		}
		p.Settings[name] = w.Settings[name].draw(d)
	}
}

func (w *World) checkSettings() error {
	for _, name := range slices.Sorted(maps.Keys(w.Settings)) {
		at, s := "settings."+name, w.Settings[name]
		switch _, err := s.parseRange(); {
		case !hostName.MatchString(name):
			return w.errorAt(at, "%q cannot be a placeholder; use letters, digits and underscores, for example: batch_size", name)
		case slices.Contains(builtinPlaceholders, name) || slices.Contains(operatorPlaceholders, name) || w.findGroup(name) != nil:
			return w.errorAt(at, "{%s} is already a placeholder; rename the setting", name)
		case len(s) == 0:
			return w.errorAt(at, "has no values; for example: [always, never], or 1..64")
		case err != nil:
			return w.errorAt(at, "%v", err)
		}
	}
	return nil
}

func (w *World) checkPlannedSettings(p nemesis.Plan) error {
	for _, name := range slices.Sorted(maps.Keys(p.Settings)) {
		switch s, known := w.Settings[name]; {
		case !known:
			return fmt.Errorf("settings.%s: the spec has no such setting", name)
		case !s.contains(p.Settings[name]):
			return fmt.Errorf("settings.%s: %q is not among the spec's values: %s", name, p.Settings[name], strings.Join(s, ", "))
		}
	}
	return nil
}

func settingIsUsed(name string) string { return "the setting " + name + " reaches a program" }

func describeUnusedSetting(name string) string {
	return fmt.Sprintf("no argument, variable, file or operator request contains {%s}, so its values are never tested", name)
}

// listUsedSettings returns the settings whose placeholder is filled in somewhere. The groups' files must have been read.
func (w *World) listUsedSettings() []string {
	var texts []string
	for _, t := range w.listTemplates() {
		texts = append(texts, t.text)
	}
	for _, g := range w.groups {
		texts = slices.AppendSeq(texts, maps.Values(g.contents))
	}
	for _, a := range w.Operators {
		texts = append(texts, a.Request, a.Body)
		texts = slices.AppendSeq(texts, maps.Values(a.Header))
	}
	all := strings.Join(texts, " ")
	return slices.DeleteFunc(slices.Sorted(maps.Keys(w.Settings)), func(name string) bool { return !strings.Contains(all, "{"+name+"}") })
}

func countSettings(r *harness.Run, used []string) {
	for _, name := range used {
		r.Situation(settingIsUsed(name))()
	}
}

func (w *World) stateSettingEvidence() (list []harness.Evidence) {
	for _, name := range slices.Sorted(maps.Keys(w.Settings)) {
		list = append(list, harness.Evidence{
			Point: settingIsUsed(name), Expect: harness.InSomeRuns, Summary: "the setting " + name + " is unused",
			Detail: w.describeField("settings."+name) + ": " + describeUnusedSetting(name),
		})
	}
	return list
}
