package suite

import (
	"strings"

	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
)

// hangs reports whether the tests ended by a deadlock or a timeout. An endless computation names its own stack.
func (r *Run) hangs() bool {
	why := r.End.Why
	return strings.HasPrefix(why, "panic: test timed out") || strings.HasSuffix(why, "deadlock!") || r.overdue
}

// explainHang replays a run that hangs, to add the goroutines that matter to its report. It skips a run whose causes are all in
// explained, so that a hang which many seeds share costs one replay.
func (s *Suite) explainHang(r *Run, explained map[string]bool) {
	if r.Interrupted || !r.hangs() {
		return
	}
	known := len(explained)
	for _, f := range r.Failures() {
		for _, cause := range f.Causes {
			explained[f.Name+": "+cause] = true
		}
	}
	if len(explained) == known {
		return
	}
	quiet, watcher := s.prepareRerun(r), &stacks.Watcher{}
	quiet.runSchedule(r.Seed, s.drawSchedule(r.Seed), nil, watcher)
	programs := watcher.Programs()
	for i := range programs {
		p := &programs[i]
		p.Ended, p.Name = false, "" // the goroutines at its end are the point, and there is only one node
		// Tests start at a random time of day, but their users count from the start.
		for k := range p.Goroutines {
			p.Goroutines[k].Since.At -= p.Started.At
		}
		p.Seen.At, p.Started.At = p.Seen.At-p.Started.At, 0
	}
	if text := stacks.FormatSuspects(stacks.Rank(programs)); text != "" {
		r.suspects = "    " + strings.ReplaceAll(text, "\n", "\n    ") + "\n"
	}
}
