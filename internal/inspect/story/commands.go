package story

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/report"
)

const mostCommands = 4

// suggestCommands returns commands that look closer at the story's most important events, and the next step of the work.
func (r *run) suggestCommands(in Input, events []Event) (list []report.Command) {
	add := func(purpose, command, flags string) {
		list = append(list, report.Command{For: purpose, Line: strings.TrimSpace(fmt.Sprintf("%s %s %s %s", in.Program, command, in.Source, flags))})
	}
	findBest := func(kinds ...Kind) (best *Event) {
		for i := range events {
			if e := &events[i]; slices.Contains(kinds, e.Kind) && (best == nil || e.priority > best.priority) {
				best = e
			}
		}
		return best
	}
	const margin = 100 * time.Millisecond
	focus := r.endAt
	if i := slices.IndexFunc(events, func(e Event) bool { return e.decisive }); i >= 0 {
		focus = events[i].At
	} else if e := findBest(Doomed, DiskError, Loss, Goroutines); e != nil {
		focus = e.At
	} else if e := findBest(Log); e != nil && e.priority == essential {
		focus = e.At
	}
	add("the log", "logs", fmt.Sprintf("--from %s --to %s", max(focus.Add(-margin), 0), focus.Add(margin)))
	if e := findBest(DiskError, Loss, File); e != nil && e.File.Path != "" && !strings.ContainsFunc(e.File.Path, isUnprintable) {
		add("the file", "files", fmt.Sprintf("--node %s --history %s", quote(e.Nodes[0]), quote(e.File.Path)))
	}
	if in.Scenario == nil {
		return list
	}
	if e := findBest(Goroutines); e != nil {
		add("full stacks", "stacks", "--suspects")
	} else if e := findBest(DiskError, File); e != nil {
		add("full stacks", "stacks", "--of "+formatNumber(e.Step))
	} else {
		add("full stacks", "stacks", "--step "+formatNumber(r.end))
	}
	if in.File != "" && r.plan.isShrunk() {
		return append(list, report.Command{For: "after a fix", Line: in.Program + " verify " + quote(in.File)})
	}
	add("a smaller plan", "shrink", "")
	return list
}

var plainWord = regexp.MustCompile(`^[\w./-]+$`)

// quote makes one word for a shell. Package cmdline can too, but would make tests that use simtest depend on cobra.
func quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

func isUnprintable(r rune) bool { return !strconv.IsPrint(r) }
