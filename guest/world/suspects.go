package world

import (
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
)

// annotateHangs adds the goroutines that matter to a scenario's notes on failures.
func annotateHangs(s *harness.Scenario) {
	earlier := s.Annotate
	s.Annotate = func(failed *harness.Result) string {
		note := ""
		if earlier != nil {
			note = earlier(failed)
		}
		return strings.TrimSpace(note + "\n" + stacks.Annotate(s, failed))
	}
}
