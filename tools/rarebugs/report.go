package main

import (
	"fmt"
	"math"
	"strings"
)

// cost is what a search spends per find. Capped repetitions count in full; without any find it is the total, a lower bound.
type cost struct {
	seeds, cpu float64
	finds      int
}

func costPerFind(repetitions []repetition) (c cost) {
	for _, r := range repetitions {
		c.seeds, c.cpu = c.seeds+float64(r.Seeds), c.cpu+r.CPU
		if r.Seed != 0 {
			c.finds++
		}
	}
	finds := float64(max(c.finds, 1))
	return cost{c.seeds / finds, c.cpu / finds, c.finds}
}

func (c cost) String() string {
	text := fmt.Sprintf("%.0f / %.2f (%d)", c.seeds, c.cpu, c.finds)
	if c.finds == 0 {
		return "> " + text
	}
	return text
}

// gain is the baseline's CPU time per find over the other strategy's. It is unknown if neither finds the bug.
func (r result) gain(baseline, other string) (ratio float64, known bool) {
	a, b := costPerFind(r.Searches[baseline]), costPerFind(r.Searches[other])
	return a.cpu / b.cpu, a.finds+b.finds > 0
}

func (b bug) group() string {
	set, faults := "tuning", "default faults"
	if b.HeldOut {
		set = "held out"
	}
	if b.HandAimed {
		faults = "aimed by hand"
	}
	return set + ", " + faults
}

// formatReport is a Markdown table of the bugs, and the geometric mean of each group's gains.
func formatReport(results []result, baseline, other string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "| bug | group | %s: seeds / CPU s per find (finds) | %s | gain in CPU |\n|---|---|---:|---:|---:|\n", baseline, other)
	var groups []string
	logSums, counts := map[string]float64{}, map[string]int{}
	for _, r := range results {
		group, text := r.Bug.group(), "unknown"
		if gain, known := r.gain(baseline, other); known {
			if counts[group]++; counts[group] == 1 {
				groups = append(groups, group)
			}
			logSums[group] += math.Log(gain)
			text = fmt.Sprintf("%.2f", gain)
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s |\n", r.Bug.Name, group,
			costPerFind(r.Searches[baseline]), costPerFind(r.Searches[other]), text)
	}
	for _, group := range groups {
		fmt.Fprintf(&b, "| geometric mean of %d | %s | | | **%.2f** |\n", counts[group], group, math.Exp(logSums[group]/float64(counts[group])))
	}
	return b.String()
}
