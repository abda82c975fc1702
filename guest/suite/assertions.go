package suite

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/assertions"
)

type assertion struct{ kind, message string }

// Held reports whether an assertion, as build.Program lists it, was reached with a true condition.
func (r *Run) Held(kind, message string) bool { return r.held[assertion{kind, message}] }

// handleAssertion fails the test that violates an assertion. The asserting goroutine descends from the test named creator.
func (r *Run) handleAssertion(creator string, hit assertions.Hit) {
	if hit.Holds {
		if r.held == nil {
			r.held = map[assertion]bool{}
		}
		r.held[assertion{hit.Kind, hit.Message}] = true
	}
	if !hit.Violated() {
		return
	}
	line := fmt.Sprintf("    assertion failed: %s %q at %s", hit.Kind, hit.Message, hit.Where())
	t := r.findTest(creator)
	if running := r.runningTests(); (t == nil || t.Outcome != "") && len(running) > 0 {
		// A timer, or a goroutine that outlives its test, such as a shared server, works for the test that runs.
		if t != nil {
			line += " (in a goroutine that " + t.Name + " started)"
		}
		if t = r.current; !slices.Contains(running, t) {
			t = running[len(running)-1]
		}
	}
	r.violated = true
	switch {
	case t == nil:
		r.orphaned = true
	case slices.Contains(t.violations, hit.Message):
		return
	default:
		t.recordViolation(hit.Message)
	}
	current := r.current
	r.current = t
	r.appendOutput(line)
	r.current = current
}

func (t *Test) recordViolation(message string) {
	t.violations = append(t.violations, message)
	for ; t != nil; t = t.parent {
		if t.violated = true; t.Outcome != "" {
			t.Outcome = "FAIL"
		}
	}
}
