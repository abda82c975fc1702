package deadlock

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Place says where the goroutine waits, in words that are the same in every run.
func (g Goroutine) Place() string {
	caller, ok := g.Stack.Caller()
	if !ok && len(g.Stack) > 0 {
		caller = g.Stack[0]
	}
	return "in " + g.State + " at " + caller.Position()
}

// Position is the file and line at which the lock was taken.
func (h Holder) Position() string { return fmt.Sprintf("%s:%d", path.Base(h.Site.File), h.Site.Line) }

// Describe returns lines on the goroutines, with those of one place and origin together, and on their first lock cycle.
func Describe(goroutines []Goroutine) (lines []string) {
	const maxGroups = 10
	var groups [][]Goroutine
	index := map[string]int{}
	for _, g := range goroutines {
		key := g.Place() + g.CreatedBy.Location()
		if _, known := index[key]; !known {
			index[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[key]] = append(groups[index[key]], g)
	}
	cycle := FindCycle(goroutines)
	for _, group := range groups[:min(len(groups), maxGroups)] {
		lines = append(lines, describeGroup(group)...)
		if g := group[0]; g.Holder.Site != nil && findIndex(cycle, g.ID) < 0 {
			lines = append(lines, "  it waits for "+g.describeLock())
		}
	}
	if len(groups) > maxGroups {
		lines = append(lines, fmt.Sprintf("and others in %d more places", len(groups)-maxGroups))
	}
	if len(cycle) > 0 {
		lines = append(lines, "lock cycle:")
	}
	for _, g := range cycle {
		lines = append(lines, fmt.Sprintf("  goroutine %d waits %s for %s", g.ID, g.Place(), g.describeLock()))
	}
	return lines
}

func describeGroup(group []Goroutine) []string {
	const maxFrames = 4
	g := group[0]
	subject := fmt.Sprint("goroutine ", g.ID)
	if len(group) > 1 {
		subject += fmt.Sprintf(" and %d more", len(group)-1)
	}
	frames := g.Stack.Own()
	if len(frames) == 0 {
		frames = g.Stack
	}
	lines := []string{fmt.Sprintf("%s: %s in %s", subject, g.State, frames[:min(len(frames), maxFrames)])}
	if g.CreatedBy.Function != "" && !strings.HasPrefix(g.CreatedBy.Function, "testing.") {
		lines = append(lines, "  created by "+g.CreatedBy.String())
	}
	return lines
}

func (g Goroutine) describeLock() string {
	if g.Holder.Goroutine == g.ID {
		return "a lock that it took itself at " + g.Holder.Position()
	}
	text := fmt.Sprintf("the lock that goroutine %d took at %s", g.Holder.Goroutine, g.Holder.Position())
	if g.Holder.Ended {
		text += " before it ended"
	}
	return text
}

// FindCycle returns goroutines that each wait for a lock of the next, or nil.
func FindCycle(goroutines []Goroutine) []Goroutine {
	for start := range goroutines {
		var chain []Goroutine
		for i := start; i >= 0 && goroutines[i].Holder.Site != nil; i = findIndex(goroutines, goroutines[i].Holder.Goroutine) {
			if first := findIndex(chain, goroutines[i].ID); first >= 0 {
				return chain[first:]
			}
			chain = append(chain, goroutines[i])
		}
	}
	return nil
}

func findIndex(goroutines []Goroutine, id uint64) int {
	return slices.IndexFunc(goroutines, func(g Goroutine) bool { return g.ID == id })
}
