package main

import (
	"fmt"
	"math"
	"slices"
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

// formatReport is a Markdown table of the bugs, with the last strategy's gain over each other one, and each group's mean gains.
func formatReport(results []result, names []string) string {
	baselines, last := names[:len(names)-1], names[len(names)-1]
	head := append([]string{"bug", "group", names[0] + ": seeds / CPU s per find (finds)"}, names[1:]...)
	for _, baseline := range baselines {
		head = append(head, "gain over "+baseline)
	}
	lines := []string{formatCells(head), "|---|---|" + strings.Repeat("---:|", len(head)-2) + "\n"}
	var groups []string
	for _, r := range results {
		lines = append(lines, r.formatRow(names))
		if len(baselines) > 0 && !slices.Contains(groups, r.Bug.group()) {
			groups = append(groups, r.Bug.group())
		}
	}
	for _, group := range groups {
		members := slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.Bug.group() != group })
		cells := append([]string{"geometric mean", group}, make([]string, len(names))...)
		for _, baseline := range baselines {
			cells = append(cells, "**"+formatGain(meanGain(members, baseline, last))+"**")
		}
		lines = append(lines, formatCells(cells))
	}
	return strings.Join(lines, "")
}

func (r result) formatRow(names []string) string {
	cells := []string{"`" + r.Bug.Name + "`", r.Bug.group()}
	if r.Bug.Easy {
		cells[0] += " (easy)"
	}
	for _, name := range names {
		cells = append(cells, costPerFind(r.Searches[name]).String())
	}
	for _, baseline := range names[:len(names)-1] {
		cells = append(cells, formatGain(r.gain(baseline, names[len(names)-1])))
	}
	return formatCells(cells)
}

// meanGain is the geometric mean of the gains that are known.
func meanGain(results []result, baseline, other string) (ratio float64, known bool) {
	var logSum, count float64
	for _, r := range results {
		if gain, known := r.gain(baseline, other); known {
			logSum += math.Log(gain)
			count++
		}
	}
	return math.Exp(logSum / count), count > 0
}

func formatGain(ratio float64, known bool) string {
	if !known {
		return "unknown"
	}
	return fmt.Sprintf("%.2f", ratio)
}

func formatCells(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }
