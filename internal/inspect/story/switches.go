package story

import (
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
)

// proposeSwitches proposes the goroutine switches that the plan lists. Shrinking has left only necessary ones.
func (r *run) proposeSwitches() (events []Event) {
	for _, s := range r.steps {
		if s.Switch == nil || s.N > r.end {
			continue
		}
		text := logline.Clean(s.Switch.Label)
		nodes := []string{r.name(s.Node)}
		events = append(events, Event{Kind: Switch, Step: s.N, At: s.At, Nodes: nodes, Text: text, priority: essential})
	}
	return takeLast(events, preemptplan.MaxListed/2)
}
