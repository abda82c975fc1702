package suite

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/deadlock"
	"github.com/seedbed-sim/seedbed/guest/internal/testwatch"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
)

// Leaks has an entry for each test that did not fail, but left goroutines that can never wake. Its Causes are their places. With
// Suite.Leaks, these are among the Failures too.
func (r *Run) Leaks() []Failure { return r.leaks }

// adoptEnd replaces the end of the process, if the watcher has ended it or has kept it alive.
func (r *Run) adoptEnd(w *testwatch.Watcher) {
	switch {
	case w.Exited:
		r.End = guest.Ended{Code: w.ExitCode}
	case w.Deadlocked:
		r.End = guest.Ended{Code: 2, Why: "deadlock: nothing can wake the test"}
		r.stuck = w.Stuck
		relevant := collect.Filter(w.Stuck, func(g deadlock.Goroutine) bool {
			if testwatch.RunsTest(g) {
				return len(g.Stack.Own()) > 0
			}
			t := r.findOwner(g)
			return t == nil || t.Outcome == ""
		})
		r.suspects = indentLines(deadlock.Describe(relevant))
	}
}

func (r *Run) isDeadlocked(t *Test) bool {
	return slices.ContainsFunc(r.stuck, func(g deadlock.Goroutine) bool { return g.TestLabel == t.Name && testwatch.RunsTest(g) })
}

// findOwner returns the top-level test that a goroutine descends from, or else the one that began last before it. It returns nil
// for a goroutine that is older than all tests.
func (r *Run) findOwner(g deadlock.Goroutine) *Test {
	if t := r.findTest(g.TestLabel); t != nil {
		return t.topLevel()
	}
	for _, t := range slices.Backward(r.Tests) {
		if t.parent == nil && t.firstID <= g.ID {
			return t
		}
	}
	return nil
}

// assignLeaks leaves out the tests that have failed, since they often stop before their cleanup.
func (r *Run) assignLeaks(stuck []deadlock.Goroutine) {
	byTest := map[*Test][]deadlock.Goroutine{}
	for _, g := range stuck {
		t := r.findOwner(g)
		byTest[t] = append(byTest[t], g)
	}
	verdict := "LEAK"
	if r.leaksFail {
		verdict = "FAIL"
	}
	for _, t := range r.Tests {
		leaked := byTest[t]
		if len(leaked) == 0 || t.failed() {
			continue
		}
		f := Failure{Name: t.Name}
		for _, g := range leaked {
			f.Causes = collect.AppendUnique(f.Causes, "leak "+g.Place()+" from "+g.CreatedBy.Location())
		}
		f.Report = fmt.Sprintf("--- %s: %s leaves %s blocked forever  seed=%d\n%s",
			verdict, t.Name, wording.Plural(len(leaked), "goroutine"), r.Seed, indentLines(deadlock.Describe(leaked)))
		r.leaks = append(r.leaks, f)
	}
}

func indentLines(lines []string) string {
	var b strings.Builder
	for _, line := range lines {
		b.WriteString("    " + line + "\n")
	}
	return b.String()
}
