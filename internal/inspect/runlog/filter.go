package runlog

import (
	"regexp"
	"slices"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
)

// Filter selects entries. Its zero value takes all but routine file operations.
type Filter struct {
	Nodes []string    // empty: all
	From  clock.Time  // inclusive
	To    *clock.Time // inclusive; nil: the end
	Files bool        // routine file operations too; disk errors and losses need no asking

	// These select among output and routine file operations. The other entries stay, as their context.
	Pattern *regexp.Regexp
	Level   logline.Level // the least
}

// Accepts reports whether the filter selects an entry.
func (f *Filter) Accepts(e Entry) bool {
	switch {
	case e.At < f.From, f.To != nil && e.At > *f.To, !f.acceptsNode(e):
		return false
	case e.Kind == Output:
		return e.Level >= f.Level && f.matches(e)
	case e.Kind == Disk && !e.File.IsTrouble():
		return f.Files && f.matches(e)
	}
	return true
}

func (f *Filter) matches(e Entry) bool { return f.Pattern == nil || f.Pattern.MatchString(e.Text) }

func (f *Filter) acceptsNode(e Entry) bool {
	// The faults of other nodes explain much of what a node logs.
	return len(f.Nodes) == 0 || slices.Contains(f.Nodes, e.Node) || e.Kind == Fault
}
