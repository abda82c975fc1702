package story

import (
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/sim"
)

// proposeSwitches proposes the goroutine switches that the plan lists. Shrinking has left only necessary ones.
func (r *run) proposeSwitches() (events []Event) {
	for _, s := range r.steps {
		text, isSwitch := strings.CutPrefix(s.Text, "Preempted{Switch:")
		if s.Kind != sim.KindFact || !isSwitch || s.N > r.end {
			continue
		}
		text = strings.TrimSuffix(text, "}")
		if unquoted, err := strconv.Unquote(text); err == nil {
			text = logline.Clean(unquoted)
		}
		nodes := []string{r.name(s.Node)}
		events = append(events, Event{Kind: Switch, Step: s.N, At: s.At, Nodes: nodes, Text: text, priority: essential})
	}
	return takeLast(events, preemptplan.MaxListed/2)
}
