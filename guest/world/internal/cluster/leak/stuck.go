package leak

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/deadlock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/counts"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// The prefixes of counts of goroutines that can never wake. They continue with a subject, siteSeparator and a site.
const (
	stuckGoroutines = counts.ForRemark + "blocked forever: "
	lockCycles      = counts.ForRemark + "lock cycle: "
)

func (w *Watcher) reportStuck(p *process) {
	suspended, list := w.suspend(p)
	if suspended == nil {
		return
	}
	stuck := slices.DeleteFunc(w.run.World.Node(p.node).(target).FindStuckGoroutines(list), blocksOnPurpose)
	for _, g := range stuck {
		w.run.Contents.Add(stuckGoroutines+harness.Printable(w.nameFamily(p, g.CreatedBy)+siteSeparator+g.Place()), 1)
	}
	var edges []string
	for _, g := range deadlock.FindCycle(stuck) {
		edges = append(edges, fmt.Sprintf("one waits %s for the lock taken at %s", g.Place(), g.Holder.Position()))
	}
	if len(edges) > 0 {
		slices.Sort(edges)
		w.run.Contents.Add(lockCycles+harness.Printable(w.describe(p.node)+": a lock cycle"+siteSeparator+strings.Join(edges, "; ")), 1)
	}
}

// blocksOnPurpose recognizes the idioms that keep a server's main function from returning.
func blocksOnPurpose(g deadlock.Goroutine) bool {
	const mainID = 1
	return g.State == unwind.EmptySelect || g.ID == mainID && !g.Sends && !strings.HasSuffix(g.State, "Lock")
}

func reviewStuck(t *harness.Tally) []harness.Remark {
	var lines strings.Builder
	for _, prefix := range []string{stuckGoroutines, lockCycles} {
		for _, name := range t.Counts() {
			if text, ok := strings.CutPrefix(name, prefix); ok {
				fmt.Fprintf(&lines, "\n%s (%d in all, first in seed %d)", text, t.Total(name), t.FirstSeed(name))
			}
		}
	}
	if lines.Len() == 0 {
		return nil
	}
	return []harness.Remark{{Summary: "goroutine leaks", Detail: "after recovery, goroutines were blocked and could never wake:" + lines.String()}}
}
